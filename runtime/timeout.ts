/**
 * The timeout of a wait for another process. It does not blame that process for a stall of this one: a
 * blocked event loop, a stopped process or a suspended machine.
 *
 * After a stall, timers run before input is read, and the request may not even have left. So the last
 * part of a timeout has its own timer, and begins again if that timer runs late. A wait that ends in
 * time costs one timer.
 */
import type { Clock, Timer } from './clock.ts';

const LAST_PART_MS_MAX = 1000;
/** A timer that runs this much too late shows a stall. */
const LATE_MS = 50;
/** A process whose timers are always late must still notice a dead peer. */
const LAST_PARTS_MAX = 4;

type TimeoutClock = Pick<Clock, 'after' | 'afterInput' | 'monotonicMs'>;

export function startTimeout(clock: TimeoutClock, timeoutMs: number, run: () => void): Timer {
  return new Timeout(clock, timeoutMs, run);
}

class Timeout implements Timer {
  readonly #clock: TimeoutClock;
  readonly #lastPartMs: number;
  readonly #run: () => void;
  #timer: Timer;
  #isCancelled = false;

  constructor(clock: TimeoutClock, timeoutMs: number, run: () => void) {
    this.#clock = clock;
    this.#run = run;
    this.#lastPartMs = Math.min(Math.ceil(timeoutMs / 4), LAST_PART_MS_MAX);
    const firstPartMs = Math.max(0, timeoutMs - this.#lastPartMs);
    this.#timer = clock.after(firstPartMs, () => this.#waitLastPart(1));
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#timer.cancel();
  }

  #waitLastPart(count: number): void {
    const clock = this.#clock;
    const dueMs = clock.monotonicMs() + this.#lastPartMs;
    this.#timer = clock.after(this.#lastPartMs, () => {
      const isLate = clock.monotonicMs() - dueMs > LATE_MS;
      if (isLate && count < LAST_PARTS_MAX) this.#waitLastPart(count + 1);
      else if (clock.afterInput === undefined) this.#end();
      else clock.afterInput(() => this.#end());
    });
  }

  #end(): void {
    if (!this.#isCancelled) this.#run();
  }
}
