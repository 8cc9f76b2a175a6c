/**
 * Runs the steps of the manual with volume snapshots. No storage driver is there: a copy of the
 * volume's folder, taken while its broker stands still, is what a driver's snapshot would be.
 */
import { globSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin, Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { Running } from '../../processes/running.ts';
import type { KubeObject } from '../kube-api.ts';
import { hasCondition } from '../kube-api.ts';
import { copyVolume, snapshotOf } from '../kubelet/provisioner.ts';
import { stepsOf } from '../manual.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const SNAPSHOTS = '/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots';
/** As far as the manual uses it. */
const SNAPSHOT_CRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumesnapshots.snapshot.storage.k8s.io
  annotations: { api-approved.kubernetes.io: unapproved }
spec:
  group: snapshot.storage.k8s.io
  scope: Namespaced
  names: { kind: VolumeSnapshot, plural: volumesnapshots, singular: volumesnapshot }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
`;
const CLUSTER = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: orders, namespace: default }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1 }
  brokerSets: [{ name: main, replicas: 1, storage: { size: 1Gi }, update: { settle: 1s } }]
`;
const PAGE = 'copying-stores';

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(SNAPSHOT_CRD);
  await world.server.apply(CLUSTER);
  await settled('orders');
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

async function settled(cluster: string): Promise<void> {
  let last: KubeObject | undefined;
  await until(
    async () => {
      await world.awaitReady('rocketmqclusters', cluster);
      last = await world.require('brokersets', `${cluster}-main`);
      return (
        hasCondition(last, { type: 'Ready', status: 'True' }) &&
        !hasCondition(last, { type: 'Reconciling' }) &&
        !hasCondition(last, { type: 'ReplicationHealthy', status: 'False' })
      );
    },
    () => JSON.stringify(last?.['status'], undefined, 1),
  );
}

const clients = (cluster: string, group: string) => {
  return { nameServers: world.nameServer(cluster), host: '127.0.0.1', group };
};

async function send(cluster: string, bodies: readonly string[]): Promise<void> {
  await using producer = Producer.start(nodeRuntime(), clients(cluster, 'senders'));
  for (const body of bodies) await producer.send({ topic: 'payments', body });
}

/** What a consumer group gets until it has these messages, and a moment longer. */
async function consumed(
  cluster: string,
  group: string,
  bodies: readonly string[],
): Promise<string[]> {
  const got: string[] = [];
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...clients(cluster, group),
    subscriptions: { payments: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => void got.push(body.toString()),
  });
  await expect.poll(() => got.length, { timeout: 60_000 }).toBeGreaterThanOrEqual(bodies.length);
  await sleep(1000);
  return got.toSorted();
}

async function runSteps(steps: string): Promise<void> {
  const env = { KUBECONFIG: world.server.kubeconfig };
  await new Running(['sh', '-ec', steps], { cwd: world.scratch.path, env }).done();
}

async function volumePathOf(cluster: string): Promise<string> {
  const claim = await world.require('persistentvolumeclaims', `data-${cluster}-main-0-0`);
  const volume = await world.api.find(`/api/v1/persistentvolumes/${claim['spec'].volumeName}`);
  return volume?.['spec'].local.path as string;
}

/** The sum of the group's offsets in the broker's file. Brokers save it every five seconds. */
async function countSavedCommits(cluster: string, group: string): Promise<number> {
  const [file = ''] = globSync(`${await volumePathOf(cluster)}/**/config/consumerOffset.json`);
  const row = new RegExp(`"payments@${group}":\\s*\\{([^}]*)`).exec(readFileSync(file, 'utf8'));
  const offsets = row?.[1]?.match(/(?<=:\s*)\d+/g) ?? [];
  return offsets.reduce((sum, offset) => sum + Number(offset), 0);
}

/** Runs the steps, and does the work of a storage driver meanwhile. */
async function takeSnapshot(cluster: string): Promise<string> {
  const name = `${cluster}-main-0`;
  const running = runSteps(stepsOf(PAGE, 'Take a snapshot').replaceAll('orders', cluster));
  await until(
    async () => (await world.api.find(`${SNAPSHOTS}/${name}`)) !== undefined,
    () => 'no snapshot is wanted',
  );
  const path = await volumePathOf(cluster);
  const [node] = world.nodes;
  const broker = node?.pid(`${name}-0`) ?? 0;
  const copy = snapshotOf(`${node?.folder}/${node?.name}/volumes`, name);
  mkdirSync(copy);
  process.kill(broker, 'SIGSTOP');
  try {
    copyVolume(path, copy);
  } finally {
    process.kill(broker, 'SIGCONT');
  }
  await world.api.patch(`${SNAPSHOTS}/${name}`, { status: { readyToUse: true } });
  await running;
  return copy;
}

const FIRST = ['1', '2', '3', '4', '5'];
const LATER = ['6', '7', '8'];

test('a new cluster of another name has the messages, topics and offsets of a snapshot', async () => {
  {
    await using admin = Admin.start(nodeRuntime(), clients('orders', 'admins'));
    await admin.putTopic({ topic: 'payments', cluster: 'orders', readQueues: 3, writeQueues: 3 });
  }
  await send('orders', FIRST);
  expect(await consumed('orders', 'readers', FIRST)).toEqual(FIRST);
  await expect.poll(() => countSavedCommits('orders', 'readers')).toBe(FIRST.length);
  await send('orders', LATER);
  await takeSnapshot('orders');
  await send('orders', ['too late']);

  await runSteps(stepsOf(PAGE, 'Restore into a new cluster'));
  const manifest = stepsOf(PAGE, 'Restore into a new cluster', 3);
  await runSteps(manifest.replace('enabled: true', 'enabled: false'));
  await settled('drill');
  expect(await consumed('drill', 'readers', LATER)).toEqual(LATER);
  expect(await consumed('drill', 'others', [...FIRST, ...LATER])).toEqual([...FIRST, ...LATER]);
});

test('a group that has lost all its volumes gets its messages back', async () => {
  const snapshot = await takeSnapshot('drill');
  // Its broker was no longer in sync when the volumes were lost: the controllers know others.
  rmSync(`${snapshot}/store/brokerIdentity`);
  await send('drill', ['too late']);
  const [remove, goOn] = [0, 1].map((number) =>
    stepsOf(PAGE, 'Restore into the same cluster', number).replaceAll('orders', 'drill'),
  );
  const claim = stepsOf(PAGE, 'Restore into a new cluster').replaceAll('orders', 'drill');
  await runSteps([remove, claim, goOn].join('\n'));
  await settled('drill');
  const set = await world.require('brokersets', 'drill-main');
  expect(hasCondition(set, { type: 'VolumesReady', status: 'True' })).toBe(true);
  const all = [...FIRST, ...LATER];
  expect(await consumed('drill', 'newcomers', all)).toEqual(all);
});
