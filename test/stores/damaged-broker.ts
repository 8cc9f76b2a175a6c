/**
 * Starts a broker on a store with one damaged file, and finds out what is left of its messages,
 * keys, offsets and groups, and what its log says.
 */
import { startBroker } from '../../broker/mod.ts';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { subscriptionGroupConfig } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeRecords,
  type RequestHeader,
  responseCodes,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import { type Disk, type Runtime, sleep } from '../../runtime/mod.ts';
import { BROKER_AT, brokerConfig, pullHeader, STORE, sendHeader } from '../fakes/broker-world.ts';
import { topicOf } from '../simulation/life/group-client.ts';
import { Simulation } from '../simulation/mod.ts';

/** File contents by path, relative to the store's folder. */
export type StoreFiles = ReadonlyMap<string, Buffer>;

/** The files are small, so that there are several of each kind. */
const config = brokerConfig([
  'mappedFileSizeCommitLog=65536',
  'mappedFileSizeConsumeQueue=200',
  'mapperFileSizeBatchConsumeQueue=368',
  'maxHashSlotNum=10',
  'maxIndexNum=40',
  'mappedFileSizeTimerLog=4096',
]);
const MESSAGES = 60;
const BODY_BYTES = 2950;
const COMMITTED = 7;
const DAY_MS = 86_400_000;
/** Messages with a delivery time, which is after the damage. */
const REMINDERS = 'reminders';
const TIMED = 5;
const TIMED_SECONDS = 60;

const NOTHING = Buffer.alloc(4096);

/** The queues of `bills` hold batches. */
const TOPICS = ['orders', 'payments', 'bills'];
const topicOfMessage = (message: number): string =>
  TOPICS[[0, 0, 2, 1][message % 4] as number] as string;
const messagesOf = (topic: string): number[] =>
  Array.from({ length: MESSAGES }, (_, message) => message).filter(
    (m) => topicOfMessage(m) === topic,
  );

type Requests = typeof brokerRequests;

class Client {
  readonly #client: RemotingClient;

  constructor(client: RemotingClient) {
    this.#client = client;
  }

  ask<N extends Extract<keyof Requests, string>>(
    name: N,
    header: RequestHeader<Requests, N>,
    body?: Buffer,
  ): Promise<Command> {
    const { code, request } = brokerRequests[name];
    // The type of the parameter guarantees that the header belongs to this row.
    return this.#client.call(BROKER_AT, { code, fields: request.encode(header as never), body });
  }
}

/** Runs a broker on `files` while `use` sends it requests; returns the disk that it leaves. */
async function withFiles<T>(
  files: StoreFiles,
  use: (client: Client, runtime: Runtime) => Promise<T>,
  isStopped = true,
): Promise<{ result: T; disk: Disk; said: string[] }> {
  const simulation = new Simulation(1, { eventsATurn: 64 });
  const host = simulation.host('broker');
  const run = async (runtime: Runtime): Promise<T> => {
    for (const [path, bytes] of files) write(runtime.disk, `${STORE}/${path}`, bytes);
    const broker = await startBroker(runtime, config);
    await using client = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
    const result = await use(new Client(client), runtime);
    if (isStopped) await broker.close();
    return result;
  };
  const result = await simulation.settle(run(host.boot()), DAY_MS);
  host.kill();
  const said = simulation.history.lines.filter(
    (line) => / (?:warn|error) /.test(line) && !line.includes('No name server'),
  );
  return { result, disk: host.boot().disk, said };
}

/** The files of a broker that was stopped cleanly or killed. */
export async function filledStore(isStopped: boolean): Promise<StoreFiles> {
  const fill = async (client: Client, runtime: Runtime): Promise<void> => {
    const group = subscriptionGroupConfig.fallback();
    const changed = { ...group, groupName: 'consumers', retryMaxTimes: 3 };
    await client.ask(
      'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
      {},
      subscriptionGroupConfig.encode(changed),
    );
    await client.ask('UPDATE_AND_CREATE_TOPIC', topicOf('bills', '+queue.type=BatchCQ'));
    for (let message = 0; message < MESSAGES; message++) {
      const properties = `KEYS\u0001key${message}\u0002`;
      const header = sendHeader({ topic: topicOfMessage(message), properties });
      await client.ask('SEND_MESSAGE', header, Buffer.from(`${message}`.padEnd(BODY_BYTES)));
    }
    for (let message = 0; message < TIMED; message++) {
      // The first is delivered at once, so that the topic can be found in the log.
      const seconds = message === 0 ? 0 : TIMED_SECONDS + message;
      const properties = `TIMER_DELAY_SEC\u0001${seconds}\u0002`;
      await client.ask(
        'SEND_MESSAGE',
        sendHeader({ topic: REMINDERS, properties }),
        Buffer.from('x'),
      );
    }
    const place = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };
    await client.ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: COMMITTED });
    // By then everything is on disk, and the checkpoint says so.
    await sleep(runtime.clock, 30_000);
  };
  return filesOf((await withFiles(new Map(), fill, isStopped)).disk, STORE);
}

export interface Findings {
  /** Messages that no consumer receives. */
  readonly lost: readonly number[];
  /** All other errors. */
  readonly wrong: readonly string[];
  /** Warnings and errors in the log. */
  readonly said: readonly string[];
}

/** Starts a broker on `files`; rejects if it refuses to start. */
export async function findingsOf(files: StoreFiles): Promise<Findings> {
  const { result, said } = await withFiles(files, async (client, runtime) => {
    const consumed: number[] = [];
    for (const topic of TOPICS) consumed.push(...(await consume(client, runtime, topic)));
    const lost = TOPICS.flatMap(messagesOf).filter((message) => !consumed.includes(message));
    const wrong = await wrongOf(client, runtime, lost);
    // Damage in a queue is found by who reads it.
    await client.ask('PULL_MESSAGE', pullHeader({ topic: TIMER_TOPIC }));
    await sleep(runtime.clock, (TIMED_SECONDS + TIMED) * 1000);
    const timed = await client.ask('GET_MAX_OFFSET', { topic: REMINDERS, queueId: 0 });
    if (timed.fields['offset'] !== String(TIMED)) {
      wrong.push(`${timed.fields['offset']} timed messages`);
    }
    return { lost, wrong };
  });
  return { ...result, said };
}

/** All messages that a consumer receives if it waits while a queue is repaired. */
async function consume(client: Client, runtime: Runtime, topic: string): Promise<number[]> {
  const consumed: number[] = [];
  const end = messagesOf(topic).length;
  for (let offset = 0, pulls = 0; offset < end && pulls < 300; pulls++) {
    const answer = await client.ask('PULL_MESSAGE', pullHeader({ topic, queueOffset: offset }));
    if (answer.code === responseCodes.PULL_NOT_FOUND) await sleep(runtime.clock, 100);
    if (answer.code === responseCodes.SUCCESS) {
      for (const { body } of decodeRecords(Buffer.from(answer.body))) {
        consumed.push(Number.parseInt(body.toString('latin1', 0, 3), 10));
      }
    }
    offset = Number(answer.fields['nextBeginOffset'] ?? end);
  }
  return consumed;
}

/** Whether the broker finds the message by its key; waits while it says that its index is not whole. */
async function isFound(client: Client, runtime: Runtime, message: number): Promise<boolean> {
  const range = { beginTimestamp: 0, endTimestamp: Number.MAX_SAFE_INTEGER };
  const wanted = { topic: topicOfMessage(message), key: `key${message}`, maxNum: 10, ...range };
  for (;;) {
    const { code, remark } = await client.ask('QUERY_MESSAGE', wanted);
    if (remark?.includes('the message index is being built') !== true) return code === 0;
    await sleep(runtime.clock, 100);
  }
}

async function wrongOf(
  client: Client,
  runtime: Runtime,
  lost: readonly number[],
): Promise<string[]> {
  const wrong: string[] = [];
  for (const message of [0, MESSAGES / 2, MESSAGES - 1]) {
    const isThere = lost.includes(message) || (await isFound(client, runtime, message));
    if (!isThere) wrong.push(`message ${message} has no key`);
  }
  const place = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };
  const { fields } = await client.ask('QUERY_CONSUMER_OFFSET', place);
  if (fields['offset'] !== String(COMMITTED)) wrong.push(`offset is ${fields['offset']}`);
  const groups = await client.ask('GET_SUBSCRIPTIONGROUP_CONFIG', { group: 'consumers' });
  if (!groups.body.includes('"retryMaxTimes":3')) wrong.push('the group has other settings');
  const sent = await client.ask('SEND_MESSAGE', sendHeader(), Buffer.from('new'));
  const next = messagesOf('orders').length;
  if (sent.fields['queueOffset'] !== String(next)) {
    wrong.push(`next is ${sent.fields['queueOffset']}`);
  }
  return wrong;
}

function filesOf(disk: Disk, folder: string, below = ''): Map<string, Buffer> {
  const found = new Map<string, Buffer>();
  for (const { name, kind } of disk.list(`${folder}/${below}`)) {
    if (kind === 'folder') {
      for (const [path, bytes] of filesOf(disk, folder, `${below}${name}/`)) found.set(path, bytes);
      continue;
    }
    const file = disk.open(`${folder}/${below}${name}`, 'existing');
    const bytes = Buffer.alloc(file.size());
    file.read(bytes, 0);
    file.close();
    found.set(`${below}${name}`, bytes);
  }
  return found;
}

function write(disk: Disk, path: string, bytes: Buffer): void {
  disk.makeFolder(path.slice(0, path.lastIndexOf('/')));
  const file = disk.open(path, 'create');
  file.resize(bytes.length);
  // Most of the timer wheel is empty.
  for (let at = 0; at < bytes.length; at += NOTHING.length) {
    const part = bytes.subarray(at, at + NOTHING.length);
    if (!part.equals(NOTHING)) file.write(part, at);
  }
  file.close();
}
