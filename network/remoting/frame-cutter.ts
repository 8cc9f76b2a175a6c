/**
 * Cuts a byte stream into frames.
 *
 * A frame that is complete within one read is delivered in place, as a span of the borrowed buffer.
 * Only a frame that spans several reads is copied into a side buffer, until its end arrives.
 *
 * Invariant: unless `makeRoom` is called, the side buffer is at most twice as large as the bytes that
 * have arrived for it. So a length word alone allocates nothing.
 */
import { MalformedFrame } from '../../protocol/mod.ts';

/** RocketMQ's limit for a frame, its length word included. */
export const FRAME_BYTES_MAX = 16_777_216;
/** The length word, the serialization byte and the header length. */
const PREFIX_BYTES = 8;
const SIDE_BYTES_MIN = 1024;
const DETACHED_BYTES_MIN = 16_384;
const NOTHING = Buffer.alloc(0);

/** Receives the frame `buffer[start, end)`, valid only in the call. Return false to pause delivery. */
export type OnFrame = (buffer: Buffer, start: number, end: number) => boolean;

export class FrameCutter {
  readonly #frameBytesMax: number;
  #side = NOTHING;
  #sideBytes = 0;
  #heldBack = false;

  constructor(frameBytesMax = FRAME_BYTES_MAX) {
    this.#frameBytesMax = frameBytesMax;
  }

  /** Bytes that wait for the rest of their frame, or for `resume`. */
  get waitingBytes(): number {
    return this.#sideBytes;
  }

  get heldBytes(): number {
    return this.#side.length;
  }

  /** The full length of the frame that has partly arrived; 0 if there is none. */
  get unfinishedBytes(): number {
    const hasLength = !this.#heldBack && this.#sideBytes >= PREFIX_BYTES;
    return hasLength ? this.#frameBytes(this.#side, 0) : 0;
  }

  /** Number of bytes that the partial frame still lacks; infinite if its length is unknown. */
  get missingBytes(): number {
    if (this.#sideBytes === 0) return 0;
    return (this.unfinishedBytes || Number.POSITIVE_INFINITY) - this.#sideBytes;
  }

  /** Returns the start of the next frame, or undefined if `bytes` cannot complete that frame. */
  completedBy(bytes: Buffer): Buffer | undefined {
    const all = this.#sideBytes + bytes.length;
    if (this.#heldBack || all < PREFIX_BYTES) return undefined;
    const start = this.#sideBytes === 0 ? bytes : this.#side.subarray(0, this.#sideBytes);
    return start.length < PREFIX_BYTES || start.readInt32BE(0) + 4 <= all ? start : undefined;
  }

  /** Delivers no frame until `resume`. */
  holdBack(): void {
    this.#heldBack = true;
  }

  makeRoom(): void {
    if (this.unfinishedBytes > this.#side.length) this.#grow(this.unfinishedBytes);
  }

  /** Drops all bytes. Returns the first frame's header, if all of the header had arrived. */
  abandon(): Buffer | undefined {
    const hasLength = this.#sideBytes >= PREFIX_BYTES;
    const end = hasLength ? PREFIX_BYTES + (this.#side.readInt32BE(4) & 0xffffff) : Infinity;
    const head = end <= this.#sideBytes ? this.#side.subarray(0, end) : undefined;
    head?.writeInt32BE(end - 4);
    this.#side = NOTHING;
    this.#sideBytes = 0;
    return head;
  }

  /** Delivers every frame that `bytes` completes. After a `MalformedFrame` the stream is unusable. */
  push(bytes: Buffer, onFrame: OnFrame): void {
    if (this.#heldBack) {
      this.#keep(bytes, 0, bytes.length);
      return;
    }
    let position = 0;
    if (this.#sideBytes > 0) {
      position = this.#complete(bytes, onFrame);
      if (position < 0) return;
    }
    while (!this.#heldBack && bytes.length - position >= PREFIX_BYTES) {
      const end = position + this.#frameBytes(bytes, position);
      if (end > bytes.length) break;
      this.#heldBack = !onFrame(bytes, position, end);
      position = end;
    }
    if (position < bytes.length) this.#keep(bytes, position, bytes.length);
  }

  resume(onFrame: OnFrame): void {
    if (!this.#heldBack) return;
    this.#heldBack = false;
    const waiting = this.#side.subarray(0, this.#sideBytes);
    // If `push` holds bytes back again, it moves them to the start of this same buffer.
    this.#sideBytes = 0;
    this.push(waiting, onFrame);
  }

  /** Call this in `onFrame` to keep a frame. A large frame is returned without another copy. */
  detach(buffer: Buffer, start: number, end: number): Buffer {
    const frame = buffer.subarray(start, end);
    const fillsSide = buffer === this.#side && 2 * end > buffer.length;
    if (!fillsSide || end < DETACHED_BYTES_MIN) return Buffer.from(frame);
    this.#side = Buffer.allocUnsafeSlow(buffer.length);
    return frame;
  }

  trim(): void {
    if (this.#sideBytes === 0) this.#side = NOTHING;
  }

  /**
   * Adds input to the partial frame, and delivers the frame if it is complete. Returns the number of
   * bytes taken from `bytes`, or -1 if the frame is still incomplete.
   */
  #complete(bytes: Buffer, onFrame: OnFrame): number {
    let taken = 0;
    if (this.#sideBytes < PREFIX_BYTES) {
      taken = Math.min(PREFIX_BYTES - this.#sideBytes, bytes.length);
      this.#keep(bytes, 0, taken);
      if (this.#sideBytes < PREFIX_BYTES) return -1;
    }
    const frameBytes = this.#frameBytes(this.#side, 0);
    const end = Math.min(taken + frameBytes - this.#sideBytes, bytes.length);
    this.#keep(bytes, taken, end);
    if (this.#sideBytes < frameBytes) return -1;
    this.#sideBytes = 0;
    this.#heldBack = !onFrame(this.#side, 0, frameBytes);
    return end;
  }

  #keep(bytes: Buffer, start: number, end: number): void {
    const needed = this.#sideBytes + end - start;
    if (needed > this.#side.length) {
      const frameBytes = this.#sideBytes < PREFIX_BYTES ? 0 : this.#side.readInt32BE(0) + 4;
      const enough = needed <= frameBytes ? frameBytes : Number.POSITIVE_INFINITY;
      this.#grow(Math.max(Math.min(2 * this.#sideBytes, enough), needed, SIDE_BYTES_MIN));
    }
    bytes.copy(this.#side, this.#sideBytes, start, end);
    this.#sideBytes = needed;
  }

  #grow(bytes: number): void {
    const grown = Buffer.allocUnsafeSlow(bytes);
    this.#side.copy(grown, 0, 0, this.#sideBytes);
    this.#side = grown;
  }

  /** The whole length of the frame at `position`. Throws if its first eight bytes are invalid. */
  #frameBytes(bytes: Buffer, position: number): number {
    const length = bytes.readInt32BE(position);
    if (length < PREFIX_BYTES - 4 || length > this.#frameBytesMax - 4) {
      const limit = `must be ${PREFIX_BYTES} to ${this.#frameBytesMax} bytes`;
      throw new MalformedFrame(`Frame ${limit}, its length word says ${length} + 4`);
    }
    const headerBytes = bytes.readInt32BE(position + 4) & 0xffffff;
    if (headerBytes > length - 4) {
      throw new MalformedFrame(`Header of ${headerBytes} bytes exceeds its frame of ${length} + 4`);
    }
    return length + 4;
  }
}
