import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Asking, assign } from './assignment.ts';

function sharesOf(queueCount: number, clients: number, asking: Omit<Asking, 'clientId'>) {
  const queues = Array.from({ length: queueCount }, (_, queueId) => ({
    brokerName: 'a',
    queueId,
    topic: 't',
  }));
  const ids = Array.from({ length: clients }, (_, index) => `c${index}`);
  return ids.map((clientId) =>
    assign(queues, ids.toReversed(), { ...asking, clientId })?.map(({ queueId }) => queueId),
  );
}

test('each queue is pulled by exactly one consumer', () => {
  fc.assert(
    fc.property(
      fc.nat(20),
      fc.integer({ min: 1, max: 9 }),
      fc.constantFrom('AVG', 'AVG_BY_CIRCLE'),
      (queues, clients, strategyName) => {
        const all = sharesOf(queues, clients, {
          mode: 'PULL',
          popShareQueueNum: 0,
          strategyName,
        }).flat();
        expect([all.length, new Set(all).size]).toEqual([queues, queues]);
      },
    ),
  );
});

test.each([
  [4, 0, 'AVG', '-1 -1 -1'],
  [4, 2, 'AVG', '-1 -1 -1'],
  [4, 1, 'AVG', '0,1,2 2,3 3,0,1'],
  [2, 1, 'AVG', '0 1 0'],
  [4, 0, 'OTHER', 'undefined undefined undefined'],
])(
  '%i queues shared with %i others by %s are popped as %s',
  (queues, popShareQueueNum, strategyName, shares) => {
    expect(
      sharesOf(queues, 3, { mode: 'POP', popShareQueueNum, strategyName }).map(String).join(' '),
    ).toBe(shares);
  },
);
