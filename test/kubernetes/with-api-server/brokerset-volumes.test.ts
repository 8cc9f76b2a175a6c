/** Claims grow, are kept, and are never used by another cluster. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const SPEC = { groups: [{ name: 'it-0' }, { name: 'it-1' }] };

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true });
});

afterAll(() => world[Symbol.asyncDispose]());

const patch = (spec: object) => world.patch('brokersets', 'it', { spec });

test('claims grow and sets are made anew around their pods, which do not notice', async () => {
  const before = await world.podUids();
  const set = await world.require('statefulsets', 'it-1');
  await patch({ storage: { size: '2Gi' } });
  await world.awaitObject('brokersets', 'it', ({ status }) => status?.['volumeFloor'] === '2Gi');
  await until(
    async () => {
      const now = await world.find('statefulsets', 'it-1');
      return now !== undefined && now.metadata.uid !== set.metadata.uid;
    },
    () => 'the set was not made anew',
  );
  await cluster.heal();
  expect(await world.podUids()).toEqual(before);
  const sets = await world.list('statefulsets');
  const sizes = sets
    .filter(({ metadata }) => metadata.name !== 'it-nameserver')
    .map(({ spec }) => spec.volumeClaimTemplates[0].spec.resources.requests.storage as string);
  expect(sizes).toEqual(['2Gi', '2Gi']);
  const [group] = ((await world.require('brokersets', 'it'))['status']?.['groupStatus'] ??
    []) as object[];
  expect(group).not.toHaveProperty('pendingRecreate');
});

test('a deleted set leaves its claims, and a new one of its name finds them again', async () => {
  const before = await world.require('persistentvolumeclaims', 'data-it-0-0');
  await world.server.kubectl(['delete', 'brokerset', 'it']);
  await until(
    async () =>
      (await world.list('pods')).every(({ metadata }) => metadata.name.includes('nameserver')),
    () => 'pods are still there',
  );
  expect((await world.require('persistentvolumeclaims', 'data-it-0-0')).metadata.uid).toBe(
    before.metadata.uid,
  );
  const brokerSet = { storage: { size: '2Gi' } };
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true, brokerSet });
  await cluster.heal();
  expect((await world.require('persistentvolumeclaims', 'data-it-0-0')).metadata.uid).toBe(
    before.metadata.uid,
  );
});

test('a claim that holds the data of another cluster is left alone, and the other groups serve', async () => {
  await world.server.apply(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-it-2-0
  namespace: default
  annotations: { gantrymq.io/owner: BrokerSet/default/other/it-2/other }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
`);
  await patch({ groups: 3 });
  await world.awaitCondition('brokersets', 'it', { type: 'Stalled', reason: 'IdentityMismatch' });
  expect(await world.find('statefulsets', 'it-2')).toBeUndefined();
  await world.awaitObject('brokersets', 'it', ({ status }) => status?.['readyGroups'] === 2);
  await world.server.kubectl(['delete', 'pvc', 'data-it-2-0']);
  await world.requestReconcile('brokersets', 'it');
  await cluster.heal();
  await world.awaitObject('brokersets', 'it', ({ status }) => status?.['readyGroups'] === 3);
});

test('a set of the same name in another namespace is another cluster', async () => {
  await world.server.kubectl(['create', 'namespace', 'elsewhere']);
  await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: NameServer
metadata: { name: it, namespace: elsewhere }
spec: { replicas: 1, storage: { ephemeral: {} } }
---
apiVersion: gantrymq.io/v1alpha1
kind: BrokerSet
metadata: { name: it, namespace: elsewhere }
spec: { nameServers: { ref: { name: it } }, replicas: 1, storage: { ephemeral: {} } }
`);
  await world.awaitReady('brokersets', 'it', 'elsewhere');
  const status = (await world.require('brokersets', 'it', 'elsewhere'))['status'];
  expect(status).toMatchObject({ readyGroups: 1, replicas: 1 });
  await world.server.kubectl(['delete', 'namespace', 'elsewhere', '--timeout=60s']);
  await cluster.heal();
});
