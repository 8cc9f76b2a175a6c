/**
 * A replicated cluster in which unmodified Java and gRPC clients have every kind of trouble, with a
 * dashboard beside it.
 */
import { fileURLToPath } from 'node:url';
import { Producer } from 'rocketmq-client-nodejs';
import { vi } from 'vitest';
import { Admin } from '../../client/mod.ts';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { plantGroups } from '../java/verdicts/plant.ts';
import { Api, startDashboard, writeSetting } from '../processes/dashboard.ts';
import { gantry } from '../processes/gantry.ts';
import type { PodStatus } from '../processes/local-cluster.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { LiteClient } from '../simulation/mod.ts';

const HOST = '127.0.153.1';
const PLACE = { nameServer: `${HOST}:9876`, proxy: `${HOST}:8081` };
const DASHBOARD = `${HOST}:18082`;
const GRPC_MEMBERS = fileURLToPath(new URL('../java/verdicts/grpc-members.ts', import.meta.url));

/** On the second broker group, messages are about to expire as soon as they are stored. */
const MANIFEST = `apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: shop }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1 }
  controller: { replicas: 1 }
  brokerSets:
    - { name: main, replicas: 3, durability: Quorum, config: { traceTopicEnable: "true" } }
    - { name: short, replicas: 1, durability: Async }
  proxy: { replicas: 1 }
`;

export type TroubledCluster = Awaited<ReturnType<typeof startTroubledCluster>>;

export async function startTroubledCluster() {
  await using stack = new AsyncDisposableStack();
  const folder = stack.use(new Scratch()).path;
  const run = (...command: string[]) => gantry(command, { cwd: folder }).done();
  stack.defer(async () => void (await run('down')));
  const manifest = writeSetting(folder, 'cluster.yaml', MANIFEST);
  await run('up', '-f', manifest, '--nameserver', PLACE.nameServer, '--proxy', PLACE.proxy);
  await run('admin', 'broker', 'config', 'set', 'fileReservedTime=0', '-b', 'shop-short-0');
  stack.use(await startDashboard({ address: DASHBOARD, folder, ...PLACE }));
  const api = new Api(DASHBOARD);
  const { expected } = stack.use(await plantGroups({ ...PLACE, folder }));
  const topics = {
    receipts: 'NORMAL',
    reminders: 'DELAY',
    transfers: 'TRANSACTION',
    odd: 'NORMAL',
  };
  for (const [topic, messageType] of Object.entries(topics)) {
    await api.act('create-topic', {
      topic,
      messageType,
      broker: 'shop-main-0',
      readQueues: 1,
      writeQueues: 1,
    });
  }
  await api.act('create-group', { group: 'printers', retries: 0 });
  const printers = [process.execPath, GRPC_MEMBERS, PLACE.proxy, 'printers,receipts,one,fails,*,'];
  const failing = stack.use(new Running(printers));
  await failing.seen(/^ready$/m);
  stack.use(await sendByGrpc());
  await vi.waitUntil(
    async () => (await api.call('/groups/printers/dead-letters')).messages.length >= 3,
    { timeout: 90_000, interval: 1000 },
  );
  await failing.stop();
  const kept = stack.move();
  return {
    ...PLACE,
    api,
    expected,
    run,
    sendLite,
    url: `http://${DASHBOARD}/`,
    pods: async () => (JSON.parse(await run('status', '-o', 'json')) as { pods: PodStatus[] }).pods,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Sends one message to a lite topic of `sessions`, on the first broker group. */
async function sendLite(liteTopic: string): Promise<void> {
  await using admin = Admin.start({ nameServers: PLACE.nameServer });
  const address = (await admin.clusterInfo()).brokers.get('shop-main-0')?.addresses.get(0) ?? '';
  await using remoting = new RemotingClient(nodeRuntime());
  await new LiteClient((request) => remoting.call(address, request)).send(liteTopic, 'hello');
}

/** Three messages that will fail, one for in an hour, and a transaction that stays open. */
async function sendByGrpc(): Promise<AsyncDisposable> {
  const producer = new Producer({
    endpoints: PLACE.proxy,
    namespace: '',
    checker: { check: () => Promise.resolve(0) },
  });
  await producer.startup();
  const body = Buffer.from('{"total":129.5}');
  for (const key of ['receipt-1', 'receipt-2', 'receipt-3']) {
    await producer.send({ topic: 'receipts', keys: [key], body });
  }
  await producer.send({ topic: 'reminders', keys: ['reminder-1'], body, delay: 3_600_000 });
  await producer.send(
    { topic: 'transfers', keys: ['transfer-1'], body },
    producer.beginTransaction(),
  );
  return { [Symbol.asyncDispose]: () => producer.shutdown() };
}
