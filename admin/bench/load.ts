/**
 * Benchmarks a cluster with Gantry's client: sends to a temporary topic and reads the messages at the
 * same time. The topic is deleted afterwards, even after a failure or an interruption.
 */
import { Producer, Reader, UnconfirmedSend } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { AdminError } from '../admin-error.ts';
import { type BrokerSelection, requireMastersOfOneCluster } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { requireCallError } from '../survey/probe.ts';
import { createTopic } from '../topics/changes.ts';

export interface Load extends BrokerSelection {
  readonly count: number;
  /** At least `STAMP_BYTES`. */
  readonly bodyBytes: number;
  readonly inFlight: number;
  /** If absent, messages are sent as fast as possible. */
  readonly perSecond?: number | undefined;
}

export interface LoadResult {
  readonly seconds: number;
  /** Number of sends that returned `SEND_OK`. */
  readonly sent: number;
  readonly failed: number;
  readonly firstError: string | null;
  readonly perSecond: number;
  /** Time from a send to its answer. */
  readonly send: Percentiles | null;
  readonly received: number;
  /** Time from a send until the reader receives the message. */
  readonly delivery: Percentiles | null;
}

/** Each message body begins with its send time, which takes this many bytes. */
export const STAMP_BYTES = 8;
const ROUTE_MS_MAX = 30_000;
/** Reading ends when no message has come for this long. */
const SILENCE_MS = 5000;
const POLL_MS = 50;

interface Run {
  readonly connection: Connection;
  readonly load: Load;
  readonly topic: string;
  readonly signal: AbortSignal;
}

export async function runLoad(
  connection: Connection,
  load: Load,
  signal: AbortSignal,
): Promise<LoadResult> {
  const topic = `gantry-bench-${connection.runtime.random.bytes(4).toString('hex')}`;
  const masters = await requireMastersOfOneCluster(connection, load);
  const run = { connection, load, topic, signal };
  try {
    await createTopic(connection, topic, { cluster: load.cluster, broker: load.broker });
    await awaitRoute(run, masters.length);
    return await sendAndRead(run);
  } finally {
    const addresses = masters.map(({ address }) => address);
    await connection.admin.deleteTopic(topic, masters[0]?.cluster, addresses);
  }
}

async function awaitRoute({ connection, signal, topic }: Run, brokers: number): Promise<void> {
  const { clock } = connection.runtime;
  const endMs = clock.monotonicMs() + ROUTE_MS_MAX;
  while (!signal.aborted && (await connection.admin.findRoute(topic))?.brokers.length !== brokers) {
    if (clock.monotonicMs() > endMs) {
      throw new AdminError('NotFound', `The name servers do not list all brokers of ${topic}`);
    }
    await sleep(clock, POLL_MS);
  }
}

async function sendAndRead(run: Run): Promise<LoadResult> {
  const { connection, signal, topic } = run;
  const { nameServers, runtime } = connection;
  const { clock } = runtime;
  const deliveries = new Latencies();
  await using _reader = await Reader.start(runtime, {
    nameServers,
    topic,
    startFrom: 'first',
    onMessage: ({ body }) => deliveries.add(clock.monotonicMs() - body.readDoubleBE(0)),
  });
  connection.onProgress(`Sending to ${topic}`);
  const sends = await sendAll(run);
  connection.onProgress('Reading the rest');
  let count = -1;
  let sinceMs = 0;
  while (deliveries.count < sends.sent && !signal.aborted) {
    if (deliveries.count > count) {
      count = deliveries.count;
      sinceMs = clock.monotonicMs();
    }
    if (clock.monotonicMs() - sinceMs >= SILENCE_MS) break;
    await sleep(clock, POLL_MS);
  }
  return { ...sends, received: deliveries.count, delivery: deliveries.percentiles };
}

/** Ends early after `inFlight` failed sends, because further sends would only time out too. */
async function sendAll({
  connection,
  load,
  signal,
  topic,
}: Run): Promise<Omit<LoadResult, 'received' | 'delivery'>> {
  const { nameServers, runtime } = connection;
  const { clock, random } = runtime;
  await using producer = Producer.start(runtime, { nameServers });
  await producer.queues(topic);
  const latencies = new Latencies();
  const errors: string[] = [];
  const startMs = clock.monotonicMs();
  let started = 0;
  const send = async (body: Buffer, beginMs: number): Promise<void> => {
    if (signal.aborted) return;
    body.writeDoubleBE(beginMs, 0);
    try {
      await producer.send({ topic, body });
      latencies.add(clock.monotonicMs() - beginMs);
    } catch (error) {
      errors.push((error instanceof UnconfirmedSend ? error : requireCallError(error)).message);
    }
  };
  const work = async (): Promise<void> => {
    // The body is random, so that compression cannot shrink it.
    const body = random.bytes(load.bodyBytes);
    while (started < load.count && errors.length < load.inFlight && !signal.aborted) {
      const dueMs = load.perSecond && startMs + (1000 * started) / load.perSecond;
      started++;
      const earlyMs = (dueMs ?? 0) - clock.monotonicMs();
      if (earlyMs > 0) await sleep(clock, earlyMs, signal).catch(() => undefined);
      // If slow earlier sends have delayed this send, its latency counts from its scheduled time.
      await send(body, earlyMs > 0 ? clock.monotonicMs() : (dueMs ?? clock.monotonicMs()));
    }
  };
  await Promise.all(Array.from({ length: Math.min(load.inFlight, load.count) }, work));
  const seconds = (clock.monotonicMs() - startMs) / 1000;
  return {
    seconds,
    sent: latencies.count,
    failed: errors.length,
    firstError: errors[0] ?? null,
    perSecond: seconds > 0 ? latencies.count / seconds : 0,
    send: latencies.percentiles,
  };
}

interface Percentiles {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

const LEAST_MS = 0.001;
const GROWTH = 1.02;
/** The number of histogram buckets. Together they cover durations of more than a day. */
const BUCKETS = 1300;

/** Computes percentiles of any number of durations in constant memory, with an error of at most 2 %. */
export class Latencies {
  count = 0;
  readonly #counts = new Float64Array(BUCKETS);
  #maxMs = 0;

  add(ms: number): void {
    const bucket = Math.ceil(Math.log(Math.max(1, ms / LEAST_MS)) / Math.log(GROWTH));
    const at = Math.min(bucket, BUCKETS - 1);
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    this.#maxMs = Math.max(this.#maxMs, ms);
    this.count++;
  }

  get percentiles(): Percentiles | null {
    if (this.count === 0) return null;
    return { p50Ms: this.#at(0.5), p99Ms: this.#at(0.99), maxMs: this.#maxMs };
  }

  #at(share: number): number {
    let sum = 0;
    const bucket = this.#counts.findIndex((count) => (sum += count) >= share * this.count);
    return Math.min(this.#maxMs, LEAST_MS * GROWTH ** bucket);
  }
}
