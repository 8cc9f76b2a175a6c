/**
 * A replicated group with a compacted topic, under load. Its files are tiny, its table has room for few
 * keys, and the log expires again and again. After each event the master must show the newest
 * acknowledged message of every key, at its offset, and no key that was deleted.
 */
import { decodeRecords, PROPERTY, parseProperties, responseCodes } from '../../protocol/mod.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Host } from '../host.ts';
import { Cluster, Violation } from './cluster.ts';
import { DledgerCluster } from './dledger-cluster.ts';
import { expire, wait } from './events.ts';
import { GroupClient } from './group-client.ts';

const TOPIC = 'prices';
/** It gets one message, so the log soon has none of it. */
const IDLE = 'idle';
const HOT_KEYS = 12;
const EVENTS = 3;
const SETTINGS = [
  'compactionScheduleInternal=2000',
  'compactionMappedFileSize=8192',
  'compactionCqMappedFileSize=1840',
  'maxOffsetMapSize=1024',
];

class ElectedCluster extends Cluster {
  protected override modeOf(host: Host): readonly string[] {
    return [...super.modeOf(host), ...SETTINGS];
  }
}

class RaftCluster extends DledgerCluster {
  protected override modeOf(host: Host): readonly string[] {
    return [...super.modeOf(host), ...SETTINGS];
  }
}

const events: Readonly<Record<string, (cluster: Cluster) => Promise<unknown>>> = {
  async 'a replica with a new disk takes over'(cluster) {
    const [replica] = cluster.replicas() as [Host];
    await expire(cluster, cluster.brokers);
    replica.kill();
    replica.replaceDisk();
    cluster.start(replica);
    // It may be copying now.
    await wait(cluster, 0, 400);
    if (cluster.simulation.prng.chance(1, 2)) replica.crash();
    await cluster.heal();
    await cluster.handOverTo(replica);
  },

  async 'a replica that was away while the log expired takes over'(cluster) {
    const [replica] = cluster.replicas() as [Host];
    replica.crash();
    await wait(cluster, 1500, 2000);
    const others = cluster.brokers.filter((host) => host !== replica);
    await expire(cluster, others);
    await cluster.heal();
    await cluster.handOverTo(replica);
  },

  async 'the log expires, and the master loses power'(cluster) {
    await expire(cluster, cluster.brokers);
    await wait(cluster, 0, 2000);
    cluster.master.crash();
    await wait(cluster, 2000, 3000);
  },

  async 'a replica with a new disk loses power, and the others restart'(cluster) {
    const [replica] = cluster.replicas() as [Host];
    await expire(cluster, cluster.brokers);
    replica.kill();
    replica.replaceDisk();
    await cluster.heal();
    await wait(cluster, 0, 1500);
    replica.crash();
    for (const host of cluster.brokers) if (host !== replica) await cluster.stop(host);
    await cluster.heal();
    await cluster.handOverTo(replica);
  },

  'faults everywhere': ({ brokers, simulation }) =>
    injectFaultsEverywhere({
      simulation,
      hosts: brokers,
      clients: [],
      always: ['kill'],
      sometimes: ['pause', 'partition', 'slow disk'],
      durationMs: 4000,
    }),
};

interface Shown {
  readonly key: string;
  readonly body: string;
  readonly offset: number;
}

export interface CompactionOutcome {
  readonly violation: string | undefined;
  readonly acknowledged: number;
  /** The messages that the master had in the end. */
  readonly kept: number;
  readonly lines: readonly string[];
}

/** Odd seeds have controllers, even ones are DLedger groups. */
export async function liveCompacted(seed: number): Promise<CompactionOutcome> {
  using _ = forbidGlobals();
  const cluster = seed % 2 === 1 ? new ElectedCluster(seed) : new RaftCluster(seed, 3);
  const { history, prng } = cluster.simulation;
  const model = new KeyModel(cluster);
  const names = Object.keys(events);
  let [phase, kept] = ['start', 0];
  let violation: string | undefined;
  try {
    await cluster.begin();
    await model.start();
    for (let count = 0; count < EVENTS; count++) {
      phase = count === 0 ? (names[(seed >> 1) % names.length] as string) : prng.pick(names);
      await wait(cluster, 1000, 3000);
      history.add(`${cluster.simulation.nowMs} event: ${phase}`);
      await events[phase]?.(cluster);
      await cluster.heal();
      kept = await model.audit();
    }
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    violation = `${phase}: ${error.message}`;
  }
  return { violation, acknowledged: model.bodies.size, kept, lines: history.lines };
}

class KeyModel {
  /** Of the acknowledged messages, by offset. */
  readonly bodies = new Map<number, string>();
  readonly #cluster: Cluster;
  readonly #connect: () => GroupClient;
  /** The highest acknowledged offset of each key. */
  readonly #newest = new Map<string, number>();
  /** Keys for which a tombstone was sent; they get no more values. */
  readonly #deleted = new Set<string>();
  #count = 0;

  constructor(cluster: Cluster) {
    const runtime = cluster.simulation.host('clients').boot();
    const addresses = (): string[] => cluster.brokers.map(({ name }) => `${name}:10911`);
    this.#cluster = cluster;
    this.#connect = () => new GroupClient(runtime, addresses);
  }

  async start(): Promise<void> {
    await this.#cluster.simulation.settle(createTopics(this.#connect()));
    for (let sender = 0; sender < 2; sender++) void this.#send(this.#connect());
  }

  /** Resolves with the number of messages in the queue. */
  async audit(): Promise<number> {
    const client = this.#connect();
    const newest = new Map(this.#newest);
    const read = (topic: string): Promise<Shown[]> => {
      const reading = client.readFromMaster(() => readQueue(client, topic));
      return this.#cluster.simulation.settle(reading, 60_000);
    };
    const shown = await read(TOPIC);
    for (const [index, { body, offset }] of shown.entries()) {
      if (offset <= (shown[index - 1]?.offset ?? -1)) throw new Violation(`${offset} is late`);
      if (body !== (this.bodies.get(offset) ?? body)) throw new Violation(`${offset} has changed`);
    }
    const last = new Map(shown.map(({ key, offset }) => [key, offset]));
    for (const [key, offset] of newest) {
      const found = last.get(key);
      if (found === undefined ? this.#deleted.has(key) : found >= offset) continue;
      throw new Violation(`${key} was at ${offset}, and is now at ${found}`);
    }
    if ((await read(IDLE)).at(-1)?.body !== IDLE) throw new Violation('the idle topic is empty');
    return shown.length;
  }

  async #send(client: GroupClient): Promise<void> {
    const { random } = client.runtime;
    const rare: string[] = [];
    for (;;) {
      await client.pause(60);
      const kind = random.below(20);
      const deleted = kind === 0 ? rare.shift() : undefined;
      const key = deleted ?? (kind < 4 ? `rare ${this.#count}` : `hot ${random.below(HOT_KEYS)}`);
      const body = deleted === undefined ? `${this.#count++} `.padEnd(random.below(600), '.') : '';
      if (deleted === undefined && kind < 4) rare.push(key);
      if (deleted !== undefined) this.#deleted.add(key);
      const offset = await client.send(TOPIC, body, `KEYS\u0001${key}\u0002`);
      if (offset === undefined) continue;
      this.bodies.set(offset, body);
      this.#newest.set(key, Math.max(offset, this.#newest.get(key) ?? 0));
    }
  }
}

async function createTopics(client: GroupClient): Promise<void> {
  const queues = { defaultTopic: 'TBW102', readQueueNums: 1, writeQueueNums: 1, perm: 6 };
  const rest = { topicFilterType: 'SINGLE_TAG', order: false };
  for (const topic of [TOPIC, IDLE]) {
    const attributes = '+cleanup.policy=COMPACTION';
    await client.change('UPDATE_AND_CREATE_TOPIC', { topic, ...queues, ...rest, attributes });
  }
  while ((await client.send(IDLE, IDLE, 'KEYS\u0001only')) === undefined);
}

/** Undefined if the broker does not answer. */
async function readQueue(client: GroupClient, topic: string): Promise<Shown[] | undefined> {
  const shown: Shown[] = [];
  const pull = { consumerGroup: 'readers', topic, queueId: 0, maxMsgNums: 32, sysFlag: 4 };
  const rest = { commitOffset: 0, suspendTimeoutMillis: 0, subscription: '*', subVersion: 0 };
  for (let queueOffset = 0; ; ) {
    const answer = await client.ask('PULL_MESSAGE', { ...pull, ...rest, queueOffset });
    if (answer?.fields['nextBeginOffset'] === undefined) return undefined;
    for (const { body, properties, queueOffset: offset } of decodeRecords(answer.body)) {
      const key = parseProperties(properties).get(PROPERTY.KEYS) ?? '';
      shown.push({ key, body: body.toString(), offset });
    }
    queueOffset = Number(answer.fields['nextBeginOffset']);
    if (queueOffset >= Number(answer.fields['maxOffset'])) return shown;
    if (answer.code === responseCodes.PULL_NOT_FOUND) await client.pause(100);
  }
}
