/**
 * A cluster is uninstalled with unread messages, and installed again with other groups or sets. Only
 * clients judge: every acknowledged message is read, and has a route as soon as the cluster is ready.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin, Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { root } from '../../../tools/tree.ts';
import { PROGRAMS, run } from '../api-server.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { sample } from './length.ts';

const COUNT = 300;
const TOPIC = 'sold';
const QUICK = {
  update: { settle: '1s' },
  drain: { settle: '1s' },
  probes: { readiness: { periodSeconds: 1 } },
};

interface Release {
  readonly name: string;
  readonly replicas?: number;
  readonly hasUsers?: boolean;
}

/** The groups of each set; undefined leaves the field out. */
type Sets = Readonly<Record<string, number | undefined>>;

/** The broker group that has acknowledged each body. */
type Sent = ReadonlyMap<string, string>;

let world: World;

beforeAll(async () => {
  world = await World.start();
});
afterAll(() => world[Symbol.asyncDispose]());

const helm = (...args: string[]) =>
  run(join(PROGRAMS, 'helm'), [...args, '--kubeconfig', world.server.kubeconfig]);

async function install({ name, replicas = 1, hasUsers = false }: Release, sets: Sets) {
  const values = {
    auth: { enabled: hasUsers },
    nameServer: { replicas: 1 },
    ...(replicas > 1 && { controller: { replicas: 1 } }),
    brokerSets: Object.entries(sets).map(([set, groups]) => {
      return { name: set, groups, replicas, ...QUICK };
    }),
  };
  const file = join(world.scratch.path, `${name}.json`);
  writeFileSync(file, JSON.stringify(values));
  await helm('upgrade', '--install', name, join(root, 'charts/gantry-cluster'), '--values', file);
}

async function namesIn(plural: 'pods' | 'statefulsets', start: string): Promise<string[]> {
  const all = await world.list(plural);
  return all.map(({ metadata }) => metadata.name).filter((name) => name.startsWith(start));
}

async function uninstall({ name }: Release): Promise<void> {
  await helm('uninstall', name);
  await world.awaitGone('rocketmqclusters', name);
  await until(
    async () => (await namesIn('pods', `${name}-`)).length === 0,
    () => `${name} still has pods`,
  );
}

async function optionsOf({ name, hasUsers }: Release) {
  const plain = { nameServers: world.nameServer(name), host: '127.0.0.1', group: 'readers' };
  if (!hasUsers) return plain;
  const secretKey = atob((await world.require('secrets', `${name}-admin`))['data'].password);
  const credentials = { accessKey: 'admin', secretKey };
  return { ...plain, tls: { verifiesServer: false }, credentials };
}

async function routedGroups(admin: Admin): Promise<string[]> {
  const { brokers = [] } = (await admin.findRoute(TOPIC)) ?? {};
  return brokers.map(({ brokerName }) => brokerName);
}

async function fill(release: Release, groups: number): Promise<Sent> {
  await world.awaitReady('rocketmqclusters', release.name);
  const options = await optionsOf(release);
  await using admin = Admin.start(nodeRuntime(), options);
  await admin.putTopic({ topic: TOPIC, cluster: release.name });
  await admin.putGroup({ group: options.group, cluster: release.name });
  await expect.poll(() => routedGroups(admin)).toHaveLength(groups);
  await using producer = Producer.start(nodeRuntime(), options);
  const sent = new Map<string, string>();
  for (let count = 0; count < COUNT; count++) {
    const { queue } = await producer.send({ topic: TOPIC, body: String(count) });
    sent.set(String(count), queue.brokerName);
  }
  expect(new Set(sent.values()).size).toBe(groups);
  return sent;
}

/** Reads everything, and goes on reading until the cluster has only `groups` groups. */
async function readAgain(release: Release, sent: Sent, groups: number): Promise<void> {
  const { name } = release;
  await world.awaitReady('rocketmqclusters', name);
  const options = await optionsOf(release);
  await using admin = Admin.start(nodeRuntime(), options);
  expect(await routedGroups(admin)).toEqual(expect.arrayContaining([...new Set(sent.values())]));
  const unread = new Set(sent.keys());
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...options,
    subscriptions: { [TOPIC]: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => void unread.delete(body.toString()),
  });
  await until(
    () => unread.size === 0,
    () => `${unread.size} of ${sent.size} messages are hidden`,
  );
  const running = async () =>
    (await namesIn('statefulsets', `${name}-`)).filter((one) => /-\d+$/.test(one));
  await until(
    async () => (await running()).length === groups,
    async () => JSON.stringify((await world.list('brokersets')).map((set) => set['status'])),
    240_000,
  );
  await expect.poll(() => routedGroups(admin)).toHaveLength(groups);
  await world.awaitCondition('rocketmqclusters', name, { type: 'NeedsAction', status: 'False' });
}

test('groups that kubectl scale has added are read after a new installation, and then stay away', async () => {
  const release = { name: 'scaled' };
  await install(release, { main: undefined });
  await world.awaitReady('rocketmqclusters', 'scaled');
  await world.server.kubectl(['scale', 'brokerset', 'scaled-main', '--replicas=3']);
  await world.awaitReady('brokersets', 'scaled-main');
  const sent = await fill(release, 3);
  await uninstall(release);
  await install(release, { main: undefined });
  await readAgain(release, sent, 1);

  await uninstall(release);
  await install(release, { main: undefined });
  await world.awaitReady('rocketmqclusters', 'scaled');
  expect(await namesIn('statefulsets', 'scaled-main')).toEqual(['scaled-main-0']);
  await uninstall(release);
});

test('sets that are left out are reported, until each is added again or given up', async () => {
  const release = { name: 'sets' };
  const said = async (groups: string): Promise<string> => {
    const find = async () =>
      (await world.conditionOf('rocketmqclusters', 'sets', 'NeedsAction'))?.message;
    await expect.poll(find).toContain(`the claims of ${groups} may hold`);
    return (await find()) ?? '';
  };
  await install(release, { main: 1, old: 1, spare: 1 });
  const sent = await fill(release, 3);
  await uninstall(release);
  await install(release, { main: 1 });
  await world.awaitReady('brokersets', 'sets-main');
  expect(await said('sets-old-0, sets-spare-0')).toContain('add the set "old"');
  await world.awaitCondition('rocketmqclusters', 'sets', { type: 'Ready', reason: 'Stalled' });

  await install(release, { main: 1, old: 0 });
  await world.runAdvice(await said('sets-spare-0'));
  const kept = new Map([...sent].filter(([, group]) => group !== 'sets-spare-0'));
  await readAgain(release, kept, 1);
  expect(await world.find('persistentvolumeclaims', 'data-sets-spare-0-0')).toBeDefined();
  await uninstall(release);
});

const COUNTS = [1, 2, 3];
const cases = [
  ...COUNTS.flatMap((before) => COUNTS.map((after) => ({ before, after }))).filter(
    ({ before, after }) => before !== after,
  ),
  { before: 2, after: 1, replicas: 2 },
  { before: 2, after: 1, hasUsers: true },
].map((one, index) => ({ name: `case${index}`, ...one }));

test.each(sample(cases, 2))('no message is hidden: %j', async ({ before, after, ...release }) => {
  await install(release, { main: before });
  const sent = await fill(release, before);
  expect(new Set(sent.values()).size).toBe(before);
  await uninstall(release);
  await install(release, { main: after });
  await readAgain(release, sent, after);
  await uninstall(release);
});
