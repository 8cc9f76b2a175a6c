/** An application on RocketMQ's unmodified Java client, which only writes events: `HistoryClient.java`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { peer } from '../processes/java.ts';
import type { Running } from '../processes/running.ts';
import { check } from './checker.ts';
import type { Event, EventOf } from './events.ts';
import { History } from './history.ts';
import { HistoryFile } from './history-file.ts';

/**
 * `default` has the client's default settings. `prompt` asks for a new route every second. `patient`
 * repeats a send for half a minute.
 */
export type JavaProducer = 'default' | 'prompt' | 'patient';

export interface JavaOptions {
  readonly nameServers: string;
  readonly topic?: string;
  /** Of its ids, if several applications share a history. */
  readonly prefix?: string;
  readonly producers?: readonly JavaProducer[];
  /** Threads of each producer. */
  readonly senders?: number;
  /** Messages a second of all producers together, if sends take no time. */
  readonly rate?: number;
  /** An id names its kind. Delays are `DELAY_MS`. A transaction is committed when a broker asks. */
  readonly kinds?: readonly ('plain' | 'delayed' | 'timed' | 'transaction')[];
  readonly consumer?: 'ordered' | 'concurrent' | 'none';
  readonly group?: string;
  readonly from?: 'first' | 'last';
  /** How often the producer `default` asks for a new route. */
  readonly producerRouteMs?: number;
  readonly consumerRouteMs?: number;
  readonly heartbeatMs?: number;
  readonly username?: string;
  readonly password?: string;
}

export const DELAY_MS = 5000;

/** One sender of all kinds, and a consumer that soon finds a new broker group. */
export const ALL_KINDS = {
  producers: ['default'],
  senders: 1,
  kinds: ['plain', 'delayed', 'timed', 'transaction'],
  consumer: 'concurrent',
  consumerRouteMs: 2000,
} as const satisfies Partial<JavaOptions>;

/** The times are the client's defaults. */
const DEFAULTS = {
  topic: 'History',
  prefix: '',
  producers: ['default', 'prompt'],
  senders: 4,
  rate: 100,
  kinds: ['plain'],
  consumer: 'ordered',
  group: 'readers',
  from: 'first',
  producerRouteMs: 30_000,
  consumerRouteMs: 30_000,
  heartbeatMs: 30_000,
} as const satisfies Partial<JavaOptions>;

/** A default client asks for a route every 30 seconds, and may have begun a send before. */
const RESUME_MS = 90_000;
/** If nothing comes for this long, the rest is lost. */
const SILENCE_MS = 120_000;

export class JavaClient implements AsyncDisposable {
  readonly process: Running;
  readonly #producers: readonly JavaProducer[];
  readonly #file: HistoryFile;
  readonly #stopFile: string;

  /** `folder` is its own. `launch` runs a command of `test/java/peer`. */
  constructor(
    folder: string,
    options: JavaOptions,
    launch = (words: readonly string[]): Running => peer(words, { folder }),
  ) {
    mkdirSync(folder, { recursive: true });
    const files = { historyFile: `${folder}/history.jsonl`, stopFile: `${folder}/stop` };
    const all = { ...DEFAULTS, ...options, ...files };
    this.#producers = all.producers;
    this.#file = new HistoryFile(files.historyFile);
    this.#stopFile = files.stopFile;
    const pairs = Object.entries(all).map(([name, value]) => `${name}=${String(value)}`);
    this.process = launch(['client', 'HistoryClient', ...pairs]);
  }

  /** All that it has written until now. */
  get events(): readonly Event[] {
    return this.#file.read();
  }

  /** Of one producer, or of all. */
  acknowledgements(producer?: JavaProducer): EventOf<'acknowledged'>[] {
    const all = this.events.filter((event) => event.type === 'acknowledged');
    return producer === undefined ? all : all.filter(({ id }) => id.includes(`${producer}-`));
  }

  /** The ids that a broker group has acknowledged, and that it has not consumed yet. */
  missingFrom(brokerGroup: string): string[] {
    const got = new Set(this.events.flatMap((it) => (it.type === 'delivered' ? it.id : [])));
    return this.acknowledgements().flatMap(({ id, place }) =>
      place?.brokerGroup === brokerGroup && !got.has(id) ? id : [],
    );
  }

  /** Waits until its consumer runs, and each producer has a new message acknowledged. */
  async resumed(withinMs = RESUME_MS): Promise<void> {
    await this.process.seen(/^started$/m, Math.max(withinMs, RESUME_MS));
    const begin = this.events.length;
    const endMs = performance.now() + withinMs;
    while (performance.now() < endMs && this.process.exit === undefined) {
      const recent = this.events.slice(begin);
      const sent = new Set(recent.flatMap((it) => (it.type === 'send' ? it.id : [])));
      const ids = recent.flatMap((it) =>
        it.type === 'acknowledged' && sent.has(it.id) ? it.id : [],
      );
      if (this.#producers.every((name) => ids.some((id) => id.includes(`${name}-`)))) return;
      await sleep(100);
    }
    const last = this.events.findLast((event) => event.type === 'refused');
    throw new Error(`The producers do not get on: ${last?.reason}${this.process.tail()}`);
  }

  async stopSending(): Promise<void> {
    writeFileSync(this.#stopFile, '');
    await this.process.seen(/^stopped$/m, RESUME_MS);
  }

  /**
   * Ends the sending, waits for the last messages, and closes the consumer. `others` are the events
   * of other applications.
   */
  async finish(others: readonly Event[] = []): Promise<History> {
    await this.stopSending();
    const read = (): History => new History([...others, ...this.events]);
    const isOpen = (): boolean =>
      check(read()).some(({ rule }) => rule === 'lost' || rule === 'passed over');
    for (let count = -1, heardMs = 0; isOpen(); await sleep(500)) {
      if (this.events.length > count) heardMs = performance.now();
      else if (performance.now() - heardMs > SILENCE_MS) break;
      count = this.events.length;
    }
    await this.process.stop();
    return read();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.stop('SIGKILL');
  }
}

/**
 * The events of several running clients up to one moment. Otherwise a file that is read later could
 * have the delivery of a send that an earlier file lacks.
 */
export function eventsOf(clients: Iterable<JavaClient>): Event[] {
  const nowMs = Date.now();
  return Array.from(clients).flatMap(({ events }) => events.filter(({ atMs }) => atMs < nowMs));
}
