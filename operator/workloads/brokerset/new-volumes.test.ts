import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { runsOf } from '../../../test/levels/level.ts';
import { exampleClaim, exampleStatefulSet, NOW_MS } from '../core/fixtures/facts.ts';
import { type Group, type Member, reconciled } from './fixtures/replicated.ts';

const lost = (seconds: number, more: Member = {}): Member => ({
  pod: {
    isReady: false,
    node: undefined,
    ip: undefined,
    readinessSinceMs: NOW_MS - 1000 * seconds,
  },
  answers: undefined,
  isAlive: false,
  volumeLoss: 'Certain',
  ...more,
});

const AUTOMATIC = { recovery: { replaceLostVolumes: true } };
const MIGRATING = { storage: { storageClassName: 'fast', migrate: true } };
const NEW_TEMPLATE = {
  claimTemplates: exampleStatefulSet('it-0').claimTemplates.map((template) => ({
    ...template,
    spec: { ...template.spec, storageClassName: 'fast' },
  })),
};

describe('a volume that no node can reach', () => {
  const after = (seconds: number, spec: object, more: Member = {}) =>
    reconciled([{ members: [{}, {}, lost(seconds, more)] }], spec);

  test('needs a person after a minute, who gets the command', () => {
    expect(after(59, {}).condition('Stalled')).toBeUndefined();
    const { condition, disruptive } = after(3600, {});
    expect(disruptive).toBeUndefined();
    expect(condition('Reconciling')).toBeUndefined();
    expect(condition('Stalled')).toMatchObject({
      reason: 'VolumeLost',
      message:
        'no node can reach the volume of pod it-0-2. Other pods have its data. If its node is gone for good, run `kubectl delete -n mq pvc/data-it-0-2 pod/it-0-2`. With recovery.replaceLostVolumes that happens by itself',
    });
  });

  test('is replaced after recovery.after, and needs nobody meanwhile', () => {
    const patient = after(1000, { recovery: { replaceLostVolumes: true, after: '1h' } });
    expect([patient.disruptive, patient.condition('Stalled')]).toEqual([undefined, undefined]);
    expect(patient.condition('Reconciling')?.reason).toBe('ReplacingVolumes');
    expect(after(600, AUTOMATIC).disruptive).toMatchObject({
      kind: 'DeletePod',
      claim: { name: 'data-it-0-2' },
    });
  });

  test.each(['Waiting', 'Checking', 'Emptying', 'WriteClosed', 'TimedOut', 'Stopping'] as const)(
    'is replaced in a group that is being removed, unless the group stops: %s',
    (step) => {
      const drain = { step, since: new Date(NOW_MS).toISOString(), blockers: [] };
      const leaving = { members: [{}, {}, lost(600)], isLeaving: true, was: { drain } };
      const { disruptive } = reconciled([{}, leaving], { ...AUTOMATIC, groups: 1 });
      const replaced = disruptive?.kind === 'DeletePod' ? disruptive.claim?.name : undefined;
      expect(replaced).toBe(step === 'Stopping' ? undefined : 'data-it-1-2');
    },
  );

  test('stays if the operator cannot check that it is lost', () => {
    const { condition, disruptive } = after(600, AUTOMATIC, { volumeLoss: 'Likely' });
    expect(disruptive).toBeUndefined();
    expect(condition('Stalled')?.message).toContain('rbac.readClusterObjects');
  });

  test('is replaced before the group shrinks, with the data of a broker that is to go', () => {
    const members = [lost(600), { isWanted: false }, { isWanted: false }];
    const { disruptive, replicas } = reconciled([{ members, master: 1 }], {
      ...AUTOMATIC,
      replicas: 1,
    });
    expect([disruptive, replicas.disruptive]).toMatchObject([
      { claim: { name: 'data-it-0-0' } },
      undefined,
    ]);
  });

  test('stays if it may have the only copy', () => {
    const members = [lost(600), { isInSync: false }, { isInSync: false }];
    const { condition, disruptive } = reconciled([{ members, master: -1 }], AUTOMATIC);
    expect(disruptive).toBeUndefined();
    expect(condition('Stalled')?.message).toContain('No running pod is known to have all');
  });

  test('on a node that is only silent is left to a person', () => {
    const pod = { isReady: false, isDeleting: true, readinessSinceMs: NOW_MS - 600_000 };
    const silent = after(0, AUTOMATIC, { volumeLoss: undefined, node: 'Unreachable', pod });
    expect(silent.disruptive).toBeUndefined();
    expect(silent.condition('Stalled')?.message).toContain('`kubectl delete node node2`');
  });
});

describe('a move to another storage class', () => {
  const moved: Member = { claims: [exampleClaim('it-0', { storageClass: 'fast' })] };
  const moving = (group: Group, spec: object = {}) =>
    reconciled([{ set: NEW_TEMPLATE, ...group }], { ...MIGRATING, ...spec });

  test('begins with a new StatefulSet, also if the old claims are too small', () => {
    const { volumes, disruptive } = moving(
      { set: {} },
      { storage: { ...MIGRATING.storage, size: '1Ti' } },
    );
    expect([[...volumes.recreate.keys()], volumes.change, disruptive]).toEqual([
      ['it-0'],
      undefined,
      undefined,
    ]);
  });

  test('takes a replica first, and the master only after a hand-over', () => {
    expect(moving({}).disruptive).toMatchObject({ pod: 'it-0-1', claim: { name: 'data-it-0-1' } });
    const off = { update: { handover: { enabled: false } } };
    expect(moving({ members: [{}, moved, moved] }, off).disruptive?.kind).toBe('HandOver');
  });

  test('waits until the last pod has copied everything', () => {
    const { disruptive, status } = moving({ members: [{}, { ...moved, isInSync: false }, {}] });
    expect([disruptive, status.gates]).toEqual([undefined, ['ReplicasInSync']]);
  });

  test('counts on no broker that is being removed, and removes none in favour of one that moves', () => {
    const going = { isWanted: false };
    const one = { replicas: 1, ...MIGRATING };
    const { replacements } = moving({ members: [{}, going], master: 1 }, one);
    expect(replacements.units.get('it-0-0')?.due).toBeUndefined();
    const deleted = { claims: [exampleClaim('it-0', { isDeleting: true })] };
    expect(
      moving({ members: [deleted, going], master: 1 }, one).replicas.disruptive,
    ).toBeUndefined();
  });

  test('leaves a broker alone that is not ready or not in sync, and says how to move it', () => {
    const unready = moving({ members: [{}, { pod: { isReady: false } }, moved] });
    expect(unready.disruptive).toBeUndefined();
    const late = moving({ members: [moved, { isInSync: false }, moved] });
    expect(late.condition('Reconciling')?.message).toContain(
      'if it cannot copy, run `kubectl delete',
    );
  });

  test('needs a second copy, and a class that exists', () => {
    expect(moving({ members: [{}] }, { replicas: 1 }).condition('VolumesReady')?.reason).toBe(
      'NoCopy',
    );
    const missing = { claims: [exampleClaim('it-0', { isClassMissing: true })] };
    const { condition, disruptive } = moving({ members: [missing, missing, missing] });
    expect([disruptive, condition('VolumesReady')?.reason]).toEqual([undefined, 'NoStorageClass']);
  });
});

test('a claim is deleted only while another broker is a master that serves', async () => {
  const members = fc.constantFrom<Member>(
    {},
    { isInSync: false },
    { pod: { isReady: false } },
    { answers: undefined },
    lost(600),
  );
  const group = fc.record({
    members: fc.array(members, { minLength: 3, maxLength: 3 }),
    master: fc.integer({ min: -1, max: 2 }),
    isUnknown: fc.boolean(),
  });
  let deletions = 0;
  await fc.assert(
    fc.property(group, (one) => {
      const { disruptive, status } = reconciled([{ ...one, set: NEW_TEMPLATE }], {
        ...AUTOMATIC,
        ...MIGRATING,
      });
      if (disruptive?.kind !== 'DeletePod' || disruptive.claim === undefined) return true;
      deletions++;
      return !one.isUnknown && (status.masters ?? disruptive.pod) !== disruptive.pod;
    }),
    { numRuns: runsOf(500) },
  );
  expect(deletions).toBeGreaterThan(0);
});
