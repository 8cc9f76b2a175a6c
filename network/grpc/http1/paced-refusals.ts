/**
 * Sends the refusals of an overloaded server within a small share of its time.
 *
 * By HTTP/1 each refusal needs its own read and write, which is a third of the cost of a small send. And
 * it frees a connection for the next send. So if all refusals left at once, no time would remain to serve.
 *
 * Bound: one refusal for each connection.
 */
import type { Clock } from '../../../runtime/mod.ts';

/** For the writes. The requests that follow them cost about twice as much. */
const SHARE = 0.04;
const PERIOD_MS = 20;
/** Unused time counts for this long, which covers a long turn. */
const SAVED_MS_MAX = 500;

export interface Refused {
  sendRefusal(): void;
}

export class PacedRefusals {
  readonly #clock: Pick<Clock, 'after' | 'monotonicMs'>;
  readonly #waiting = new Set<Refused>();
  /** The share of the time up to this point is used. */
  #usedUntilMs = Number.NEGATIVE_INFINITY;
  #isPlanned = false;

  constructor(clock: Pick<Clock, 'after' | 'monotonicMs'>) {
    this.#clock = clock;
  }

  add(refused: Refused): void {
    this.#waiting.add(refused);
    this.#plan();
  }

  delete(refused: Refused): void {
    this.#waiting.delete(refused);
  }

  #plan(): void {
    if (this.#isPlanned || this.#waiting.size === 0) return;
    this.#isPlanned = true;
    this.#clock.after(PERIOD_MS, this.#send);
  }

  readonly #send = (): void => {
    const startMs = this.#clock.monotonicMs();
    const fromMs = Math.max(this.#usedUntilMs, startMs - SAVED_MS_MAX);
    this.#usedUntilMs = fromMs;
    for (const refused of this.#waiting) {
      if (this.#usedUntilMs > startMs) break;
      this.#waiting.delete(refused);
      refused.sendRefusal();
      this.#usedUntilMs = fromMs + (this.#clock.monotonicMs() - startMs) / SHARE;
    }
    // A pause of the process during a write is no reason to keep the others waiting.
    this.#usedUntilMs = Math.min(this.#usedUntilMs, startMs + SAVED_MS_MAX);
    this.#isPlanned = false;
    this.#plan();
  };
}
