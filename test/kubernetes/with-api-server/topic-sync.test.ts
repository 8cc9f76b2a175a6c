/** Topics as objects, with real brokers. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Consumer, Producer } from '../../../client/mod.ts';
import { liveAccess } from '../../../operator/admin/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { manifestOf } from '../../cluster/kubernetes-manifest.ts';
import { addressesOf } from '../../cluster/running-cluster.ts';
import { entityManifest } from '../manifests.ts';
import { World } from '../world.ts';

const SPEC = { groups: [{ name: 'main-0' }, { name: 'main-1' }] };
const access = liveAccess(nodeRuntime());

let world: World;
let brokers: string[];

beforeAll(async () => {
  world = await World.start();
  brokers = addressesOf(await KubernetesCluster.start(world, SPEC), 'broker');
});

afterAll(async () => {
  await access[Symbol.asyncDispose]();
  await world[Symbol.asyncDispose]();
});

const apply = (metadata: string, spec?: string) =>
  world.server.apply(entityManifest('Topic', metadata, spec));
const each = <T>(ask: (broker: string) => Promise<T>) => Promise.all(brokers.map(ask));
const onBrokers = (topic: string) => each((broker) => access.findTopic(broker, topic));
const ready = (name: string, namespace?: string) => world.awaitReady('topics', name, namespace);
const stalled = (name: string, reason: string, namespace?: string) =>
  world.awaitCondition('topics', name, { type: 'Stalled', status: 'True', reason }, namespace);
const eventually = <T>(read: () => T) => expect.poll(read, { timeout: 30_000, interval: 100 });

const settings = (topic: string, queues: number) => ({
  topic,
  readQueues: queues,
  writeQueues: queues,
  perm: 6,
  order: false,
  attributes: {},
});

test('a topic is made on every broker group, as its spec says', async () => {
  await apply('name: first', 'topicName: First_Topic, queues: { read: 4, write: 3 }');
  await ready('first');
  const made = { topic: 'First_Topic', readQueues: 4, writeQueues: 3, perm: 6, order: false };
  expect(await onBrokers('First_Topic')).toMatchObject([made, made]);
  expect((await world.require('topics', 'first'))['status']).toMatchObject({
    topicName: 'First_Topic',
    brokers: 2,
    brokerStatus: [{ name: 'it-main-0', readQueues: 4, writeQueues: 3 }, {}],
  });
});

test('it follows its spec; what somebody else changes or removes on a broker is put right', async () => {
  await world.patch('topics', 'first', { spec: { permission: 'ReadOnly', queues: { write: 4 } } });
  await ready('first');
  const changed = { perm: 4, writeQueues: 4 };
  expect(await onBrokers('First_Topic')).toMatchObject([changed, changed]);
  const [one = '', other = ''] = brokers;
  await access.putTopic(one, settings('First_Topic', 2));
  await access.removeTopic(other, 'First_Topic');
  await world.requestReconcile('topics', 'first');
  await eventually(() => onBrokers('First_Topic')).toMatchObject([changed, changed]);
  await eventually(() => world.server.kubectl(['get', 'events'])).toContain('DriftRepaired');
});

test('one that is as it should be is not written to', async () => {
  await ready('first');
  // The status may still be written after the repair above.
  await eventually(() => world.changesIn(2000)).toEqual([]);
  await world.requestReconcile('topics', 'first');
  expect(await world.changesIn(2000)).toEqual([]);
});

test('one that exists is adopted when it is the same, else only when somebody says so', async () => {
  await each((broker) => access.putTopic(broker, settings('same', 8)));
  await apply('name: same');
  await ready('same');
  await each((broker) => access.putTopic(broker, settings('other', 3)));
  await apply('name: other');
  await stalled('other', 'Conflict');
  const conflict = await world.conditionOf('topics', 'other', 'Stalled');
  expect(conflict?.message).toContain('read queues is 3, wanted 8');
  expect(await onBrokers('other')).toMatchObject([{ readQueues: 3 }, { readQueues: 3 }]);
  await world.patch('topics', 'other', {
    metadata: { annotations: { 'gantrymq.io/adopt': 'true' } },
  });
  await eventually(() => onBrokers('other')).toMatchObject([{ readQueues: 8 }, { readQueues: 8 }]);
});

test('of two objects that name one topic the older decides, the other when it is gone', async () => {
  await apply('name: z-older', 'topicName: double, queues: { read: 2, write: 2 }');
  await ready('z-older');
  await apply('name: a-younger', 'topicName: double');
  await stalled('a-younger', 'Duplicate');
  expect(await onBrokers('double')).toMatchObject([{ readQueues: 2 }, { readQueues: 2 }]);
  await world.server.kubectl(['delete', 'topic', 'z-older']);
  // The older object's topic is still on the brokers, and the younger object does not own it.
  await stalled('a-younger', 'Conflict');
});

test('one that is not managed is left as it is', async () => {
  await world.patch('topics', 'same', {
    metadata: { annotations: { 'gantrymq.io/managed': 'false' } },
  });
  await world.awaitCondition('topics', 'same', { type: 'Ready', reason: 'Unmanaged' });
  await each((broker) => access.putTopic(broker, settings('same', 5)));
  await world.requestReconcile('topics', 'same');
  expect(await world.changesIn(1500)).toEqual([]);
  expect(await onBrokers('same')).toMatchObject([{ readQueues: 5 }, { readQueues: 5 }]);
});

test('the message type reaches all brokers', async () => {
  await apply('name: delayed', 'messageType: Delay');
  await ready('delayed');
  const typed = { attributes: { 'message.type': 'DELAY' } };
  expect(await onBrokers('delayed')).toMatchObject([typed, typed]);
});

test('a compacted topic reaches all brokers, and stays compacted', async () => {
  await apply('name: prices', 'messageType: Priority, compacted: true');
  await ready('prices');
  const typed = { attributes: { 'message.type': 'PRIORITY', 'cleanup.policy': 'COMPACTION' } };
  expect(await onBrokers('prices')).toMatchObject([typed, typed]);
  await expect(world.patch('topics', 'prices', { spec: { compacted: null } })).rejects.toThrow(
    'it cannot change',
  );
});

test('what a broker refuses stands in the condition in its words', async () => {
  await apply('name: odd', 'attributes: { colour: red }');
  await stalled('odd', 'InvalidConfig');
  const said = await world.conditionOf('topics', 'odd', 'Stalled');
  expect(said?.message).toContain('attribute "colour" is unknown');
  await world.patch('topics', 'odd', { spec: { attributes: { colour: null } } });
  await ready('odd');
});

test('queues that are too many are closed and read on while somebody has to read them', async () => {
  await apply('name: shrinks', 'queues: { read: 4, write: 4 }');
  await ready('shrinks');
  await using producer = Producer.start(nodeRuntime(), { nameServers: world.nameServer('it') });
  for (let count = 0; count < 16; count++) await producer.send({ topic: 'shrinks', body: 'm' });
  await world.patch('topics', 'shrinks', { spec: { queues: { read: 2, write: 2 } } });
  await world.awaitCondition('topics', 'shrinks', { type: 'QueueShrink', status: 'True' });
  const closed = { readQueues: 4, writeQueues: 2 };
  await eventually(() => onBrokers('shrinks')).toMatchObject([closed, closed]);
  await eventually(() => world.conditionOf('topics', 'shrinks', 'QueueShrink')).toMatchObject({
    reason: 'WaitingForConsumers',
    message: expect.stringContaining('nobody has read'),
  });
  // Undo the change: nothing is lost, and nothing waits any more.
  await world.patch('topics', 'shrinks', { spec: { queues: { read: 4, write: 4 } } });
  await eventually(() => world.conditionOf('topics', 'shrinks', 'QueueShrink')).toMatchObject({
    status: 'False',
    reason: 'Done',
  });
});

test("a topic leaves a broker set after its last message there, or stays as nobody's", async () => {
  await world.server.apply(manifestOf({ groups: [...SPEC.groups, { name: 'side' }] }));
  await world.awaitReady('brokersets', 'it-side');
  const side = world.broker('it-side-0-0');
  const onSide = (topic: string) => access.findTopic(side, topic);
  const sets = 'brokerSets: [main, side], queues: { read: 1, write: 1 }';
  await apply('name: moves', `${sets}, deletionPolicy: Delete`);
  await apply('name: stays', sets);
  await ready('moves');
  await ready('stays');
  await using producer = Producer.start(nodeRuntime(), { nameServers: world.nameServer('it') });
  for (let count = 0; count < 6; count++) await producer.send({ topic: 'moves', body: 'm' });

  for (const name of ['moves', 'stays']) {
    await world.patch('topics', name, { spec: { brokerSets: ['main'] } });
  }
  await eventually(() => world.conditionOf('topics', 'moves', 'Reconciling')).toMatchObject({
    reason: 'LeavingSets',
    message: expect.stringContaining('nobody has read'),
  });
  expect(await onSide('moves')).toMatchObject({ perm: 4 });
  expect(await onBrokers('moves')).toMatchObject([{ perm: 6 }, { perm: 6 }]);
  await eventually(() => world.server.kubectl(['get', 'events'])).toContain('on it-side-0, which');

  await using _consumer = await Consumer.start(nodeRuntime(), {
    nameServers: world.nameServer('it'),
    group: 'movers',
    subscriptions: { moves: '*' },
    startFrom: 'first',
    onMessage: () => undefined,
  });
  // Pretend that the topic was closed long ago, so that the test need not wait for a minute.
  const leaving = [{ name: 'it-side-0', step: 'Reading', since: '2026-01-01T00:00:00Z' }];
  const patch = JSON.stringify({ status: { leaving } });
  const write = ['patch', 'topic', 'moves', '--subresource=status', '--type=merge', '-p', patch];
  await eventually(() => world.conditionOf('topics', 'moves', 'Reconciling')).not.toMatchObject({
    message: expect.stringContaining('messages'),
  });
  await world.server.kubectl(write);
  await world.requestReconcile('topics', 'moves');
  await eventually(() => onSide('moves')).toBe('none');
  await eventually(() => world.conditionOf('topics', 'moves', 'Reconciling')).toBeUndefined();
  expect(await onBrokers('moves')).toMatchObject([{ perm: 6 }, { perm: 6 }]);
  const { status } = await world.require('topics', 'moves');
  expect(status).toMatchObject({ brokerStatus: [{}, { name: 'it-main-1' }] });
  expect(status).not.toHaveProperty('leaving');
  expect(await onSide('stays')).toMatchObject({ perm: 6 });
});

test('a namespace points at the cluster only when the cluster lists it', async () => {
  await world.server.kubectl(['create', 'namespace', 'team']);
  await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: theirs, namespace: team }
spec: { clusterRef: { name: it, namespace: default } }
`);
  await stalled('theirs', 'NamespaceNotAllowed', 'team');
  await world.patch('rocketmqclusters', 'it', { spec: { allowedNamespaces: ['team'] } });
  await ready('theirs', 'team');
  expect(await onBrokers('theirs')).toMatchObject([{ readQueues: 8 }, { readQueues: 8 }]);
});

test('a deleted one is removed from the brokers only with deletionPolicy Delete', async () => {
  await world.server.kubectl(['delete', 'topic', 'first', '--timeout=30s']);
  expect(await onBrokers('First_Topic')).toMatchObject([{}, {}]);
  await apply('name: brief', 'deletionPolicy: Delete');
  await ready('brief');
  await world.server.kubectl(['delete', 'topic', 'brief', '--timeout=30s']);
  expect(await onBrokers('brief')).toEqual(['none', 'none']);
});
