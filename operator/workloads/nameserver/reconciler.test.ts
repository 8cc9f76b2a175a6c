import { beforeEach, describe, expect, test } from 'vitest';
import { API_VERSION, keyTable, type NameServerStatus } from '../../../manifest/mod.ts';
import { flag, integer, type Schema, text } from '../../../runtime/config/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../test/fakes/operator/played-sets.ts';
import type { Settings } from '../../admin/mod.ts';
import { KubeError, type KubeObject, resources } from '../../kube/mod.ts';
import { nameServerReconciler } from './reconciler.ts';

const options = {
  kvConfigPath: text({ fallback: '', doc: '' }),
  enableAllTopicList: flag({ fallback: true, live: true, doc: '' }),
  needWaitForService: flag({ fallback: false, live: true, doc: '' }),
  waitSecondsForService: integer({ fallback: 45, min: 0, max: 3600, live: true, doc: '' }),
  scanNotActiveBrokerInterval: integer({ fallback: 5000, min: 10, max: 60_000, doc: '' }),
};
const schema: Schema<typeof options> = {
  role: 'nameserver',
  options,
  elsewhere: { ignored: [], refused: {} },
};
const reconciler = nameServerReconciler(keyTable(schema));

const SET = 'it-nameserver';
let kube: KubeContext;
let settings: Map<string, Settings>;

const access = {
  nameServerConfig: (address: string) => Promise.resolve(settings.get(address)),
  updateNameServerConfig: (address: string, changes: Settings) => {
    settings.set(address, { ...settings.get(address), ...changes });
    return Promise.resolve('done' as const);
  },
};

const put = (spec: object = {}): void => {
  kube.put({
    apiVersion: API_VERSION,
    kind: 'NameServer',
    metadata: { name: 'it' },
    spec,
  } as never);
};

const reconcileOnce = async (): Promise<NameServerStatus> => {
  const object = kube.find(resources.nameServers, 'it');
  await reconciler.reconcile(object as never, kube.context);
  return kube.find<KubeObject & { status: NameServerStatus }>(resources.nameServers, 'it')
    ?.status as NameServerStatus;
};

const serve = async (): Promise<NameServerStatus> => {
  await reconcileOnce();
  playSet(kube, SET);
  await reconcileOnce();
  return reconcileOnce();
};

const conditionOf = ({ conditions = [] }: NameServerStatus, type: string) =>
  conditions.find((condition) => condition.type === type);

beforeEach(() => {
  kube = new KubeContext(access);
  const shown = { enableAllTopicList: 'true' };
  settings = new Map([
    ['10.0.0.1:9876', shown],
    ['10.0.0.2:9876', shown],
  ]);
});

describe('name servers', () => {
  test.each([
    [{}, true],
    [{ replicas: 1 }, false],
    [{ config: { needWaitForService: 'true' } }, false],
  ])('with %j wait five seconds for brokers after their start: %s', async (spec, isWaiting) => {
    put(spec);
    await reconcileOnce();
    const file = JSON.stringify(kube.find(resources.configMaps, SET)?.data);
    expect(/needWaitForService=true.*waitSecondsForService=5/.test(file)).toBe(isWaiting);
  });

  test('are ready when all of them answer, and then nothing more is written', async () => {
    put();
    expect((await reconcileOnce()).phase).toBe('Creating');
    const status = await serve();
    expect(status).toMatchObject({ phase: 'Ready', readyReplicas: 2, updatedReplicas: 2 });
    expect(status.addresses).toEqual([
      'it-nameserver-0.it-nameserver-headless.shop.svc:9876',
      'it-nameserver-1.it-nameserver-headless.shop.svc:9876',
    ]);
    expect(conditionOf(status, 'ConfigApplied')?.status).toBe('True');
    const before = kube.writes.length;
    await reconcileOnce();
    expect(kube.writes.slice(before)).toEqual([]);
  });

  test('get changed settings while they run', async () => {
    put();
    await serve();
    put({ config: { enableAllTopicList: 'false' } });
    await reconcileOnce();
    expect([...settings.values()]).toEqual([
      { enableAllTopicList: 'false' },
      { enableAllTopicList: 'false' },
    ]);
  });

  test('are replaced one at a time, each only while another one answers', async () => {
    put();
    await serve();
    put({ config: { scanNotActiveBrokerInterval: '4000' } });
    settings.delete('10.0.0.2:9876');
    await reconcileOnce();
    playSet(kube, SET);
    const held = await reconcileOnce();
    expect(conditionOf(held, 'Reconciling')?.message).toContain('OtherNameServersHealthy');
    expect(kube.find(resources.pods, `${SET}-0`)).toBeDefined();

    settings.set('10.0.0.2:9876', { enableAllTopicList: 'true' });
    const rolling = await reconcileOnce();
    expect(kube.find(resources.pods, `${SET}-0`)).toBeUndefined();
    expect(kube.find(resources.pods, `${SET}-1`)).toBeDefined();
    expect(rolling.operation).toMatchObject({ kind: 'Roll', pod: `${SET}-0` });
    await reconcileOnce();
    expect(kube.find(resources.pods, `${SET}-1`)).toBeDefined();
  });

  test.each([
    ['goes on', {}],
    ['is stalled', { enableAllTopicList: 'perhaps' }],
  ])('report the start and the end of an update that %s, each once', async (_name, more) => {
    const rolls = () => kube.events.flatMap((event) => /^Roll\w+/.exec(event) ?? []);
    put();
    await serve();
    expect(rolls()).toEqual([]);
    put({ config: { scanNotActiveBrokerInterval: '4000' } });
    await reconcileOnce();
    for (const ordinal of [0, 1]) {
      playSet(kube, SET);
      await reconcileOnce();
      put({ config: { scanNotActiveBrokerInterval: '4000', ...more } });
      await reconcileOnce();
      expect(kube.find(resources.pods, `${SET}-${ordinal}`)).toBeUndefined();
      expect(rolls()).toEqual(['RollStarted']);
    }
    expect((await serve()).phase).not.toBe('Failed');
    expect(rolls()).toEqual(['RollStarted', 'RollFinished']);
  });

  test('grow their claims, and their StatefulSet is recreated while the pods stay', async () => {
    put();
    await serve();
    const set = kube.find(resources.statefulSets, SET);
    put({ storage: { size: '2Gi' } });
    // One round for each claim, one for the note in the status, one for the set.
    for (let round = 0; round < 5; round++) {
      await reconcileOnce();
      for (const ordinal of [0, 1]) grown(`data-${SET}-${ordinal}`);
    }
    expect(kube.find(resources.statefulSets, SET)?.metadata.uid).not.toBe(set?.metadata.uid);
    expect(kube.find(resources.pods, `${SET}-0`)).toBeDefined();
  });

  test('report problems of their spec, of a config key, or of their pods', async () => {
    put({ replicas: 99 });
    expect(conditionOf(await reconcileOnce(), 'Stalled')?.reason).toBe('InvalidSpec');
    put({ config: { scanNotActiveBrokerInterval: 'often' } });
    expect(conditionOf(await reconcileOnce(), 'Stalled')).toMatchObject({
      reason: 'InvalidConfig',
      message: expect.stringContaining('config.scanNotActiveBrokerInterval'),
    });
    const error = new KubeError('spec.template: Invalid', { status: 422, reason: 'Invalid' });
    kube.refusal = { plural: 'statefulsets', error };
    put({ pod: { env: [{ value: 'nameless' }] } });
    expect(conditionOf(await reconcileOnce(), 'Stalled')?.reason).toBe('InvalidPodOptions');
  });
});

describe('a name server without a pod', () => {
  const addEvent = (reason: string, note: string, regarding: object, index = 0): void => {
    const eventTime = new Date(kube.nowMs - index * 60_000).toISOString();
    const metadata = { name: `event-${index}` };
    const event = { apiVersion: 'events.k8s.io/v1', kind: 'Event', metadata };
    kube.put({ ...event, reason, note, regarding, eventTime } as never);
  };

  test('says why Kubernetes cannot create it', async () => {
    put();
    await reconcileOnce();
    const uid = kube.find(resources.statefulSets, SET)?.metadata.uid;
    addEvent('FailedCreate', 'exceeded quota: small', { uid });
    const status = await reconcileOnce();
    expect(conditionOf(status, 'Stalled')?.reason).toBe('QuotaExceeded');
    expect(conditionOf(status, 'Ready')?.message).toContain(
      `${SET}-0 has no pod: exceeded quota: small`,
    );
  });

  const refuse = (): void => {
    const uid = kube.find(resources.statefulSets, SET)?.metadata.uid;
    addEvent('FailedCreate', 'pod is forbidden: no such runtime class', { uid });
  };
  const stalledBy = async () => conditionOf(await reconcileOnce(), 'Stalled')?.reason;

  test('is not stalled by the refusal of a template that was corrected', async () => {
    put({ pod: { runtimeClassName: 'other' } });
    await reconcileOnce();
    refuse();
    expect(await stalledBy()).toBe('PodRefused');
    put();
    expect([await stalledBy(), await stalledBy()]).toEqual([undefined, undefined]);
  });

  test('is not stalled by an old refusal while its pod is replaced', async () => {
    put();
    await serve();
    refuse();
    put({ pod: { annotations: { roll: '1' } } });
    expect(conditionOf(await serve(), 'Stalled')).toBeUndefined();
    kube.nowMs += 6000;
    expect(await stalledBy()).toBe('PodRefused');
  });

  test('is reported as stalled after repeated evictions by its node', async () => {
    put();
    await serve();
    kube.nowMs += 3_600_000;
    for (let index = 0; index < 5; index++) {
      addEvent('Evicted', 'low on disk', { name: `${SET}-0`, uid: `pod-${index}` }, index);
    }
    expect(conditionOf(await reconcileOnce(), 'Stalled')).toBeUndefined();
    kube.delete(resources.pods, `${SET}-0`);
    expect(conditionOf(await reconcileOnce(), 'Stalled')).toMatchObject({
      reason: 'Evicted',
      message: expect.stringMatching(/^pod it-nameserver-0 was evicted 5 times .*: low on disk$/),
    });
  });
});

/** Grows a volume at once, as a storage driver would. */
function grown(name: string): void {
  const claim = kube.find<KubeObject & { spec: { resources: { requests: object } } }>(
    resources.claims,
    name,
  );
  const status = { phase: 'Bound', capacity: claim?.spec.resources.requests };
  kube.put({ ...claim, status } as never);
}
