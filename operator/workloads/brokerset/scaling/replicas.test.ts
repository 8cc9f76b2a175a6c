import { describe, expect, test } from 'vitest';
import type { ReplicaSet } from '../../../admin/mod.ts';
import { exampleClaim, examplePod, exampleStatefulSet } from '../../core/fixtures/facts.ts';
import { exampleGroup } from '../fixtures/observed.ts';
import type { ObservedGroup } from '../observed.ts';
import { planReplicas } from './replicas.ts';

const suspend = false;

/** What controllers know of the brokers with these ordinals; ids begin at 1, and the first leads. */
const known = (inSync: readonly number[], late: readonly number[] = []): ReplicaSet => ({
  masterId: (inSync[0] ?? 0) + 1,
  masterEpoch: 1,
  syncStateSetEpoch: 1,
  replicas: [...inSync, ...late].map((ordinal) => ({
    id: ordinal + 1,
    address: `it-0-${ordinal}.it-0.mq.svc:10911`,
    isAlive: true,
    isInSync: inSync.includes(ordinal),
  })),
});

/** A group with this many running brokers, of which `master` says that it is the master. */
function running(count: number, replicas: ReplicaSet | undefined, master = 0): ObservedGroup {
  const settings = { minInSyncReplicas: '2' };
  const brokers = Array.from({ length: count }, (_, ordinal) => ({
    brokerId: ordinal === master ? 0 : ordinal + 1,
    settings,
    pod: examplePod('it-0', { name: `it-0-${ordinal}`, ip: `10.0.0.${ordinal}` }),
  }));
  return exampleGroup(0, {
    set: exampleStatefulSet('it-0', { replicas: count }),
    brokers,
    replicas,
  });
}

describe('brokers join', () => {
  test('all at once when the group is new', () => {
    const group = exampleGroup(0, { set: undefined, pod: undefined, claims: [] });
    expect(planReplicas([group], { replicas: 3, suspend })).toMatchObject({
      pods: new Map([['it-0', 3]]),
      waiting: [],
    });
  });

  test('a broker with messages only when the controllers know it', () => {
    const spec = { replicas: 3, suspend };
    const before = planReplicas([running(1, undefined)], spec);
    expect([before.pods.get('it-0'), before.waiting.length]).toEqual([1, 1]);
    expect(planReplicas([running(1, known([0]))], spec).pods.get('it-0')).toBe(3);
  });

  test('not a broker whose claim was left by a suspended one without controllers', () => {
    const set = exampleStatefulSet('it-0', { replicas: 0 });
    const group = exampleGroup(0, { set, pod: undefined, claims: [exampleClaim('it-0')] });
    expect(planReplicas([group], { replicas: 3, suspend }).pods.get('it-0')).toBe(1);
  });
});

describe('brokers leave', () => {
  const spec = { replicas: 3, suspend };

  test('one after another, the highest ordinal first', () => {
    expect(planReplicas([running(5, known([0, 1, 2, 3, 4]))], spec)).toMatchObject({
      pods: new Map([['it-0', 5]]),
      disruptive: { kind: 'RemoveBroker', pod: 'it-0-4' },
    });
  });

  test('only while enough others are in sync', () => {
    const { disruptive, waiting } = planReplicas([running(4, known([0], [1, 2, 3]))], spec);
    expect(disruptive).toBeUndefined();
    expect(waiting[0]).toContain('until 2 of those that stay are in sync');
  });

  test('a master only after it has handed over', () => {
    const { disruptive } = planReplicas([running(4, known([3, 0, 1, 2]), 3)], spec);
    expect(disruptive).toMatchObject({ kind: 'HandOver', address: '10.0.0.3:10911' });
  });
});

describe('controllers forget', () => {
  const gone = { id: 9, address: 'it-0-1.it-0.mq.svc:10911', isAlive: false, isInSync: false };

  test.each([true, false])('a broker that was replaced; the group is wanted: %s', (isWanted) => {
    const replicas = known([0, 1, 2]);
    const complete = running(3, { ...replicas, replicas: [...replicas.replicas, gone] });
    const group = { ...complete, isWanted };
    expect(planReplicas([group], { replicas: 3, suspend }).forget).toEqual([
      { kind: 'ForgetBrokers', group: 'it-0', ids: [9] },
    ]);
  });

  test('all brokers of a former group of the same name, whose data is gone', () => {
    const replicas = { ...known([]), replicas: [{ ...gone, isInSync: true }] };
    const group = exampleGroup(0, { set: undefined, pod: undefined, claims: [], replicas });
    const [forgotten] = planReplicas([group], { replicas: 3, suspend }).forget;
    expect(forgotten?.ids).toEqual([9]);
  });

  test.each([
    ['was created while suspended', {}, [], true],
    ['was drained', { brokers: 3, drain: { step: 'Stopping' } }, [], true],
    ['has lost its claims while suspended', { brokers: 3 }, [], false],
    ['has a claim', {}, [exampleClaim('it-0', { owner: undefined })], false],
  ])('the former brokers of a stopped group that %s', (_name, status, claims, isForgotten) => {
    const replicas = { ...known([]), replicas: [{ ...gone, isInSync: true }] };
    const set = exampleStatefulSet('it-0', { replicas: 0 });
    const was = status as ObservedGroup['was'];
    const group = { ...exampleGroup(0, { set, pod: undefined, claims, replicas }), was };
    const { forget, notYet } = planReplicas([group], { replicas: 3, suspend });
    expect([forget.length === 1, notYet.has('it-0')]).toEqual([isForgotten, isForgotten]);
  });

  test('all brokers of a group that is restored, whose first one then starts alone', () => {
    const replicas = { ...known([]), replicas: [{ ...gone, isInSync: true }] };
    const plannedWith = (owner: string | undefined) => {
      const claims = [exampleClaim('it-0', { owner })];
      const group = exampleGroup(0, { set: undefined, pod: undefined, claims, replicas });
      return planReplicas([group], { replicas: 3, suspend });
    };
    const { forget, notYet, pods } = plannedWith(undefined);
    expect([forget[0]?.ids, [...notYet], pods.get('it-0')]).toEqual([[9], ['it-0'], 1]);
    expect(plannedWith('BrokerSet/mq/it/it-0/it').forget).toEqual([]);
  });

  test('nobody while a broker is missing, which may come back with its id', () => {
    const replicas = known([0, 2]);
    const group = running(3, { ...replicas, replicas: [...replicas.replicas, gone] });
    expect(planReplicas([group], { replicas: 3, suspend }).forget).toEqual([]);
  });
});
