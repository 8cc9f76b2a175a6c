/** Through the reconciler of a broker set. The test plays the kubelet of the scratch pods. */
import { beforeEach, describe, expect, test } from 'vitest';
import { API_VERSION, type BrokerSetStatus } from '../../../../manifest/mod.ts';
import { KubeContext } from '../../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../../test/fakes/operator/played-sets.ts';
import { backupChecks } from '../../../kube/cache/object-metrics.ts';
import { controllerReference, KubeError, type KubeObject, resources } from '../../../kube/mod.ts';
import { exampleKeys } from '../../brokerset/fixtures/observed.ts';
import { brokerSetReconciler } from '../../brokerset/reconciler.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
const DAMAGE = 'The newest backup of group "it-0" is damaged: the object one is missing';
const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', secretName: 's3' };
const reconciler = brokerSetReconciler({ ...exampleKeys, refusals: () => new Map() });

let kube: KubeContext;

const theSet = () =>
  kube.find(resources.brokerSets, 'it') as KubeObject & { status: BrokerSetStatus };
const settle = () => kube.settle(reconciler as never, 'it');
const scratchPods = () =>
  kube.context.caches.of(resources.pods).labelled('app.kubernetes.io/component', 'backup-check');
const checkedGroups = () => scratchPods().map(({ metadata }) => metadata.name.split('-check')[0]);
const events = () => kube.events.filter((event) => event.startsWith('Backup'));

function said(type = 'BackupChecked'): string | undefined {
  const found = theSet().status.conditions?.find((one) => one.type === type);
  return found && `${found.status} ${found.reason}: ${found.message}`;
}

async function edit(backup: object, more: object = {}, annotations = {}): Promise<void> {
  const spec = { nameServers: { addresses: ['ns:9876'] }, backup: { s3, ...backup }, ...more };
  kube.put({
    apiVersion: API_VERSION,
    kind: 'BrokerSet',
    metadata: { name: 'it', annotations },
    spec,
  } as never);
  await settle();
}

/** The status keeps the last backup while no broker answers. */
async function backUp(): Promise<void> {
  const { status } = theSet();
  const lastAt = new Date(kube.nowMs).toISOString();
  const groupStatus = status.groupStatus?.map((group) => {
    playSet(kube, group.name);
    return { ...group, backup: { lastAt, restorableFrom: lastAt, lastBytes: 1 } };
  });
  kube.put({ ...theSet(), status: { ...status, groupStatus } } as never);
  await settle();
}

function playPod(status: object): void {
  const [pod, ...others] = scratchPods();
  expect([pod?.kind, others]).toEqual(['Pod', []]);
  kube.put({ ...pod, status } as never);
}

const ended = (exitCode: number, message = '', reason = 'Error') => ({
  phase: 'Running',
  containerStatuses: [
    { name: 'a-sidecar', state: { terminated: { exitCode: 0 } } },
    { name: 'backup-check', state: { terminated: { exitCode, message, reason } } },
  ],
});

async function end(...how: Parameters<typeof ended>): Promise<void> {
  playPod(ended(...how));
  await settle();
}

async function pass(timeMs: number): Promise<void> {
  kube.nowMs += timeMs;
  await settle();
}

beforeEach(() => {
  const silent = () => Promise.resolve(undefined);
  kube = new KubeContext({ brokerFacts: silent, brokerConfig: silent, routedBrokers: silent });
});

test('groups are checked one after another, from their first backup on, and again a day later', async () => {
  await edit({ check: {} }, { groups: 2 });
  expect([checkedGroups(), said()]).toEqual([[], expect.stringMatching(/^Unknown Pending/)]);
  await backUp();
  for (let day = 0; day < 2; day++) {
    for (const group of ['it-0', 'it-1']) {
      expect(checkedGroups()).toEqual([group]);
      await end(0);
    }
    expect(said()).toMatch(/^True Passed/);
    await pass(DAY_MS - 1000);
    expect(checkedGroups()).toEqual([]);
    await pass(1000);
  }
  expect(events()).toEqual(Array(4).fill(expect.stringMatching(/^BackupChecked: .* it-[01] /)));
});

test('a damaged backup is in the status, an event and the metric until a check passes', async () => {
  await edit({ check: { every: '1h' } });
  await backUp();
  await end(9, `{"msg":"Restoring a file of the log"}\n${DAMAGE}\n`);
  expect([said(), events()]).toEqual([`False Damaged: ${DAMAGE}`, [`BackupDamaged: ${DAMAGE}`]]);
  const labels = { cluster_namespace: 'shop', cluster: 'it', group: 'it-0', result: 'Damaged' };
  expect(backupChecks([theSet()])).toEqual([{ labels, value: kube.nowMs / 1000 }]);
  await pass(60 * MINUTE_MS);
  await end(1, 'Cannot check the backup of group "it-0": no bucket');
  expect(said()).toBe(`False Damaged: ${DAMAGE}`);
  await pass(MINUTE_MS);
  await edit({ check: { every: '1h' }, requestedAt: new Date(kube.nowMs).toISOString() });
  expect(checkedGroups()).toEqual([]);
  await backUp();
  await end(0);
  expect([said(), checkedGroups()]).toEqual([expect.stringMatching(/^True Passed/), []]);
});

test.each(['before', 'after'])(
  'a requested backup is checked, also if an older check ends %s it is taken',
  async (when) => {
    await edit({ check: {} });
    await backUp();
    const [older] = scratchPods();
    await pass(MINUTE_MS);
    await edit({ check: {}, requestedAt: new Date(kube.nowMs).toISOString() });
    await pass(MINUTE_MS);
    if (when === 'before') await end(9, DAMAGE);
    await backUp();
    expect(scratchPods()[0]?.metadata.uid).not.toBe(older?.metadata.uid);
    await end(0);
    expect([said(), checkedGroups()]).toEqual([expect.stringMatching(/^True Passed/), []]);
  },
);

describe('a check that cannot run calls no backup damaged, and is soon tried again:', () => {
  const unschedulable = { type: 'PodScheduled', status: 'False', message: 'no node has room' };
  test.each([
    ['no bucket', ended(1, 'Cannot check the backup of group "it-0": no bucket\n'), 0],
    ['exit code 137 (OOMKilled)', ended(137, '', 'OOMKilled'), 0],
    ["unknown command 'check'", ended(2, "error: unknown command 'check'"), 0],
    ['exit code 9', ended(9, 'node: bad option'), 0],
    ['low on memory', { phase: 'Failed', message: 'The node was low on memory' }, 0],
    ['no node has room', { phase: 'Pending', conditions: [unschedulable] }, 16 * MINUTE_MS],
    ['within a day', { phase: 'Running' }, DAY_MS + MINUTE_MS],
  ])('%s', async (words, status, waitMs) => {
    await edit({ check: {} });
    await backUp();
    playPod(status);
    await pass(Math.max(0, waitMs - 2 * MINUTE_MS));
    expect(said()).toContain(waitMs > 0 ? 'Pending' : 'NotRun');
    await pass(2 * MINUTE_MS);
    expect(said()).toMatch(/^Unknown NotRun/);
    expect([events(), checkedGroups()]).toEqual([[expect.stringContaining(words)], []]);
    await pass(15 * MINUTE_MS);
    expect(checkedGroups()).toEqual(['it-0']);
  });

  test('its pod is refused, which does not stall the set', async () => {
    await edit({});
    await backUp();
    const error = new KubeError('exceeded quota', { status: 403, reason: 'Forbidden' });
    kube.refusal = { plural: 'pods', error };
    await edit({ check: {} });
    expect([said(), said('Stalled')]).toEqual([
      expect.stringMatching(/NotRun.*refused/),
      undefined,
    ]);
  });

  test('its volume would stay', async () => {
    const { client } = kube.context;
    const find = client.find.bind(client);
    client.find = async (resource, key) =>
      key.name === 'standard' ? ({ reclaimPolicy: 'Retain' } as never) : find(resource, key);
    await edit({ check: {} });
    await backUp();
    expect([said(), checkedGroups()]).toEqual([expect.stringContaining('standard would keep'), []]);
    await edit({ check: { storageClassName: 'scratch' } });
    await pass(15 * MINUTE_MS);
    expect(JSON.stringify(scratchPods())).toContain('"storageClassName":"scratch"');
  });
});

test('a pod stays until the status has its result', async () => {
  await edit({ check: {} });
  await backUp();
  playPod(ended(9, DAMAGE));
  kube.refusal = { plural: 'brokersets', error: new Error('The operator stops') };
  await expect(settle()).rejects.toThrow('The operator stops');
  kube.refusal = undefined;
  await settle();
  expect([events(), checkedGroups()]).toEqual([[`BackupDamaged: ${DAMAGE}`], []]);
});

test('without `check`, nothing of it stays, and the pods of brokers do', async () => {
  await edit({ check: {} });
  await backUp();
  const ownerReferences = [{ ...controllerReference(theSet()), controller: false }];
  kube.put({ kind: 'Pod', metadata: { name: 'it-0-0', ownerReferences } } as never);
  await edit({});
  expect([checkedGroups(), said(), backupChecks([theSet()])]).toEqual([[], undefined, []]);
  expect(kube.find(resources.pods, 'it-0-0')).toBeDefined();
});

test.each([
  ['paused', {}, { 'gantrymq.io/paused': 'true' }],
  ['suspended', { suspend: true }, {}],
])('a set that is %s starts no check', async (_state, more, annotations) => {
  await edit({});
  await backUp();
  await edit({ check: {} }, more, annotations);
  expect(checkedGroups()).toEqual([]);
});
