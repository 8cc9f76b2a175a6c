/**
 * The last step of every send, from the fast and the slow path: appends the message to the log and
 * answers the sender when the message is stored safely.
 *
 * At the end of a turn, all appended messages are written at once, and then the answers are created.
 * Senders that wait for the disk or for slaves are kept in a separate ring, so that other senders do
 * not wait for them.
 */

import type { ServerConnection } from '../../network/remoting/mod.ts';
import { type Command, Failure, skipPlainWords, ViewCache } from '../../protocol/mod.ts';
import { assert, type Clock, type Timer } from '../../runtime/mod.ts';
import {
  Append,
  Appended,
  type AppendStatus,
  type AppendStore,
  type LogOffset,
  STAGED_BYTES_MAX,
} from '../../store/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';
import {
  Acknowledgements,
  type OnAnswered,
  type OnStoreResult,
  SendTimes,
  type SpecialAnswer,
  type Stored,
} from './acknowledgements.ts';
import type { MessageSpans } from './message-spans.ts';
import { KEY_BYTES_MAX, type SendAnswer } from './send-answer.ts';
import type { SendCounts } from './send-counts.ts';

/** Maximum number of waiting sends in each ring; a power of two. */
export const WAITING_MAX = 16_384;
/** Large sends pause when the backlog has this size. A replica copies this much in about 0.1 s. */
export const BACKLOG_BYTES = 16 * 1024 * 1024;
const EXPIRY_CHECKS_MS = 100;
const LOST = 'service not available now: the message could not be written';

export interface SendTimeout {
  readonly timeoutMs: number;
  readonly remark?: string;
  readonly code: number;
  /** The sends up to `logEnd` cannot become safe soon. They get this `code` without any wait. */
  readonly atOnce?: { readonly logEnd: number; readonly code: number };
}

export interface IntakeParts {
  readonly clock: Clock;
  readonly log: AppendStore;
  readonly answer: SendAnswer;
  readonly counts: SendCounts;
  readonly onAnswered: OnAnswered;
  /** Whether a sender may ever have to wait for a sync or for slaves, not only for the write. */
  readonly waitsForSafety: boolean;
  /** The timeout of waiting sends, and the code that they are answered with when it expires. */
  readonly sendTimeout: () => SendTimeout;
  readonly schedule: () => void;
  /** Tries to reopen a closed topic, and returns true if that worked at once. */
  readonly reopen: (topic: string) => boolean;
  /** Whether several tenants are active and must share fairly. `onCopy` charges a tenant for a copy. */
  readonly isShared?: () => boolean;
  readonly onCopy?: (topic: string, bytes: number) => void;
  /** Whether new connections are waiting for the server to accept them. */
  readonly isAccepting?: (() => boolean) | undefined;
  readonly spans?: MessageSpans | undefined;
}

export class Intake {
  /** The sending code fills this in before each `append`. */
  readonly input: Append = new Append();
  readonly output: Appended = new Appended();
  readonly times: SendTimes = new SendTimes();
  readonly spans: MessageSpans | undefined;
  readonly #parts: IntakeParts;
  readonly #log: AppendStore;
  readonly #counts: SendCounts;
  /** The senders that wait for the write. `#safe`: for a sync or slaves. The two may be one ring. */
  readonly #written: Acknowledgements;
  readonly #safe: Acknowledgements;
  readonly #stored: Stored;
  readonly #keyViews = new ViewCache();
  #expiry: Timer | undefined;
  /** Arrival time of this turn's first message. It is used for the timeout of all sends in the turn. */
  #turnMs = 0;
  #isTurnOpen = false;

  constructor(parts: IntakeParts) {
    this.#parts = parts;
    this.spans = parts.spans;
    this.#log = parts.log;
    this.#counts = parts.counts;
    const { answer, clock, onAnswered } = parts;
    const ringParts = { answer, clock, times: this.times, onAnswered };
    this.#written = new Acknowledgements(ringParts, WAITING_MAX);
    this.#safe = parts.waitsForSafety
      ? new Acknowledgements(ringParts, WAITING_MAX)
      : this.#written;
    this.#stored = {
      connection: undefined,
      isBinary: false,
      opaque: 0,
      queueId: 0,
      queueOffset: 0,
      logOffset: 0,
      logEnd: 0,
      batch: undefined,
      keys: Buffer.alloc(0),
      keyStart: 0,
      keyBytes: 0,
      recallHandle: '',
      special: undefined,
    };
  }

  get mustTurnBeShort(): boolean {
    return this.#parts.isAccepting?.() === true;
  }

  get isShared(): boolean {
    return this.#parts.isShared?.() === true;
  }

  /** Whether so many bytes wait for the disk or for slaves that large sends should not be read yet. */
  get hasBacklog(): boolean {
    return this.#safe !== this.#written && this.#safe.waitingBytes > BACKLOG_BYTES;
  }

  /** Whether this master lacks the slaves to confirm any message. It still stores sends. */
  get lacksSlaves(): boolean {
    return this.#parts.sendTimeout().atOnce !== undefined;
  }

  /** Number of sends that are stored but not yet answered. */
  get waiting(): number {
    const { waiting } = this.#written;
    return this.#safe === this.#written ? waiting : waiting + this.#safe.waiting;
  }

  get longestWaitMs(): number {
    const nowMs = this.#parts.clock.monotonicMs();
    const { oldestMs: writtenMs = nowMs } = this.#written;
    const { oldestMs: safeMs = nowMs } = this.#safe;
    return nowMs - Math.min(writtenMs, safeMs);
  }

  /**
   * Answers the waiting sends early if the ring is full. Call this before a client's send. After a
   * stall, more sends may arrive in one turn than fit in the ring. Refusing them would cost more than
   * storing them.
   */
  makeRoom(): void {
    if (!this.#written.isFull) return;
    this.#log.commit();
    this.#written.release(this.#log.writtenEnd, this.#parts.clock.monotonicMs());
  }

  /** Stores `input` in `topic`. Unless the result is `stored`, nothing has changed. */
  append(topic: Topic): AppendStatus {
    if (this.#written.isFull || this.#safe.isFull) return 'busy';
    if (this.input.topic?.isClosed === true && !this.#parts.reopen(topic.name)) return 'busy';
    const { output } = this;
    this.#log.append(this.input, output);
    if (output.status !== 'stored') return output.status;
    const bytes = output.logEnd - output.logOffset;
    this.#counts.stored(topic, bytes);
    if (this.input.isCopy) this.#parts.onCopy?.(topic.name, bytes);
    else this.#counts.sent(topic, bytes, output.isSharded);
    if (!this.#isTurnOpen) this.#openTurn();
    this.spans?.appended(this.input, output);
    return 'stored';
  }

  /** Undoes the last `append`, which must not have been acknowledged. */
  undo(topic: Topic): void {
    const { isSharded, logEnd, logOffset } = this.output;
    this.#log.rollBack(logOffset);
    this.spans?.forgetFrom(logOffset);
    this.#counts.rolledBack(topic, logEnd - logOffset, isSharded);
  }

  /** Call this after appending a record that holds `messages` messages. */
  countBatch(topic: Topic, messages: number): void {
    const { logEnd, logOffset } = this.output;
    this.#counts.storedMore(topic, logEnd - logOffset, messages);
  }

  /**
   * Call this before appending a batch whose records have `bytes` bytes (at most `STAGED_BYTES_MAX`).
   * The records are then written at once, so that all of them are stored or none.
   */
  beginBatch(bytes: number): void {
    const log = this.#log;
    // Write now, or the store would have to write in the middle of the batch to free memory.
    if (log.appendedEnd - log.writtenEnd + bytes > STAGED_BYTES_MAX) log.commit();
    log.keepTogether(bytes);
  }

  /** Removes an unfinished batch that begins at `from` and is not acknowledged. */
  rollBack(from: LogOffset): void {
    const { writtenEnd, appendedEnd } = this.#log;
    assert(from >= writtenEnd, 'a batch of which nothing is written');
    // After a failed write, the log has already dropped the batch.
    if (from < appendedEnd) this.#log.rollBack(from);
    this.spans?.forgetFrom(from);
  }

  /**
   * Answers the sender of the last appended message when the message is stored safely. `special` is
   * either a replacement for the usual answer, or a recall handle to add to the usual answer.
   */
  acknowledge(
    connection: ServerConnection,
    opaque: number,
    isBinary: boolean,
    special?: SpecialAnswer | string,
  ): void {
    const stored = this.#describeLast(connection, opaque, isBinary);
    stored.recallHandle = typeof special === 'string' ? special : '';
    stored.special = typeof special === 'string' ? undefined : special;
    this.#push(stored);
  }

  /** Like `acknowledge`, after the last message of a batch. */
  acknowledgeBatch(
    connection: ServerConnection,
    { opaque, serialization }: Pick<Command, 'opaque' | 'serialization'>,
    logOffsets: readonly number[],
    hasKey: boolean,
  ): void {
    const stored = this.#describeLast(connection, opaque, serialization === 'ROCKETMQ');
    stored.batch = logOffsets;
    stored.queueOffset -= logOffsets.length - 1;
    stored.recallHandle = '';
    stored.special = undefined;
    if (!hasKey) stored.keyBytes = 0;
    this.#push(stored);
  }

  #describeLast(connection: ServerConnection, opaque: number, isBinary: boolean): Stored {
    const stored = this.#stored;
    const { output } = this;
    stored.connection = connection;
    stored.opaque = opaque;
    stored.isBinary = isBinary;
    stored.queueId = this.input.queueId;
    stored.queueOffset = output.queueOffset;
    stored.logOffset = output.logOffset;
    stored.logEnd = output.logEnd;
    stored.batch = undefined;
    stored.keys = output.uniqueKey;
    stored.keyStart = output.uniqueKeyStart;
    stored.keyBytes = output.uniqueKeyEnd - output.uniqueKeyStart;
    return stored;
  }

  #push(stored: Stored): void {
    if (stored.special === undefined && !this.#isKeyPlain(stored)) {
      const isBatch = stored.batch !== undefined;
      stored.special = { fields: this.#parts.answer.fields(stored), isBatch };
    }
    if (stored.special !== undefined) stored.keyBytes = 0;
    const ring = this.output.waits ? this.#safe : this.#written;
    ring.push(stored, this.#turnMs);
  }

  /**
   * Answers a duplicate send with `fields`, as soon as everything stored so far is safe. Throws a
   * `Failure` if too many senders wait.
   */
  acknowledgeAgain(
    connection: ServerConnection,
    { opaque, serialization }: Pick<Command, 'opaque' | 'serialization'>,
    { fields, waits }: SpecialAnswer & { readonly waits: boolean },
  ): void {
    const ring = waits ? this.#safe : this.#written;
    if (ring.isFull) {
      throw new Failure('SystemBusy', 'too many senders wait for an answer, send again later');
    }
    const stored = this.#stored;
    stored.connection = connection;
    stored.opaque = opaque;
    stored.isBinary = serialization === 'ROCKETMQ';
    stored.logOffset = stored.logEnd = this.#log.appendedEnd;
    stored.keyBytes = 0;
    stored.special = { fields };
    if (!this.#isTurnOpen) this.#openTurn();
    ring.push(stored, this.#turnMs);
  }

  /** Like `acknowledge`, for a message from the broker itself: calls `onResult` with the result. */
  whenStored(onResult: OnStoreResult): void {
    const stored = this.#stored;
    const { output } = this;
    stored.connection = undefined;
    stored.logOffset = output.logOffset;
    stored.logEnd = output.logEnd;
    stored.keyBytes = 0;
    stored.special = onResult;
    const ring = output.waits ? this.#safe : this.#written;
    ring.push(stored, this.#turnMs);
  }

  /** Answers the sends up to `writtenEnd`, or up to `safeEnd` if they wait for a sync or slaves. */
  release(writtenEnd: number, safeEnd: number): void {
    this.#isTurnOpen = false;
    const nowMs = this.waiting === 0 ? 0 : this.#parts.clock.monotonicMs();
    this.#written.release(writtenEnd, nowMs);
    this.spans?.release(writtenEnd, this.#safe === this.#written ? writtenEnd : safeEnd);
    if (this.#safe === this.#written) return;
    this.#safe.release(safeEnd, nowMs);
    if (this.#safe.waiting > 0) this.#answerHopeless();
    this.#watchExpiry();
  }

  /** Refuses the waiting sends from `logOffset` on, because the log has lost their records. */
  refuse(logOffset: number, remark: string = LOST): void {
    this.spans?.forgetFrom(logOffset, remark);
    this.#written.refuse(logOffset, remark);
    if (this.#safe !== this.#written) this.#safe.refuse(logOffset, remark);
  }

  stop(): void {
    this.#expiry?.cancel();
    this.#expiry = undefined;
  }

  /** Whether the fast encoder can write the key: it must be short and need no escaping. */
  #isKeyPlain({ isBinary, keys, keyStart, keyBytes }: Stored): boolean {
    if (keyBytes > KEY_BYTES_MAX) return false;
    if (isBinary) return true;
    const keyEnd = keyStart + keyBytes;
    for (let at = skipPlainWords(this.#keyViews.of(keys), keyStart, keyEnd); at < keyEnd; at++) {
      if (isSpecial[keys[at] as number] === 1) return false;
    }
    return true;
  }

  #openTurn(): void {
    this.#isTurnOpen = true;
    this.#turnMs = this.#parts.clock.monotonicMs();
    this.#parts.schedule();
  }

  #answerHopeless(): void {
    const { atOnce } = this.#parts.sendTimeout();
    if (atOnce === undefined) return;
    this.#safe.expire(Number.POSITIVE_INFINITY, atOnce.code, undefined, atOnce.logEnd);
    if (this.#safe.waiting === 0) this.spans?.expire(Number.POSITIVE_INFINITY);
  }

  /** Runs a timer only while a sender waits for the disk or for slaves. */
  #watchExpiry(): void {
    if (this.#safe.waiting === 0) {
      this.stop();
      return;
    }
    this.#expiry ??= this.#parts.clock.every(EXPIRY_CHECKS_MS, () => {
      const { clock, sendTimeout } = this.#parts;
      const { timeoutMs, code, remark } = sendTimeout();
      const sinceMs = clock.monotonicMs() - timeoutMs;
      this.#safe.expire(sinceMs, code, remark);
      this.spans?.expire(sinceMs);
    });
  }
}

/** Bytes that must be escaped in JSON. */
const isSpecial = new Uint8Array(256);
isSpecial.fill(1, 0, 0x20);
isSpecial['"'.charCodeAt(0)] = 1;
isSpecial['\\'.charCodeAt(0)] = 1;
