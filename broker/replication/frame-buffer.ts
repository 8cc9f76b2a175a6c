/** Buffers the bytes of a connection until a frame is complete. */
import { assert } from '../../runtime/mod.ts';
import type { OnTransfer } from './protocols.ts';

/** Takes the frame at `at`; returns where the next one begins, `at` if this one is not complete. */
export type TakeFrame = (bytes: Buffer, at: number) => number;

const READ_BYTES_MAX = 1_048_576;

export class FrameBuffer {
  readonly #frameBytesMax: number;
  #side: Buffer = Buffer.alloc(0);
  #sideBytes = 0;

  constructor(frameBytesMax: number) {
    this.#frameBytesMax = frameBytesMax;
  }

  read(bytes: Buffer, take: TakeFrame): void {
    const isFresh = this.#sideBytes === 0;
    if (!isFresh) this.#keep(bytes, 0);
    const all = isFresh ? bytes : this.#side.subarray(0, this.#sideBytes);
    let at = 0;
    for (let next = take(all, at); next > at; next = take(all, at)) at = next;
    if (isFresh) this.#keep(all, at);
    else {
      this.#side.copyWithin(0, at, this.#sideBytes);
      this.#sideBytes -= at;
    }
  }

  #keep(bytes: Buffer, start: number): void {
    const needed = this.#sideBytes + bytes.length - start;
    assert(needed <= 2 * this.#frameBytesMax + READ_BYTES_MAX, 'no more than a frame and a read');
    if (needed > this.#side.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(2 * this.#side.length, needed));
      this.#side.copy(grown, 0, 0, this.#sideBytes);
      this.#side = grown;
    }
    bytes.copy(this.#side, this.#sideBytes, start);
    this.#sideBytes = needed;
  }
}

/** The log bytes of a frame. They are passed on as they arrive, without waiting for the rest. */
export class FrameBody {
  #logOffset = 0;
  #left = 0;

  get isComplete(): boolean {
    return this.#left === 0;
  }

  begin(logOffset: number, bytes: number): void {
    this.#logOffset = logOffset;
    this.#left = bytes;
  }

  /** Passes on the available bytes from `at` on; returns their end. */
  take(all: Buffer, at: number, onTransfer: OnTransfer): number {
    const end = Math.min(all.length, at + this.#left);
    if (end === at) return at;
    onTransfer(this.#logOffset, all, at, end);
    this.#logOffset += end - at;
    this.#left -= end - at;
    return end;
  }
}
