/**
 * Finds messages that have waited for their full delay, using only the monotonic clock. This matters
 * when the wall clock is set back. Store times never decrease, so an hour back would otherwise add an
 * hour of delay.
 *
 * The class records the end of the queue. One delay later, all messages before that end have waited
 * long enough. So a message is held for at most two delays, and none is delivered early.
 */
import type { Clock } from '../../../runtime/mod.ts';

export class ElapsedDelay {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #delayMs: () => number;
  #noted = { queueEnd: 0, atMs: 0 };
  #waitedEnd = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, delayMs: () => number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#noted.atMs = clock.monotonicMs();
  }

  hasPassed(offset: number, queueEnd: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#noted.atMs >= this.#delayMs()) {
      this.#waitedEnd = this.#noted.queueEnd;
      this.#noted = { queueEnd, atMs: nowMs };
    }
    return offset < this.#waitedEnd;
  }
}
