/**
 * Says where the messages of each queue are in the stream of a tiered file. This is a storage format.
 *
 *     the records, by queue | next pack: the index | the runs, by queue | next page: the table of queues
 *
 * The table is hashed into pages, so one request finds a queue. It also has a row for each queue with
 * messages in earlier files. So a queue's offsets only grow from file to file, which allows a search.
 * All numbers have 48 bits.
 */
import { createHash } from 'node:crypto';
import { PAGE_BYTES, type Range } from './packs.ts';

/** Consecutive records of one queue. Its offsets may have holes. */
export interface Run extends Range {
  readonly first: number;
  readonly end: number;
  /** The latest store time in the queue so far. */
  readonly lastMs: number;
}

/** The state of a queue at the end of a file. The range is empty if the file lacks the queue. */
export interface QueueRow extends Range {
  /** A lower bound for the log offsets of the topic's messages. Changes if the topic is recreated. */
  readonly bornAt: number;
  /** The log offset of the queue's last message. */
  readonly lastAt: number;
  readonly end: number;
  readonly lastMs: number;
  readonly runsAt: number;
  readonly runsBytes: number;
}

export type QueueRows = Map<string, QueueRow>;

const NUMBER_BYTES = 6;
const RUN = ['first', 'end', 'lastMs', 'position', 'bytes'] as const;
const ROW = [
  'bornAt',
  'lastAt',
  'end',
  'lastMs',
  'position',
  'bytes',
  'runsAt',
  'runsBytes',
] as const;
const RUN_BYTES = RUN.length * NUMBER_BYTES;
const TOPIC_KEY_BYTES = 12;
const KEY_BYTES = TOPIC_KEY_BYTES + 4;
const ROW_BYTES = KEY_BYTES + ROW.length * NUMBER_BYTES;
const PAGE_ROWS = PAGE_BYTES / ROW_BYTES;
/** Number of neighbouring queues of a topic that share a page. */
const NEIGHBOURS = 16;
const UNUSED_KEY = '00'.repeat(KEY_BYTES);

/** False if the row belongs to a deleted topic. `latest` is a later row of the same queue. */
export function isSameTopic(row: QueueRow, latest: QueueRow | undefined): boolean {
  return latest !== undefined && row.lastAt >= latest.bornAt;
}

export function topicKey(topic: string): string {
  return createHash('sha256')
    .update(topic)
    .digest('hex')
    .slice(0, 2 * TOPIC_KEY_BYTES);
}

export function queueKey(ofTopic: string, queueId: number): string {
  return `${ofTopic}${(queueId >>> 0).toString(16).padStart(8, '0')}`;
}

export function topicKeyOf(key: string): string {
  return key.slice(0, 2 * TOPIC_KEY_BYTES);
}

export function queueIdOf(key: string): number {
  return Number.parseInt(key.slice(2 * TOPIC_KEY_BYTES), 16);
}

export function pageOf(key: string, pages: number): number {
  return (Number.parseInt(key.slice(0, 8), 16) + Math.floor(queueIdOf(key) / NEIGHBOURS)) % pages;
}

export function encodeRuns(runs: readonly Run[]): Buffer {
  const bytes = Buffer.alloc(runs.length * RUN_BYTES);
  for (const [index, run] of runs.entries()) writeNumbers(RUN, run, bytes, index * RUN_BYTES);
  return bytes;
}

export function decodeRuns(bytes: Buffer): Run[] {
  const length = bytes.length / RUN_BYTES;
  return Array.from({ length }, (_, index) => readNumbers(RUN, bytes, index * RUN_BYTES));
}

/** Distributes the keys over pages, and uses enough pages that no page overflows. */
export function layOutTable(keys: readonly string[]): string[][] {
  for (let length = Math.ceil((1.5 * keys.length + 1) / PAGE_ROWS); ;) {
    const pages = Array.from({ length }, (): string[] => []);
    if (keys.every((key) => (pages[pageOf(key, length)] as string[]).push(key) <= PAGE_ROWS)) {
      return pages;
    }
    length = Math.ceil(length * 1.2);
  }
}

export function encodePage(keys: readonly string[], rows: QueueRows): Buffer {
  const page = Buffer.alloc(PAGE_BYTES);
  for (const [index, key] of keys.entries()) {
    page.write(key, index * ROW_BYTES, 'hex');
    writeNumbers(ROW, rows.get(key) as QueueRow, page, index * ROW_BYTES + KEY_BYTES);
  }
  return page;
}

export function* decodePage(page: Buffer): Generator<[string, QueueRow]> {
  for (let at = 0; at < PAGE_BYTES; at += ROW_BYTES) {
    const key = page.toString('hex', at, at + KEY_BYTES);
    if (key === UNUSED_KEY) return;
    yield [key, readNumbers(ROW, page, at + KEY_BYTES)];
  }
}

export function findRow(page: Buffer, key: string): QueueRow | undefined {
  const wanted = Buffer.from(key, 'hex');
  for (let at = page.indexOf(wanted); at >= 0; at = page.indexOf(wanted, at + 1)) {
    if (at % ROW_BYTES === 0) return readNumbers(ROW, page, at + KEY_BYTES);
  }
  return undefined;
}

function writeNumbers<Name extends string>(
  names: readonly Name[],
  numbers: Readonly<Record<Name, number>>,
  into: Buffer,
  at: number,
): void {
  for (const [index, name] of names.entries()) {
    into.writeUIntBE(numbers[name], at + index * NUMBER_BYTES, NUMBER_BYTES);
  }
}

function readNumbers<Name extends string>(names: readonly Name[], bytes: Buffer, at: number) {
  const numbers = {} as Record<Name, number>;
  for (const [index, name] of names.entries()) {
    numbers[name] = bytes.readUIntBE(at + index * NUMBER_BYTES, NUMBER_BYTES);
  }
  return numbers;
}
