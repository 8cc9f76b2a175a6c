/**
 * A group of three brokers on three nodes, and an unmodified Java client that never asks for a new
 * route. The master's pod is killed, and then its node loses its power. The client goes on each
 * time, because it knows an address of the group. Its pauses are printed. Its heartbeats are
 * frequent, because each is one attempt to reach the master directly.
 */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { check, describeViolations } from '../../history/checker.ts';
import { longestPauseMs, longestQueuePauseMs } from '../../history/figures.ts';
import { JavaClient } from '../../history/java-client.ts';
import { Scratch } from '../../processes/scratch.ts';
import { run } from '../api-server.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { showFigures } from './applications.ts';
import { Namespace, SLOW_MS } from './namespace.ts';

const JAVA = (name: string): string =>
  fileURLToPath(new URL(`../../java/${name}`, import.meta.url));
const SET = 'it-main';
const CLUSTER = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1 }
  brokerSets:
    - name: main
      replicas: 3
      readFrom: SameZone
      storage: { size: 1Gi }
      update: { settle: 1s }
---
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: ledger }
spec: { clusterRef: { name: it } }
`;

let nodes: RealNodes;
let shop: Namespace;
let scratch: Scratch;
let client: JavaClient;

beforeAll(async () => {
  await run(JAVA('install'), []);
  scratch = new Scratch();
  nodes = await startNodes(3);
  shop = await Namespace.create(nodes, 'shop');
  await shop.installOperator('--set', 'rbac.readClusterObjects=true');
  await shop.apply(CLUSTER);
  await whole();
  await shop.converged('rmqt', 'ledger');
  const settings = [`PEER_RUN=${scratch.path}`, 'PEER_JAVA=-Xmx1g'];
  const periods = { producerRouteMs: 2 ** 31 - 1, heartbeatMs: 1100 };
  const options = { nameServers: shop.nameServer('it'), topic: 'ledger', ...periods };
  client = new JavaClient(scratch.path, options, (words) =>
    nodes.inside(['/usr/bin/env', ...settings, JAVA('peer'), ...words]),
  );
  await client.process.seen(/^started$/m, SLOW_MS);
  await client.resumed(SLOW_MS);
});

afterAll(async () => {
  await client[Symbol.asyncDispose]();
  await nodes.close();
  scratch[Symbol.dispose]();
});

/** Resolves when all brokers are in sync and nothing is under way. */
async function whole(): Promise<void> {
  await shop.converged('rmq', 'it');
  await shop.converged('rmqbs', SET);
  await shop.condition('rmqbs', SET, { type: 'ReplicationHealthy', status: 'True' });
}

/** Waits until both producers send again. Prints the pause of the default one, and counts its messages. */
async function countResumed(what: string, sinceMs: number): Promise<number> {
  const before = client.acknowledgements('default').length;
  await client.resumed(SLOW_MS);
  const all = client.acknowledgements('default');
  console.log(`${what}: ${longestPauseMs(all, sinceMs)} ms without an acknowledgement`);
  return all.length - before;
}

interface Group {
  readonly master?: { readonly pod: string };
  readonly members: readonly { readonly pod: string; readonly node: string }[];
}

async function findMaster(): Promise<Group['members'][number] | undefined> {
  const { status } = await shop.require('rmqbs', SET);
  const [group] = status.groupStatus as readonly Group[];
  return group?.members.find(({ pod }) => pod === group.master?.pod);
}

async function master(): Promise<Group['members'][number]> {
  const found = await findMaster();
  if (found === undefined) throw new Error('there is no master');
  return found;
}

async function anotherMaster(before: string): Promise<void> {
  await until(
    async () => ((await findMaster())?.pod ?? before) !== before,
    () => `${before} is still the master`,
    SLOW_MS,
  );
}

/** Resolves when both producers and the consumer reach the master without a hop. */
async function allDirect(): Promise<void> {
  const { status } = await shop.require('pod', (await master()).pod);
  const address = await nodes.forward(`${String(status.podIP)}:8090`);
  let counts = '';
  await until(
    async () => {
      const page = await (await fetch(`http://${address}/metrics`)).text();
      counts = String(page.match(/^gantry_group_clients.*$/gm));
      return /path="direct"[^}]*\} 3/.test(counts);
    },
    () => counts,
    SLOW_MS,
  );
}

test('brokers, and controllers, each have a node and a zone of their own', async () => {
  for (const [kind, name] of Object.entries({ rmqctl: 'it', rmqbs: SET })) {
    const said = await shop.condition(kind, name, { type: 'Spread' });
    expect(said).toBe('it survives the loss of any node or zone');
  }
});

test('brokers learn their zones from the operator', async () => {
  const file = await nodes.kubectl(['-n', 'shop', 'get', 'configmap', `${SET}-0`, '-o', 'yaml']);
  expect(file).toMatch(/brokerZones=(?:\d\\*:zone-\d;?){3}/);
});

test('clients move to the master without a failed send, while the Service leads to all brokers', async () => {
  await allDirect();
  expect(await podsOfService()).toHaveLength(3);
  const sinceStart = client.events.slice(client.events.findIndex((it) => it.type === 'subscribed'));
  expect(sinceStart.filter((it) => it.type === 'refused')).toEqual([]);
});

test('a client goes on without a new route when the pod of the master is killed', async () => {
  const { pod } = await master();
  const sinceMs = Date.now();
  await nodes.kubectl(['-n', 'shop', 'delete', 'pod', pod, '--grace-period=0', '--force']);
  await anotherMaster(pod);
  expect(await countResumed('pod killed', sinceMs)).toBeGreaterThan(0);
  await whole();
});

test('and when the node of the master loses its power', async () => {
  const { pod, node } = await master();
  const sinceMs = Date.now();
  await nodes.node('kill', node);
  await anotherMaster(pod);
  expect(await countResumed('node lost', sinceMs)).toBeGreaterThan(0);
  await nodes.node('start', node);
  await whole();
});

test('with `advertise.target: Master`, the Service follows the master', async () => {
  await shop.apply(CLUSTER.replace('replicas: 3', '$&\n      advertise: { target: Master }'));
  const leadsTo = (pod: string) =>
    until(
      async () => String(await podsOfService()) === pod,
      () => `the Service does not lead to ${pod} alone`,
      SLOW_MS,
    );
  const { pod } = await master();
  await leadsTo(pod);
  const sinceMs = Date.now();
  await nodes.kubectl(['-n', 'shop', 'delete', 'pod', pod, '--grace-period=0', '--force']);
  await anotherMaster(pod);
  await leadsTo((await master()).pod);
  expect(await countResumed('the only target killed', sinceMs)).toBeGreaterThan(0);
});

async function podsOfService(): Promise<string[]> {
  const slices = ['endpointslices', '-l', `kubernetes.io/service-name=${SET}-0-master`];
  const path = 'jsonpath={.items[*].endpoints[*].targetRef.name}';
  return (await nodes.kubectl(['-n', 'shop', 'get', ...slices, '-o', path])).trim().split(' ');
}

test('nothing that was acknowledged is lost', async () => {
  const history = await client.finish();
  showFigures('in all', history);
  console.log(`the consumer paused for up to ${longestQueuePauseMs(history)} ms`);
  expect(describeViolations(check(history))).toEqual([]);
});
