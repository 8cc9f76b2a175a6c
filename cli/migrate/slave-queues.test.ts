import { expect, test } from 'vitest';
import { hasOtherQueues } from './slave-queues.ts';

const GONE = -1;

test.each([
  ['is equal', [10, 20, 30], [10, 20, 30], false],
  ['is behind', [10, 20, 30], [10], false],
  ['has removed other old messages', [GONE, GONE, 30], [GONE, 20, 30], false],
  ['has messages of a deleted topic first', [10, 20, 30], [1, 10, 30], true],
  ['is ahead, although it is empty', [10], [GONE, GONE], true],
])('a queue of a slave that %s', async (_, master, slave, isOther) => {
  const logOffsets: Record<string, number[]> = { master, slave };
  const found = await hasOtherQueues(
    {
      direct: {
        findTopicStatus: async (broker, topic) => {
          const all = logOffsets[broker] ?? [];
          const ends = { offsetMin: all.lastIndexOf(GONE) + 1, offsetMax: all.length };
          return [{ topic, brokerName: 'g', queueId: 0, lastUpdateTimestamp: 0, ...ends }];
        },
      },
      inspector: { findLogOffset: async (broker, _queue, offset) => logOffsets[broker]?.[offset] },
    },
    { master: 'master', slave: 'slave' },
    'orders',
  );
  expect(found).toBe(isOther);
});
