/** Whatever fails in a group with elections, a refused send states its fate, and states it truly. */
import { expect, test } from 'vitest';
import { type Outgoing, RemotingClient } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  encodeBatch,
  FATE_FIELD,
  formatProperty,
  NO_BODY,
  PROPERTY,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import { NetworkError, type Runtime, sleep } from '../../runtime/mod.ts';
import { serversOf } from '../../test/cluster/running-cluster.ts';
import { sendHeader } from '../../test/fakes/broker-world.ts';
import { SMALL_FILES } from '../../test/simulation/clusters/servers.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { isExpected } from '../../test/simulation/faults/expected-exits.ts';
import { injectFaults } from '../../test/simulation/faults/fault-injector.ts';
import type { Host } from '../../test/simulation/mod.ts';
import { replay, seeds } from '../../test/simulation/seeds.ts';

type Header = Parameters<typeof sendHeader>[0];

interface Refusal {
  readonly name: string;
  readonly kind: string;
  readonly code: number;
  readonly fate: string | undefined;
}

const { SEND_MESSAGE, SEND_MESSAGE_V2, SEND_BATCH_MESSAGE } = brokerRequests;
const NAME = /message-\d+!/g;

const half = formatProperty(PROPERTY.TRANSACTION, 'true') + formatProperty('PGROUP', 'producers');

/** Each kind of send, with a message that has this name in its body. */
const kinds: Readonly<Record<string, (name: string) => Outgoing>> = {
  fast: (name) => request(SEND_MESSAGE_V2, Buffer.from(name)),
  slow: (name) => request(SEND_MESSAGE, Buffer.from(name)),
  batch: (name) => request(SEND_BATCH_MESSAGE, batchOf(name, name), { batch: true }),
  'batch with a bad end': (name) => request(SEND_BATCH_MESSAGE, batchOf(name, ''), { batch: true }),
  delayed: (name) =>
    request(SEND_MESSAGE_V2, Buffer.from(name), { properties: formatProperty('DELAY', '1') }),
  half: (name) =>
    request(SEND_MESSAGE_V2, Buffer.from(name), {
      properties: half,
      sysFlag: SYS_FLAG.transactionPrepared,
    }),
};

function request(
  row: typeof SEND_MESSAGE_V2 | typeof SEND_MESSAGE | typeof SEND_BATCH_MESSAGE,
  body: Buffer,
  header: Header = {},
): Outgoing {
  return {
    code: row.code,
    fields: row.request.encode(sendHeader(header)),
    body,
  };
}

function batchOf(...bodies: string[]): Buffer {
  return encodeBatch(
    bodies.map((body) => ({ flag: 0, body: Buffer.from(body), properties: NO_BODY })),
  );
}

async function keepSending(
  runtime: Runtime,
  broker: string,
  { nextName, refusals }: { readonly nextName: () => string; readonly refusals: Refusal[] },
): Promise<never> {
  const client = new RemotingClient(runtime, { callTimeoutMs: 10_000, connectTimeoutMs: 200 });
  const sendOne = async (kind: string, name: string, outgoing: Outgoing): Promise<void> => {
    try {
      const { code, fields } = await client.call(broker, outgoing);
      if (code !== 0) refusals.push({ name, kind, code, fate: fields[FATE_FIELD] });
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
    }
  };
  for (;;) {
    for (const [kind, make] of Object.entries(kinds)) {
      const name = nextName();
      void sendOne(kind, name, make(name));
      await sleep(runtime.clock, 1 + runtime.random.below(40));
    }
  }
}

/** The messages in any broker's log, confirmed or not. */
function namesInLogs(brokers: readonly Host[]): string[] {
  return brokers.flatMap((host) =>
    host
      .filesIn('/')
      .filter((path) => path.includes('/commitlog/'))
      .flatMap((path) => host.readFile(path).toString('latin1').match(NAME) ?? []),
  );
}

async function live(seed: number) {
  const refusals: Refusal[] = [];
  let count = 0;
  const nextName = () => `message-${count++}!`;
  const settings = [
    ...SMALL_FILES,
    'controllerHeartBeatTimeoutMills=1000',
    `minInSyncReplicas=${1 + (seed % 2)}`,
    `slaveTimeout=${seed % 3 ? 5000 : 300}`,
  ];
  const cluster = new SimulatedCluster(
    { groups: [{ name: 'a', replication: 'controllers', settings }], nameServers: 0 },
    { seed, hostOptionsOf: () => ({ mayDieOf: isExpected }) },
  );
  const { runtime, simulation } = cluster;
  await simulation.settle(cluster.heal());
  const servers = serversOf(cluster, 'broker');
  for (const { address } of servers) void keepSending(runtime, address, { nextName, refusals });
  const brokers = servers.map(({ host }) => host);
  await injectFaults({
    simulation,
    hosts: brokers,
    clients: ['controller0'],
    always: ['pause', 'partition'],
    sometimes: ['kill', 'reset', 'isolation', 'slow disk', 'full disk'],
    durationMs: 8000,
  });
  await simulation.run(3000);
  return { refusals, stored: new Set(namesInLogs(brokers)) };
}

test('no log has a message that was refused as not stored', async () => {
  const reached = new Set<string>();
  for (const seed of seeds({ quick: 8, gate: 12, search: 200 })) {
    const { refusals, stored } = await live(seed);
    const wrong = refusals.filter(
      ({ name, fate }) => fate !== 'unknown' && (fate !== 'notStored' || stored.has(name)),
    );
    expect(wrong.slice(0, 5), replay(seed)).toEqual([]);
    for (const { name, kind, code, fate } of refusals) {
      const outcome = stored.has(name) ? 'stored' : fate;
      reached.add(`${code} ${outcome}`).add(`${kind} ${outcome}`);
    }
  }
  // The codes 1 and 14 come with both fates, so neither could be judged without the field.
  const subjects = ['1', '14', 'fast', 'slow', 'batch', 'delayed', 'half'];
  const wanted = subjects.flatMap((subject) => [`${subject} stored`, `${subject} notStored`]);
  expect(wanted.filter((state) => !reached.has(state))).toEqual([]);
});
