/** No change of the spec stops or adds brokers without the checks of `replicas.ts`. */
import { expect, test } from 'vitest';
import { groupObjects } from '../../../../manifest/mod.ts';
import { exampleKeys, exampleSet } from '../fixtures/observed.ts';
import { type Group, reconciled } from '../fixtures/replicated.ts';

const countsOf = (groups: readonly Group[], spec: object) =>
  reconciled(groups, spec).groups.map(({ replicas }) => replicas);

test('a group that is being removed keeps its number of brokers', () => {
  const leaving = { isLeaving: true };
  expect(countsOf([{}, leaving], { groups: 1, replicas: 1 })[1]).toBe(3);
  expect(countsOf([{}, { ...leaving, members: [{}] }], { groups: 1, replicas: 3 })[1]).toBe(1);
});

test('after a suspension all former brokers start, also if replicas was lowered meanwhile', () => {
  const stopped = { set: { replicas: 0 }, was: { brokers: 3 } };
  const { status } = reconciled([{}], { suspend: true });
  const { status: later } = reconciled([stopped], { suspend: true, replicas: 1 });
  expect([status, later].map(({ groupStatus }) => groupStatus?.[0]?.brokers)).toEqual([3, 3]);
  expect(countsOf([stopped], { replicas: 1 })).toEqual([3]);
  expect(countsOf([{}, { ...stopped, isLeaving: true }], { groups: 1, replicas: 1 })[1]).toBe(3);
});

test('brokers that resume start together, so that silent controllers later see all of them', () => {
  const stopped = { set: { replicas: 0 }, was: { brokers: 3 }, isUnknown: true };
  expect(countsOf([stopped], {})).toEqual([3]);
});

test('a StatefulSet that is made again during a shrink keeps the count, although a pod is missing', () => {
  const members = [{ isInSync: false }, {}];
  const group = { isOrphan: true, members, master: 1, was: { brokers: 3 } };
  expect(reconciled([group], { replicas: 2 }).replicas.pods.get('it-0')).toBe(3);
});

test('a shrink does not count on the broker that it has just removed', () => {
  const members = [{ isInSync: false }, { isWanted: false }, { isWanted: false }];
  const { replicas } = reconciled([{ members, master: 1, set: { replicas: 2 } }], { replicas: 1 });
  expect(replicas).toMatchObject({ disruptive: undefined, waiting: ['it-0-2 is being removed'] });
});

test('the budget of a group that is being removed fits its own number of brokers', () => {
  const { groups, condition } = reconciled([{}, { isLeaving: true, members: [{}] }], { groups: 1 });
  expect([groups[1]?.copies, condition('EvictionBlocked')?.status]).toEqual([1, 'False']);
});

test.each([
  [0, 'Retain'],
  [1, 'Retain'],
  [3, 'Delete'],
])('with %i of 3 pods, whenScaled: Delete is rendered as %s', (replicas, whenScaled) => {
  const storage = { retention: { whenScaled: 'Delete' } };
  const set = exampleSet({ replicas: 3, controllers: { addresses: ['c:1'] }, storage });
  const shape = { name: 'it-0', properties: {}, replicas };
  expect(groupObjects(set, shape, { version: '1', keys: exampleKeys }).at(-1)).toMatchObject({
    spec: { persistentVolumeClaimRetentionPolicy: { whenScaled } },
  });
});

test('a group whose controllers know no master is said to have none, also while it is removed', () => {
  const { condition } = reconciled([{}, { isLeaving: true, master: -1 }], { groups: 1 });
  expect(condition('ReplicationHealthy')).toMatchObject({
    reason: 'NoMaster',
    message: 'no master: it-1',
  });
});

test('and so does the number of brokers that it needs in sync', () => {
  const { groups } = reconciled([{}, { isLeaving: true }], { groups: 1, replicas: 5 });
  expect(groups[1]?.properties['minInSyncReplicas']).toBe('2');
});

test('a suspension that interrupts the stop of a group keeps its claims', () => {
  const drain = { step: 'Stopping', since: '1970-01-01T00:00:00Z', blockers: [] };
  const spec = { groups: 1, suspend: true, storage: { retention: { whenScaled: 'Delete' } } };
  const { groups } = reconciled([{}, { isLeaving: true, was: { drain } }], spec);
  expect(groups[1]).toMatchObject({ replicas: 0, retention: undefined });
});
