/**
 * Rows of the table of faults strike the pods of a secured cluster, under clients of every protocol.
 * Kubernetes and the operator must heal it, and the checker judges what the clients saw.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { producerKinds } from '../../applications/clients.ts';
import { startReceiving } from '../../applications/receiving.ts';
import { Sending } from '../../applications/sending.ts';
import { type FaultName, faults } from '../../cluster/faults.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { addressesOf } from '../../cluster/running-cluster.ts';
import { ADMIN, type ClusterSpec, type GroupSpec } from '../../cluster/spec.ts';
import { check, describeViolations } from '../../history/checker.ts';
import { figuresOf } from '../../history/figures.ts';
import { Recording } from '../../history/recording.ts';
import { firstSeed, isSearch } from '../../levels/level.ts';
import { Prng } from '../../simulation/mod.ts';
import { awaitDeliveries } from '../traffic.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const GROUP: GroupSpec = { name: 'main', replication: 'controllers' };
const SPEC: ClusterSpec = {
  groups: [GROUP],
  nameServers: 2,
  proxies: 1,
  security: 'users',
  settings: { proxy: ['httpEnabled=true', 'passwordsWithoutTls=true'] },
};
const TOPIC = 'orders';
const KINDS = ['node', 'grpc', 'http', 'java'] as const;
/** Each role, and each way in which a pod ends or waits. */
const CHOSEN: readonly FaultName[] = [
  'master killed',
  'master stopped',
  'master frozen',
  'broker group killed',
  'controller killed',
  'all name servers killed',
  'proxy killed',
];
const POSSIBLE = (Object.keys(faults) as FaultName[]).filter(
  (name) => !faults[name].needsLinks && (faults[name].fits?.(SPEC, GROUP) ?? true),
);

const open = new AsyncDisposableStack();
const recording = new Recording();
const sendings: Sending[] = [];
const prng = new Prng(firstSeed);
let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = open.use(await World.start());
  cluster = await KubernetesCluster.start(world, SPEC);
  await cluster.admin((admin) => admin.putTopic({ topic: TOPIC, cluster: 'it' }));
  const { runtime } = cluster;
  const [nameServers, proxies] = [
    addressesOf(cluster, 'nameserver'),
    addressesOf(cluster, 'proxy'),
  ];
  const access = { runtime, nameServers, proxies, credentials: ADMIN };
  for (const kind of KINDS) {
    await cluster.admin((admin) => admin.putGroup({ group: kind }));
    const plan = { kind, group: kind, member: kind, topic: TOPIC, from: 'last' } as const;
    open.adopt(await startReceiving(access, plan, recording.write), (it) => it.close());
  }
  for (const name of KINDS) {
    const client = producerKinds[name].start(access);
    const sending = new Sending(
      runtime,
      client,
      { name, topic: TOPIC, pauseMs: 200 },
      recording.write,
    );
    sendings.push(open.adopt(sending.start(), (it) => it.close()));
  }
  await untilAllSend();
});

afterAll(() => open.disposeAsync());

function untilAllSend(): Promise<void> {
  const before = sendings.map(({ acknowledged }) => acknowledged);
  const stuck = () => KINDS.filter((_, at) => sendings[at]?.acknowledged === before[at]);
  return until(
    () => stuck().length === 0,
    () => `Nothing is acknowledged to ${stuck().join(', ')}`,
  );
}

/** It changes when any server ends. */
async function readLives(): Promise<string> {
  const pods = await world.list('pods');
  return pods.map((it) => it.metadata.uid + it['status'].containerStatuses[0].restartCount).join();
}

test.each(isSearch ? POSSIBLE : CHOSEN)('the cluster heals and serves again: %s', async (what) => {
  const [askedMs, before] = [Date.now(), await readLives()];
  await faults[what].strike({ cluster, prng, group: GROUP, primary: 'east' });
  await cluster.heal();
  recording.write({ type: 'disturbed', what, askedMs });
  await untilAllSend();
  expect((await readLives()) !== before, 'a server has ended').toBe(!/frozen|starved/.test(what));
});

test('the history breaks no guarantee', async () => {
  await Promise.all(sendings.map((sending) => sending.stop()));
  const history = await awaitDeliveries(() => recording.read());
  console.log(JSON.stringify(figuresOf(history)));
  expect(describeViolations(check(history))).toEqual([]);
  expect(history.debts).toHaveLength(KINDS.length * history.all('acknowledged').length);
});
