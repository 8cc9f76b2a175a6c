import { expect, test } from 'vitest';
import { loadConfig } from '../runtime/config/mod.ts';
import { dashboardSchema } from './config.ts';

test('a secret in the place of its path is refused, and not shown', () => {
  const host = { name: 'a', address: '10.0.0.1', homeFolder: '/data', environment: {} };
  const assignments = ['oidcClientSecretPath=pasted-secret'];
  expect(() => loadConfig(dashboardSchema, { host, assignments })).toThrow(
    /oidcClientSecretPath is set, expected an absolute path$/,
  );
});
