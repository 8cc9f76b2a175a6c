import { expect, test, vi } from 'vitest';
import { consoleLog } from './console-log.ts';

test('warnings and errors reach the console with all their facts, other entries do not', () => {
  using warn = vi.spyOn(console, 'warn').mockReturnValue();
  using error = vi.spyOn(console, 'error').mockReturnValue();
  const log = consoleLog({ role: 'client' }).with({ group: 'readers' });
  log.info('Started');
  log.warn('Slow', { ms: 900 });
  log.error('Failed');
  expect(warn.mock.calls).toEqual([['Slow', { role: 'client', group: 'readers', ms: 900 }]]);
  expect(error.mock.calls).toEqual([['Failed', { role: 'client', group: 'readers' }]]);
});
