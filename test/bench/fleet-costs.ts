/**
 * What the requests of a large cluster cost a real controller and a real name server. The prices of
 * `test/simulation/fleet/` and the sizing table of the production guide come from these figures.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { registration } from '../../protocol/bodies/mod.ts';
import { controllerRequests, nameServerRequests } from '../../protocol/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { cpuSecondsOf, memoryOf } from './machine.ts';

const GANTRY = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
const [HOST, PORT] = ['127.0.0.1', 21_711];
const ADDRESS = `${HOST}:${PORT}`;
const CONNECTIONS = 1000;
const TOPICS_A_BROKER = 200;

type Ask = (client: RemotingClient, index: number, round: number) => Promise<unknown>;

const runtime = nodeRuntime();
const brokerOf = (index: number) => ({
  clusterName: 'DefaultCluster',
  brokerName: `group-${index}`,
  brokerAddr: `10.0.${index >> 8}.${index & 255}:10911`,
});

const beat: Ask = (client, index, round) => {
  const { code, request } = controllerRequests.BROKER_HEARTBEAT;
  const epochs = { epoch: 1, masterEpoch: 1, setEpoch: 2, seenMasterEpoch: 1, seenSetEpoch: 2 };
  const log = { maxOffset: round, confirmOffset: round, logState: 'complete', requiredCopies: 2 };
  const own = { brokerId: 1, startId: '0123456789abcdef', isMaster: true, isInstalling: false };
  const fields = request.encode({ ...brokerOf(index), ...epochs, ...log, ...own });
  return client.notify(ADDRESS, { code, fields });
};

/** Each topic is on two brokers. */
const register: Ask = (client, index) => {
  const queues = { readQueueNums: 8, writeQueueNums: 8, perm: 6 };
  const names = Array.from({ length: TOPICS_A_BROKER }, (_, at) => `orders-${index >> 1}-${at}`);
  const topics = names.map((topicName) => [topicName, { topicName, ...queues }]);
  const table = { topicConfigSerializeWrapper: { topicConfigTable: Object.fromEntries(topics) } };
  const body = registration.encode(registration.decode(Buffer.from(JSON.stringify(table))));
  const header = { ...brokerOf(index), brokerId: 0, haServerAddr: '', compressed: false };
  return client.request(ADDRESS, nameServerRequests.REGISTER_BROKER, {
    header,
    body,
    timeoutMs: 60_000,
  });
};

const lookUp: Ask = (client, index, round) =>
  client.request(ADDRESS, nameServerRequests.GET_ROUTEINFO_BY_TOPIC, {
    header: { topic: `orders-${index >> 1}-${round}` },
  });

/** In each round, every connection sends one request. The first half of the rounds warms up. */
async function measure(role: string, settings: string[], loads: [string, Ask, number][]) {
  const command = [process.execPath, GANTRY, role, `bindAddress=${HOST}`, 'managementPort=0'];
  const server = new Running([...command, ...settings]);
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void (await server.stop('SIGKILL')));
  await server.seen(/started/);
  const clients = Array.from({ length: CONNECTIONS }, () => stack.use(new RemotingClient(runtime)));
  console.log(role, 'at its start:', memoryOf(server.pid));
  for (const client of clients) await client.connect(ADDRESS);
  for (const [what, ask, rounds] of loads) {
    let startSeconds = 0;
    for (let round = 0; round < 2 * rounds; round++) {
      if (round === rounds) startSeconds = cpuSecondsOf(server.pid);
      await Promise.all(clients.map((client, index) => ask(client, index, round)));
      await sleep(50);
    }
    const costUs = (1e6 * (cpuSecondsOf(server.pid) - startSeconds)) / rounds / CONNECTIONS;
    console.log(`${role}: ${costUs.toFixed(0)} µs of CPU for ${what};`, memoryOf(server.pid));
  }
}

using scratch = new Scratch();
const peers = [`controllerDLegerPeers=n0-${ADDRESS}`, 'controllerDLegerSelfId=n0'];
await measure(
  'controller',
  [...peers, `controllerStorePath=${scratch.path}`],
  [['a heartbeat', beat, 30]],
);
await measure(
  'nameserver',
  [`listenPort=${PORT}`, `kvConfigPath=${scratch.path}/kv.json`],
  [
    [`a registration of ${TOPICS_A_BROKER} topics`, register, 1],
    ['a route', lookUp, 15],
  ],
);
