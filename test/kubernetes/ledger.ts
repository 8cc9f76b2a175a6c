/**
 * Records what a producer and a consumer see while something happens to their cluster. Every
 * message has its own id; every acknowledgement and every delivery is a line in a file. A message
 * that was acknowledged but never delivered is lost.
 */
import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientOptions, Consumer, Producer } from '../../client/mod.ts';
import type { Log } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { until } from './until.ts';

export interface LedgerOptions {
  /** host:port of every name server, separated by `;`. */
  readonly nameServers: string;
  /** The topic must exist. */
  readonly topic: string;
  readonly folder: string;
  /** Time between two sends of one sender. */
  readonly periodMs?: number;
  readonly senders?: number;
  /** Bodies get this many random bytes, which compression does not remove. */
  readonly bodyBytes?: number;
  readonly security?: Pick<ClientOptions, 'tls' | 'credentials'>;
}

export interface LedgerReport {
  readonly acknowledged: number;
  readonly refused: number;
  readonly lost: readonly string[];
  readonly duplicates: number;
  /** The longest time that a sender waited for the result of a send, acknowledged or refused. */
  readonly longestSendMs: number;
  /** By broker group, for groups that acknowledged messages. */
  readonly groups: Readonly<Record<string, GroupReport>>;
  /** The longest time between two successive acknowledgements of one broker group. */
  readonly longestPauseMs: number;
  /** The consumer's pause: the longest time from an acknowledgement to the first delivery. */
  readonly longestDeliveryMs: number;
  /** Number of pauses up to 10 ms, 100 ms, 1 s, 3 s, 10 s, 30 s, and longer. */
  readonly pauses: readonly number[];
}

export interface GroupReport {
  readonly acknowledged: number;
  readonly longestPauseMs: number;
}

const PAUSE_BOUNDS_MS = [10, 100, 1_000, 3_000, 10_000, 30_000];
/** Pause after a refused message. */
const REFUSED_PAUSE_MS = 50;
const DELIVERY_TIMEOUT_MS = 90_000;

/** The clients' log is not needed: the ledger already records what happens during a roll. */
const SILENT: Log = {
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  with: () => SILENT,
};

interface Line {
  readonly id: string;
  readonly atMs: number;
  readonly broker?: string;
}

export class Ledger implements AsyncDisposable {
  readonly #options: LedgerOptions;
  readonly #producer: Producer;
  readonly #consumer: Consumer;
  readonly #sending: Promise<void>[];
  readonly #acknowledged: string;
  readonly #delivered: string;
  /** It may be changed while the ledger runs. */
  periodMs: number;
  #refused = 0;
  #longestSendMs = 0;
  #isOver = false;
  #endedMs = 0;

  private constructor(options: LedgerOptions, producer: Producer, consumer: Consumer) {
    this.#options = options;
    this.periodMs = options.periodMs ?? 15;
    this.#producer = producer;
    this.#consumer = consumer;
    [this.#acknowledged, this.#delivered] = filesIn(options.folder);
    this.#sending = Array.from({ length: options.senders ?? 4 }, (_, sender) => this.#send(sender));
  }

  static async start(options: LedgerOptions): Promise<Ledger> {
    const { nameServers, topic, folder } = options;
    const [acknowledged, delivered] = filesIn(folder);
    writeFileSync(acknowledged, '');
    writeFileSync(delivered, '');
    const runtime = nodeRuntime({ log: SILENT });
    const polling = { nameServers, routePollMs: 1_000, host: '127.0.0.1', ...options.security };
    const consumer = await Consumer.start(runtime, {
      ...polling,
      group: 'ledger',
      subscriptions: { [topic]: '*' },
      startFrom: 'first',
      onMessage: (message) => {
        append(delivered, {
          id: message.body.toString('latin1').split(' ', 1)[0] ?? '',
          atMs: Date.now(),
        });
      },
    });
    const producer = Producer.start(runtime, { ...polling, group: 'ledger-producer' });
    return new Ledger(options, producer, consumer);
  }

  untilGroupsAcknowledge(count: number): Promise<void> {
    return untilGroupsAcknowledge(this.#options.folder, count);
  }

  /** Stops sending, waits until everything is delivered, and returns the report. */
  async close(): Promise<LedgerReport> {
    this.#isOver = true;
    this.#endedMs = Date.now();
    await Promise.all(this.#sending);
    const endMs = Date.now() + DELIVERY_TIMEOUT_MS;
    while (this.#report().lost.length > 0 && Date.now() < endMs) await sleep(200);
    await this[Symbol.asyncDispose]();
    return this.#report();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#sending);
    await this.#producer.close();
    await this.#consumer.close();
  }

  async #send(sender: number): Promise<void> {
    const { topic, bodyBytes = 0 } = this.#options;
    const filler = bodyBytes === 0 ? '' : ` ${randomBytes(bodyBytes).toString('base64')}`;
    for (let count = 0; !this.#isOver; count++) {
      const id = `${sender}-${count}`;
      const fromMs = Date.now();
      let pauseMs = this.periodMs;
      try {
        const { queue } = await this.#producer.send({ topic, body: id + filler });
        append(this.#acknowledged, { id, atMs: Date.now(), broker: queue.brokerName });
      } catch {
        // Not acknowledged, so not lost: a real producer would send it again with the same id.
        this.#refused++;
        pauseMs += REFUSED_PAUSE_MS;
      }
      this.#longestSendMs = Math.max(this.#longestSendMs, Date.now() - fromMs);
      await sleep(pauseMs);
    }
  }

  #report(): LedgerReport {
    const acknowledged = read(this.#acknowledged);
    const delivered = read(this.#delivered);
    const seen = new Map(delivered.toReversed().map(({ id, atMs }) => [id, atMs]));
    const groups = pausesByGroup(acknowledged, this.#endedMs);
    const pauses = Object.values(groups).flat();
    return {
      acknowledged: acknowledged.length,
      refused: this.#refused,
      lost: acknowledged.map(({ id }) => id).filter((id) => !seen.has(id)),
      duplicates: delivered.length - seen.size,
      longestSendMs: this.#longestSendMs,
      groups: Object.fromEntries(
        Object.entries(groups).map(([group, list]) => {
          return [group, { acknowledged: list.length, longestPauseMs: longest(list) }];
        }),
      ),
      longestPauseMs: longest(pauses),
      longestDeliveryMs: longest(acknowledged.map(({ id, atMs }) => (seen.get(id) ?? atMs) - atMs)),
      pauses: histogram(pauses),
    };
  }
}

/**
 * Resolves when `count` broker groups have acknowledged messages of the ledger in `folder`. Clients
 * learn of a new group only when they next ask for the route.
 */
export function untilGroupsAcknowledge(folder: string, count: number): Promise<void> {
  const [acknowledged] = filesIn(folder);
  const groups = () => [...new Set(read(acknowledged).map(({ broker }) => broker))];
  return until(
    () => groups().length >= count,
    () => `Only ${groups().join(' and ')} took messages`,
  );
}

function filesIn(folder: string): [acknowledged: string, delivered: string] {
  return [join(folder, 'acknowledged.jsonl'), join(folder, 'delivered.jsonl')];
}

function append(file: string, line: Line): void {
  appendFileSync(file, `${JSON.stringify(line)}\n`);
}

/** Leaves out the text after the last line break: another process may be writing that line. */
function read(file: string): Line[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Line);
}

/**
 * The pause after each acknowledgement, by group. The last pause of each group ends with the test.
 */
function pausesByGroup(lines: readonly Line[], endMs: number): Record<string, number[]> {
  const last = new Map<string, number>();
  const pauses: Record<string, number[]> = {};
  for (const { broker = '', atMs } of lines) {
    const before = last.get(broker);
    const list = pauses[broker] ?? [];
    pauses[broker] = list;
    if (before !== undefined) list.push(atMs - before);
    last.set(broker, atMs);
  }
  for (const [group, atMs] of last) pauses[group]?.push(Math.max(0, endMs - atMs));
  return pauses;
}

function longest(pauses: readonly number[]): number {
  return pauses.reduce((most, pause) => Math.max(most, pause), 0);
}

function histogram(pauses: readonly number[]): number[] {
  const counts = Array.from({ length: PAUSE_BOUNDS_MS.length + 1 }, () => 0);
  for (const pause of pauses) {
    const place = PAUSE_BOUNDS_MS.findIndex((bound) => pause <= bound);
    const index = place === -1 ? PAUSE_BOUNDS_MS.length : place;
    counts[index] = (counts[index] ?? 0) + 1;
  }
  return counts;
}
