/**
 * Sends that are stored but not yet answered, in log order. Each send waits until a watermark (written,
 * synced, or copied by replicas) has passed the end of its record.
 *
 * Invariant: sends are answered in the order of their arrival, each exactly once. The answer is a
 * success, a timeout (stored, but not on disk in time), or a refusal because the log lost the record.
 * The fate in a timeout or refusal is always unknown: a replica or a half-written file may have the record.
 * The ring buffer does not grow: when it is full, a send is refused as busy before anything is stored.
 */
import type { ServerConnection } from '../../network/remoting/mod.ts';
import {
  ANSWER_FLAG,
  type Command,
  copyShort,
  FATE_FIELD,
  failures,
  JAVA,
  NO_BODY,
  NO_FIELDS,
  responseCodes,
  VERSION,
  ViewCache,
  viewOf,
} from '../../protocol/mod.ts';
import { assert, type Clock } from '../../runtime/mod.ts';
import { KEY_BYTES_MAX, type SendAnswer, type Sent } from './send-answer.ts';

const { NotConfirmed } = failures;
const IN_DOUBT = { [FATE_FIELD]: NotConfirmed.fate };

export type Answered = Pick<
  ServerConnection,
  'closed' | 'reserve' | 'output' | 'outputEnd' | 'send'
>;

/** An answer that is not built from the prepared pieces, for example for a long or unusual key. */
export interface SpecialAnswer {
  readonly fields: Readonly<Record<string, string>>;
  readonly isBatch?: boolean;
}

/** Called for `count` sends that were answered with `code` after `durationMs`. */
export type OnAnswered = (
  code: number,
  isBatch: boolean,
  durationMs: number,
  count: number,
) => void;

export interface AcknowledgementParts {
  readonly answer: SendAnswer;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly times: SendTimes;
  readonly onAnswered: OnAnswered;
}

/** `late`: stored, but not on disk in time. `lost`: the log does not have the record. */
export type StoreResult = 'stored' | 'late' | 'lost';

/** Called with the result instead of answering a connection. It must not append. */
export type OnStoreResult = (result: StoreResult) => void;

/** The input of `push`. All sends reuse one object, so that nothing is allocated per message. */
export interface Stored extends Sent {
  /** Undefined if `special` is a callback. */
  connection: Answered | undefined;
  isBinary: boolean;
  /** The log offset after the record. */
  logEnd: number;
  special: SpecialAnswer | OnStoreResult | undefined;
}

/** The non-numeric data of an entry. An array holds the log offsets of a batch (`Sent.batch`). */
type Extra = SpecialAnswer | OnStoreResult | readonly number[] | undefined;

export class Acknowledgements {
  readonly #parts: AcknowledgementParts;
  readonly #answer: SendAnswer;
  readonly #mask: number;
  /** These three arrays grow on demand, which works because slots are used in ascending order. */
  readonly #connections: (Answered | undefined)[] = [undefined];
  readonly #extras: Extra[] = [undefined];
  readonly #recallHandles: string[] = [''];
  /** Four numbers per entry: log offset, log end, queue offset, time of entry. */
  readonly #numbers: Float64Array;
  /** Four numbers per entry: opaque, queue id, 1 for binary, size of the key. */
  readonly #ints: Int32Array;
  readonly #keys: Buffer;
  readonly #keysView: DataView;
  readonly #sourceViews = new ViewCache();
  readonly #sent: Sent;
  #head = 0;
  #tail = 0;
  /** Number of special answers and batches since the last call of `#noteTimes`. */
  #special = 0;

  constructor(parts: AcknowledgementParts, capacity: number) {
    assert((capacity & (capacity - 1)) === 0, 'a capacity that is a power of two');
    this.#parts = parts;
    this.#answer = parts.answer;
    this.#mask = capacity - 1;
    this.#numbers = new Float64Array(4 * capacity);
    this.#ints = new Int32Array(4 * capacity);
    this.#keys = Buffer.allocUnsafeSlow(KEY_BYTES_MAX * capacity);
    this.#keysView = viewOf(this.#keys);
    this.#sent = {
      opaque: 0,
      queueId: 0,
      queueOffset: 0,
      logOffset: 0,
      batch: undefined,
      keys: this.#keys,
      keyStart: 0,
      keyBytes: 0,
      recallHandle: '',
    };
  }

  get waiting(): number {
    return this.#tail - this.#head;
  }

  get oldestMs(): number | undefined {
    return this.waiting === 0 ? undefined : this.#cameMs(this.#head);
  }

  /** Number of log bytes from the oldest entry to the newest. */
  get waitingBytes(): number {
    if (this.waiting === 0) return 0;
    const end = this.#numbers[4 * ((this.#tail - 1) & this.#mask) + 1] as number;
    return end - (this.#numbers[4 * (this.#head & this.#mask)] as number);
  }

  get isFull(): boolean {
    return this.#tail - this.#head > this.#mask;
  }

  /** Adds a copy of `stored`. Its record must end after the records of all earlier entries. */
  push(stored: Stored, nowMs: number): void {
    const slot = this.#tail & this.#mask;
    const numbers = 4 * slot;
    const keyTo = KEY_BYTES_MAX * slot;
    this.#connections[slot] = stored.connection;
    this.#extras[slot] = stored.special ?? stored.batch;
    this.#recallHandles[slot] = stored.recallHandle;
    this.#numbers[numbers] = stored.logOffset;
    this.#numbers[numbers + 1] = stored.logEnd;
    this.#numbers[numbers + 2] = stored.queueOffset;
    this.#numbers[numbers + 3] = nowMs;
    this.#ints[numbers] = stored.opaque;
    this.#ints[numbers + 1] = stored.queueId;
    this.#ints[numbers + 2] = stored.isBinary ? 1 : 0;
    this.#ints[numbers + 3] = stored.keyBytes;
    const source = this.#sourceViews.of(stored.keys);
    copyShort(source, stored.keyStart, stored.keyBytes, this.#keysView, keyTo);
    this.#tail++;
  }

  /** Answers every send whose record ends at or before `watermark`. */
  release(watermark: number, nowMs: number): void {
    const first = this.#head;
    while (this.#head < this.#tail) {
      const slot = this.#head & this.#mask;
      if ((this.#numbers[4 * slot + 1] ?? 0) > watermark) break;
      this.#head++;
      this.#accept(slot);
    }
    if (this.#head > first) this.#noteTimes(first, this.#head, nowMs);
    // Reuse the first slots, which are still in the CPU cache. The whole ring would not fit in it.
    if (this.#head === this.#tail) this.#head = this.#tail = 0;
  }

  /** Records the latencies of answered entries: in one step if all of them came in the same turn. */
  #noteTimes(first: number, end: number, nowMs: number): void {
    const { onAnswered, times } = this.#parts;
    const cameMs = this.#cameMs(first);
    const plain = end - first - this.#special;
    this.#special = 0;
    if (this.#cameMs(end - 1) === cameMs) {
      times.add(end - first, cameMs, nowMs);
      if (plain > 0) onAnswered(responseCodes.SUCCESS, false, nowMs - cameMs, plain);
      return;
    }
    for (let entry = first; entry < end; entry++) {
      const sinceMs = this.#cameMs(entry);
      times.add(1, sinceMs, nowMs);
      // Count the last entries as plain sends. Only the number of special answers is known.
      if (entry >= end - plain) onAnswered(responseCodes.SUCCESS, false, nowMs - sinceMs, 1);
    }
  }

  #cameMs(entry: number): number {
    return this.#numbers[4 * (entry & this.#mask) + 3] ?? 0;
  }

  /** Refuses every send whose record was lost, that is, at or after `logOffset`. */
  refuse(logOffset: number, remark: string): void {
    // Lost records are always the newest ones. The entries before them stay in order.
    let kept = this.#tail;
    while (kept > this.#head && (this.#numbers[4 * ((kept - 1) & this.#mask)] ?? 0) >= logOffset) {
      kept--;
    }
    for (let entry = kept; entry < this.#tail; entry++) {
      this.#send(entry & this.#mask, { code: NotConfirmed.remoting, remark, fields: IN_DOUBT });
    }
    this.#tail = kept;
  }

  /**
   * Answers the entries that came before `sinceMs`, up to `logEnd`, with `code`: they are stored, but
   * not safe yet.
   */
  expire(sinceMs: number, code: number, remark?: string, logEnd = Number.POSITIVE_INFINITY): void {
    while (this.#head < this.#tail) {
      const slot = this.#head & this.#mask;
      if ((this.#numbers[4 * slot + 3] ?? 0) >= sinceMs) return;
      if ((this.#numbers[4 * slot + 1] ?? 0) > logEnd) return;
      this.#head++;
      this.#load(slot);
      const extra = this.#extras[slot];
      const fields = isSpecial(extra) ? extra.fields : this.#answer.fields(this.#sent);
      this.#send(slot, {
        code,
        fields: { ...fields, ...IN_DOUBT },
        ...(remark !== undefined && { remark }),
      });
    }
  }

  #accept(slot: number): void {
    const extra = this.#extras[slot];
    if (extra !== undefined) {
      this.#special++;
      if (!isBatch(extra)) {
        const fields = isSpecial(extra) ? extra.fields : NO_FIELDS;
        this.#send(slot, { code: responseCodes.SUCCESS, fields });
        return;
      }
      this.#report(slot, responseCodes.SUCCESS);
    }
    this.#load(slot);
    const connection = this.#leave(slot);
    if (connection.closed) return;
    const at = connection.reserve(this.#answer.bytesMax(this.#sent));
    const isBinary = this.#ints[4 * slot + 2] === 1;
    connection.outputEnd = this.#answer.encode(connection.output, at, this.#sent, isBinary);
  }

  #report(slot: number, code: number): void {
    const { clock, onAnswered } = this.#parts;
    const extra = this.#extras[slot];
    const wasBatch = isSpecial(extra) ? extra.isBatch === true : isBatch(extra);
    onAnswered(code, wasBatch, clock.monotonicMs() - this.#cameMs(slot), 1);
  }

  /** Sends an unusual answer with the general encoder, or passes the result to the entry's callback. */
  #send(slot: number, outcome: Pick<Command, 'code' | 'remark' | 'fields'>): void {
    const extra = this.#extras[slot];
    if (typeof extra === 'function') {
      this.#extras[slot] = undefined;
      extra(results.get(outcome.code) ?? 'late');
      return;
    }
    this.#report(slot, outcome.code);
    const connection = this.#leave(slot);
    connection.send({
      ...outcome,
      language: JAVA,
      version: VERSION,
      opaque: this.#ints[4 * slot] ?? 0,
      flag: ANSWER_FLAG,
      body: NO_BODY,
      serialization: this.#ints[4 * slot + 2] === 1 ? 'ROCKETMQ' : 'JSON',
    });
  }

  #leave(slot: number): Answered {
    const connection = this.#connections[slot];
    assert(connection !== undefined, 'an entry to have a connection and to leave once');
    this.#connections[slot] = undefined;
    this.#extras[slot] = undefined;
    return connection;
  }

  #load(slot: number): void {
    const sent = this.#sent;
    const at = 4 * slot;
    const extra = this.#extras[slot];
    sent.batch = isBatch(extra) ? extra : undefined;
    sent.logOffset = this.#numbers[at] ?? 0;
    sent.queueOffset = this.#numbers[at + 2] ?? 0;
    sent.opaque = this.#ints[at] ?? 0;
    sent.queueId = this.#ints[at + 1] ?? 0;
    sent.keyStart = KEY_BYTES_MAX * slot;
    sent.keyBytes = this.#ints[at + 3] ?? 0;
    sent.recallHandle = this.#recallHandles[slot] ?? '';
  }
}

function isBatch(extra: Extra): extra is readonly number[] {
  return Array.isArray(extra);
}

function isSpecial(extra: Extra): extra is SpecialAnswer {
  return typeof extra === 'object' && !isBatch(extra);
}

/** Maps response codes to results for callbacks. All other codes mean a timeout. */
const results: ReadonlyMap<number, StoreResult> = new Map([
  [responseCodes.SUCCESS, 'stored'],
  [NotConfirmed.remoting, 'lost'],
]);

const MINUTE_MS = 60_000;
const TIME_MS_MAX = 10_000;

/**
 * Measures how long senders wait for their answers, in milliseconds from the turn in which the message
 * arrived. Admin tools see the last full minute, as in RocketMQ.
 *
 * Memory: two tables of 40 KB. All messages that came in one turn are added at once.
 */
export class SendTimes {
  /** The longest wait since the broker started. */
  slowestMs = 0;
  /** Number of messages for each wait time in milliseconds. */
  #current = new Uint32Array(TIME_MS_MAX + 1);
  #last = new Uint32Array(TIME_MS_MAX + 1);
  #endMs = 0;

  add(messages: number, sinceMs: number, nowMs: number): void {
    if (nowMs >= this.#endMs) this.#turnOver(nowMs);
    const durationMs = nowMs - sinceMs;
    if (durationMs > this.slowestMs) this.slowestMs = durationMs;
    const slot = Math.min(Math.floor(durationMs), TIME_MS_MAX);
    this.#current[slot] = (this.#current[slot] ?? 0) + messages;
  }

  /** Message counts of the last full minute by wait time in ms. The last entry includes longer waits. */
  lastMinute(nowMs: number): Uint32Array {
    if (nowMs >= this.#endMs) this.#turnOver(nowMs);
    return this.#last;
  }

  #turnOver(nowMs: number): void {
    const isRecent = nowMs < this.#endMs + MINUTE_MS;
    [this.#last, this.#current] = [this.#current, this.#last];
    this.#current.fill(0);
    // If nothing was sent for more than a minute, the last minute is empty too.
    if (!isRecent) this.#last.fill(0);
    this.#endMs = isRecent ? this.#endMs + MINUTE_MS : nowMs + MINUTE_MS;
  }
}
