/** The memory for the queued responses of all connections, and the streams that hold it. */
import { type Clock, findFirst } from '../runtime/mod.ts';
import type { Budget } from './byte-queue.ts';
import type { Stream } from './stream.ts';

/** A stream that has sent nothing for this long loses its memory when another one needs it. */
const STALL_MS = 1000;

export class OutputBudget implements Budget {
  freeBytes: number;
  readonly #clock: Clock;
  readonly #totalBytes: number;
  /** When each stream with a queue last made progress, the earliest first. */
  readonly #progressMs = new Map<Stream, number>();

  constructor(clock: Clock, freeBytes: number) {
    this.#clock = clock;
    this.freeBytes = freeBytes;
    this.#totalBytes = freeBytes;
  }

  noteProgress(stream: Stream): void {
    this.#progressMs.delete(stream);
    this.#progressMs.set(stream, this.#clock.monotonicMs());
  }

  forget(stream: Stream): void {
    this.#progressMs.delete(stream);
  }

  /**
   * Ends stalled streams until a response of this size may be queued. False if that is not enough.
   * A larger one must leave more free, so that slow readers of large responses delay no smaller ones.
   */
  makeRoom(bytes: number): boolean {
    const neededBytes = Math.min(this.#totalBytes / 8 + 4 * bytes, this.#totalBytes / 2);
    while (this.freeBytes < neededBytes) if (!this.evictStalled()) return false;
    return true;
  }

  /** Ends the stream that has stalled for the longest time. False if there is none but `needy`. */
  evictStalled(needy?: Stream): boolean {
    const [stream, progressMs = 0] = findFirst(this.#progressMs, ([one]) => one !== needy) ?? [];
    if (stream === undefined || this.#clock.monotonicMs() - progressMs < STALL_MS) return false;
    stream.evict();
    return true;
  }
}
