/**
 * The output buffer of one connection.
 *
 * Answers are encoded straight into `output` at `outputEnd`. Other buffers, such as the log's bytes
 * in a pull answer, are lent and sent between the answers without a copy. Once per turn, `flush`
 * passes all of it to the connection in one write.
 *
 * Invariant: `output[0, outputEnd)` belongs to this turn. A buffer that the connection is still
 * sending is never written to: it is put aside until it is sent, and another one takes its place.
 * Nothing is allocated before the first answer, and `trim` frees all buffers of an idle connection.
 */
import type { Connection } from '../../runtime/mod.ts';
import type { Flushable, Turn } from './turn.ts';

const OUTPUT_BYTES_MIN = 4096;
/** A buffer that grew larger than this is not kept for the next turn. */
const OUTPUT_BYTES_KEPT = 1_048_576;
/** Maximum number of pooled buffers. A turn seldom reads from more connections than this. */
const FREE_OUTPUTS_MAX = 1024;
const NOTHING = Buffer.alloc(0);

export abstract class Outbox implements Flushable {
  /** The buffer for encoded answers. `reserve` may replace it, so read it after `reserve`. */
  output: Buffer = NOTHING;
  /** The end of the encoded bytes. The caller of `reserve` advances it. */
  outputEnd = 0;

  protected connection: Connection;
  protected readonly turn: Turn;
  #marked = false;
  /** The buffers to send in this turn before `output[#segmentStart, outputEnd)`; set by `lend`. */
  #segments: Buffer[] | undefined;
  #segmentStart = 0;
  #lentBytes = 0;
  #unsentBytes = 0;
  /** The output buffer of an earlier write that is still being sent. */
  #aside: Buffer | undefined;
  /** A spare buffer that becomes `output` when the current `output` has to be put aside. */
  #reusable: Buffer = NOTHING;
  /** The `onLeft` callbacks of `lend`: first for this turn's buffers, then for buffers being sent. */
  #lenders: (() => void)[] = [];
  #lendersUnsent: (() => void)[] = [];

  constructor(connection: Connection, turn: Turn) {
    this.connection = connection;
    this.turn = turn;
  }

  protected abstract readonly isDead: boolean;
  /** Called whenever all written bytes have been sent. */
  protected abstract emptied(): void;

  /** The number of encoded, lent or written bytes that are not sent yet. */
  get waitingBytes(): number {
    return this.outputEnd - this.#segmentStart + this.#lentBytes + this.#unsentBytes;
  }

  /** The memory that the output holds: `waitingBytes`, plus free room in its buffers. */
  protected get outputBytes(): number {
    return this.waitingBytes + this.output.length - this.outputEnd + this.#reusable.length;
  }

  /** Reserves `bytes` at the end of `output`, and returns `outputEnd`. Fill them in this turn. */
  reserve(bytes: number): number {
    if (this.output.length - this.outputEnd < bytes) this.#grow(bytes);
    if (!this.#marked) this.mark();
    return this.outputEnd;
  }

  /**
   * Queues the caller's buffers after the content of `output`, without a copy. They must not change
   * until `onLeft`, which is called exactly once: when they have been sent or dropped.
   */
  lend(buffers: readonly Buffer[], onLeft?: () => void): void {
    this.#segments ??= [];
    this.#endSegment(this.#segments);
    for (const buffer of buffers) {
      this.#segments.push(buffer);
      this.#lentBytes += buffer.length;
    }
    if (onLeft !== undefined) this.#lenders.push(onLeft);
    if (!this.#marked) this.mark();
  }

  flush(): void {
    this.#marked = false;
    if (this.isDead) {
      this.#dropTurn();
      return;
    }
    if (this.outputEnd === 0 && this.#segments === undefined) return;
    const left = this.#write();
    this.#segments = undefined;
    this.#segmentStart = 0;
    this.#lentBytes = 0;
    this.outputEnd = 0;
    if (this.#lenders.length > 0) {
      this.#lendersUnsent.push(...this.#lenders);
      this.#lenders.length = 0;
    }
    if (this.output.length > OUTPUT_BYTES_KEPT) this.output = NOTHING;
    if (left) {
      if (this.output.length === OUTPUT_BYTES_MIN) this.#shareOutput();
      this.#allLeft();
      return;
    }
    this.#unsentBytes = this.connection.unsentBytes;
    this.#aside = this.output;
    this.output = this.#reusable;
    this.#reusable = NOTHING;
  }

  protected mark(): void {
    if (this.#marked) return;
    this.#marked = true;
    this.turn.mark(this);
  }

  /** Call this when the connection has sent all written bytes. */
  protected drained(): void {
    if (this.#aside !== undefined) {
      if (this.output.length === 0) this.output = this.#aside;
      else this.#reusable = this.#aside;
      this.#aside = undefined;
    }
    this.#allLeft();
  }

  protected discard(): void {
    this.#dropTurn();
    this.#unsentBytes = 0;
    this.#aside = undefined;
    this.#reusable = NOTHING;
    const lenders = this.#lendersUnsent;
    this.#lendersUnsent = [];
    release(lenders);
  }

  protected trimOutput(): void {
    this.#reusable = NOTHING;
    if (this.outputEnd === 0 && this.#segments === undefined) this.output = NOTHING;
  }

  /** Returns the buffer to a pool, so that only the connections of the current turn hold a buffer. */
  #shareOutput(): void {
    const { freeOutputs } = this.turn;
    if (freeOutputs.length < FREE_OUTPUTS_MAX) freeOutputs.push(this.output);
    this.output = NOTHING;
  }

  #write(): boolean {
    if (this.#segments === undefined) {
      const whole = this.outputEnd === this.output.length;
      return this.connection.write(whole ? this.output : this.output.subarray(0, this.outputEnd));
    }
    this.#endSegment(this.#segments);
    return this.connection.writeAll(this.#segments);
  }

  #endSegment(segments: Buffer[]): void {
    if (this.outputEnd > this.#segmentStart) {
      segments.push(this.output.subarray(this.#segmentStart, this.outputEnd));
      this.#lentBytes += this.outputEnd - this.#segmentStart;
    }
    this.#segmentStart = this.outputEnd;
  }

  /** Replaces `output` by a larger buffer. Copies only the bytes that are not yet in `#segments`. */
  #grow(bytes: number): void {
    const kept = this.outputEnd - this.#segmentStart;
    const size = Math.max(OUTPUT_BYTES_MIN, 2 * this.output.length, kept + bytes);
    const shared = size === OUTPUT_BYTES_MIN ? this.turn.freeOutputs.pop() : undefined;
    const grown = shared ?? Buffer.allocUnsafeSlow(size);
    if (kept > 0) this.output.copy(grown, 0, this.#segmentStart, this.outputEnd);
    this.output = grown;
    this.outputEnd = kept;
    this.#segmentStart = 0;
  }

  /** Drops the output of this turn. Output of earlier turns may still be in the socket. */
  #dropTurn(): void {
    this.output = NOTHING;
    this.outputEnd = 0;
    this.#segments = undefined;
    this.#segmentStart = 0;
    this.#lentBytes = 0;
    const lenders = this.#lenders;
    this.#lenders = [];
    release(lenders);
  }

  #allLeft(): void {
    this.#unsentBytes = 0;
    if (this.#lendersUnsent.length > 0) {
      const lenders = this.#lendersUnsent;
      this.#lendersUnsent = [];
      release(lenders);
    }
    this.emptied();
  }
}

function release(lenders: readonly (() => void)[]): void {
  for (const onLeft of lenders) onLeft();
}
