/**
 * A group of three brokers on three nodes, and an unmodified Java client that never asks for a new
 * route. The master's pod is killed, and then its node loses its power. The client goes on each
 * time, because it knows an address of the group. Its pauses are printed. Its heartbeats are
 * frequent, because each is one attempt to reach the master directly.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { run } from '../api-server.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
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
let client: Running;

beforeAll(async () => {
  await run(JAVA('install'), []);
  scratch = new Scratch();
  nodes = await startNodes(3);
  shop = await Namespace.create(nodes, 'shop');
  await shop.installOperator('--set', 'rbac.readClusterObjects=true');
  await shop.apply(CLUSTER);
  await whole();
  await shop.converged('rmqt', 'ledger');
  const java = '-Xmx1g -Dledger.keepsRoute=true -Dledger.heartbeatMs=1100';
  const settings = [`PEER_RUN=${scratch.path}`, `PEER_JAVA=${java}`];
  const what = ['client', 'FaultLedger', shop.nameServer('it'), 'ledger', '100', stopFile()];
  client = nodes.inside(['/usr/bin/env', ...settings, JAVA('peer'), ...what]);
  await acknowledged();
});

afterAll(async () => {
  await client.stop('SIGKILL');
  await nodes.close();
  scratch[Symbol.dispose]();
});

const stopFile = (): string => `${scratch.path}/stop`;

/** Resolves when all brokers are in sync and nothing is under way. */
async function whole(): Promise<void> {
  await shop.converged('rmq', 'it');
  await shop.converged('rmqbs', SET);
  await shop.condition('rmqbs', SET, { type: 'ReplicationHealthy', status: 'True' });
}

/** Waits until the default producer gets acknowledgements after the next second; returns how many. */
async function acknowledged(): Promise<number> {
  const fromMs = Date.now() + 1000;
  const count = (): number => {
    const counts = [...client.output.slice(-5000).matchAll(/^sent (\d+) (\d+) \d+$/gm)]
      .filter(([, atMs]) => Number(atMs) >= fromMs)
      .map(([, , sent]) => Number(sent));
    return (counts.at(-1) ?? 0) - (counts.at(0) ?? 0);
  };
  await until(
    () => count() > 0,
    () => client.tail(),
    SLOW_MS,
  );
  return count();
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

/** The longest time without an acknowledgement, or a delivery from a queue, that has ended since then. */
function longestPauseMs(sinceMs: number, who: 'default' | 'consumer' = 'default'): number {
  const pauses = [...client.output.matchAll(new RegExp(`^pause ${who} (\\d+) (\\d+)$`, 'gm'))]
    .filter(([, , to]) => Number(to) > sinceMs)
    .map(([, from, to]) => Number(to) - Number(from));
  return Math.max(0, ...pauses);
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
  const sinceFirstSend = client.output.slice(client.output.search(/^sent /m));
  expect(sinceFirstSend).not.toMatch(/^refused /m);
});

test('a client goes on without a new route when the pod of the master is killed', async () => {
  const { pod } = await master();
  const sinceMs = Date.now();
  await nodes.kubectl(['-n', 'shop', 'delete', 'pod', pod, '--grace-period=0', '--force']);
  await anotherMaster(pod);
  expect(await acknowledged()).toBeGreaterThan(0);
  console.log(`pod killed: ${longestPauseMs(sinceMs)} ms without an acknowledgement`);
  await whole();
});

test('and when the node of the master loses its power', async () => {
  const { pod, node } = await master();
  const sinceMs = Date.now();
  await nodes.node('kill', node);
  await anotherMaster(pod);
  expect(await acknowledged()).toBeGreaterThan(0);
  console.log(`node lost: ${longestPauseMs(sinceMs)} ms without an acknowledgement`);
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
  expect(await acknowledged()).toBeGreaterThan(0);
  console.log(`the only target killed: ${longestPauseMs(sinceMs)} ms without an acknowledgement`);
});

async function podsOfService(): Promise<string[]> {
  const slices = ['endpointslices', '-l', `kubernetes.io/service-name=${SET}-0-master`];
  const path = 'jsonpath={.items[*].endpoints[*].targetRef.name}';
  return (await nodes.kubectl(['-n', 'shop', 'get', ...slices, '-o', path])).trim().split(' ');
}

test('nothing that was acknowledged is lost', async () => {
  writeFileSync(stopFile(), '');
  const [balance = ''] = /^\{"acknowledged".*\}$/m.exec(await client.done(0, SLOW_MS)) ?? [];
  console.log(`${balance}\nthe consumer paused for up to ${longestPauseMs(0, 'consumer')} ms`);
  expect(JSON.parse(balance)).toMatchObject({ lost: 0, disordered: 0 });
});
