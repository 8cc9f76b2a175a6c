/** Edits and deletions that would lose something wait for a person. Pods are real processes. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin, Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { until } from '../until.ts';
import { type Plural, World } from '../world.ts';

const QUICK = 'update: { settle: 1s }, drain: { settle: 1s }';
const POLICY = new URL(
  '../../../charts/gantry-operator/templates/deletion-protection.yaml',
  import.meta.url,
);

let world: World;

beforeAll(async () => {
  world = await World.start();
});
afterAll(() => world[Symbol.asyncDispose]());

const manifestOf = (kind: string, name: string, spec: string): string =>
  `{ apiVersion: gantrymq.io/v1, kind: ${kind}, metadata: { name: ${name} }, spec: { ${spec} } }`;
const apply = (kind: string, name: string, spec: string) =>
  world.server.kubectl(['apply', '-f', '-'], manifestOf(kind, name, spec));
const applyCluster = (name: string, set: string, more = '') =>
  apply(
    'RocketMQCluster',
    name,
    `auth: { enabled: false }, nameServer: { replicas: 1 }, brokerSets: [{ name: main, ${QUICK}, ${set} }], ${more}`,
  );
const remove = (...args: string[]) => world.server.kubectl(['delete', '--wait=false', ...args]);
const gone = (plural: Plural, name: string) =>
  until(
    async () => (await world.find(plural, name)) === undefined,
    () => `${name} is still among the ${plural}`,
  );

async function podsOf(cluster: string): Promise<string[]> {
  const pods = (await world.list('pods')).filter((it) =>
    it.metadata.name.startsWith(`${cluster}-`),
  );
  return pods.map(({ metadata }) => `${metadata.name} ${metadata.uid}`);
}

async function needsAction(cluster: string, pattern: RegExp): Promise<void> {
  await expect
    .poll(async () =>
      JSON.stringify(await world.conditionOf('rocketmqclusters', cluster, 'NeedsAction')),
    )
    .toMatch(pattern);
}

test('a short manifest changes nothing, says what it would lose, and the former one undoes it', async () => {
  const secured = `tls: { mode: Enforcing }, auth: { enabled: true }, nameServer: { replicas: 1 },
    controller: { replicas: 1 }, brokerSets: [{ name: main, replicas: 2, retentionHours: 2160, ${QUICK} }]`;
  await apply('RocketMQCluster', 'shop', secured);
  await world.awaitReady('rocketmqclusters', 'shop');
  const [pods, set] = [await podsOf('shop'), await world.require('brokersets', 'shop-main')];

  await apply('RocketMQCluster', 'shop', 'auth: { enabled: false }, brokerSets: [{ name: main }]');
  const message = await world.awaitHeld('rocketmqclusters', 'shop');
  for (const field of ['tls.mode', 'auth.enabled', '[main].replicas', '[main].retentionHours']) {
    expect(message).toContain(field);
  }
  await needsAction('shop', /"reason":"ChangeHeld"/);
  await expect.poll(() => world.server.kubectl(['get', 'events'])).toMatch(/Warning +ChangeHeld/);
  expect(await world.changesIn(3000)).toEqual([]);
  // Tools that wait for the new generation do not take the edit for done.
  const { metadata, status } = await world.require('rocketmqclusters', 'shop');
  expect(status.observedGeneration).toBeLessThan(metadata.generation ?? 0);

  await apply('RocketMQCluster', 'shop', secured);
  await world.awaitCondition('rocketmqclusters', 'shop', { type: 'NeedsAction', status: 'False' });
  expect(await world.conditionOf('rocketmqclusters', 'shop', 'ChangeHeld')).toBeUndefined();
  expect((await world.require('brokersets', 'shop-main'))['spec']).toEqual(set['spec']);
  expect(await podsOf('shop')).toEqual(pods);
  await remove('rocketmqcluster', 'shop');
});

test('an approval counts for one edit, and reaches the components', async () => {
  const hours = async () => (await world.require('brokersets', 'once-main'))['spec'].retentionHours;
  await applyCluster('once', 'retentionHours: 100');
  await world.awaitReady('rocketmqclusters', 'once');
  await applyCluster('once', '');
  await world.approve('rocketmqclusters', 'once');
  await world.awaitReady('rocketmqclusters', 'once');
  expect(await hours()).toBe(72);

  await applyCluster('once', 'retentionHours: 100');
  await world.awaitReady('rocketmqclusters', 'once');
  // An invalid spec in between is no way around the guard.
  await applyCluster('once', 'retentionHours: 100, diskWatermarks: { cleanAt: 95 }');
  await world.awaitCondition('rocketmqclusters', 'once', { type: 'Stalled' });
  await applyCluster('once', '');
  expect(await world.awaitHeld('rocketmqclusters', 'once')).toContain('100 → 72');
  expect(await hours()).toBe(100);
  await applyCluster('once', 'retentionHours: 100');

  // The cluster takes back an edit of a field that it sets. The set's own guard holds the others.
  await world.patch('brokersets', 'once-main', { spec: { retentionHours: 1 } });
  await expect.poll(hours).toBe(100);
  await world.patch('brokersets', 'once-main', { spec: { flush: 'Async' } });
  await needsAction('once', /BrokerSet\/once-main: .*spec.flush/);
  await remove('rocketmqcluster', 'once');
});

test('a cluster that is installed again with less protection starts no broker until that is approved', async () => {
  const closed = 'networkPolicy: { clients: [{ podSelector: { matchLabels: { app: shop } } }] }';
  await applyCluster('again', 'retentionHours: 2160', closed);
  await world.awaitReady('rocketmqclusters', 'again');
  await expect
    .poll(
      async () => (await world.require('persistentvolumeclaims', 'data-again-main-0-0')).metadata,
    )
    .toHaveProperty(['annotations', 'gantrymq.io/cluster-protection']);
  await remove('rocketmqcluster', 'again');
  await gone('rocketmqclusters', 'again');
  await gone('statefulsets', 'again-main-0');

  await applyCluster('again', 'retentionHours: 2160');
  expect(await world.awaitHeld('rocketmqclusters', 'again')).toContain('networkPolicy.clients');
  expect(await world.find('brokersets', 'again-main')).toBeUndefined();
  await applyCluster('again', '', closed);
  await needsAction('again', /no broker starts.*2160 → 72/);
  expect(await world.find('statefulsets', 'again-main-0')).toBeUndefined();
  await applyCluster('again', 'retentionHours: 2160', closed);
  await world.awaitReady('rocketmqclusters', 'again');
  await world.awaitCondition('rocketmqclusters', 'again', { type: 'NeedsAction', status: 'False' });
  await remove('rocketmqcluster', 'again');
});

test('a protected cluster outlasts its deletion, with and without the admission policy', async () => {
  const protect = () => applyCluster('kept', 'retentionHours: 100', 'deletionProtection: true');
  await protect();
  await world.awaitReady('rocketmqclusters', 'kept');
  const pods = await podsOf('kept');

  // An invalid spec without the field does not end the protection.
  await applyCluster('kept', 'diskWatermarks: { cleanAt: 95 }');
  await remove('rocketmqcluster', 'kept');
  await world.awaitHeld('rocketmqclusters', 'kept');
  await protect();
  await needsAction('kept', /was deleted, but has deletionProtection/);
  await world.approve('rocketmqclusters', 'kept');
  await gone('rocketmqclusters', 'kept');
  // The new object has no former spec, so the components that it adopts judge for themselves.
  await applyCluster('kept', '', 'deletionProtection: true');
  expect(await world.awaitHeld('brokersets', 'kept-main')).toContain('100 → 72');
  await protect();
  await world.awaitReady('rocketmqclusters', 'kept');
  expect(await podsOf('kept')).toEqual(pods);

  const policy = readFileSync(POLICY, 'utf8').replaceAll(/^\{\{.*\n/gm, '');
  await world.server.kubectl(['apply', '-f', '-'], policy);
  await expect
    .poll(() => remove('rocketmqcluster', 'kept', '--dry-run=server').catch(String))
    .toContain('the cluster has deletionProtection');
  await applyCluster('kept', '');
  await expect(remove('rocketmqcluster', 'kept')).rejects.toThrow('has deletionProtection');
  await world.approve('rocketmqclusters', 'kept');
  await world.awaitReady('rocketmqclusters', 'kept');
  await remove('rocketmqcluster', 'kept');
  await gone('brokersets', 'kept-main');
  await world.server.kubectl(['delete', '-f', '-'], policy);
});

test('a cluster that is deleted without its dependents leaves its components', async () => {
  await applyCluster('alone', '');
  await world.awaitReady('rocketmqclusters', 'alone');
  const pods = await podsOf('alone');
  await remove('rocketmqcluster', 'alone', '--cascade=orphan');
  await gone('rocketmqclusters', 'alone');
  expect((await world.require('brokersets', 'alone-main')).metadata.deletionTimestamp).toBe(
    undefined,
  );
  expect(await podsOf('alone')).toEqual(pods);
});

test('a deleted Topic stays until its messages are read, or until a person gives them up', async () => {
  await applyCluster('topics', '');
  await world.awaitReady('rocketmqclusters', 'topics');
  const options = { nameServers: world.nameServer('topics'), host: '127.0.0.1', group: 'readers' };
  await using admin = Admin.start(nodeRuntime(), options);
  await using producer = Producer.start(nodeRuntime(), options);
  for (const topic of ['read', 'unread']) {
    await apply('Topic', topic, 'clusterRef: { name: topics }, deletionPolicy: Delete');
    await world.awaitReady('topics', topic);
    await expect.poll(() => admin.findRoute(topic)).toBeDefined();
    await producer.send({ topic, body: 'order' });
    await remove('topic', topic);
    await world.awaitCondition('topics', topic, { type: 'Ready', reason: 'Deleting' });
  }
  const said = (await world.conditionOf('topics', 'unread', 'Ready'))?.message ?? '';
  expect(said).toContain('nobody has read the 1 messages');

  const bodies: string[] = [];
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...options,
    subscriptions: { read: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => void bodies.push(body.toString()),
  });
  await gone('topics', 'read');
  expect([bodies, await world.find('topics', 'unread')]).toEqual([['order'], expect.anything()]);
  await world.runAdvice(said);
  await gone('topics', 'unread');
  await expect.poll(() => admin.findRoute('unread')).toBeUndefined();
});
