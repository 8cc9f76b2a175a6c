/** Brings about the situations of `situations.ts` in a running cluster, with real clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type Connection, connect, requireMasters, type VerdictKind } from '../../../admin/mod.ts';
import { newGroupConfig, Producer } from '../../../client/mod.ts';
import { PERMISSION } from '../../../protocol/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { peer } from '../../processes/java.ts';
import { Running } from '../../processes/running.ts';
import { type Situation, situations, topicOf } from './situations.ts';

const GRPC_MEMBERS = fileURLToPath(new URL('grpc-members.ts', import.meta.url));
const JAVA_OPTIONS =
  '-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dcom.rocketmq.remoting.client.connect.timeout=30000';
/** Members rebalance as soon as a broker tells them of a new one. */
const REBALANCE_MS = 2000;
const SENDS_AT_ONCE = 100;
/** All backlogs are sent at once, while the clients still start. */
const SEND_MS_MAX = 30_000;

export interface Place {
  readonly nameServer: string;
  /** host:port of gRPC. Without it, the groups with gRPC members are left out. */
  readonly proxy?: string | undefined;
  /** For the logs of the clients. */
  readonly folder: string;
  /** All if absent. */
  readonly groups?: readonly string[] | undefined;
}

export interface Planted extends AsyncDisposable {
  /** The kinds of verdicts by group. They hold from 75 s after the start, for five minutes. */
  readonly expected: ReadonlyMap<string, readonly VerdictKind[]>;
}

interface Planned extends Situation {
  readonly group: string;
  readonly brokerName: string;
  readonly address: string;
}

/**
 * Messages can only be about to expire on a master with `fileReservedTime=0`. If there is one, it
 * gets that group and no other; if not, that group is left out.
 */
export async function plantGroups(place: Place): Promise<Planted> {
  await using stack = new AsyncDisposableStack();
  const nameServers = [place.nameServer];
  await using connection = connect(nodeRuntime(), { nameServers });
  // The first registration of a Java broker may time out, and the next is ten seconds later.
  while ((await connection.admin.clusterInfo()).brokers.size === 0) await sleep(100);
  const all = await plan(connection, place);
  await Promise.all(all.map((one) => createGroup(connection, one)));
  for (const { group } of all) {
    while ((await connection.admin.findRoute(topicOf(group))) === undefined) await sleep(100);
  }
  const producer = stack.use(Producer.start({ nameServers, sendTimeoutMs: SEND_MS_MAX }));
  const unreadable = all.filter(({ setting }) => setting === 'unreadable');
  await Promise.all(unreadable.map((one) => putTopic(connection, one, PERMISSION.write)));
  const processes = startMembers(place, all).map((process) => stack.use(process));
  await Promise.all(processes.map((process) => process.seen(/^ready$/m, 120_000)));
  await sleep(REBALANCE_MS);
  await Promise.all(all.map((one) => sendBacklog(producer, one)));
  stack.use(keepSending(producer, all));
  const kept = stack.move();
  return {
    expected: new Map(all.map(({ group, kinds }) => [group, kinds])),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Each member is `group,topic,instance,habit,tags`. */
export function startJavaMembers(
  { folder, nameServer }: Place,
  members: readonly string[],
): Running {
  const env = { PEER_JAVA: JAVA_OPTIONS };
  return peer(['client', 'TroubledMembers', nameServer, ...members], { folder, nameServer, env });
}

async function plan(connection: Connection, { groups, proxy }: Place): Promise<Planned[]> {
  const masters = await Promise.all(
    (await requireMasters(connection)).map(async ({ address, brokerName }) => {
      const hours = (await connection.admin.brokerConfig(address)).get('fileReservedTime');
      return { address, brokerName, expires: hours === '0' };
    }),
  );
  return Object.entries(situations).flatMap(([group, situation]) => {
    const master = masters.find(({ expires }) => expires === (situation.setting === 'expiring'));
    const isWanted =
      (groups?.includes(group) ?? true) && (!situation.isGrpc || proxy !== undefined);
    return master !== undefined && isWanted ? [{ ...situation, ...master, group }] : [];
  });
}

async function createGroup(connection: Connection, one: Planned): Promise<void> {
  const { address, group, members, queues = 4, setting } = one;
  await putTopic(connection, one, PERMISSION.read | PERMISSION.write);
  const config = {
    ...newGroupConfig(group),
    consumeEnable: setting !== 'disabled',
    consumeMessageOrderly: setting === 'ordered',
    ...(setting === 'ordered' && { retryMaxTimes: 1000 }),
  };
  await connection.direct.putGroups(address, [config], {});
  // Like a group that has consumed before.
  for (let queueId = 0; members.length === 0 && queueId < queues; queueId++) {
    const queue = { group, topic: topicOf(group), queueId };
    await connection.direct.beginAt(address, queue, { offset: 0 });
  }
}

function putTopic({ direct }: Connection, { address, group, queues = 4 }: Planned, perm: number) {
  const sizes = { readQueues: queues, writeQueues: queues };
  const topic = { topic: topicOf(group), ...sizes, perm, order: false, attributes: {} };
  return direct.putTopic(address, topic, {});
}

function startMembers(place: Place, all: readonly Planned[]): Running[] {
  const members = all.flatMap(({ group, isGrpc, members: own, setting = '' }) =>
    own.map(({ habit, isTwin, tags = '*' }, at) => ({
      process: isGrpc ? 'grpc' : `java ${isTwin === true}`,
      line: [group, topicOf(group), `worker-${isTwin ? 1 : at + 1}`, habit, tags, setting].join(
        ',',
      ),
    })),
  );
  return Array.from(
    Map.groupBy(members, (member) => member.process),
    ([kind, own]) => {
      const lines = own.map(({ line }) => line);
      if (kind !== 'grpc') return startJavaMembers(place, lines);
      const command = [process.execPath, GRPC_MEMBERS, place.proxy ?? '', ...lines];
      return new Running(command, { env: { HOME: place.folder } });
    },
  );
}

async function sendBacklog(producer: Producer, one: Planned): Promise<void> {
  const { backlog = [0], hasPoison, queues = 4 } = one;
  if (hasPoison) await send(producer, one, { queueId: 0, number: 0, body: 'poison' });
  for (let queueId = 0; queueId < queues; queueId++) {
    const count = backlog[queueId] ?? backlog.at(-1) ?? 0;
    for (let first = 0; first < count; first += SENDS_AT_ONCE) {
      const numbers = Array.from({ length: Math.min(SENDS_AT_ONCE, count - first) }, (_, at) => at);
      await Promise.all(numbers.map((at) => send(producer, one, { queueId, number: first + at })));
    }
  }
}

/** Failed sends are not repeated, because a test may stop a broker. */
function keepSending(producer: Producer, all: readonly Planned[]): Disposable {
  let second = 0;
  const timer = setInterval(() => {
    for (const one of all) {
      const { perSecond = 0, queues = 4 } = one;
      for (let count = second * perSecond; count < (second + 1) * perSecond; count++) {
        const message = { queueId: count % queues, number: Math.floor(count / queues) };
        send(producer, one, message).catch(() => undefined);
      }
    }
    second++;
  }, 1000);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

function send(
  producer: Producer,
  { brokerName, group }: Planned,
  { queueId, number, body }: { readonly queueId: number; readonly number: number; body?: string },
) {
  const [topic, order] = [topicOf(group), `order-${queueId}-${number}`];
  const tags = number % 2 === 0 ? 'A' : 'B';
  const message = { topic, tags, keys: order, body: body ?? JSON.stringify({ order }) };
  return producer.send(message, { queue: { topic, brokerName, queueId } });
}
