/**
 * Bounds the memory that TLS needs for output. Node encrypts a write as a whole, and a connection
 * keeps a buffer as large as its largest write until it ends. So output goes to TLS in slices.
 *
 * Large slices need less CPU time. They come from an allowance that all connections share. When
 * little of it is left, slices stay small.
 */
import type { Duplex } from 'node:stream';
import { type ConnectionEvents, StreamConnection, type StreamParts } from '../../../runtime/mod.ts';

export const SLICE_BYTES_MIN = 32 * 1024;
export const ALLOWANCE_BYTES = 32 * 1024 * 1024;
/** The fraction of the remaining allowance that one connection may take. */
const SHARE = 1 / 32;

export class SliceAllowance {
  #freeBytes = ALLOWANCE_BYTES;

  grow(sliceBytes: number, wantedBytes: number): number {
    const bytes = Math.min(Math.max(wantedBytes, 2 * sliceBytes), this.#freeBytes * SHARE);
    // Grow only by a factor of 2 or more, because Node may keep the old buffer as well.
    if (bytes < 2 * sliceBytes) return sliceBytes;
    this.#freeBytes -= Math.floor(bytes) - sliceBytes;
    return Math.floor(bytes);
  }

  giveBack(sliceBytes: number): void {
    this.#freeBytes += sliceBytes - SLICE_BYTES_MIN;
  }
}

export class SlicingConnection extends StreamConnection {
  readonly #allowance: SliceAllowance;
  #sliceBytes = SLICE_BYTES_MIN;
  /** Output that has not been passed to TLS yet. It is empty unless `#isSending` is true. */
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  /** The sizes of the writes that are not wholly sent, and their sum. */
  readonly #writes: number[] = [];
  #lentBytes = 0;
  #isSending = false;
  #isOpen = true;

  constructor(stream: Duplex, parts: StreamParts, allowance: SliceAllowance) {
    super(stream, parts);
    this.#allowance = allowance;
  }

  override start(events: ConnectionEvents): void {
    super.start(this.#before(events));
  }

  override handTo(events: ConnectionEvents): void {
    super.handTo(this.#before(events));
  }

  /** Counts a partly sent write in full, as a socket does, because all its memory is still in use. */
  override get unsentBytes(): number {
    return this.#isOpen ? this.#lentBytes : super.unsentBytes;
  }

  override write(bytes: Buffer): boolean {
    return this.writeAll([bytes]);
  }

  override writeAll(buffers: readonly Buffer[]): boolean {
    if (!this.#isOpen) return true;
    let bytes = 0;
    for (const buffer of buffers) {
      this.#queue.push(buffer);
      bytes += buffer.length;
    }
    this.#writes.push(bytes);
    this.#queuedBytes += bytes;
    this.#lentBytes += bytes;
    return !this.#isSending && this.#sendOn();
  }

  override close(): void {
    if (this.#queue.length > 0) super.writeAll(this.#queue);
    this.#endOutput();
    super.close();
  }

  override destroy(): void {
    this.#endOutput();
    super.destroy();
  }

  #before(events: ConnectionEvents): ConnectionEvents {
    return {
      onData: (bytes) => events.onData(bytes),
      onDrain: () => {
        if (this.#sendOn()) events.onDrain();
      },
      onClose: (error) => {
        this.#endOutput();
        this.#allowance.giveBack(this.#sliceBytes);
        events.onClose(error);
      },
    };
  }

  #sendOn(): boolean {
    this.#isSending = false;
    while (this.#queue.length > 0 && !this.#isSending) {
      this.#isSending = !super.writeAll(this.#takeSlice());
    }
    const unsentBytes = super.unsentBytes + this.#queuedBytes;
    while (this.#lentBytes - (this.#writes[0] ?? Number.POSITIVE_INFINITY) >= unsentBytes) {
      this.#lentBytes -= this.#writes.shift() ?? 0;
    }
    return !this.#isSending;
  }

  #takeSlice(): Buffer[] {
    if (this.#queuedBytes > this.#sliceBytes) {
      this.#sliceBytes = this.#allowance.grow(this.#sliceBytes, this.#queuedBytes);
    }
    const queue = this.#queue;
    let count = 0;
    let left = this.#sliceBytes;
    for (const { length } of queue) {
      if (length > left) break;
      count++;
      left -= length;
    }
    const slice = queue.splice(0, count);
    const [divided] = queue;
    if (divided !== undefined && left > 0) {
      slice.push(divided.subarray(0, left));
      queue[0] = divided.subarray(left);
      left = 0;
    }
    this.#queuedBytes -= this.#sliceBytes - left;
    return slice;
  }

  #endOutput(): void {
    this.#isOpen = false;
    this.#queue = [];
    this.#queuedBytes = 0;
  }
}
