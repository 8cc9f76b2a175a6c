/**
 * A priority queue of the open slot's messages, ordered by due time. Each message takes two numbers.
 * The queue holds at most `capacity` messages, so even a slot with millions of messages needs no more
 * memory.
 */
export class DueMessages {
  readonly #capacity: number;
  /** A binary heap: due time and log offset of each message. */
  #numbers = new Float64Array(2 * 64);
  #count = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get count(): number {
    return this.#count;
  }

  get isFull(): boolean {
    return this.#count >= this.#capacity;
  }

  /** When the first message is due; infinite if there is none. */
  get firstMs(): number {
    return this.#count === 0 ? Number.POSITIVE_INFINITY : (this.#numbers[0] as number);
  }

  /** The log offset of the first message. Messages that are due together keep their order. */
  get firstOffset(): number {
    return this.#numbers[1] as number;
  }

  add(dueMs: number, logOffset: number): void {
    if (2 * this.#count === this.#numbers.length) {
      const larger = new Float64Array(2 * this.#numbers.length);
      larger.set(this.#numbers);
      this.#numbers = larger;
    }
    let at = this.#count++;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!this.#isBefore(dueMs, logOffset, parent)) break;
      this.#move(parent, at);
      at = parent;
    }
    this.#put(at, dueMs, logOffset);
  }

  removeFirst(): void {
    const last = --this.#count;
    const dueMs = this.#numbers[2 * last] as number;
    const logOffset = this.#numbers[2 * last + 1] as number;
    let at = 0;
    for (let child = 1; child < last; child = 2 * at + 1) {
      const right = child + 1;
      const isRight = right < last && this.#isEntryBefore(right, child);
      const first = isRight ? right : child;
      if (this.#isBefore(dueMs, logOffset, first)) break;
      this.#move(first, at);
      at = first;
    }
    this.#put(at, dueMs, logOffset);
  }

  listFirst(count: number): number[] {
    const first: [dueMs: number, logOffset: number][] = [];
    for (; first.length < count && this.#count > 0; this.removeFirst()) {
      first.push([this.firstMs, this.firstOffset]);
    }
    for (const [dueMs, logOffset] of first) this.add(dueMs, logOffset);
    return first.map(([, logOffset]) => logOffset);
  }

  /** The log offsets of the messages from `first` to `last`. It visits every message. */
  findBetween(first: number, last: number): Set<number> {
    const found = new Set<number>();
    for (let at = 0; at < this.#count; at++) {
      const logOffset = this.#numbers[2 * at + 1] as number;
      if (logOffset >= first && logOffset <= last) found.add(logOffset);
    }
    return found;
  }

  clear(): void {
    this.#count = 0;
    this.#numbers = new Float64Array(2 * 64);
  }

  #isEntryBefore(at: number, other: number): boolean {
    const numbers = this.#numbers;
    return this.#isBefore(numbers[2 * at] as number, numbers[2 * at + 1] as number, other);
  }

  #isBefore(dueMs: number, logOffset: number, other: number): boolean {
    const otherMs = this.#numbers[2 * other] as number;
    return (
      dueMs < otherMs || (dueMs === otherMs && logOffset < (this.#numbers[2 * other + 1] as number))
    );
  }

  #move(from: number, to: number): void {
    this.#numbers[2 * to] = this.#numbers[2 * from] as number;
    this.#numbers[2 * to + 1] = this.#numbers[2 * from + 1] as number;
  }

  #put(at: number, dueMs: number, logOffset: number): void {
    this.#numbers[2 * at] = dueMs;
    this.#numbers[2 * at + 1] = logOffset;
  }
}
