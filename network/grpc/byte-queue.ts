/** A queue of bytes in one buffer, which grows as needed and counts against a budget. */

export const NO_BYTES: Buffer = Buffer.alloc(0);

/** Shared by all queues of one kind. */
export interface Budget {
  freeBytes: number;
}

export class ByteQueue {
  buffer = NO_BYTES;
  /** The reader advances this position. */
  start = 0;
  end = 0;
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  get length(): number {
    return this.end - this.start;
  }

  /** Returns false and adds nothing if the budget is used up. The buffer grows at most to `finalBytes`. */
  append(source: Buffer, start: number, end: number, finalBytes = Infinity): boolean {
    if (this.end + end - start > this.buffer.length) {
      const size = Math.min(2 * this.length + end - start, finalBytes);
      const extraBytes = size - this.buffer.length;
      if (extraBytes > this.#budget.freeBytes) return false;
      this.#budget.freeBytes -= extraBytes;
      const grown = Buffer.allocUnsafe(size);
      this.end = this.buffer.copy(grown, 0, this.start, this.end);
      this.start = 0;
      this.buffer = grown;
    }
    this.end += source.copy(this.buffer, this.end, start, end);
    return true;
  }

  /** Frees the queue's share of the budget. The bytes stay unchanged, so a reader may keep them. */
  release(): void {
    this.#budget.freeBytes += this.buffer.length;
    this.buffer = NO_BYTES;
    this.start = 0;
    this.end = 0;
  }
}
