import { expect, test } from 'vitest';
import { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import { groupLimit } from './table-limit.ts';

test('while offsets fill the memory, only an administrator creates groups', () => {
  let nowMs = 0;
  const config = { topicsMax: 0, consumerGroupsMax: 0 };
  const offsets = new ConsumerOffsets(() => nowMs);
  const parts = { config, memoryBytes: 100 * 2048, noteRefusal: () => undefined };
  const limit = groupLimit(parts, { monotonicMs: () => (nowMs += 1000) }, offsets);
  for (let queueId = 0; queueId < 100; queueId++) offsets.commit('orders', 'old', queueId, 0);
  expect(() => limit(2, 'new', 'firstUse')).not.toThrow();
  offsets.commit('refunds', 'old', 0, 0);
  expect(() => limit(2, 'new', 'firstUse')).toThrow('the groups have 101 offsets');
  expect(() => limit(2, 'new', 'administrator')).not.toThrow();
  config.consumerGroupsMax = 1000;
  expect(() => limit(2, 'new', 'firstUse')).not.toThrow();
});
