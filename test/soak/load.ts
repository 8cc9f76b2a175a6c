/**
 * The applications of a soak. It is a program because it runs in the clients' network namespace; its
 * arguments are the `Addresses` and the file of the history. It prints "report JSON" every few seconds.
 * On SIGTERM it stops sending, prints a last report and "stopped", and goes on consuming.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { writerOf } from '../history/history-file.ts';
import { type Addresses, Clients, DELIVERY_MS_MAX } from './clients.ts';
import { type Kind, kinds } from './kinds.ts';
import { type Message, messageOf } from './message.ts';

const REPORT_MS = 5000;
const AUDIT_MS = 20_000;
/** Longer than a check of a transaction takes, so that a rolled back message could still come. */
const LAST_WAIT_MS = 5000;

export interface Report {
  /** By kind of message. */
  readonly acknowledged: Readonly<Record<string, number>>;
  /** Of the plain sends since the last report. */
  readonly medianMs: number;
  readonly p99Ms: number;
}

const [addresses = '', historyFile = ''] = process.argv.slice(2);
const write = writerOf(historyFile);
const clients = new Clients(JSON.parse(addresses) as Addresses, write);
const acknowledged: Record<string, number> = {};
const latenciesMs: number[] = [];
const end = new AbortController();
process.once('SIGTERM', () => end.abort());

await clients.prepare(kinds);
const rows = Object.entries(kinds);
await Promise.all(rows.map((row) => subscribe(...row)));
setInterval(report, REPORT_MS);
console.log('started');
await Promise.all(rows.flatMap((row) => [keepSending(...row), keepAuditing(...row)]));

await sleep(LAST_WAIT_MS);
for (const [topic, { audit }] of rows) await audit?.(clients, topic);
report();
console.log('stopped');

async function subscribe(topic: string, { consume, keyOf }: Kind): Promise<void> {
  if (consume === undefined) return;
  await consume(clients, topic);
  write({
    type: 'subscribed',
    group: topic,
    member: topic,
    topic,
    from: 'first',
    isOrdered: keyOf !== undefined,
    offsets: 'without gaps',
    withinMs: DELIVERY_MS_MAX,
  });
}

async function keepSending(topic: string, kind: Kind): Promise<void> {
  const { batchSize = 1, isRolledBack } = kind;
  for (let number = 0; !end.signal.aborted; number += batchSize) {
    const first = messageOf(topic, number);
    const all = Array.from({ length: batchSize }, (_, index) => messageOf(topic, number + index));
    for (const message of all) announce(message, kind);
    const startMs = performance.now();
    try {
      await kind.send(clients, first, all);
      if (topic === 'plain') latenciesMs.push(performance.now() - startMs);
      for (const { name } of isRolledBack ? [] : all) write({ type: 'acknowledged', id: name });
      acknowledged[topic] = (acknowledged[topic] ?? 0) + batchSize;
    } catch (error) {
      console.log(`${new Date().toISOString()} Cannot send ${first.name}: ${String(error)}`);
    }
    await sleep(1000 / kind.sendsPerSecond);
  }
}

function announce({ name: id, number, topic }: Message, kind: Kind): void {
  const dueMs = kind.delayMs && Date.now() + kind.delayMs(number);
  write({ type: 'send', id, client: topic, topic, key: kind.keyOf?.(number), dueMs });
  if (kind.isRolledBack) write({ type: 'refused', id, isNotStored: true, reason: 'rolled back' });
}

async function keepAuditing(topic: string, { audit }: Kind): Promise<void> {
  while (audit !== undefined && !end.signal.aborted) {
    await sleep(AUDIT_MS, undefined, { signal: end.signal })
      .then(() => audit(clients, topic))
      .catch((error: unknown) => console.log(`No audit of ${topic}: ${String(error)}`));
  }
}

function report(): void {
  const sorted = latenciesMs.splice(0).toSorted((left, right) => left - right);
  // Without any send, the latency was at least the whole time.
  const quantile = (share: number) => sorted[Math.floor(sorted.length * share)] ?? REPORT_MS;
  const line: Report = { acknowledged, medianMs: quantile(0.5), p99Ms: quantile(0.99) };
  console.log(`report ${JSON.stringify(line)}`);
}
