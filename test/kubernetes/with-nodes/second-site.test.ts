/**
 * The steps of docs/guides/second-site.md under the load of unmodified Java clients. Each site is a
 * node with a namespace and an operator that may read only that namespace.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { API_VERSION, type SiteStatus } from '../../../manifest/mod.ts';
import { History } from '../../history/history.ts';
import { byLevel } from '../../levels/level.ts';
import { Scratch } from '../../processes/scratch.ts';
import { run } from '../api-server.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { showFigures } from './applications.ts';
import { Namespace, print } from './namespace.ts';
import { OrderedLoad } from './ordered-load.ts';

const SWITCHOVERS = byLevel({ quick: 2, gate: 2, search: 10 });
const PAUSES = [
  ['acknowledged', 'probe'],
  ['acknowledged', 'remoting'],
  ['delivered', 'remoting'],
  ['acknowledged', 'grpc'],
  ['delivered', 'grpc'],
] as const;
const AUTHORITY =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=orders';
const ENTITIES = [
  ['Topic', 'probe', { brokerSets: ['main'], queues: { read: 1, write: 1 } }],
  ['Topic', 'remoting', { brokerSets: ['main'], queues: { read: 2, write: 2 } }],
  ['Topic', 'grpc', { brokerSets: ['main'], queues: { read: 2, write: 2 }, messageType: 'FIFO' }],
  ['ConsumerGroup', 'remoting', {}],
  ['ConsumerGroup', 'grpc', { consume: { orderly: true } }],
  [
    'User',
    'shop',
    {
      policies: [
        { resource: 'Topic:*', actions: ['Pub', 'Sub'] },
        { resource: 'Group:*', actions: ['Sub'] },
      ],
    },
  ],
] as const;

const open = new AsyncDisposableStack();
let nodes: RealNodes;
let east: Namespace;
let west: Namespace;
let load: OrderedLoad;

const otherOf = (site: Namespace) => (site === east ? west : east);
const podOf = (site: Namespace) => ({
  nodeSelector: { 'kubernetes.io/hostname': site === east ? 'node1' : 'node2' },
});
const manifestOf = (kind: string, name: string, spec: object) =>
  JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec });
const statusOf = async (site: Namespace) =>
  (await site.require('rmq', 'it'))['status'].site as SiteStatus;

function setsOf(site: Namespace, ...more: object[]): object[] {
  const common = { storage: { size: '1Gi' }, drain: { settle: '1s' }, pod: podOf(site) };
  return [{ name: 'main', groups: 2, replicas: 2 }, ...more].map((set) => ({ ...common, ...set }));
}

async function install(site: Namespace, shared: string): Promise<void> {
  const [pod, { name }] = [podOf(site), otherOf(site)];
  await site.installOperator(
    `--set=replicas=1,crds.create=${site === east}`,
    `--set-json=nodeSelector=${JSON.stringify(pod.nodeSelector)}`,
  );
  await site.kubectl('create', 'secret', 'generic', 'sites', `--from-file=${shared}`);
  await site.kubectl(
    'create',
    'secret',
    'generic',
    'admin',
    '--from-literal=username=admin',
    '--from-literal=password=of-the-administrator',
  );
  const cluster = manifestOf('RocketMQCluster', 'it', {
    nameServer: { replicas: 1, pod },
    controller: { replicas: 1, pod, heartbeatTimeout: '5s' },
    proxy: { replicas: 1, pod },
    brokerSets: setsOf(site),
    tls: { mode: 'Enforcing' },
    auth: { enabled: true, adminSecretName: 'admin' },
    site: {
      name: site.name,
      primary: 'east',
      secretName: 'sites',
      other: { name, namespace: name },
    },
  });
  const entities = ENTITIES.map(([kind, one, spec]) =>
    manifestOf(kind, one, { clusterRef: { name: 'it' }, ...spec }),
  );
  await site.apply([cluster, ...entities].join('\n'));
}

async function settle(primary: Namespace): Promise<void> {
  for (const site of [primary, otherOf(primary)]) {
    const role = site === primary ? 'Primary' : 'Standby';
    await site.until('rmq', 'it', ({ status }) => status?.site?.role === role);
    await site.converged('rmq', 'it');
    await site.condition('rmq', 'it', { type: 'StandbyReady', status: 'True' });
  }
  await primary.condition('rmqu', 'shop', { reason: 'Synced' });
}

/** Only this manifest is edited, so the two disagree from the first switchover on. */
async function switchTo(site: Namespace): Promise<void> {
  const sinceMs = Date.now();
  const { generation } = await statusOf(site);
  await site.patch('rmq', 'it', { spec: { site: { primary: site.name, generation } } });
  await settle(site);
  await showPauses(`switchover to ${site.name}`, sinceMs);
}

async function showPauses(what: string, sinceMs: number): Promise<void> {
  await load.flows();
  const pauses = PAUSES.map(
    ([type, topic]) => `${topic} ${type} ${load.pauseMs(type, topic, sinceMs)}`,
  );
  print(`${what}, longest pauses in ms: ${pauses.join(', ')}`);
}

async function processes(): Promise<string[]> {
  const pods = [...(await east.list('pods')), ...(await west.list('pods'))];
  return pods.map(
    ({ metadata, status }) => `${metadata.uid} ${status.containerStatuses[0].restartCount}`,
  );
}

beforeAll(async () => {
  await run(join(import.meta.dirname, '../../java/install'), []);
  await run(join(import.meta.dirname, '../../grpc-clients/install'), ['java']);
  nodes = open.adopt(await startNodes(2), (it) => it.close());
  [east, west] = [await Namespace.create(nodes, 'east'), await Namespace.create(nodes, 'west')];
  const { path } = open.use(new Scratch());
  await run('openssl', [
    ...AUTHORITY.split(' '),
    '-keyout',
    `${path}/ca.key`,
    '-out',
    `${path}/ca.crt`,
  ]);
  writeFileSync(join(path, 'password'), 'of-the-servers');
  for (const site of [east, west]) await install(site, path);
  await settle(east);
  for (const topic of ['probe', 'remoting', 'grpc']) {
    await east.until(
      'rmqt',
      topic,
      ({ status }) => status?.brokerStatus?.length === 2 && status.phase === 'Ready',
    );
  }
  const { data } = await east.require('secrets', 'shop-credentials');
  const secret = Object.fromEntries(
    Object.entries<string>(data).map(([key, text]) => [key, atob(text)]),
  );
  const nameServers = [east, west].map((site) => site.nameServer('it')).join(';');
  load = open.use(
    new OrderedLoad(nodes, [nameServers, 'it-proxy.west.svc.cluster.local:8081'], secret),
  );
  await load.flows();
});

afterAll(() => open.disposeAsync());

test('switchovers restart no pod, and every message arrives in its order', {
  timeout: 1_200_000,
}, async () => {
  const before = await processes();
  for (let count = 0; count < SWITCHOVERS; count++) await switchTo(count % 2 === 0 ? west : east);
  expect(await load.judge()).toEqual([]);
  showFigures('all switchovers', new History(load.events));
  expect(await processes()).toEqual(before);
});

test('a group that the primary adds and removes follows at the standby', async () => {
  await east.patch('rmq', 'it', { spec: { brokerSets: setsOf(east, { name: 'more' }) } });
  await west.until('rmqbs', 'it-more', ({ status }) => status?.readyGroups === 1);
  await settle(east);
  await east.patch('rmq', 'it', { spec: { brokerSets: setsOf(east) } });
  await east.approve('rmq', 'it');
  for (const site of [east, west]) {
    await site.until('rmq', 'it', async () => (await site.list('rmqbs')).length === 1);
  }
  await settle(east);
  expect(await load.judge()).toEqual([]);
});

test('a promotion loses no more than it has shown, and the former primary takes over again', async () => {
  const sinceMs = Date.now();
  await nodes.node('kill', 'node1');
  const deadMs = Date.now();
  await west.until('rmq', 'it', ({ status }) =>
    /main-0.*main-1/s.test(status.site.promotion?.loses),
  );
  const { completeUntil = '', promotion } = await statusOf(west);
  await west.kubectl('annotate', 'rmq', 'it', `gantrymq.io/approve=${promotion?.approve}`);
  await west.until('rmq', 'it', ({ status }) => status.site.role === 'Primary');
  await showPauses('promotion', sinceMs);
  await nodes.node('start', 'node1');
  await settle(west);
  await switchTo(east);
  print(`the promotion has shown: ${promotion?.loses}`);
  const loss = { askedMs: sinceMs, losesFromMs: Date.parse(completeUntil), atMs: deadMs };
  expect(await load.judge({ type: 'disturbed', what: 'promotion', ...loss })).toEqual([]);
});
