/** Tests the behaviour that all kinds of workload share, with a kind that adds nothing. */
import { beforeEach, describe, expect, test } from 'vitest';
import { type Condition, keyTable, type NameServer, readObject } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { notReadyCondition, stepsUnderWay, workloadConditions } from './conditions.ts';
import { exampleClaim, examplePod, exampleStatefulSet } from './fixtures/facts.ts';
import { type LiveConfigMap, propertiesIn } from './observe.ts';
import {
  chooseDisruption,
  planUnits,
  quietActions,
  type Workload,
  type WorkloadPlan,
} from './plan.ts';
import { reconcileWorkload, UNIT_STEPS, type WorkloadKind } from './reconciler.ts';
import { NO_REFUSALS } from './refusals.ts';
import { commonStatus, operationNote } from './status.ts';
import { isServing, type ObservedUnit } from './unit.ts';
import type { UnitAction } from './unit-actions.ts';

interface Status {
  readonly conditions?: readonly Condition[];
  readonly operation?: object;
  readonly replicas?: number;
}

type Plan = WorkloadPlan<UnitAction, UnitAction>;

const schema = { role: 'plain', options: {}, elsewhere: { ignored: [], refused: {} } };

let kube: KubeContext;
let units: ObservedUnit[];
let done: UnitAction[];
let live: KubeObject & { readonly status?: Status };

const exampleUnit = (name: string, facts: Partial<ObservedUnit> = {}): ObservedUnit => ({
  name,
  isWanted: true,
  setName: name,
  set: exampleStatefulSet(name),
  pod: examplePod(name),
  claims: [exampleClaim(name)],
  foreign: undefined,
  creationFailure: undefined,
  node: 'Unknown',
  answers: true,
  settings: {},
  was: { phase: 'Ready' },
  ...facts,
});

const plain: WorkloadKind<typeof live, NameServer, Workload, Plan, UnitAction, Status> = {
  ...UNIT_STEPS,
  read: (object) => readObject('NameServer', object),
  observe: (object, { metadata, spec }) =>
    Promise.resolve({
      annotations: metadata.annotations,
      storage: { ...spec.storage, size: '20Gi' },
      namespace: metadata.namespace,
      recovery: spec.recovery,
      units,
      isSuspended: false,
      nowMs: kube.nowMs,
      isExpandable: true,
      conditions: object.status?.conditions ?? [],
    }),
  plan: (workload) => {
    const rules = {
      unavailableMax: 1,
      settleMs: 0,
      progressDeadlineMs: Number.POSITIVE_INFINITY,
      othersGate: 'OtherNameServersHealthy',
      mustAnswer: 'Itself',
      isRisky: false,
      dataOwnerOf: ({ name }: ObservedUnit) => `BrokerSet/mq/it/${name}/it`,
    } as const;
    const planned = planUnits(workload, rules);
    return {
      ...planned,
      quiet: quietActions(planned, new Map()),
      disruptive: chooseDisruption(workload.units, planned),
      refusedKeys: new Map(),
      settingsHashes: new Map(),
    };
  },
  objects: () => [],
  act: (action) => {
    done.push(action);
    return Promise.resolve(NO_REFUSALS);
  },
  statusOf: ({ observed: workload, ...findings }) => {
    const facts = { ...findings, workload };
    const down = workload.units.filter((unit) => !isServing(unit));
    const conditions = workloadConditions(facts, {
      ready: (isStalled) =>
        down.length > 0
          ? notReadyCondition(down, { isStalled })
          : { type: 'Ready', status: 'True', reason: 'AllReady', message: '' },
      reconciling: () => Object.values(stepsUnderWay(facts)).find((step) => step !== undefined),
      isRisky: false,
    });
    const [operation] = workload.units.flatMap(
      (unit) => operationNote(unit, facts.plan, workload.nowMs) ?? [],
    );
    const { metadata, spec } = read();
    const manifest = { metadata, spec };
    return {
      ...commonStatus(facts, conditions, { component: 'nameserver', manifest, version: '1.0.0' }),
      ...(operation !== undefined && { operation }),
    };
  },
};

const read = (): NameServer => {
  const answer = readObject('NameServer', live);
  if ('manifest' in answer) return answer.manifest;
  throw new TypeError(answer.message);
};

const put = (annotations: object = {}): void => {
  live = kube.put({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'NameServer',
    metadata: { name: 'it', annotations },
    spec: {},
  } as never);
};

const reconcileOnce = async (): Promise<Status> => {
  const options = { keys: keyTable(schema), images: 'gantry' };
  await reconcileWorkload(plain, live, kube.context, options);
  live = kube.find(resources.nameServers, 'it') ?? live;
  return live.status ?? {};
};

const conditionOf = ({ conditions = [] }: Status, wanted: string) =>
  conditions.find(({ type }) => type === wanted);

beforeEach(() => {
  kube = new KubeContext();
  units = [exampleUnit('a'), exampleUnit('b')];
  done = [];
  put();
});

describe('every kind of workload', () => {
  test('is described by its units', async () => {
    const status = await reconcileOnce();
    expect(status).toMatchObject({ replicas: 2, readyReplicas: 2, updatedReplicas: 2 });
    expect(conditionOf(status, 'Ready')?.status).toBe('True');
    expect(conditionOf(status, 'Reconciling')).toBeUndefined();
    expect(done).toEqual([]);
  });

  test('deletes the pod of a lost node by force before it replaces an outdated one', async () => {
    const pod = examplePod('a', { isReady: false });
    const outdated = examplePod('b', { revision: 'old' });
    units = [exampleUnit('a', { pod, node: 'Gone' }), exampleUnit('b', { pod: outdated })];
    const status = await reconcileOnce();
    expect(done).toMatchObject([{ kind: 'ForceDeletePod', pod: 'a-0' }]);
    expect(conditionOf(status, 'Ready')?.message).toBe('pod a-0 is not ready');
    expect(conditionOf(status, 'Reconciling')?.reason).toBe('Repairing');
  });

  test('replaces one outdated pod and notes which, unless changes are paused', async () => {
    units = units.map((unit) => ({ ...unit, pod: examplePod(unit.name, { revision: 'old' }) }));
    put({ 'gantrymq.io/paused': 'true' });
    expect(conditionOf(await reconcileOnce(), 'Paused')?.status).toBe('True');
    expect(done).toEqual([]);
    put();
    expect((await reconcileOnce()).operation).toMatchObject({
      kind: 'Roll',
      pod: 'a-0',
      attempt: 1,
    });
    expect(done).toMatchObject([{ kind: 'DeletePod', pod: 'a-0' }]);
  });

  test('says why a pod cannot be created, and which foreign objects have its names', async () => {
    const absent = { pod: undefined, creationFailure: 'exceeded quota: small' };
    units = [exampleUnit('a', absent)];
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Ready')?.message).toBe('a has no pod: exceeded quota: small');
    expect(conditionOf(status, 'Stalled')?.reason).toBe('QuotaExceeded');
    const foreign = { reason: 'ForeignObject', message: 'it is of another' } as const;
    units = [exampleUnit('a', { pod: undefined, foreign })];
    expect(conditionOf(await reconcileOnce(), 'Stalled')?.message).toBe('it is of another');
  });
});

test('the properties of a role are in the file of its ConfigMap', () => {
  const map = { data: { 'broker.conf': 'a=1\n' } } as unknown as LiveConfigMap;
  expect(propertiesIn(map, 'broker.conf')).toEqual({ a: '1' });
  expect(propertiesIn(map, 'namesrv.conf')).toBeUndefined();
});
