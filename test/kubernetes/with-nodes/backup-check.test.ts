/**
 * The operator checks the backups of a secured, encrypted cluster with two groups in scratch pods, against
 * a real S3 server. Then the cluster is restored without a count. The tests go on from each other.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Credentials } from '../../../client/mod.ts';
import { Scratch } from '../../processes/scratch.ts';
import { BUCKET, KEYS, type Seaweed, startSeaweed } from '../../s3/seaweed.ts';
import { keyLine } from '../../stores/keys.ts';
import { CLUSTER, run } from '../api-server.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { Namespace, print, SLOW_MS } from './namespace.ts';

const CONTROL_HOST = '10.200.0.1';
const SET = { name: 'main', storage: { size: '1Gi' }, update: { settle: '1s' } };
const SPEC = {
  auth: { enabled: true },
  encryption: { secretName: 'at-rest' },
  nameServer: { replicas: 1 },
};
const BODIES = ['in the first group', 'in the second group'];
const SCRATCH_PODS = 'app.kubernetes.io/component=backup-check';

let nodes: RealNodes;
let shop: Namespace;
let seaweed: Seaweed;
let scratch: Scratch;
let s3: object;

const create = (kind: string, name: string, spec: object) =>
  shop.apply(JSON.stringify({ apiVersion: 'gantrymq.io/v1', kind, metadata: { name }, spec }));
const applySecret = (name: string, stringData: object) =>
  shop.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }));
const setBackup = (backup: object) => shop.patch('rmq', 'orders', { spec: { backup } });
const checked = (reason: string) =>
  shop.condition('rmq', 'orders', { type: 'BackupChecked', reason });
const listObjects = async (folder = '') =>
  (await seaweed.client.listObjects('/', `mq/${folder}`)) ?? [];

async function adminOf(cluster: string): Promise<Credentials> {
  const { data } = await shop.require('secrets', `${cluster}-admin`);
  return { accessKey: atob(data.username), secretKey: atob(data.password) };
}

async function backUp(): Promise<void> {
  const nowMs = Date.now();
  await setBackup({ requestedAt: new Date(nowMs).toISOString() });
  await shop.until('rmq', 'orders', ({ status }) => Date.parse(status.backup?.lastAt) >= nowMs);
}

async function readMetrics(): Promise<string> {
  const [operator] = await shop.list('pods', 'app.kubernetes.io/component=operator');
  const address = await nodes.forward(`${operator?.['status'].podIP}:8090`);
  return (await fetch(`http://${address}/metrics`)).text();
}

beforeAll(async () => {
  scratch = new Scratch();
  [seaweed, nodes] = await Promise.all([
    startSeaweed(join(scratch.path, 's3'), CONTROL_HOST),
    startNodes(1),
  ]);
  await run(CLUSTER, ['expose', String(seaweed.port), '--name', nodes.name]);
  const endpoint = `https://${CONTROL_HOST}:${seaweed.port}`;
  s3 = { endpoint, bucket: BUCKET, prefix: 'mq', secretName: 's3', caSecretName: 's3' };
  shop = await Namespace.create(nodes, 'shop');
  await shop.installOperator('--set', 'replicas=1');
  await applySecret('s3', { ...KEYS, 'ca.crt': seaweed.authority });
  await applySecret('at-rest', { keys: keyLine(1) });
  const backup = { s3, schedule: '0 0 29 2 *' };
  await create('RocketMQCluster', 'orders', {
    ...SPEC,
    brokerSets: [{ ...SET, groups: 2 }],
    backup,
  });
  await create('Topic', 'kept', { clusterRef: { name: 'orders' } });
  await shop.converged('rmq', 'orders');
  await shop.converged('rmqt', 'kept');
  const admin = shop.as(await adminOf('orders'));
  for (const [index, body] of BODIES.entries()) {
    const place = ['--queue', `orders-main-${index}:0`];
    await admin.admin('orders', 'send', '-t', 'kept', '--body', body, ...place);
  }
  await backUp();
});

afterAll(async () => {
  await seaweed[Symbol.asyncDispose]();
  await nodes.close();
  scratch[Symbol.dispose]();
});

test('good backups pass, and the check leaves the bucket, the brokers and the volumes as they were', async () => {
  const before = [await listObjects(), await shop.brokerPods()];
  const startMs = Date.now();
  await setBackup({ check: {} });
  await checked('Passed');
  print(`two groups checked in ${(Date.now() - startMs) / 1000} s`);
  const counts = async () => {
    const volumes = nodes.api.list('/api/v1/persistentvolumes');
    const all = await Promise.all([shop.list('pods', SCRATCH_PODS), shop.list('pvc'), volumes]);
    return all.map(({ length }) => length);
  };
  const kept = (await shop.list('pvc', 'app.kubernetes.io/managed-by=gantry-operator')).length;
  await expect.poll(counts, { timeout: SLOW_MS }).toEqual([0, kept, kept]);
  expect([await listObjects(), await shop.brokerPods()]).toEqual(before);
});

test('with a wrong key the check cannot run, and no backup is called damaged', async () => {
  await applySecret('s3', { ...KEYS, AWS_SECRET_ACCESS_KEY: 'mistyped' });
  await setBackup({ check: { every: '10s' } });
  expect(await checked('NotRun')).toContain('check the access key and its secret');
  await applySecret('s3', { ...KEYS, 'ca.crt': seaweed.authority });
  await checked('Passed');
});

test('one changed bit in an old object is in the status, an event and the metric', async () => {
  const { Key = '' } = (await listObjects('orders/log/')).find((it) => /main-1/.test(it.Key)) ?? {};
  const bytes = Buffer.from((await seaweed.client.getObjectArrayBuffer(Key)) ?? assert.fail(Key));
  bytes.writeUInt8(bytes.readUInt8(40) ^ 1, 40);
  await seaweed.client.putObject(Key, bytes);
  const startMs = Date.now();
  const message = await checked('Damaged');
  print(`reported after ${(Date.now() - startMs) / 1000} s: ${message}`);
  expect(message).toContain(`"orders-main-1" is damaged: the object ${Key.replace('mq/', '')}`);
  expect(await shop.condition('rmq', 'orders', { type: 'NeedsAction', status: 'True' })).toContain(
    message,
  );
  await until(
    async () =>
      (await shop.list('events.events.k8s.io')).some((it) => it['reason'] === 'BackupDamaged'),
    () => 'There is no event',
  );
  expect(await readMetrics()).toMatch(
    /^gantry_operator_backup_check_timestamp_seconds\{.*cluster="orders",group="orders-main-1",result="Damaged"\} \d/m,
  );

  await setBackup({ check: { every: '24h' } });
  await seaweed.client.deleteObject(Key);
  await backUp();
  await checked('Passed');
});

test('a manifest without a count of groups restores both', async () => {
  const restore = { s3, cluster: 'orders' };
  const startMs = Date.now();
  await create('RocketMQCluster', 'drill', { ...SPEC, brokerSets: [SET], restore });
  await shop.condition('rmq', 'drill', { type: 'Restored', reason: 'Done' });
  await shop.converged('rmq', 'drill');
  print(`restored in ${(Date.now() - startMs) / 1000} s`);
  const read = await shop.as(await adminOf('drill')).consume('drill', 'kept', BODIES.length);
  expect(BODIES.filter((body) => read.includes(body))).toEqual(BODIES);
});
