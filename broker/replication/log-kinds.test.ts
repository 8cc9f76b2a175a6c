import { expect, test } from 'vitest';
import { epochCache } from '../../protocol/bodies/mod.ts';
import type { Readers } from './comparison/log-comparison.ts';
import { LOG_KINDS } from './log-kinds.ts';

const MASTER = { host: 'master', port: 10_911 };

function readersOf(brokerId: number): Readers {
  const body = epochCache.encode({ ...epochCache.fallback(), brokerId });
  const client = { request: () => Promise.resolve({ body }) };
  return { client, store: { writtenEnd: 4096, rawLog: { lastRecord: () => undefined } } } as never;
}

test.each(Object.entries(LOG_KINDS))('%s: a log without records fits', async (_, kind) => {
  expect(await kind.compare(readersOf(0), MASTER, [])).toEqual({ sharedEnd: 4096 });
});

test('the history of a broker that is no longer the master decides nothing', async () => {
  const comparison = LOG_KINDS.dledger.compare(readersOf(2), MASTER, [1]);
  await expect(comparison).rejects.toThrow('it is not the master');
});
