/**
 * What people who run clusters do with `kubectl gantry`. `logs` and `admin` need containers: see
 * `with-nodes/charts.test.ts`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Producer } from '../../../client/mod.ts';
import { exitCodes } from '../../../runtime/command/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { plugin, type Told } from '../plugin.ts';
import { World } from '../world.ts';

let world: World;

beforeAll(async () => {
  world = await World.start({ operator: { leaderElection: 'true', leaseNamespace: 'default' } });
  await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it, namespace: default }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1 }
  brokerSets:
    - name: main
      groups: 2
      replicas: 1
      durability: Async
      storage: { size: 1Gi }
      update: { settle: 1s }
      drain: { settle: 1s }
      config: { ossSecretKey: hunter2 }
      pod: { env: [{ name: ANY, value: hunter2 }], terminationGracePeriodSeconds: 5 }
`);
  await world.awaitReady('rocketmqclusters', 'it');
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

const run = (...words: readonly string[]): Promise<Told> => plugin(world.server, words);

async function brokerPods(): Promise<readonly string[]> {
  const pods = await world.list('pods');
  return pods.map(({ metadata }) => metadata.uid).toSorted();
}

test('status shows a cluster that serves, and its groups with their masters', async () => {
  const { output, code } = await run('status');
  expect(code).toBe(exitCodes.Done.code);
  expect(output).toMatch(/^default\/it serves: 2 of 2 broker groups take messages/);
  expect(output).toMatch(/^it-main-1 +Ready +it-main-1-0 +1 of 1$/m);
  const json = JSON.parse((await run('status', 'it', '-o', 'json')).output) as unknown;
  expect(json).toMatchObject([{ name: 'it', operator: { state: 'Runs' }, needsAction: null }]);
});

test('pause holds up a restart, and resume lets it go on until every pod is new', async () => {
  const before = await brokerPods();
  await run('pause', 'it');
  await world.awaitCondition('brokersets', 'it-main', { type: 'Paused', status: 'True' });
  expect((await run('restart', 'it')).output).toContain('resume it');
  expect((await run('status', 'it')).output).toContain('PAUSED');
  const calls = await world.changesIn(3_000);
  expect(calls.filter((call) => call.startsWith('DELETE'))).toEqual([]);
  expect(await brokerPods()).toEqual(before);
  expect((await run('resume', 'it')).code).toBe(exitCodes.Done.code);
  const { output, code } = await run('restart', 'it', '--wait', '--timeout', '300');
  expect(output).toContain('3 of 3 pods are restarted and ready');
  expect(code).toBe(exitCodes.Done.code);
  const after = await brokerPods();
  expect(after).toHaveLength(3);
  expect(after.filter((uid) => before.includes(uid))).toEqual([]);
});

test('drain waits for messages that nobody has read, says so, and can be cancelled', async () => {
  const options = { nameServers: world.nameServer('it'), host: '127.0.0.1' };
  await using producer = Producer.start(nodeRuntime(), { ...options, group: 'senders' });
  await world.gantry(['admin', 'topic', 'create', 'orders', '-n', options.nameServers]);
  for (let count = 0; count < 32; count++) await producer.send({ topic: 'orders', body: 'hi' });

  const { output, code } = await run('drain', 'it', 'main', '--yes', '--wait', '--timeout', '40');
  expect(output).toMatch(/it-main-1: it takes no new messages.*\n {2}\d+ messages of "orders"/);
  expect(code).toBe(exitCodes.NotReady.code);
  expect((await run('status')).output).toMatch(/Under way:\n.*it-main-1 stays: \d+ messages/);

  expect((await run('drain', 'it', 'main', '--cancel')).output).toContain('it-main-1 stays');
  await world.awaitReady('rocketmqclusters', 'it');
  expect((await run('status')).output).toContain('2 of 2 broker groups take messages');
});

test('drain ends when the group is gone, here as its messages count for nothing', async () => {
  const patch = [
    { op: 'add', path: '/spec/brokerSets/0/drain/noSubscriberTopics', value: 'Ignore' },
  ];
  const args = ['patch', 'rmq', 'it', '--type=json', `--patch=${JSON.stringify(patch)}`];
  await world.server.kubectl(args);
  await world.approve('rocketmqclusters', 'it');
  await world.awaitReady('rocketmqclusters', 'it');
  const { output, code } = await run('drain', 'it', 'main', '--yes', '--wait', '--timeout', '300');
  expect(output).toContain('The group is removed');
  expect(code).toBe(exitCodes.Done.code);
  expect(await world.find('statefulsets', 'it-main-1')).toBeUndefined();
  expect((await run('drain', 'it', 'main', '--yes')).code).toBe(exitCodes.Refused.code);
});

test('a report has the objects and events, and no secret', async () => {
  const folder = join(world.scratch.path, 'report');
  expect((await run('report', 'it', '--folder', folder)).code).toBe(exitCodes.Done.code);
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  expect(read('events.txt')).toContain('BrokerSet/it-main');
  expect(read('configmaps.yaml')).toContain('ossSecretKey=(left out)');
  for (const file of read('contents.txt').matchAll(/^\S+\.(?:yaml|txt|log)/gm)) {
    expect(read(file[0]), file[0]).not.toContain('hunter2');
  }
});

test('who may not do it is told what is missing', async () => {
  const kubeconfig = join(world.scratch.path, 'viewer');
  const own = readFileSync(world.server.kubeconfig, 'utf8');
  writeFileSync(kubeconfig, own.replace(/^( +)user:$/m, '$1user:\n$1  as: viewer'));
  const refused = await plugin({ kubeconfig }, ['status']);
  expect(refused.output).toContain('"viewer" cannot list resource "rocketmqclusters"');
  expect(refused.code).toBe(exitCodes.Rejected.code);

  const kinds = 'rocketmqclusters,nameservers,controllers,brokersets';
  const resource = `--resource=${kinds.replaceAll(/\w+/g, '$&.gantrymq.io')}`;
  await world.server.kubectl(['create', 'role', 'viewer', '--verb=get,list', resource]);
  await world.server.kubectl(['create', 'rolebinding', 'viewer', '--role=viewer', '--user=viewer']);
  const { output, code } = await plugin({ kubeconfig }, ['status']);
  expect(output).toContain('its age is unknown: you have no right to read its lease');
  expect(code).toBe(exitCodes.Done.code);
});

test('when the operator is gone, the status says that it is old, and since when', async () => {
  await world.operator.kill();
  const renewTime = '2026-01-01T00:00:00.000000Z';
  const args = ['patch', 'lease', 'gantry-operator', '--type=merge'];
  await world.server.kubectl([...args, `--patch=${JSON.stringify({ spec: { renewTime } })}`]);
  const { output } = await run('status');
  expect(output).toMatch(
    /^THIS STATUS IS OLD: nobody has kept it current since 2026-01-01T00:00:00.000Z/,
  );
  expect((await run('restart', 'it')).output).toContain('before an operator runs again');
});
