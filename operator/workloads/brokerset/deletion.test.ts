import { beforeEach, describe, expect, test } from 'vitest';
import { API_VERSION, type BrokerSetStatus } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../test/fakes/operator/played-sets.ts';
import type { Settings, TopicContents } from '../../admin/mod.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { EMPTY_INVENTORY, exampleKeys } from './fixtures/observed.ts';
import { brokerSetReconciler } from './reconciler.ts';

const reconciler = brokerSetReconciler(exampleKeys);
const SETTLE_MS = 120_000;
const OWN = '10.0.0.1:10911';
const OTHER = '10.0.0.9:10911';
const cluster = { apiVersion: API_VERSION, kind: 'RocketMQCluster', metadata: { name: 'c' } };

let kube: KubeContext;
let stored: TopicContents['queues'];
let settings: Map<string, Record<string, string>>;
let isRouted: boolean;
let forgotten: string[];

const access = {
  brokerFacts: (address: string) =>
    Promise.resolve({
      brokerName: address === OTHER ? 'other-0' : 'it-0',
      clusterName: 'c',
      brokerId: 0,
      version: 'V5',
      offsetMin: 0,
      offsetMax: 0,
      oldestMessageMs: 0,
      isWritable: true,
      diskUsed: undefined,
      bootTimestamp: 0,
      pending: { delayed: new Map(), timed: 0, transactions: 0 },
    }),
  brokerConfig: (address: string) => Promise.resolve(settings.get(address)),
  updateBrokerConfig: (address: string, changes: Settings) => {
    settings.set(address, { ...settings.get(address), ...changes });
    return Promise.resolve('done' as const);
  },
  routedBrokers: () =>
    Promise.resolve(
      isRouted ? [{ brokerName: 'it-0', clusterName: 'c', addresses: new Map([[0, OWN]]) }] : [],
    ),
  forgetBrokerGroup: (address: string, group: string) => {
    forgotten.push(`${group} at ${address}`);
    return Promise.resolve('done' as const);
  },
  inventory: () => Promise.resolve(EMPTY_INVENTORY),
  topics: () => Promise.resolve([]),
  contents: () => Promise.resolve([{ topic: 't', kind: 'user' as const, queues: stored }]),
};

const putSet = (name: string, metadata: object = {}, more: object = {}): void => {
  const nameServers = { addresses: ['ns:9876'] };
  const spec = { clusterName: 'c', nameServers, groups: 1, replicas: 1, ...more };
  kube.put({ apiVersion: API_VERSION, kind: 'BrokerSet', metadata: { name, ...metadata }, spec });
};

const findSet = () =>
  kube.find<KubeObject & { status: BrokerSetStatus }>(resources.brokerSets, 'it');

const reconcileOnce = async (): Promise<BrokerSetStatus> => {
  await reconciler.reconcile(findSet() as never, kube.context);
  return findSet()?.status ?? {};
};

const serve = async (): Promise<void> => {
  await reconcileOnce();
  playSet(kube, 'it-0');
  for (let count = 0; count < 2; count++) await reconcileOnce();
  playSet(kube, 'it-0');
  await reconcileOnce();
};

/** Another set of the cluster, with one broker. */
const putOther = (): void => {
  putSet('other');
  const labels = { 'gantrymq.io/broker-set': 'other', 'gantrymq.io/broker-group': 'other-0' };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'other-0-0', labels } };
  kube.put({ ...pod, status: { podIP: '10.0.0.9' } });
};

/** A set that a RocketMQCluster owns. */
const putOwned = (): void => {
  const { metadata } = kube.put<KubeObject>({ ...cluster, spec: {} });
  const { apiVersion, kind } = cluster;
  const owner = { apiVersion, kind, name: 'c', uid: metadata.uid, controller: true };
  putSet('it', { ownerReferences: [owner] });
};

const remove = (): void => kube.delete(resources.brokerSets, 'it');

const conditionOf = ({ conditions = [] }: BrokerSetStatus, type: string) =>
  conditions.find((condition) => condition.type === type);

beforeEach(() => {
  kube = new KubeContext(access);
  stored = [];
  forgotten = [];
  isRouted = true;
  settings = new Map([
    [OWN, { brokerPermission: '6', traceOn: 'true' }],
    [OTHER, { brokerPermission: '6' }],
  ]);
});

describe('a set that is deleted while its cluster lives', () => {
  test('reports which messages it holds, and stays until they are read', async () => {
    putOwned();
    putOther();
    await serve();
    expect(findSet()?.metadata.finalizers).toEqual(['gantrymq.io/drain']);
    stored = [{ queueId: 0, offsetMin: 0, offsetMax: 7, consumerOffsets: new Map([['g', 3]]) }];
    remove();
    const status = await reconcileOnce();
    const message = 'it-0 stays: 4 messages of "t": group g has not read them';
    expect(status.phase).toBe('Deleting');
    expect(conditionOf(status, 'Ready')).toMatchObject({ reason: 'Deleting', message });
    expect(conditionOf(status, 'DrainBlocked')).toMatchObject({ reason: 'NotEmpty', message });
    expect(status.groupStatus?.[0]?.drain?.blockers).toHaveLength(1);
  });

  test('gets a new pod for a changed spec while it waits, and stays closed for writing', async () => {
    putSet('it');
    putOther();
    await serve();
    stored = [{ queueId: 0, offsetMin: 0, offsetMax: 7, consumerOffsets: new Map([['g', 3]]) }];
    putSet('it', {}, { config: { threads: '8' } });
    remove();
    await reconcileOnce();
    playSet(kube, 'it-0');
    const announced = await reconcileOnce();
    expect(conditionOf(announced, 'AvailabilityRisk')?.status).toBe('True');
    expect(kube.find(resources.pods, 'it-0-0')).toBeDefined();
    await reconcileOnce();
    expect(kube.find(resources.pods, 'it-0-0')).toBeUndefined();
    await reconcileOnce();
    playSet(kube, 'it-0');
    expect(conditionOf(await reconcileOnce(), 'DrainBlocked')?.reason).toBe('NotEmpty');
    expect(JSON.stringify(kube.find(resources.configMaps, 'it-0'))).toContain('brokerPermission=4');
  });

  test('is closed, settles, stops, and is removed with its objects; its claim stays', async () => {
    putOwned();
    putOther();
    await serve();
    remove();
    await reconcileOnce();
    const closing = await reconcileOnce();
    expect(conditionOf(closing, 'Reconciling')).toMatchObject({ reason: 'Draining' });
    expect(settings.get(OWN)?.['brokerPermission']).toBe('4');
    await reconcileOnce();
    kube.nowMs += SETTLE_MS;
    expect((await reconcileOnce()).groupStatus?.[0]?.drain?.step).toBe('Stopping');
    await reconcileOnce();
    expect(kube.find(resources.statefulSets, 'it-0')?.spec).toMatchObject({ replicas: 0 });
    kube.delete(resources.pods, 'it-0-0');
    isRouted = false;
    expect(forgotten).toEqual([]);
    for (let count = 0; count < 2; count++) await reconcileOnce();
    expect(forgotten).toEqual([`it-0 at ${OTHER}`]);
    expect(findSet()).toBeDefined();
    expect(kube.find(resources.configMaps, 'it-0')).toBeUndefined();
    await reconcileOnce();
    expect(findSet()).toBeUndefined();
    expect(kube.find(resources.claims, 'data-it-0-0')?.metadata.annotations).toMatchObject({
      'gantrymq.io/drained-at': expect.any(String),
    });
  });

  test('stays when it is the last one of its RocketMQCluster, and says so', async () => {
    putOwned();
    await serve();
    remove();
    const status = await reconcileOnce();
    expect(conditionOf(status, 'DrainBlocked')).toMatchObject({
      reason: 'LastGroup',
      message: expect.stringMatching(/To keep it, run `kubectl annotate .*without-drain=true`/),
    });
    expect(status.readyGroups).toBe(1);
  });

  test('is offered no command that would delete its messages', async () => {
    putOwned();
    putSet('it', {}, { storage: { retention: { whenDeleted: 'Delete' } } });
    await serve();
    remove();
    const { message } = conditionOf(await reconcileOnce(), 'DrainBlocked') ?? {};
    expect(message).toContain('add another broker set');
    expect(message).not.toContain('kubectl');
  });

  test('is not the last one while another set is starting', async () => {
    putOwned();
    putSet('other');
    await serve();
    remove();
    expect(conditionOf(await reconcileOnce(), 'DrainBlocked')?.reason).toBe('OthersNotReady');
  });

  test('asks for a person only when nobody has read for half an hour', async () => {
    const reasonAfter = async (minutes: number, offset?: number) => {
      const consumerOffsets = new Map(offset === undefined ? [] : [['g', offset]]);
      stored = [{ queueId: 0, offsetMin: 0, offsetMax: 7, consumerOffsets }];
      kube.nowMs += minutes * 60_000;
      return conditionOf(await reconcileOnce(), 'DrainBlocked')?.reason;
    };
    putOwned();
    putOther();
    await serve();
    remove();
    // Messages without a reader expire by themselves.
    expect([await reasonAfter(0), await reasonAfter(60)]).toEqual(['NotEmpty', 'NotEmpty']);
    for (const offset of [1, 2, 2]) expect(await reasonAfter(29, offset)).toBe('NotEmpty');
    expect(await reasonAfter(1, 2)).toBe('NotRead');
    expect(settings.get(OWN)?.['brokerPermission']).toBe('4');
    expect(await reasonAfter(1, 3)).toBe('NotEmpty');
  });

  test('is drained without a RocketMQCluster too, when there is another set', async () => {
    putSet('it');
    putOther();
    await serve();
    remove();
    await reconcileOnce();
    expect(findSet()).toBeDefined();
  });
});

describe('a set is removed at once', () => {
  test('with the annotation that says so', async () => {
    putOwned();
    await serve();
    remove();
    await reconcileOnce();
    const annotations = { 'gantrymq.io/delete-without-drain': 'true' };
    kube.put({
      ...findSet(),
      metadata: { ...findSet()?.metadata, name: 'it', annotations },
    } as never);
    await reconcileOnce();
    expect(findSet()).toBeUndefined();
  });

  test('as the last one of a cluster without a RocketMQCluster', async () => {
    putSet('it');
    await serve();
    expect(findSet()?.metadata.finalizers).toBeUndefined();
    remove();
    expect(findSet()).toBeUndefined();
  });

  test('when its RocketMQCluster is deleted too', async () => {
    putOwned();
    await serve();
    remove();
    kube.delete(resources.rocketMQClusters, 'c');
    await reconcileOnce();
    expect(findSet()).toBeUndefined();
  });

  test.each(['foregroundDeletion', 'orphan'])(
    'when the garbage collector is to do it by %s',
    async (finalizer) => {
      putOwned();
      await serve();
      const finalizers = [...(findSet()?.metadata.finalizers ?? []), finalizer];
      kube.put({
        ...findSet(),
        metadata: { ...findSet()?.metadata, name: 'it', finalizers },
      } as never);
      remove();
      await reconcileOnce();
      expect(findSet()?.metadata.finalizers).toEqual([finalizer]);
    },
  );

  test('when none of its objects was ever created', async () => {
    putOwned();
    await reconcileOnce();
    for (const { metadata } of kube.context.caches.of(resources.configMaps).all()) {
      kube.delete(resources.configMaps, metadata.name);
    }
    remove();
    await reconcileOnce();
    expect(findSet()).toBeUndefined();
  });
});
