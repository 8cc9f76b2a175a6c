import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { groupObjects, POD_NAME_LABEL } from '../../../manifest/mod.ts';
import { timeText } from '../../kube/mod.ts';
import { NOW_MS } from '../core/fixtures/facts.ts';
import { exampleFacts, exampleKeys } from './fixtures/observed.ts';
import { type Group, type Member, reconciled } from './fixtures/replicated.ts';

const ago = (seconds: number): string => timeText(NOW_MS - 1000 * seconds);
const OLD: Member = { pod: { revision: 'old' } };

describe('masters', () => {
  /** Makes each planned hand-over, and returns the masters when there is none left. */
  function balanced(masters: number[], spec: object = {}): number[] {
    for (let step = 0; step <= masters.length; step++) {
      const { disruptive } = reconciled(
        masters.map((master) => ({ master })),
        spec,
      );
      if (disruptive?.kind !== 'HandOver') return masters;
      masters[Number(disruptive.group.slice('it-'.length))] = (disruptive.to ?? 0) - 1;
    }
    throw new Error('The hand-overs do not end');
  }
  const anyMasters = fc.array(fc.nat(2), { minLength: 1, maxLength: 8 });

  test('end up evenly over the nodes, with at most one hand-over for each group', async () => {
    await fc.assert(
      fc.property(anyMasters, (before) => {
        const after = balanced(before);
        const counts = [0, 1, 2].map((node) => after.filter((one) => one === node).length);
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(2);
      }),
      { numRuns: 30 },
    );
  });

  test('go to the preferred zone, and stay where they are if that is asked for', () => {
    expect(balanced([0, 1, 2], { masters: { preferredZone: 'zone1' } })).toEqual([1, 1, 1]);
    expect(balanced([0, 0, 0], { masters: { balance: false } })).toEqual([0, 0, 0]);
  });

  const full = { facts: exampleFacts({ diskUsed: 0.9 }) };
  test.each([
    ['a replica is not in sync', { members: [{}, {}, { isInSync: false }] }],
    ['a pod has just started', { members: [{}, {}, { pod: { readinessSinceMs: NOW_MS } }] }],
    ['the other disks are full', { members: [{}, full, full] }],
    ['they were moved a minute ago', { was: { balancedAt: ago(60) } }],
  ] satisfies [string, Group][])('stay if %s', (_, group) => {
    expect(reconciled([group, group]).disruptive).toBeUndefined();
  });

  test('note each move', () => {
    const times = reconciled([{}, {}]).status.groupStatus?.map(({ balancedAt }) => balancedAt);
    expect(times).toEqual([ago(0), undefined]);
  });
});

describe('the Service of a group', () => {
  function selectedPod(group: Group, advertise: object): string | undefined {
    const { groups, brokerSet } = reconciled([group], { advertise });
    const context = { version: '1.0.0', keys: exampleKeys };
    const [service] = groups
      .flatMap((shape) => groupObjects(brokerSet, shape, context))
      .filter((one) => one.kind === 'Service')
      .filter(({ spec }) => spec.ports[0]?.name === 'master');
    expect(service).toBeDefined();
    return service?.spec.selector[POD_NAME_LABEL];
  }

  test('leads to all brokers, unless its target is the master', () => {
    expect(selectedPod({ master: 1 }, {})).toBeUndefined();
    expect(selectedPod({ master: 1 }, { target: 'AnyBroker' })).toBeUndefined();
    expect(selectedPod({ master: 1 }, { target: 'Master' })).toBe('it-0-1');
  });

  test.each([
    ['Master', '20000'],
    ['AnyBroker', undefined],
  ])('with the target %s comes with groupReconnectMillis=%s', (target, value) => {
    const [shape] = reconciled([{}], { advertise: { target } }).groups;
    expect(shape?.properties['groupReconnectMillis']).toBe(value);
  });

  test('leads to all brokers while the master does not serve', () => {
    const members = [{ pod: { isReady: false } }, {}, {}];
    expect(selectedPod({ master: 0, members }, { target: 'Master' })).toBeUndefined();
  });
});

test.each([
  [{}, undefined],
  [{ readFrom: 'Master' }, undefined],
  [{ readFrom: 'SameZone' }, '1:zone0;2:zone1;3:zone2'],
])('with %o brokers get brokerZones=%s', (spec, value) => {
  expect(reconciled([{}], spec).groups[0]?.properties['brokerZones']).toBe(value);
});

describe('the pod of a master', () => {
  const members = [OLD, {}, {}];

  test('is replaced after a hand-over, unless that is turned off', () => {
    const { disruptive, status } = reconciled([{ members }]);
    expect(disruptive).toMatchObject({ kind: 'HandOver' });
    expect(status.groupStatus?.[0]?.handOverSince).toBe(ago(0));
    const off = reconciled([{ members }], { update: { handover: { enabled: false } } });
    expect(off.disruptive).toMatchObject({ kind: 'DeletePod', pod: 'it-0-0' });
  });

  test('waits until a replica is within maxLagBytes, and asks for a person after the timeout', () => {
    const ahead = [{ ...OLD, facts: exampleFacts({ offsetMax: 5_000_000 }) }, {}, {}];
    const early = reconciled([{ members: ahead, was: { handOverSince: ago(29) } }]);
    expect([early.disruptive, early.status.gates]).toEqual([undefined, ['SuccessorCaughtUp']]);
    expect(early.condition('Stalled')).toBeUndefined();
    const late = reconciled([{ members: ahead, was: { handOverSince: ago(30) } }]);
    expect(late.condition('Stalled')?.reason).toBe('HandOverFailed');
    const lenient = { update: { handover: { maxLagBytes: '8Mi' } } };
    expect(reconciled([{ members: ahead }], lenient).disruptive?.kind).toBe('HandOver');
  });
});

test('a supervised update waits for an approval that fits one group and one change', () => {
  const spec = { update: { supervised: true } };
  const old = { members: [OLD, OLD, OLD] };
  const waiting = reconciled([old, old], spec);
  expect([waiting.disruptive, waiting.condition('Paused')?.reason]).toEqual([
    undefined,
    'AwaitsApproval',
  ]);
  const step = waiting.stepIn('Paused');
  expect(reconciled([old, old], spec, step).disruptive).toMatchObject({ pod: 'it-0-1' });
  expect(reconciled([{}, old], spec, step).disruptive).toBeUndefined();
  const newer = { ...old, set: { updateRevision: 'newer' } };
  expect(reconciled([newer], spec, step).disruptive).toBeUndefined();
});

describe('a group without a master', () => {
  const preview = {
    masterEpoch: 7,
    brokerId: 2,
    hasCompleteBroker: false,
    lostBytes: 640,
    unknown: [9],
  };
  const late = { isInSync: false };
  const since = (seconds: number, more: Group = {}): Group[] => [
    {
      master: -1,
      members: [late, late, late],
      former: [9],
      preview,
      was: { noMasterSince: ago(seconds) },
      ...more,
    },
  ];
  const manual = { uncleanElection: 'Manual' };

  test('asks for a person when the controllers have had their time, and says what is at stake', () => {
    expect(reconciled(since(14)).condition('Stalled')).toBeUndefined();
    expect(reconciled(since(15)).condition('Stalled')).toMatchObject({
      reason: 'UncleanElectionNeeded',
      message: `it-0 has had no master since ${ago(15)}. The volumes with all acknowledged messages are not in use. If replicas was lowered, raise it again; or attach one of them, or restore a backup. Otherwise it-0-1 becomes the master, and 640 confirmed bytes of the log are lost, and whatever else only the former broker 9 had. To accept that, set uncleanElection to Manual and run \`kubectl annotate brokerset it -n mq --overwrite gantrymq.io/approve=elect-it-0-epoch-7-broker-2\``,
    });
  });

  test('waits a minute for a broker that is down', () => {
    const members = [{ isAlive: false }, late, late];
    expect(reconciled(since(59, { members })).condition('Stalled')).toBeUndefined();
    expect(reconciled(since(60, { members })).condition('Stalled')?.message).toContain(
      'bring back it-0-0',
    );
  });

  test('asks for a person if the controllers keep a master from serving, but not while replicas copy', () => {
    const held = (seconds: number, offsetMax: number): Group[] => {
      const master = {
        facts: exampleFacts({ offsetMax: 900 }),
        settings: { minInSyncReplicas: '2' },
      };
      const replica = { ...late, facts: exampleFacts({ offsetMax }) };
      const members = [master, replica, { ...late, isAlive: false }];
      return since(seconds, { master: 0, members, former: [] });
    };
    expect(reconciled(held(59, 900)).condition('Stalled')).toBeUndefined();
    expect(reconciled(held(60, 899)).condition('Stalled')).toBeUndefined();
    const { condition, stepIn } = reconciled(held(60, 900));
    expect(condition('Stalled')?.message).toMatch(
      /has refused messages since .* bring back it-0-2/,
    );
    expect(reconciled(held(60, 900), manual, stepIn('Stalled')).disruptive).toMatchObject({
      kind: 'ForceElection',
    });
  });

  test('loses messages only with the field and an approval for this epoch', () => {
    const step = reconciled(since(15)).stepIn('Stalled');
    expect(reconciled(since(15), {}, step).disruptive).toBeUndefined();
    expect(reconciled(since(15), manual).disruptive).toBeUndefined();
    const later = since(15, { preview: { ...preview, masterEpoch: 8 } });
    expect(reconciled(later, manual, step).disruptive).toBeUndefined();
    expect(reconciled(since(15), manual, step).disruptive).toMatchObject({
      kind: 'ForceElection',
      brokerId: 2,
      masterEpoch: 7,
    });
  });

  test('stops waiting for brokers that are gone only if a complete one runs', () => {
    expect(reconciled(since(0)).replicas.forget).toEqual([]);
    const complete = since(0, { preview: { ...preview, hasCompleteBroker: true } });
    expect(reconciled(complete).replicas.forget).toMatchObject([{ ids: [9] }]);
  });
});
