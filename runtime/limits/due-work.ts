/**
 * Does a piece of work for each item at once, unless much time has gone into such work already. Then
 * the items wait for later turns, in their order and each only once.
 */
import type { Clock } from '../clock.ts';

const SHARE_MS = 20;

export class DueWork<T> {
  readonly #clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>;
  readonly #work: (item: T) => void;
  readonly #due = new Set<T>();
  #usedMs = 0;

  constructor(clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>, work: (item: T) => void) {
    this.#clock = clock;
    this.#work = work;
  }

  add(item: T): void {
    if (this.#usedMs < SHARE_MS) this.#do(item);
    else this.#due.add(item);
  }

  delete(item: T): void {
    if (this.#due.size > 0) this.#due.delete(item);
  }

  #do(item: T): void {
    const startMs = this.#clock.monotonicMs();
    this.#work(item);
    const before = this.#usedMs;
    this.#usedMs += this.#clock.monotonicMs() - startMs;
    if (before < SHARE_MS && this.#usedMs >= SHARE_MS) this.#clock.endOfTurn(this.#nextShare);
  }

  readonly #nextShare = (): void => {
    this.#usedMs = 0;
    for (const item of this.#due) {
      if (this.#usedMs >= SHARE_MS) return;
      this.#due.delete(item);
      this.#do(item);
    }
  };
}
