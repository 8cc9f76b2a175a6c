import fc from 'fast-check';
import { expect, test } from 'vitest';
import { reachedBy } from './quorum.ts';
import { SyncStateSet } from './sync-state-set.ts';

/** Master 1 in a SyncStateSet with broker 2. Broker 3 has the shortest log. */
function setUp() {
  const config = { allAckInSyncStateSet: true, inSyncReplicas: 1, minInSyncReplicas: 1 };
  const set = new SyncStateSet();
  set.follow([1, 2], 1);
  const limit = (): number => {
    const { voters, votes } = set.quorumFor(config);
    return reachedBy(votes, voters, 1, { endOf: (id) => (id === 2 ? 700 : 400) });
  };
  return { config, set, limit };
}

test('so many brokers have reached the end that has this place among the longest logs', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(5), { maxLength: 6 }), fc.nat(8), (ends, count) => {
      const sorted = [Infinity, Infinity, ...ends.toSorted((one, other) => other - one)];
      const reports = { endOf: (id: number) => ends[id] ?? 0 };
      expect(reachedBy(count, [...ends.keys(), 99], 99, reports)).toBe(sorted[count] ?? 0);
    }),
  );
});

test('a master confirms what every broker has that can be elected or is about to join', () => {
  const { limit, set } = setUp();
  expect(limit()).toBe(700);
  set.propose([1, 2, 3]);
  expect(limit()).toBe(400);
  set.withdraw();
  expect(limit()).toBe(700);
  set.expect([3]);
  expect(limit()).toBe(400);
});

test('a slow member holds back the confirm offset until the controller has removed it', () => {
  const { limit, set } = setUp();
  set.propose([1]);
  expect(limit()).toBe(700);
  set.follow([1], 2);
  expect(limit()).toBe(Infinity);
});

test('a master confirms nothing while its set is too small, or others can be elected', () => {
  const { config, limit, set } = setUp();
  config.minInSyncReplicas = 2;
  set.follow([1], 2, true);
  expect(limit()).toBe(0);
  config.minInSyncReplicas = 1;
  expect(limit()).toBe(0);
  set.follow([1], 2, false);
  expect(limit()).toBe(Infinity);
  // A late answer.
  set.follow([1], 2, true);
  expect(limit()).toBe(Infinity);
});

test('without allAckInSyncStateSet a master does not wait for replicas', () => {
  const { config, limit } = setUp();
  config.allAckInSyncStateSet = false;
  expect(limit()).toBe(Infinity);
});
