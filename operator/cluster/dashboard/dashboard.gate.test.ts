import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { beforeEach, expect, test } from 'vitest';
import { type ClusterStatus, parseRoleFile } from '../../../manifest/mod.ts';
import { fitsHash } from '../../../runtime/config/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { KubeError, type KubeObject, type Resource, resources } from '../../kube/mod.ts';
import { clusterReconciler } from '../reconciler.ts';
import { managedFollows } from './managed.ts';

const apiVersion = 'gantrymq.io/v1alpha1';
const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
let world: KubeContext;

beforeEach(() => {
  world = new KubeContext();
});

async function settle(): Promise<void> {
  world.nowMs += 10_000;
  await world.settle(reconciler as never, 'orders');
}

function putCluster(fields: object): Promise<void> {
  const metadata = { name: 'orders', namespace: 'shop' };
  const spec = { brokerSets: [{ name: 'main' }], ...fields };
  world.put({ apiVersion, kind: 'RocketMQCluster', metadata, spec });
  return settle();
}

function putEntity(kind: string, path: string, fields: object = {}): KubeObject {
  const [namespace = '', name = ''] = path.split('/');
  const spec = { clusterRef: { name: 'orders', namespace: 'shop' }, ...fields };
  return world.put({ apiVersion, kind, metadata: { namespace, name }, spec });
}

const statusOf = () =>
  world.find<KubeObject & { status: ClusterStatus }>(resources.rocketMQClusters, 'orders')?.status;
const dataOf = (resource: Resource, name: string) =>
  world.find<KubeObject & { data: Record<string, string> }>(resource, `orders-dashboard-${name}`)
    ?.data ?? {};
const options = () => parseRoleFile(dataOf(resources.configMaps, 'config')['dashboard.conf'] ?? '');
const managed = () => dataOf(resources.configMaps, 'managed')['managed'] ?? '';
const writes = () => world.writes.splice(0).filter((write) => write.includes('dashboard'));

test('the objects come and go with the field, and the password stays', async () => {
  await putCluster({});
  expect([writes(), statusOf()?.dashboard]).toEqual([[], undefined]);
  await putCluster({ dashboard: { ingress: { host: 'mq.example.com', path: '/mq' } } });
  const made = writes();
  expect(made).toHaveLength(7);
  expect(statusOf()?.dashboard).toMatchObject({ url: 'http://mq.example.com/mq/' });
  const secret = dataOf(resources.secrets, 'admin');
  expect(atob(secret['password'] ?? '')).toHaveLength(40);
  await settle();
  expect([writes(), dataOf(resources.secrets, 'admin')]).toEqual([[], secret]);
  await putCluster({});
  const objects = (all: string[]) => all.map((write) => write.replace(/^\S+ /, '')).sort();
  expect(objects(writes())).toEqual(objects(made).filter((one) => !one.startsWith('secrets')));
  expect(statusOf()?.dashboard).toBeUndefined();
});

test.each([
  [{}, true],
  [{ version: '0.3.0' }, false],
  [{ image: 'example.com/gantry:any' }, false],
])('with %j, the pod gets only the hash of the password: %s', async (dashboard, isHashed) => {
  await putCluster({ dashboard });
  const { password = '', passwordHash = '' } = dataOf(resources.secrets, 'admin');
  expect(await fitsHash(atob(password), atob(passwordHash))).toBe(true);
  const pod = JSON.stringify(world.find(resources.deployments, 'orders-dashboard'));
  expect(pod.includes('"items":[{"key":"passwordHash","path":"password"}]')).toBe(isHashed);
});

test.each([
  ['ingresses', 403],
  ['deployments', 500],
  ['secrets', 500],
])('a failure with %s shows only in the status of the dashboard', async (plural, status) => {
  await putCluster({});
  const before = statusOf();
  world.refusal = { plural, error: new KubeError('not today', { status, reason: '' }) };
  await putCluster({ dashboard: { ingress: { host: 'mq.example.com', tlsSecretName: 'mq' } } });
  expect(statusOf()?.dashboard).toMatchObject({
    ready: false,
    message: expect.stringContaining('not today'),
  });
  const summary = (of?: ClusterStatus) => [of?.phase, of?.conditions?.map((one) => one.message)];
  expect(summary(statusOf())).toEqual(summary(before));
});

test('it takes the steps of a cluster that is being closed', async () => {
  await putCluster({ dashboard: {} });
  expect(options()).not.toHaveProperty('useTLS');
  await putCluster({ dashboard: {}, tls: { mode: 'Enforcing' }, auth: { enabled: true } });
  expect(options()).toMatchObject({
    useTLS: 'true',
    'tls.client.fallback': 'true',
    userPath: '/etc/gantry-admin-user',
  });
});

test('the list has what the operator manages, and a change of it restarts nothing', async () => {
  await putCluster({ dashboard: {}, allowedNamespaces: ['team'] });
  writes();
  const topic = putEntity('Topic', 'shop/paid', { topicName: 'PAID' });
  putEntity('Topic', 'stranger/sneaked');
  const foreign = putEntity('Topic', 'shop/other', { clusterRef: { name: 'other' } });
  putEntity('ConsumerGroup', 'team/billing');
  putEntity('User', 'shop/app');
  await world.settle(reconciler as never, 'orders');
  expect(writes(), 'it is too soon after the last write').toEqual([]);
  await settle();
  expect(writes()).toEqual(['apply configmaps shop/orders-dashboard-managed']);
  expect(JSON.parse(managed())).toEqual({
    cluster: 'shop/orders',
    topics: { PAID: 'shop/paid' },
    groups: { billing: 'team/billing' },
    users: { app: 'shop/app' },
  });
  const woken = [topic, foreign].map((one) => managedFollows[0]?.keysOf(one, world.context.caches));
  expect(woken).toEqual([[{ namespace: 'shop', name: 'orders' }], []]);
});

test("of a tenant's objects, the list has only those that brokers have accepted", async () => {
  putEntity('Tenant', 'shop/red', { clusterRef: { name: 'orders' }, namespaces: ['red'] });
  const topics = [0, 1].map((brokers) => {
    const topicName = `red%${brokers}`;
    const topic = putEntity('Topic', `red/on-${brokers}`, { topicName });
    return { ...topic, status: { topicName, brokers } };
  });
  for (const topic of topics) world.put(topic);
  await putCluster({ dashboard: {} });
  expect(JSON.parse(managed()).topics).toEqual({ 'red%1': 'red/on-1' });
});

const randomName = (seed: string, length: number) =>
  createHash('shake256', { outputLength: length }).update(seed).digest('hex').slice(0, length);

test('10,000 topics and 10,000 groups with random names fit', async () => {
  for (let index = 0; index < 10_000; index++) {
    for (const kind of ['Topic', 'ConsumerGroup']) {
      putEntity(kind, `shop/${randomName(kind + index, 36)}`);
    }
  }
  await putCluster({ dashboard: {} });
  const { groups } = JSON.parse(gunzipSync(Buffer.from(managed(), 'base64')).toString());
  expect([Object.keys(groups).length, options()['readOnly']]).toEqual([10_000, 'false']);
});

test('a list that does not fit makes the dashboard read-only', async () => {
  for (let index = 0; index < 4000; index++) {
    const topicName = randomName(`topic ${index}`, 127);
    putEntity('Topic', `shop/${randomName(`object ${index}`, 250)}`, { topicName });
  }
  await putCluster({ dashboard: {} });
  expect(options()['readOnly']).toBe('true');
  expect(statusOf()?.dashboard?.message).toContain('do not fit into a ConfigMap');
});
