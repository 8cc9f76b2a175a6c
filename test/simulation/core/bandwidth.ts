/** A link or a disk that moves bytes at a limited rate, one transfer after the other. */

interface Limit {
  /** May change while it is in use. */
  readonly bytesPerSecond: number;
}

export class Bandwidth {
  readonly #limit: Limit;
  #freeAtUs = 0;

  constructor(limit: Limit) {
    this.#limit = limit;
  }

  get isLimited(): boolean {
    return this.#limit.bytesPerSecond !== Infinity;
  }

  /** Adds a transfer, and returns the microseconds until it ends. */
  take(bytes: number, nowUs: number): number {
    if (!this.isLimited) return 0;
    const durationUs = Math.ceil((bytes * 1e6) / this.#limit.bytesPerSecond);
    this.#freeAtUs = Math.max(this.#freeAtUs, nowUs) + durationUs;
    return this.#freeAtUs - nowUs;
  }
}
