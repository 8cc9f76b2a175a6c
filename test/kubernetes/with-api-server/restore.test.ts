/** A cluster is restored from a real S3 server by a manifest that names no count, and lacks a set. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Scratch } from '../../processes/scratch.ts';
import { BUCKET, KEYS, type Seaweed, startSeaweed } from '../../s3/seaweed.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const CLUSTERS = 'rocketmqclusters';
const SET = { storage: { size: '1Gi' }, update: { settle: '1s' } };
const MAIN = { name: 'main', ...SET };
const LOGS = { name: 'logs', ...SET };
const GROUPS = ['main-0', 'main-1', 'logs-0'];
const WAIT = { timeout: 120_000 };

let world: World;
let seaweed: Seaweed;
let scratch: Scratch;
let restore: object;

function apply(name: string, spec: object): Promise<unknown> {
  const usual = { auth: { enabled: false }, nameServer: { replicas: 1 }, deletionPolicy: 'Delete' };
  const head = { apiVersion: 'gantrymq.io/v1', kind: 'RocketMQCluster', metadata: { name } };
  return world.server.apply(JSON.stringify({ ...head, spec: { ...usual, ...spec } }));
}

const admin = (cluster: string, ...args: readonly string[]) =>
  world.gantry(['admin', ...args, '-n', world.nameServer(cluster)]);
const restored = () => world.conditionOf(CLUSTERS, 'drill', 'Restored');

async function readBodies(count: number): Promise<string[]> {
  const much = ['--from', 'first', '--count', String(count), '--timeout', '60'];
  const output = await admin('drill', 'consume', '-t', 'kept', ...much);
  return (output.match(/in \w+-\d/g) ?? []).toSorted();
}

/** Waits until all brokers of the set run its newest spec. */
async function settled(): Promise<void> {
  await world.awaitReady(CLUSTERS, 'drill');
  await expect
    .poll(() => world.conditionOf(CLUSTERS, 'drill', 'Reconciling'), WAIT)
    .toBeUndefined();
}

async function fileOf(group: string): Promise<string> {
  return (await world.require('configmaps', `drill-${group}`))['data']['broker.conf'];
}

beforeAll(async () => {
  scratch = new Scratch();
  [seaweed, world] = await Promise.all([startSeaweed(join(scratch.path, 's3')), World.start()]);
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's3' }, stringData: KEYS };
  await world.server.apply(JSON.stringify(secret));
  const s3 = {
    endpoint: `http://127.0.0.1:${seaweed.plainPort}`,
    bucket: BUCKET,
    secretName: 's3',
  };
  restore = { s3, cluster: 'orders' };
  await apply('orders', { brokerSets: [{ ...MAIN, groups: 2 }, LOGS], backup: { s3 } });
  await world.awaitReady(CLUSTERS, 'orders');
  await admin('orders', 'topic', 'create', 'kept');
  for (const group of GROUPS) {
    const place = ['-t', 'kept', '--queue', `orders-${group}:0`];
    await admin('orders', 'send', ...place, '--body', `in ${group}`);
  }
  const nowMs = Date.now();
  const backup = { requestedAt: new Date(nowMs).toISOString() };
  await world.patch(CLUSTERS, 'orders', { spec: { backup } });
  const lastMs = async () =>
    Date.parse((await world.require(CLUSTERS, 'orders'))['status'].backup.lastAt);
  await until(
    async () => (await lastMs()) >= nowMs,
    () => 'No backup was taken',
  );
  await world.server.kubectl(['delete', 'rmq', 'orders']);
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
  await seaweed[Symbol.asyncDispose]();
  scratch[Symbol.dispose]();
});

test('the set gets both of its groups, and the missing set is reported', async () => {
  await apply('drill', { brokerSets: [MAIN], restore });
  await expect.poll(restored, WAIT).toMatchObject({
    reason: 'Partial',
    message: expect.stringContaining('also have orders-logs-0, which'),
  });
  await settled();
  expect(await world.conditionOf(CLUSTERS, 'drill', 'NeedsAction')).toMatchObject({
    status: 'True',
  });
  expect(await readBodies(2)).toEqual(['in main-0', 'in main-1']);
});

test('without `restore`, the groups and their retention stay, and the former manifest is taken again', async () => {
  await admin('drill', 'send', '-t', 'kept', '--body', 'in later-0');
  const files = () => Promise.all(['main-0', 'main-1'].map(fileOf));
  const before = [await files(), (await restored())?.['message']];
  expect(before[0]).toEqual(Array(2).fill(expect.stringContaining('retentionStartsAt=')));
  await apply('drill', { brokerSets: [MAIN] });
  await expect.poll(restored, WAIT).toBeUndefined();
  await settled();
  expect(await files()).toEqual(before[0]);
  await apply('drill', { brokerSets: [MAIN], restore });
  await expect.poll(restored, WAIT).toBeDefined();
  await settled();
  expect([await files(), (await restored())?.['message']]).toEqual(before);
  expect(await readBodies(3)).toEqual(['in later-0', 'in main-0', 'in main-1']);
});

test('the missing set is restored when it is added', async () => {
  await apply('drill', { brokerSets: [MAIN, LOGS], restore });
  await expect.poll(restored, WAIT).toMatchObject({ reason: 'Done' });
  await world.awaitReady('brokersets', 'drill-logs');
  expect(await readBodies(4)).toEqual(['in later-0', 'in logs-0', 'in main-0', 'in main-1']);
});
