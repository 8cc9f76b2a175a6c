/** Keeps the beginning of a frame or a record until the rest has come. */
import { StoreError } from '../../store/mod.ts';

/** Larger than any frame or record, so only those that the store refuses can fill it. */
const BYTES_MAX = 32 * 1024 * 1024;

export class FrameBuffer {
  /** The first `length` of them are valid. */
  bytes: Buffer = Buffer.alloc(0);
  length = 0;

  /** Throws a `StoreError` if it is full. */
  add(bytes: Buffer, start: number, end: number): void {
    if (start === end) return;
    const needed = this.length + end - start;
    if (needed > BYTES_MAX) {
      throw new StoreError('Unreadable', 'the store takes no more: its disk may be full');
    }
    if (needed > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * needed);
    this.length += bytes.copy(this.bytes, this.length, start, end);
  }

  drop(count: number): void {
    this.bytes.copyWithin(0, count, this.length);
    this.length -= count;
  }

  /** `take` returns the end of the frame at `at`, or `at` if that frame is not complete. */
  cut(bytes: Buffer, take: (bytes: Buffer, at: number) => number): void {
    const isFresh = this.length === 0;
    if (!isFresh) this.add(bytes, 0, bytes.length);
    const all = isFresh ? bytes : this.bytes.subarray(0, this.length);
    let at = 0;
    for (let next = take(all, at); next > at; next = take(all, at)) at = next;
    if (isFresh) this.add(all, at, all.length);
    else this.drop(at);
  }
}
