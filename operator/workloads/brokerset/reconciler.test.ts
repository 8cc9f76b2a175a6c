import { beforeEach, describe, expect, test } from 'vitest';
import { API_VERSION, type BrokerSetStatus } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../test/fakes/operator/played-sets.ts';
import type { RoutedBroker, Settings } from '../../admin/mod.ts';
import { KubeError, type KubeObject, resources } from '../../kube/mod.ts';
import { exampleKeys } from './fixtures/observed.ts';
import { brokerSetReconciler } from './reconciler.ts';

const reconciler = brokerSetReconciler(exampleKeys);

let settings: Record<string, string>;
let refusedKey: string | undefined;
let store: { isWritable: boolean; diskUsed: number | undefined };
let routed: RoutedBroker[];
let kube: KubeContext;

const access = {
  brokerFacts: (address: string) =>
    Promise.resolve({
      brokerName: address.startsWith('10.0.0.1') ? 'it-0' : 'unknown',
      clusterName: 'it',
      brokerId: 0,
      version: 'V5',
      offsetMin: 0,
      offsetMax: 0,
      oldestMessageMs: 0,
      bootTimestamp: 0,
      pending: { delayed: new Map(), timed: 0, transactions: 0 },
      ...store,
    }),
  brokerConfig: () => Promise.resolve(settings),
  updateBrokerConfig: (_address: string, changes: Settings) => {
    if (refusedKey !== undefined && refusedKey in changes) {
      return Promise.resolve({ refused: `${refusedKey} is not liked` });
    }
    settings = { ...settings, ...changes };
    return Promise.resolve('done' as const);
  },
  routedBrokers: () => Promise.resolve(routed),
};

const putSet = (spec: object = {}): void => {
  kube.put({
    apiVersion: API_VERSION,
    kind: 'BrokerSet',
    metadata: { name: 'it' },
    spec: { nameServers: { addresses: ['ns:9876'] }, groups: 1, replicas: 1, ...spec },
  } as never);
};

/** Changes the metadata of the set, as a user would. */
const mark = (metadata: object): void => {
  const object = kube.find<KubeObject>(resources.brokerSets, 'it');
  kube.put({ ...object, metadata: { name: 'it', ...metadata } } as never);
};

const reconcileOnce = async (): Promise<BrokerSetStatus> => {
  const object = kube.find(resources.brokerSets, 'it');
  await reconciler.reconcile(object as never, kube.context);
  return kube.find<KubeObject & { status: BrokerSetStatus }>(resources.brokerSets, 'it')
    ?.status as BrokerSetStatus;
};

const serve = async (): Promise<BrokerSetStatus> => {
  await reconcileOnce();
  playSet(kube, 'it-0');
  await reconcileOnce();
  await reconcileOnce();
  playSet(kube, 'it-0');
  return reconcileOnce();
};

const conditionOf = ({ conditions = [] }: BrokerSetStatus, type: string) =>
  conditions.find((condition) => condition.type === type);

beforeEach(() => {
  kube = new KubeContext(access);
  settings = { brokerPermission: '6', traceOn: 'true' };
  refusedKey = undefined;
  store = { isWritable: true, diskUsed: undefined };
  routed = [{ brokerName: 'it-0', clusterName: 'it', addresses: new Map([[0, '10.0.0.1:10911']]) }];
});

describe('a broker set', () => {
  test('is ready once its broker answers and is routed, and then nothing more is written', async () => {
    putSet();
    const first = await reconcileOnce();
    expect(first.phase).toBe('Creating');
    const status = await serve();
    expect(status).toMatchObject({
      phase: 'Ready',
      readyGroups: 1,
      volumeFloor: '20Gi',
      masters: 'it-0-0',
    });
    expect(conditionOf(status, 'ConfigApplied')?.status).toBe('True');
    expect(kube.events).toContain('Ready: 1 of 1 groups take messages');
    const before = kube.writes.length;
    await reconcileOnce();
    expect(kube.writes.slice(before)).toEqual([]);
  });

  test('knows its broker by the name of its pod: labels may be copied', async () => {
    putSet();
    await reconcileOnce();
    const names = { 'gantrymq.io/broker-group': 'it-0', 'gantrymq.io/broker-set': 'it' };
    kube.put({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'a-copy', labels: { ...names, 'controller-revision-hash': 'old' } },
      status: { podIP: '10.0.0.1', conditions: [{ type: 'Ready', status: 'True' }] },
    } as never);
    expect((await reconcileOnce()).masters).toBeUndefined();
    const status = await serve();
    expect(status.masters).toBe('it-0-0');
    expect(conditionOf(status, 'Reconciling')?.status).not.toBe('True');
    expect(
      kube.writes.filter((write) => write.includes('pods') && write.includes('a-copy')),
    ).toEqual([]);
  });

  test('that asks for a refused field is stalled with the reason, and changes nothing', async () => {
    putSet({ networkPolicy: { enabled: true } });
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Stalled')?.reason).toBe('NotImplemented');
    expect(kube.writes).toEqual(['status brokersets shop/it']);
  });

  test('waits for the Controller that it refers to', async () => {
    putSet({ replicas: 3, controllers: { ref: { name: 'it' } } });
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Ready')?.message).toContain('Controller "it" does not exist');
    expect(kube.find(resources.statefulSets, 'it-0')).toBeUndefined();
  });

  test('names the quota that blocks it', async () => {
    putSet();
    const message = 'statefulsets.apps "it-0" is forbidden: exceeded quota: small';
    const error = new KubeError(message, { status: 403, reason: 'Forbidden' });
    kube.refusal = { plural: 'statefulsets', error };
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Stalled')).toMatchObject({ reason: 'QuotaExceeded', message });
  });

  test('says why Kubernetes cannot create its pod, until the pod is created', async () => {
    putSet();
    await reconcileOnce();
    const { uid } = kube.find(resources.statefulSets, 'it-0')?.metadata ?? { uid: '' };
    const note = 'create Claim data-it-0-0 failed error: forbidden: exceeded quota: small';
    const putEvent = (name: string, reason: string, second: number): void => {
      kube.put({
        apiVersion: 'events.k8s.io/v1',
        kind: 'Event',
        metadata: { name },
        reason,
        note,
        regarding: { uid },
        deprecatedLastTimestamp: `2026-01-01T00:00:0${second}Z`,
      } as never);
    };
    putEvent('a', 'FailedCreate', 1);
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Stalled')).toMatchObject({
      reason: 'QuotaExceeded',
      message: note,
    });
    expect(conditionOf(status, 'Ready')?.message).toBe(`it-0 has no pod: ${note}`);
    putEvent('b', 'SuccessfulCreate', 2);
    expect(conditionOf(await reconcileOnce(), 'Stalled')).toBeUndefined();
  });

  test.each(['nameServers', 'controllers'] as const)(
    'is reconciled when its %s change',
    (servers) => {
      putSet({ [servers]: { ref: { name: 'ours' } } });
      const { namespace } = kube.find(resources.brokerSets, 'it')?.metadata ?? {};
      const follow = reconciler.follows?.find(({ resource }) => resource === resources[servers]);
      const affectedBy = (name: string) =>
        follow?.keysOf({ metadata: { namespace, name } } as KubeObject, kube.context.caches);
      expect(affectedBy('ours')).toEqual([{ namespace, name: 'it' }]);
      expect(affectedBy('other')).toEqual([]);
    },
  );

  test('retries temporary failures, after it has written the status', async () => {
    putSet();
    kube.refusal = {
      plural: 'configmaps',
      error: new KubeError('no answer', { status: 0, reason: 'Timeout' }),
    };
    await expect(reconcileOnce()).rejects.toThrow('no answer');
    expect(kube.writes).toContain('status brokersets shop/it');
    expect(kube.find(resources.services, 'it-0')).toBeDefined();
    expect(kube.find(resources.statefulSets, 'it-0'), 'without its file').toBeUndefined();
    kube.refusal = undefined;
    await reconcileOnce();
    expect(kube.find(resources.statefulSets, 'it-0')).toBeDefined();
  });

  test('sends settings to a running broker, and reports refused ones in the status', async () => {
    putSet();
    await serve();
    putSet({ config: { traceOn: 'false', fileReservedTimeX: '1' } });
    refusedKey = 'traceOn';
    settings['diskMaxUsedSpaceRatio'] = '1';
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Stalled')).toMatchObject({
      reason: 'InvalidConfig',
      message: expect.stringContaining('config.traceOn: traceOn is not liked'),
    });
    expect(settings).toMatchObject({ traceOn: 'true', diskMaxUsedSpaceRatio: '75' });
  });

  test('never reports a generation as done before its pods are known to belong to it', async () => {
    putSet();
    await serve();
    putSet({ config: { threads: '8' } });
    const told = await reconcileOnce();
    expect(told.observedGeneration).toBe(2);
    expect(conditionOf(told, 'Reconciling')).toMatchObject({
      reason: 'Applying',
      message: 'StatefulSet it-0 was just changed',
    });
    const unseen = await reconcileOnce();
    expect(conditionOf(unseen, 'Reconciling')?.message).toContain('newest template of it-0');
    playSet(kube, 'it-0');
    expect(conditionOf(await reconcileOnce(), 'Reconciling')?.reason).toBe('RollingUpdate');
  });

  test('is reconciling while its objects could not be written', async () => {
    putSet();
    await serve();
    kube.refusal = {
      plural: 'statefulsets',
      error: new KubeError('no answer', { status: 0, reason: 'Timeout' }),
    };
    putSet({ config: { threads: '8' } });
    await expect(reconcileOnce()).rejects.toThrow('no answer');
    const { status } = kube.find(resources.brokerSets, 'it') as { status: BrokerSetStatus };
    expect(conditionOf(status, 'Reconciling')?.message).toContain('no answer');
  });

  test('is reconciling until its pods are marked as having the settings', async () => {
    putSet();
    await serve();
    putSet({ config: { traceOn: 'false' } });
    expect(conditionOf(await reconcileOnce(), 'Reconciling')?.reason).toBe('ApplyingConfig');
    expect(conditionOf(await reconcileOnce(), 'Reconciling')?.reason).toBe('ApplyingConfig');
    playSet(kube, 'it-0');
    expect(conditionOf(await reconcileOnce(), 'Reconciling')).toBeUndefined();
  });

  test('is not ready while the disk of its broker is full', async () => {
    putSet();
    await serve();
    store = { isWritable: false, diskUsed: 0.97 };
    const ready = conditionOf(await reconcileOnce(), 'Ready');
    expect([ready?.status, ready?.message]).toEqual([
      'False',
      'it-0 refuses messages: the disk of claim data-it-0-0 is 97 % full. Raise storage.size, or keep messages for a shorter time',
    ]);
  });

  test('keeps a pod whose claim is being deleted, even when it is suspended', async () => {
    putSet();
    await serve();
    const remove = (): void => {
      const claim = kube.find<KubeObject>(resources.claims, 'data-it-0-0');
      const deletionTimestamp = '2026-01-01T00:00:00Z';
      kube.put({ ...claim, metadata: { ...claim?.metadata, deletionTimestamp } } as never);
    };
    remove();
    expect(conditionOf(await reconcileOnce(), 'VolumesReady')?.reason).toBe('BeingDeleted');
    expect(kube.events.filter((event) => event.startsWith('VolumeBeingDeleted'))).toHaveLength(1);
    putSet({ config: { threads: '8' } });
    await reconcileOnce();
    playSet(kube, 'it-0');
    remove();
    await reconcileOnce();
    expect((await reconcileOnce()).gates).toEqual(['VolumeKept']);
    expect(kube.find(resources.pods, 'it-0-0')).toBeDefined();
    putSet({ suspend: true });
    expect(conditionOf(await reconcileOnce(), 'Reconciling')?.message).toContain(
      'is being deleted',
    );
    expect(kube.find(resources.statefulSets, 'it-0')).toMatchObject({ spec: { replicas: 1 } });
  });

  test('finds a claim that was restored while it was suspended, although no cache has it', async () => {
    putSet({ suspend: true });
    await reconcileOnce();
    const spec = { resources: { requests: { storage: '20Gi' } } };
    const metadata = { name: 'data-it-0-0' };
    kube.put({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec });
    const { caches } = kube.context;
    const of = caches.of.bind(caches);
    caches.of = (resource) =>
      resource === resources.claims ? { ...of(resource), find: () => undefined } : of(resource);
    putSet({ suspend: false });
    await reconcileOnce();
    expect(kube.writes).toContain('patch persistentvolumeclaims shop/data-it-0-0');
  });

  test('is reconciled every few seconds until name servers route to it', async () => {
    putSet();
    await serve();
    routed = [];
    const object = kube.find(resources.brokerSets, 'it');
    const { requeueAfterMs } = await reconciler.reconcile(object as never, kube.context);
    const { status } = kube.find(resources.brokerSets, 'it') as { status: BrokerSetStatus };
    expect(conditionOf(status, 'Ready')?.reason).toBe('NotRouted');
    expect(requeueAfterMs).toBe(5000);
  });

  test('replaces an outdated pod, by its uid, after it has said that clients will wait', async () => {
    putSet();
    await serve();
    const pod = kube.find(resources.pods, 'it-0-0');
    putSet({ config: { threads: '8' } });
    await reconcileOnce();
    playSet(kube, 'it-0');
    const announced = await reconcileOnce();
    expect(conditionOf(announced, 'AvailabilityRisk')?.status).toBe('True');
    expect(kube.find(resources.pods, 'it-0-0')?.metadata.uid).toBe(pod?.metadata.uid);
    const rolled = await reconcileOnce();
    expect(kube.find(resources.pods, 'it-0-0')).toBeUndefined();
    expect(rolled.groupStatus?.[0]?.operation).toMatchObject({ kind: 'Roll', pod: 'it-0-0' });
    const budget = kube.find(resources.disruptionBudgets, 'it-0');
    expect(budget?.spec).toMatchObject({ maxUnavailable: 0 });
  });

  test('grows its claims, then recreates its StatefulSet and keeps the pods', async () => {
    putSet();
    await serve();
    const set = kube.find(resources.statefulSets, 'it-0');
    putSet({ storage: { size: '40Gi' } });
    await reconcileOnce();
    expect(kube.find(resources.claims, 'data-it-0-0')?.spec).toMatchObject({
      resources: { requests: { storage: '40Gi' } },
    });
    const noted = await reconcileOnce();
    expect(noted.groupStatus?.[0]?.pendingRecreate).toEqual({ uid: set?.metadata.uid });
    await reconcileOnce();
    expect(kube.find(resources.statefulSets, 'it-0')).toBeUndefined();
    expect(kube.find(resources.pods, 'it-0-0')).toBeDefined();
    await reconcileOnce();
    expect(kube.find(resources.statefulSets, 'it-0')?.metadata.uid).not.toBe(set?.metadata.uid);
  });

  test('counts no pod as updated if it gets another image while it is paused', async () => {
    putSet();
    await serve();
    mark({ annotations: { 'gantrymq.io/paused': 'true' } });
    expect((await reconcileOnce()).updatedReplicas).toBe(1);
    putSet({ image: 'gantry:other' });
    expect((await reconcileOnce()).updatedReplicas).toBe(0);
  });

  test('changes nothing while it is paused or being deleted', async () => {
    putSet();
    mark({ annotations: { 'gantrymq.io/paused': 'true' } });
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Paused')?.reason).toBe('ByAnnotation');
    expect(kube.writes).toEqual(['status brokersets shop/it']);
    mark({ deletionTimestamp: '2026-01-01T00:00:00Z' });
    await reconcileOnce();
    expect(kube.writes).toHaveLength(1);
  });
});
