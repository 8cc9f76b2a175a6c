import { expect, test, vi } from 'vitest';
import { QueueEnds } from '../../clients/lost-offsets/queue-ends.ts';
import { queueKey, topicKey } from './directory.ts';
import { PastEnds } from './past-ends.ts';

test('after a loss has left the disk, a queue has ended no later than the file before it says', async () => {
  const files = [100, 200, 300].map((end) => ({ end }));
  const onFailure = vi.fn<(error: unknown) => void>();
  const readTable = vi.fn<(file: { end: number }) => Promise<unknown>>((file) =>
    Promise.resolve(new Map([[queueKey(topicKey('orders'), 0), { end: file.end / 10 }]])),
  );
  const tiered = new PastEnds({
    history: { readTable },
    requireFiles: () => files,
    onFailure,
  } as never);
  const queue = {
    minOffset: 30,
    maxOffset: 30,
    lastRecord: 0,
    isDamaged: () => false,
    topic: { cleanup: { tier: {} } },
  };
  const topics = { find: () => ({ stored: { queue: () => queue } }) };
  const ends = new QueueEnds({ tiered, topics, store: { minOffset: 300 } } as never, 250);
  const prepared = async (): Promise<number[]> => {
    ends.prepare();
    await Promise.allSettled(readTable.mock.results.map(({ value }) => value));
    return [0, 1].map((queueId) => ends.atLoss({ topic: 'orders', queueId }));
  };
  readTable.mockRejectedValueOnce(new Error('The bucket is away'));
  expect([await prepared(), onFailure.mock.calls.length]).toEqual([[30, 30], 1]);
  expect(await prepared()).toEqual([20, 0]);
  expect([await prepared(), readTable.mock.calls.length]).toEqual([[20, 0], 2]);
});
