/**
 * An encrypted cluster is backed up to a real S3 server under load and across a failover, is deleted, and
 * is restored to a whole minute under another name. The tests go on from each other.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { check, describeViolations } from '../../history/checker.ts';
import type { Event, EventOf } from '../../history/events.ts';
import { Scratch } from '../../processes/scratch.ts';
import { BUCKET, KEYS, type Seaweed, startSeaweed } from '../../s3/seaweed.ts';
import { idOf, keyLine } from '../../stores/keys.ts';
import { CLUSTER, run } from '../api-server.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import type { Traffic, TrafficPlan } from '../traffic.ts';
import { until } from '../until.ts';
import { Namespace, print, SLOW_MS } from './namespace.ts';

const CONTROL_HOST = '10.200.0.1';
const MINUTE_MS = 60_000;
const QUIET_MS = 6000;
/** Encryption adds a salt and a tag to each object. */
const ADDED_BYTES = 32;
const small = { storage: { size: '1Gi' }, update: { settle: '1s' } };
const SPEC = {
  nameServer: { replicas: 1 },
  controller: { replicas: 1 },
  brokerSets: [
    { name: 'main', replicas: 3, ...small },
    { name: 'single', ...small },
  ],
  tls: { mode: 'Enforcing' },
  auth: { enabled: true },
  encryption: { secretName: 'at-rest' },
  networkPolicy: { enabled: true },
  deletionPolicy: 'Delete',
};

let nodes: RealNodes;
let shop: Namespace;
let seaweed: Seaweed;
let scratch: Scratch;
let s3: object;
let cutMs: number;
/** Each message that the backups have up to the cut, with the time at which it was stored. */
let expected: string[];
let readerCount = 0;
let user: { accessKey: string; secretKey: string };

const create = (kind: string, name: string, spec: object) =>
  shop.apply(
    JSON.stringify({ apiVersion: 'gantrymq.io/v1alpha1', kind, metadata: { name }, spec }),
  );
const applySecret = (name: string, stringData: object) =>
  shop.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }));
const secret = async (name: string, key: string): Promise<string> =>
  atob((await shop.require('secrets', name))['data'][key]);
const linesOf = (deliveries: readonly EventOf<'delivered'>[]): string[] =>
  deliveries.map(({ id, place }) => `${id} ${place?.storedMs}`).toSorted();

async function startClients(
  cluster: string,
  plan: Partial<TrafficPlan>,
  credentials = user,
): Promise<Traffic> {
  const trusted = await secret(`${cluster}-server-tls`, 'ca.crt');
  const tls = { trusted, serverName: `${cluster}-servers.shop.svc` };
  return await shop.traffic(cluster, { name: 'shop', security: { tls, credentials }, ...plan });
}

/** The events of a new group that reads from the beginning until nothing comes. */
async function readAll(cluster: string, credentials = user): Promise<readonly Event[]> {
  const plan = { senders: 0, group: `reader-${readerCount++}` };
  await using reader = await startClients(cluster, plan, credentials);
  const count = (): number => reader.history.all('delivered').length;
  await until(
    () => count() > 0,
    () => 'The reader gets nothing',
    SLOW_MS,
  );
  for (let before = 0; before < count(); await sleep(QUIET_MS)) before = count();
  return reader.history.events;
}

const deliveriesOf = (events: readonly Event[]) => events.filter((it) => it.type === 'delivered');

async function whole(cluster: string): Promise<void> {
  await shop.converged('rmq', cluster);
  await shop.condition('rmqbs', `${cluster}-main`, { type: 'ReplicationHealthy', status: 'True' });
}

/** Waits until the replicated group has a backup after `afterMs`. */
async function backupAfter(afterMs: number): Promise<{ lastAt: string; lastBytes: number }> {
  const find = async () => (await shop.require('rmqbs', 'orders-main'))['status'].groupStatus[0];
  await shop.until('rmqbs', 'orders-main', async () => {
    return Date.parse((await find()).backup?.lastAt) > afterMs;
  });
  return (await find()).backup;
}

beforeAll(async () => {
  scratch = new Scratch();
  seaweed = await startSeaweed(join(scratch.path, 's3'), CONTROL_HOST);
  nodes = await startNodes(1);
  await run(CLUSTER, ['expose', String(seaweed.port), '--name', nodes.name]);
  const endpoint = `https://${CONTROL_HOST}:${seaweed.port}`;
  s3 = { endpoint, bucket: BUCKET, prefix: 'mq', secretName: 's3', caSecretName: 's3-ca' };
  shop = await Namespace.create(nodes, 'shop');
  await shop.installOperator();
  await applySecret('s3', { ...KEYS, AWS_SECRET_ACCESS_KEY: 'mistyped' });
  await applySecret('at-rest', { keys: keyLine(1) });
  await applySecret('s3-ca', { 'ca.crt': seaweed.authority });
  await create('RocketMQCluster', 'orders', { ...SPEC, backup: { s3, suspend: true } });
  await create('Topic', 'ledger', { clusterRef: { name: 'orders' } });
  const policies = [
    { resource: 'Topic:ledger', actions: ['Pub', 'Sub'] },
    { resource: 'Group:*', actions: ['Sub'] },
  ];
  await create('User', 'shop', { clusterRef: { name: 'orders' }, policies });
  await whole('orders');
  await shop.converged('rmqt', 'ledger');
  await shop.converged('rmqu', 'shop');
  user = { accessKey: 'shop', secretKey: await secret('shop-credentials', 'password') };
});

afterAll(async () => {
  await seaweed[Symbol.asyncDispose]();
  await nodes.close();
  scratch[Symbol.dispose]();
});

test('a wrong key is in the status, and a corrected Secret needs no restart', async () => {
  const failure = await shop.condition('rmq', 'orders', { type: 'BackedUp', reason: 'Failed' });
  expect(failure).toContain('check the access key and its secret');
  const pods = await shop.brokerPods();
  await applySecret('s3', KEYS);
  await shop.condition('rmq', 'orders', { type: 'BackedUp', reason: 'NoBackupYet' });
  expect(await shop.brokerPods()).toEqual(pods);
});

test('replicas take backups under load, and after a failover only what is new', async () => {
  await using traffic = await startClients('orders', { bodyBytes: 1536, pauseMs: 10 });
  await until(
    () => traffic.history.all('acknowledged').length > 12_000,
    () => 'Too few messages were acknowledged',
    SLOW_MS,
    2000,
  );
  const change = (backup: object) => shop.patch('rmq', 'orders', { spec: { backup } });
  await change({ requestedAt: new Date().toISOString() });
  const first = await backupAfter(0);
  const { masters } = (await shop.require('rmqbs', 'orders-main'))['status'];
  expect(await shop.kubectl('logs', masters)).not.toContain('Took a backup');
  await shop.kubectl('delete', 'pod', masters);
  await shop.until('rmqbs', 'orders-main', ({ status }) => (status.masters ?? masters) !== masters);
  await change({ requestedAt: new Date().toISOString() });
  const second = await backupAfter(Date.parse(first.lastAt));
  cutMs = Math.ceil((Date.now() + 1000) / MINUTE_MS) * MINUTE_MS;
  await change({ suspend: false, schedule: '10 * * * * *' });
  await shop.until('rmq', 'orders', ({ status }) => Date.parse(status.backup.lastAt) > cutMs);
  await traffic.finish();
  const read = await readAll('orders');
  expect(describeViolations(check([...traffic.history.events, ...read]))).toEqual([]);
  const isKept = ({ place }: EventOf<'delivered'>): boolean => Number(place?.storedMs) <= cutMs;
  expected = linesOf(deliveriesOf(read).filter(isKept));
  const cutOff = new Set(deliveriesOf(read).flatMap((it) => (isKept(it) ? [] : it.id)));
  expect(traffic.history.all('acknowledged').some(({ id }) => cutOff.has(id))).toBe(true);
  expect(expected.length).toBeGreaterThan(12_000);

  const names = (await seaweed.client.listObjects('/', 'mq/orders/log/')) ?? [];
  const parts = names.filter(({ Key }) => Key.includes('/orders-main-0/'));
  const ends = parts.map(({ Key }) => Number(Key.split('_')[1]));
  expect(parts.reduce((sum, { Size }) => sum + Size - ADDED_BYTES, 0)).toBe(Math.max(...ends));
  await shop.condition('rmq', 'orders', { type: 'BackedUp', reason: 'Current' });
  print(`first backup ${JSON.stringify(first)}; second ${JSON.stringify(second)}`);
  print(await shop.kubectl('get', 'rmq', '-o', 'wide'));
});

test('a new key in the Secret reaches the passwords without a restart', async () => {
  const pods = await shop.brokerPods();
  await applySecret('at-rest', { keys: `${keyLine(2)}\n${keyLine(1)}` });
  await shop.until('pod', 'orders-single-0-0', async () =>
    (await shop.kubectl('logs', 'orders-single-0-0')).includes(`"key":"${idOf(keyLine(2))}"`),
  );
  expect(await shop.brokerPods()).toEqual(pods);
});

test('a time that the backups do not cover is refused in the status', async () => {
  await shop.kubectl('delete', 'user.gantrymq.io/shop', 'rmqt/ledger');
  await shop.kubectl('delete', 'rmq', 'orders');
  const restore = { s3, cluster: 'orders', until: '2020-01-01T00:00:00Z' };
  await create('RocketMQCluster', 'drill', { ...SPEC, backup: { s3 }, restore });
  const failure = await shop.condition('rmq', 'drill', { type: 'Restored', reason: 'Failed' });
  expect(failure).toContain('the backups do not cover 2020-01-01T00:00:00Z, only 20');
  const pods = [...(await shop.brokerPods()).keys()];
  expect(pods.filter((name) => name.startsWith('drill-main'))).toEqual(['drill-main-0-0']);
});

test('the new cluster has exactly the messages up to the chosen minute', async () => {
  const cut = new Date(cutMs).toISOString();
  await shop.patch('rmq', 'drill', { spec: { restore: { until: cut } } });
  await shop.condition('rmq', 'drill', { type: 'Restored', reason: 'Done' });
  await whole('drill');
  const restored = linesOf(deliveriesOf(await readAll('drill')));
  print(`cut at ${cut}: ${expected.length} messages before it, ${restored.length} restored`);
  expect(restored).toEqual(expected);
  await shop.condition('rmq', 'drill', { type: 'BackedUp', reason: 'Current' });
});

test('a replaced volume is filled by the group, and the new administrator reads it', async () => {
  await shop.kubectl('delete', 'pvc', 'data-drill-main-0-0', '--wait=false');
  await shop.kubectl('delete', 'pod', 'drill-main-0-0');
  await shop.until('pod', 'drill-main-0-0', ({ status }) => status.containerStatuses?.[0].ready);
  await whole('drill');
  expect(await shop.kubectl('logs', 'drill-main-0-0')).not.toContain('Restor');
  const admin = {
    accessKey: await secret('drill-admin', 'username'),
    secretKey: await secret('drill-admin', 'password'),
  };
  expect(linesOf(deliveriesOf(await readAll('drill', admin)))).toEqual(expected);
});
