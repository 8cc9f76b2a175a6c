/**
 * Tracks the offset that may be committed for a queue: every message below it is done. Messages
 * that are being handled hold the offset back, so that they are delivered again after a restart (at
 * least once).
 */
export class Progress {
  readonly #open = new Set<number>();
  #next: number;

  constructor(offset: number) {
    this.#next = offset;
  }

  /** The offset that may be committed. */
  get offset(): number {
    return this.#open.size === 0 ? this.#next : Math.min(...this.#open);
  }

  /** Number of messages that are being handled. */
  get unfinished(): number {
    return this.#open.size;
  }

  /** Messages with these offsets have arrived; the next pull starts at `next`. */
  begin(offsets: Iterable<number>, next: number): void {
    for (const offset of offsets) this.#open.add(offset);
    this.#next = next;
  }

  done(offset: number): void {
    this.#open.delete(offset);
  }

  /** The broker does not have the offset: the queue continues at another one. */
  moveTo(offset: number): void {
    this.#open.clear();
    this.#next = offset;
  }
}
