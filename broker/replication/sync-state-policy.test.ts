import { expect, test } from 'vitest';
import { SyncStateSetPolicy } from './sync-state-policy.ts';

type Progress = Record<'nowMs' | 'promisedEnd' | 'writtenEnd', number> & {
  ends: Map<number, number>;
};

function policyOfMaster(quorum = {}) {
  const policy = new SyncStateSetPolicy();
  const decide = (members: readonly number[], { ends, writtenEnd, ...rest }: Progress) => {
    const facts = { ...rest, ownId: 1, log: { writtenEnd }, replicas: { ends: () => ends } };
    return policy.decide(members, { ...facts, quorum } as never, 0, 1000);
  };
  return { decide };
}

test('a replica joins when it has all, and leaves when it lacks messages for too long', () => {
  const policy = policyOfMaster();
  const decide = (members: number[], nowMs: number, writtenEnd: number, ends: [number, number][]) =>
    policy.decide(members, {
      nowMs,
      writtenEnd,
      promisedEnd: Math.min(writtenEnd, 500),
      ends: new Map(ends),
    }).members;
  expect(decide([1], 0, 900, [[2, 100]])).toEqual([1]);
  // It has what was written a moment ago, though not what is written now.
  expect(decide([1], 100, 1200, [[2, 900]])).toEqual([1, 2]);
  expect(decide([1, 2], 900, 2000, [[2, 900]])).toEqual([1, 2]);
  expect(decide([1, 2], 1200, 3000, [[2, 900]])).toEqual([1]);
  expect(decide([1, 2], 1300, 3000, [[2, 3000]])).toEqual([1, 2]);
  expect(decide([1, 2], 1400, 3000, [])).toEqual([1]);
});

test('senders wait for a replica as soon as it follows closely, and no longer than it does', () => {
  const policy = policyOfMaster();
  const decide = (members: number[], writtenEnd: number, end: number) =>
    policy.decide(members, {
      nowMs: writtenEnd,
      writtenEnd,
      promisedEnd: writtenEnd,
      ends: new Map([[2, end]]),
    });
  expect(decide([1], 1000, 500)).toEqual({ members: [1], joining: [] });
  // It has all that was written when this was last called.
  expect(decide([1], 1100, 1050)).toEqual({ members: [1], joining: [2] });
  // Senders wait, so it has all that they were told.
  expect(decide([1], 1100, 1100)).toEqual({ members: [1, 2], joining: [2] });
  expect(decide([1, 2], 1200, 1100)).toEqual({ members: [1, 2], joining: [] });
  // One that stops is not waited for.
  expect(decide([1], 1300, 1100)).toEqual({ members: [1], joining: [] });
  // One that may join is, however much was written meanwhile: else it would lack some of that.
  const joins = { nowMs: 1400, writtenEnd: 1300, promisedEnd: 1100 };
  expect(policy.decide([1], { ...joins, ends: new Map([[2, 1100]]) })).toEqual({
    members: [1, 2],
    joining: [2],
  });
});

test.each([
  [500, [1, 2]],
  [1100, [1]],
])('under steady load, a member that is always %i ms behind leaves the set %j', (lagMs, wanted) => {
  const policy = policyOfMaster();
  let members: readonly number[] = [1, 2];
  for (let nowMs = 0; nowMs < 10_000; nowMs += 25) {
    const ends = new Map([[2, Math.max(0, nowMs - lagMs)]]);
    const progress = { nowMs, writtenEnd: nowMs, promisedEnd: 0, ends };
    ({ members } = policy.decide(members, progress));
  }
  expect(members).toEqual(wanted);
});

test.each([
  [100, { toleratesLag: true }, [2]],
  [400, { toleratesLag: true }, []],
  [100, {}, []],
])('a replica that is always %i ms behind, with the quorum %j: %j joins', (lagMs, quorum, ids) => {
  const policy = policyOfMaster(quorum);
  for (let nowMs = 0; nowMs < 3000; nowMs += 25) {
    const end = 1000 + nowMs;
    const ends = new Map([[2, end - lagMs]]);
    const { joining } = policy.decide([1], { nowMs, writtenEnd: end, promisedEnd: end, ends });
    expect(joining).toEqual(nowMs < lagMs ? [] : ids);
  }
});
