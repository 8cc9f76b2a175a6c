/**
 * A cluster with `auth`, and without `encryption`, is copied by the steps of the manual and backed up to
 * a real S3 server. Then it is deleted, and both are restored. The tests go on from each other.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Credentials } from '../../../client/mod.ts';
import { Scratch } from '../../processes/scratch.ts';
import { BUCKET, KEYS, type Seaweed, startSeaweed } from '../../s3/seaweed.ts';
import { CLUSTER, run } from '../api-server.ts';
import { stepsOf } from '../manual.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { Namespace } from './namespace.ts';

const PAGE = 'copying-stores';
const NEW = 'Restore into a new cluster';
const CONTROL_HOST = '10.200.0.1';
const BODY = 'before the copy';
const SPEC = {
  auth: { enabled: true },
  nameServer: { replicas: 1 },
  brokerSets: [{ name: 'main', storage: { size: '1Gi' }, update: { settle: '1s' } }],
  deletionPolicy: 'Delete',
};
const clusterRef = { name: 'orders' };
/** No resource describes this user, so only a backup can bring its password back. */
const BY_HAND = { accessKey: 'by-hand', secretKey: 'typed-by-a-person' };

let nodes: RealNodes;
let shop: Namespace;
let drill: Namespace;
let seaweed: Seaweed;
let scratch: Scratch;
let s3: object;
let admin: Credentials;
let billing: Credentials;

const create = (kind: string, name: string, spec: object) =>
  shop.apply(JSON.stringify({ apiVersion: 'gantrymq.io/v1', kind, metadata: { name }, spec }));
const applySecret = (name: string, stringData: object) =>
  shop.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }));

async function userIn(secret: string): Promise<Credentials> {
  const { data } = await shop.require('secrets', secret);
  return { accessKey: atob(data.username), secretKey: atob(data.password) };
}

async function readBucket(): Promise<Buffer> {
  const names = (await seaweed.client.listObjects('/', 'mq/')) ?? [];
  const objects = await Promise.all(
    names.map(({ Key }) => seaweed.client.getObjectArrayBuffer(Key)),
  );
  return Buffer.concat(objects.map((bytes) => Buffer.from(bytes ?? new ArrayBuffer(0))));
}

/** What the old users and two strangers get from a restored cluster. */
async function tryClients(place: Namespace, cluster: string) {
  await place.converged('rmq', cluster);
  const read = await place.as(BY_HAND).consume(cluster, 'kept');
  const senders = [billing, undefined, { ...billing, secretKey: 'guessed' }];
  const sends = senders.map((user) =>
    place
      .as(user)
      .send(cluster, 'kept', 'after')
      .then(() => 'served', String),
  );
  return [read, ...(await Promise.all(sends))];
}

const SECURED = [BODY, 'served', 'not signed', 'Cannot sign in'].map((text) =>
  expect.stringContaining(text),
);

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
  drill = await Namespace.create(nodes, 'drill');
  await shop.installOperator('--set', 'watch.namespaces={shop,drill}', '--set', 'replicas=1');
  await applySecret('s3', { ...KEYS, 'ca.crt': seaweed.authority });
  await create('RocketMQCluster', 'orders', { ...SPEC, backup: { s3, schedule: '*/2 * * * * *' } });
  for (const name of ['ledger', 'kept']) await create('Topic', name, { clusterRef });
  const policies = [{ resource: 'Topic:kept', actions: ['Pub'] }];
  await create('User', 'billing', { clusterRef, policies });
  await shop.converged('rmq', 'orders');
  for (const name of ['ledger', 'kept']) await shop.converged('rmqt', name);
  await shop.converged('rmqu', 'billing');
  [admin, billing] = [await userIn('orders-admin'), await userIn('billing-credentials')];
  const file = join(scratch.path, 'password');
  writeFileSync(file, BY_HAND.secretKey);
  const settings = ['--type', 'Super', '--password-file', file];
  await shop.as(admin).admin('orders', 'user', 'create', BY_HAND.accessKey, ...settings);
  await shop.as(billing).send('orders', 'kept', BODY);
});

afterAll(async () => {
  await seaweed[Symbol.asyncDispose]();
  await nodes.close();
  scratch[Symbol.dispose]();
});

test('neither a copy of a broker under load nor the bucket has a password in plain text', async () => {
  const sinceMs = Date.now();
  const seen = await shop.as(admin).whileSending('orders', async () => {
    const lastFile = await shop.runSteps(stepsOf(PAGE, 'Copy without snapshots'), scratch.path);
    expect(lastFile.trim()).toBe('abort');
  });
  expect(seen.violations).toEqual([]);
  await shop.until('rmq', 'orders', ({ status }) => Date.parse(status.backup?.lastAt) > sinceMs);
  const users = [admin, billing, BY_HAND, await userIn('orders-server-user')];
  const words = [BODY, BY_HAND.accessKey, ...users.map(({ secretKey }) => secretKey)];
  for (const bytes of [await readBucket(), readFileSync(join(scratch.path, 'orders-main-0.tar'))]) {
    expect(words.filter((word) => bytes.includes(word))).toEqual([BODY, BY_HAND.accessKey]);
  }
});

test.concurrent('the copy comes back secured in another namespace, with the old passwords', async () => {
  await drill.runSteps(stepsOf(PAGE, NEW, 1), scratch.path);
  const copyKeys = stepsOf(PAGE, NEW, 2).replace('kubectl get', 'kubectl -n shop get');
  await drill.runSteps(copyKeys + stepsOf(PAGE, NEW, 3), scratch.path);
  expect(await tryClients(drill, 'drill')).toEqual(SECURED);
});

test.concurrent('so does the deleted cluster from the bucket, and its User is managed again', async () => {
  await shop.kubectl('delete', 'rmq', 'orders', '--cascade=foreground');
  await until(
    async () => (await shop.list('pvc')).length === 0,
    () => 'A claim has stayed',
  );
  await create('RocketMQCluster', 'orders', { ...SPEC, restore: { s3, cluster: 'orders' } });
  await shop.condition('rmq', 'orders', { type: 'Restored', reason: 'Done' });
  expect(await tryClients(shop, 'orders')).toEqual(SECURED);
  await shop.converged('rmqu', 'billing');
  await expect(shop.as(admin).send('orders', 'kept', 'after')).rejects.toThrow('Cannot sign in');
  await shop.as(await userIn('orders-admin')).send('orders', 'kept', 'after');
});
