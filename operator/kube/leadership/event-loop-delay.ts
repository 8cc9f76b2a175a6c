/**
 * Measures the delay of the event loop. A process whose event loop was blocked must give up the lease.
 */
import type { Clock, Timer } from '../../../runtime/mod.ts';

const SAMPLE_MS = 1_000;
const WINDOW_SAMPLES = 30;

export class EventLoopDelay {
  readonly #delaysMs: number[] = [];
  readonly #timer: Timer;

  constructor(clock: Clock) {
    let dueMs = clock.monotonicMs() + SAMPLE_MS;
    this.#timer = clock.every(SAMPLE_MS, () => {
      const nowMs = clock.monotonicMs();
      this.#delaysMs.push(Math.max(0, nowMs - dueMs));
      if (this.#delaysMs.length > WINDOW_SAMPLES) this.#delaysMs.shift();
      dueMs = nowMs + SAMPLE_MS;
    });
  }

  /** The longest delay of the last half minute. */
  get worstMs(): number {
    return Math.max(0, ...this.#delaysMs);
  }

  stop(): void {
    this.#timer.cancel();
  }
}
