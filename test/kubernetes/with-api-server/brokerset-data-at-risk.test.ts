/** What the status says when messages are lost or cannot be taken, and what a person can do. */
import { rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { Running } from '../../processes/running.ts';
import { SmallDisk } from '../../processes/small-disk.ts';
import { stepsOf } from '../manual.ts';
import { World } from '../world.ts';

const CLAIM = 'data-it-0-0';
const POD = 'it-0-0';

const SPEC = { groups: [{ name: 'it-0' }] };

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true });
});

afterAll(() => world[Symbol.asyncDispose]());

const patch = (spec: object) => world.patch('brokersets', 'it', { spec });
const condition = (wanted: Record<string, string>) =>
  world.awaitCondition('brokersets', 'it', wanted);

const clients = (group: string) => {
  return { nameServers: cluster.nameServers, host: '127.0.0.1', group };
};

async function send(topic: string): Promise<void> {
  await cluster.admin((admin) => admin.putTopic({ topic, cluster: 'it' }));
  await using producer = Producer.start(nodeRuntime(), clients('senders'));
  await producer.send({ topic, body: 'a message' });
}

const messageOf = async (type: string): Promise<string | undefined> =>
  (await world.conditionOf('brokersets', 'it', type))?.message;

const claimUid = async (): Promise<string> =>
  (await world.require('persistentvolumeclaims', CLAIM)).metadata.uid;

test('a pod stays while its claim is being deleted, and the status says how to save the data', async () => {
  await send('orders');
  await world.awaitObject('brokersets', 'it', ({ status }) =>
    JSON.stringify(status).includes('"volumes"'),
  );
  const pods = await world.podUids();
  await world.server.kubectl(['delete', 'pvc', CLAIM, '--wait=false']);
  await condition({ type: 'VolumesReady', reason: 'BeingDeleted' });
  expect(await messageOf('VolumesReady')).toContain('has the reclaim policy Retain');
  // People sort events by this time. It is in whole seconds, so the order itself is not known.
  const ofSet = ['get', 'events', '--field-selector=involvedObject.kind=BrokerSet'];
  const events = [...ofSet, '-o', 'custom-columns=:.reason,:.lastTimestamp'];
  await expect
    .poll(() => world.server.kubectl(events), { timeout: 20_000, interval: 500 })
    .toMatch(/VolumeBeingDeleted +\d{4}-/);
  await patch({ config: { defaultTopicQueueNums: '6' } });
  await world.awaitObject('brokersets', 'it', ({ status }) =>
    status?.['gates']?.includes('VolumeKept'),
  );
  expect((await world.podUids()).get(POD)).toBe(pods.get(POD));
});

test('the data of a deleted claim is saved as the manual says', async () => {
  const steps = stepsOf('kubernetes-troubles', 'A claim was deleted');
  const script = steps.replaceAll('orders-main', 'it');
  const env = { KUBECONFIG: world.server.kubeconfig };
  const cwd = world.scratch.path;
  await new Running(['sh', '-ec', script], { cwd, env }).done();
  await cluster.heal();
  expect(await messageOf('VolumesReady')).toBe('all claims are bound and large enough');
  const bodies: string[] = [];
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...clients('readers'),
    subscriptions: { orders: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => void bodies.push(body.toString()),
  });
  await expect.poll(() => bodies, { timeout: 30_000 }).toEqual(['a message']);
});

test('a group that began with an empty volume says so until a person has seen it', async () => {
  const before = await claimUid();
  await world.server.kubectl(['delete', 'pvc', CLAIM, '--wait=false']);
  await world.server.kubectl(['delete', 'pod', POD]);
  await condition({ type: 'VolumesReady', reason: 'Emptied' });
  const uid = await claimUid();
  expect(uid).not.toBe(before);
  const [advice] =
    /gantrymq\.io\/loss-seen=\S+/.exec((await messageOf('VolumesReady')) ?? '') ?? [];
  expect(advice).toBe(`gantrymq.io/loss-seen=${uid}`);
  await world.server.kubectl(['annotate', 'brokerset', 'it', advice ?? '']);
  await condition({ type: 'VolumesReady', status: 'True' });
  await cluster.heal();
});

test('a full disk is in the status, and so is its end', async () => {
  await using disk = await SmallDisk.make(256 * 1024 * 1024);
  if (!disk.mounted) throw new Error('This test has to mount a disk');
  await world.server.apply(volumeFor('data-it-1-0', disk.path));
  await patch({ groups: 2 });
  await cluster.heal();
  const ballast = `${disk.path}/ballast`;
  writeFileSync(ballast, Buffer.alloc(250 * 1024 * 1024));
  await condition({ type: 'Ready', status: 'False' });
  expect(await messageOf('Ready')).toMatch(
    /^it-1 refuses messages: the disk of claim data-it-1-0 is 9\d % full\. Raise storage\.size/,
  );
  rmSync(ballast);
  await cluster.heal();
  await patch({ groups: 1 });
  await world.awaitObject('brokersets', 'it', ({ status }) => status?.['groups'] === 1);
});

const volumeFor = (claim: string, path: string): string => `
apiVersion: v1
kind: PersistentVolume
metadata: { name: small }
spec:
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  storageClassName: standard
  claimRef: { namespace: default, name: ${claim} }
  local: { path: ${path} }
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node1] }]
`;
