/**
 * Does a piece of work for each item at once, unless much time has gone into such work already. Then
 * the items wait for later turns, each only once. They wait in lanes, such as topics, and the lanes
 * take turns, so that a crowded one does not delay the others.
 */
import type { Clock } from '../clock.ts';

const SHARE_MS = 20;

export class DueWork<T> {
  readonly #clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>;
  readonly #work: (item: T) => void;
  /** The lane whose turn is next comes first. None is empty. */
  readonly #lanes = new Map<unknown, Set<T>>();
  #usedMs = 0;

  constructor(clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>, work: (item: T) => void) {
    this.#clock = clock;
    this.#work = work;
  }

  add(item: T, lane: unknown): void {
    if (this.#usedMs < SHARE_MS) this.#do(item);
    else this.#lanes.set(lane, (this.#lanes.get(lane) ?? new Set<T>()).add(item));
  }

  delete(item: T, lane: unknown): void {
    const items = this.#lanes.size === 0 ? undefined : this.#lanes.get(lane);
    if (items?.delete(item) === true && items.size === 0) this.#lanes.delete(lane);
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
    for (const [lane, items] of this.#lanes) {
      if (this.#usedMs >= SHARE_MS) return;
      const item = items.values().next().value as T;
      items.delete(item);
      this.#lanes.delete(lane);
      if (items.size > 0) this.#lanes.set(lane, items);
      this.#do(item);
    }
  };
}
