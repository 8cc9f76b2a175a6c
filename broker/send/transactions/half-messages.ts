/**
 * Half messages: the messages of open transactions. Each waits in the half topic until its producer
 * commits it or rolls it back. The operation topic lists the queue offsets of the half messages that
 * have ended, in RocketMQ's format: `7,8,`.
 *
 * The table has one entry for each undecided send: its newest copy (`copies.ts`). Several sends may be
 * equal (`keyOf`), because a producer has repeated a send, or has reused a message. A commit delivers
 * the message once and ends them all. A rollback ends only its own send, and the others are checked.
 */
import {
  type DecodedRecord,
  formatProperties,
  HALF_TOPIC,
  OPERATION_HALF_TOPIC,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
  putDecimal,
  type RecordView,
  viewOf,
} from '../../../protocol/mod.ts';
import { firstFrom, type QueueStore } from '../../../store/mod.ts';
import type { LogTables } from '../../storing/journal/log-tables.ts';
import type { ReadTable, TableReader } from '../../storing/journal/table-reader.ts';
import { logOffsetFrom } from '../../storing/message-reader.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import {
  type CheckState,
  idIn,
  isCopy,
  isSameSend,
  keyOf,
  readCheckState,
  type Send,
  sendOf,
  topicOf,
} from './copies.ts';

/** RocketMQ keeps its progress in both topics as the offsets of this group. */
const GROUP = 'CID_RMQ_SYS_TRANS';
const QUEUE = 0;
/** Properties of a note that only Gantry reads. */
const ENDED_KEY = 'GANTRY_ENDED_KEY';
const ENDED_BEFORE = 'GANTRY_ENDED_BEFORE';
/** The indexes of the two topics in `reader`. */
const HALVES = 0;
const OPERATIONS = 1;
/**
 * Limits memory, as millions of transactions may end while one stays open. Once there are this many
 * `Operation` entries, each further entry covers this many messages of the operation topic.
 */
const OPERATIONS_SHARED = 1024;

export interface HalfMessage extends Send {
  readonly queueOffset: number;
  readonly logOffset: number;
  readonly storeTimestamp: number;
  readonly size: number;
  readonly key: string;
  /** The topic that the message's consumers read. */
  readonly topic: string;
  /** The undecided sends with this key, in the order of the queue. They all share this array. */
  readonly sends: HalfMessage[];
  /** Undefined for the first record of a send. */
  readonly state: CheckState | undefined;
  /** The producer group. To keep sends fast, it is unknown until the first check is due. */
  group: string | undefined;
  /** When a producer was last asked. Until this broker knows of a check, the store time. */
  askedMs: number;
  /** Whether a producer has answered "unknown" since the last check that `state` counts. */
  isAnswered: boolean;
  /** The queue offset of the next copy, if this broker has stored one; otherwise -1. */
  nextCopy: number;
}

/** The messages of the operation topic from `queueOffset` up to the next `Operation` entry. */
interface Operation {
  readonly queueOffset: number;
  lastEnded: number;
}

/** The queue offsets up to which the half topic and the operation topic are fully processed. */
export interface Progress {
  readonly half: number;
  readonly operation: number;
}

export interface HalfMessagesParts {
  readonly store: QueueStore;
  readonly offsets: ConsumerOffsets;
  readonly logTables: LogTables;
}

interface Owner extends Pick<ReadTable, 'isFollowing' | 'onRead'> {
  /** A copy has replaced an older record, so the progress may have moved. */
  readonly onReplaced: () => void;
}

export class HalfMessages {
  readonly reader: TableReader;
  readonly #store: HalfMessagesParts['store'];
  readonly #offsets: ConsumerOffsets;
  /** By queue offset, in ascending order. */
  readonly #open = new Map<number, HalfMessage>();
  readonly #sends = new Map<string, HalfMessage[]>();
  /** The entries that are copies, by `firstOffset`. */
  readonly #copies = new Map<number, HalfMessage>();
  readonly #givenUp = new Set<HalfMessage>();
  readonly #openByTopic = new Map<string, number>();
  #operations: Operation[] = [];
  /** Queue offsets of this broker's copies whose transaction ended before they were read back. */
  readonly #endedUnread = new Set<number>();
  readonly #onReplaced: () => void;
  #bytes = 0;
  /** Half messages before this offset may have been skipped, because the saved progress covers them. */
  #skippedEnd = 0;

  constructor({ logTables, offsets, store }: HalfMessagesParts, { onReplaced, ...owner }: Owner) {
    this.#onReplaced = onReplaced;
    this.#store = store;
    this.#offsets = offsets;
    this.reader = logTables.follow({
      ...owner,
      topics: [HALF_TOPIC, OPERATION_HALF_TOPIC],
      begin: () => this.#begin(),
      apply: (message, properties) => {
        if (message.hasTopic(HALF_TOPIC)) this.#add(message, properties);
        else this.#applyOperation(message, properties);
        return 0;
      },
    });
  }

  /** Whether all decisions in the log are read, even unconfirmed ones. If not, commits may repeat. */
  knowsAllEnds(): boolean {
    const { nextOffset } = this.#store.topic(OPERATION_HALF_TOPIC).queue(QUEUE);
    return this.reader.keepUp() && this.reader.nextOf(OPERATIONS) >= nextOffset;
  }

  /** Applies the saved progress on a replica, as a master may abandon messages without an operation. */
  followProgress(): void {
    const { reader } = this;
    const saved = this.#saved(HALF_TOPIC);
    // If the progress went back, the log was truncated and these offsets are reused. Read again.
    if (saved < this.#skippedEnd) reader.restart();
    if (saved <= this.takeProgress().half) return;
    this.#skippedEnd = saved;
    reader.moveTo(HALVES, Math.max(saved, reader.nextOf(HALVES)));
    for (const offset of this.#open.keys()) {
      if (offset >= saved) break;
      this.forget(offset);
    }
  }

  #begin(): number[] {
    for (const map of [this.#open, this.#sends, this.#copies, this.#openByTopic]) map.clear();
    for (const set of [this.#givenUp, this.#endedUnread]) set.clear();
    this.#bytes = 0;
    this.#operations = [];
    this.#skippedEnd = this.#saved(HALF_TOPIC);
    return [this.#skippedEnd, this.#firstNeededOperation()];
  }

  #applyOperation({ body, queueOffset }: RecordView, properties: PropertyLookup): void {
    const offsets = endedIn(body);
    const key = properties.get(ENDED_KEY);
    if (key !== undefined) {
      const halvesEnd = Number(properties.get(ENDED_BEFORE));
      for (const half of this.sendsOf(key)) {
        if (half.queueOffset < halvesEnd) offsets.push(half.queueOffset);
      }
    }
    this.#noteOperation(queueOffset, offsets);
    for (const offset of offsets) this.forget(offset);
  }

  #add(message: RecordView, properties: PropertyList): void {
    const { queueOffset, logOffset, storeTimestamp, size } = message;
    if (this.#endedUnread.delete(queueOffset)) return;
    const topic = topicOf(properties);
    const key = keyOf(properties, message, topic);
    const state = isCopy(properties) ? readCheckState(message, properties) : undefined;
    const half: HalfMessage = {
      queueOffset,
      logOffset,
      storeTimestamp,
      size,
      bornMs: Number(message.bornTimestamp),
      firstOffset: state ? sendOf(message, properties).firstOffset : queueOffset,
      key,
      topic,
      sends: this.#sends.get(key) ?? [],
      state,
      group: state && (properties.get(PROPERTY.PRODUCER_GROUP) ?? ''),
      askedMs: storeTimestamp,
      isAnswered: false,
      nextCopy: -1,
    };
    const former = state && this.findSend(key, half);
    if (half.sends.push(half) === 1) {
      this.#sends.set(key, half.sends);
      this.#count(topic, 1);
    }
    this.#open.set(queueOffset, half);
    this.#bytes += size;
    if (state !== undefined) this.#addCopy(half, state, former);
  }

  #addCopy(half: HalfMessage, state: CheckState, former: HalfMessage | undefined): void {
    if (half.firstOffset !== undefined) this.#copies.set(half.firstOffset, half);
    if (state.givenUpMs !== undefined) this.#givenUp.add(half);
    if (former === undefined) return;
    // A copy that has only moved the message must not delay the next check.
    if (state.checks > 0 && state.checks === former.state?.checks) {
      half.askedMs = former.askedMs;
      half.isAnswered = former.isAnswered;
    }
    this.forget(former.queueOffset);
    this.#onReplaced();
  }

  /** The number of undecided sends, given up or not. */
  get size(): number {
    return this.#open.size;
  }

  /** The size of their records. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The number of undecided sends that equal an earlier one. */
  get repeats(): number {
    return this.#open.size - this.#sends.size;
  }

  get givenUp(): ReadonlySet<HalfMessage> {
    return this.#givenUp;
  }

  /** The number of undecided transactions of each topic that had any; equal sends count once. */
  get openByTopic(): ReadonlyMap<string, number> {
    return this.#openByTopic;
  }

  /** The number of half messages that are not read yet, confirmed or not. */
  get unread(): number {
    const { nextOffset } = this.#store.topic(HALF_TOPIC).queue(QUEUE);
    return Math.max(0, nextOffset - this.reader.nextOf(HALVES));
  }

  get readEnd(): number {
    return this.reader.nextOf(HALVES);
  }

  #count(topic: string, change: number): void {
    this.#openByTopic.set(topic, (this.#openByTopic.get(topic) ?? 0) + change);
  }

  all(): MapIterator<HalfMessage> {
    return this.#open.values();
  }

  /** The undecided sends of the message with this key (`keyOf`). The list changes with the table. */
  sendsOf(key: string): readonly HalfMessage[] {
    return this.#sends.get(key) ?? [];
  }

  /** The log offset of an open copy; infinite if the copy is not open. */
  logOffsetOf(queueOffset: number): number {
    return this.#open.get(queueOffset)?.logOffset ?? Number.POSITIVE_INFINITY;
  }

  findSend(key: string, send: Send): HalfMessage | undefined {
    return this.sendsOf(key).find((half) => isSameSend(half, send));
  }

  /** The entry of the send that `record` belongs to; undefined if that send is decided. */
  find(record: DecodedRecord, properties: PropertyList): HalfMessage | undefined {
    const half = this.#open.get(record.queueOffset);
    if (half?.logOffset === record.logOffset) return half;
    return this.findSend(keyOf(properties, record), sendOf(record, properties));
  }

  /** The copy that has replaced the first record of a send. */
  findCopyOf(firstOffset: number): HalfMessage | undefined {
    return this.#copies.get(firstOffset);
  }

  /** False if the transaction has ended, or this broker has stored a copy that is not read back yet. */
  isNewest(half: HalfMessage): boolean {
    return this.#open.has(half.queueOffset) && half.nextCopy < this.readEnd;
  }

  /** What a note must name to end these sends. An unread copy would otherwise reopen its send. */
  offsetsToEnd(halves: readonly HalfMessage[]): number[] {
    const offsets = [];
    for (const { nextCopy, queueOffset } of halves) {
      offsets.push(queueOffset);
      if (nextCopy >= this.readEnd) offsets.push(nextCopy);
    }
    return offsets;
  }

  /** Ends the transactions that a new message in the operation topic names. */
  end(queueOffsets: readonly number[], operationOffset: number): void {
    this.#noteOperation(operationOffset, queueOffsets);
    for (const offset of queueOffsets) {
      if (offset >= this.readEnd) this.#endedUnread.add(offset);
      else this.forget(offset);
    }
    this.reader.moveTo(OPERATIONS, operationOffset + 1);
    this.reader.noteAppended();
  }

  /** Notes that this broker has stored a copy of `half`. It replaces `half` when it is read back. */
  expectCopy(half: HalfMessage, copyOffset: number): void {
    half.nextCopy = copyOffset;
    this.reader.noteAppended();
  }

  /** Forgets one entry: its message was stored again, or its transaction has ended. */
  forget(queueOffset: number): void {
    const half = this.#open.get(queueOffset);
    if (half === undefined) return;
    const { firstOffset = -1, sends } = half;
    this.#open.delete(queueOffset);
    this.#bytes -= half.size;
    if (half.state !== undefined) {
      this.#givenUp.delete(half);
      if (this.#copies.get(firstOffset) === half) this.#copies.delete(firstOffset);
    }
    if (sends.length === 1) {
      this.#sends.delete(half.key);
      this.#count(half.topic, -1);
    } else sends.splice(sends.indexOf(half), 1);
  }

  /** Log offset of the oldest half message that the saved progress does not cover; infinite if none. */
  neededFrom(): number {
    return logOffsetFrom(this.#store.topic(HALF_TOPIC).queue(QUEUE), this.#saved(HALF_TOPIC));
  }

  /** The current progress. It may be saved once all records stored so far are safe. */
  takeProgress(): Progress {
    const [half = this.reader.nextOf(HALVES)] = this.#open.keys();
    const needed = this.#operations.findIndex(({ lastEnded }) => lastEnded >= half);
    this.#operations.splice(0, needed < 0 ? this.#operations.length : needed);
    return { half, operation: this.#operations[0]?.queueOffset ?? this.reader.nextOf(OPERATIONS) };
  }

  isSaved({ half, operation }: Progress): boolean {
    const saved = (topic: string): number => this.#offsets.find(topic, GROUP, QUEUE) ?? 0;
    return half === saved(HALF_TOPIC) && operation === saved(OPERATION_HALF_TOPIC);
  }

  saveProgress({ half, operation }: Progress): void {
    this.#offsets.commit(HALF_TOPIC, GROUP, QUEUE, half);
    this.#offsets.commit(OPERATION_HALF_TOPIC, GROUP, QUEUE, operation);
  }

  #noteOperation(queueOffset: number, ended: readonly number[]): void {
    const lastEnded = lastOf(ended);
    const last = this.#operations.length > OPERATIONS_SHARED ? this.#operations.at(-1) : undefined;
    if (last !== undefined && queueOffset - last.queueOffset < OPERATIONS_SHARED) {
      last.lastEnded = Math.max(last.lastEnded, lastEnded);
    } else this.#operations.push({ queueOffset, lastEnded });
  }

  /**
   * Finds where to begin reading the operation topic: no later than the first operation that was stored
   * after the first needed half message. The saved progress of the operation topic is not enough,
   * because it may be newer than that of the half topic.
   */
  #firstNeededOperation(): number {
    const firstHalf = this.neededFrom();
    const queue = this.#store.topic(OPERATION_HALF_TOPIC).queue(QUEUE);
    return Math.min(
      firstFrom(queue, queue.minOffset, firstHalf),
      this.#saved(OPERATION_HALF_TOPIC),
    );
  }

  /** The saved progress, limited to the queue's end, because the log may have lost messages since. */
  #saved(topic: string): number {
    const { maxOffset } = this.#store.topic(topic).queue(QUEUE);
    return Math.min(this.#offsets.find(topic, GROUP, QUEUE) ?? 0, maxOffset);
  }
}

/** The message's age. A time in the future counts as old, so that it does not block later checks. */
export function ageOf({ storeTimestamp }: HalfMessage, nowMs: number): number {
  return Math.abs(nowMs - storeTimestamp);
}

export function factsOf({ key, topic }: HalfMessage) {
  return { topic, key: idIn(key) };
}

const DIGITS = viewOf(Buffer.alloc(32));
const COMMA = 0x2c;

/** The body of a message in the operation topic. The usual body, for one copy, needs no string. */
export function encodeEnded(queueOffsets: readonly number[]): Buffer {
  if (queueOffsets.length !== 1) return Buffer.from(`${queueOffsets.join(',')},`);
  const digits = putDecimal(DIGITS, 0, queueOffsets[0] as number);
  const body = Buffer.alloc(digits + 1);
  for (let at = 0; at < digits; at++) body[at] = DIGITS.getUint8(at);
  body[digits] = COMMA;
  return body;
}

function lastOf(offsets: readonly number[]): number {
  return offsets.reduce((last, offset) => Math.max(last, offset), -1);
}

export function endedIn(body: Buffer): number[] {
  const offsets = body
    .toString()
    .split(',')
    .filter((text) => text !== '')
    .map(Number);
  return offsets.filter(Number.isSafeInteger);
}

function noteProperties(...more: [string, string][]): Buffer {
  return Buffer.from(formatProperties(new Map([['WAIT', 'true'], [PROPERTY.TAGS, 'd'], ...more])));
}

export const OPERATION_PROPERTIES = noteProperties();

/** The properties of a note that ends all copies with this key before the queue offset `halvesEnd`. */
export function propertiesToEnd(key: string, halvesEnd: number): Buffer {
  return noteProperties([ENDED_KEY, key], [ENDED_BEFORE, String(halvesEnd)]);
}

/** How long the producer does not want to be checked; 0 if it has set no immunity time. */
export function immunityMs(properties: PropertyLookup): number {
  const seconds = Number(properties.get(PROPERTY.CHECK_IMMUNITY_TIME_SECONDS) ?? Number.NaN);
  return Number.isInteger(seconds) && seconds >= 0 ? seconds * 1000 : 0;
}
