/**
 * The real clock. One `setImmediate` serves all end-of-turn callbacks of a turn.
 *
 * The timers are imported, because an application's tests may replace the global ones with fakes. A
 * client talks to real servers, and would stand still with those.
 */
import { performance } from 'node:perf_hooks';
import { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from 'node:timers';
import type { Clock, Timer } from '../clock.ts';

/** The longest delay of `setTimeout`. A timer with a longer delay runs at once. */
const DELAY_MS_MAX = 2 ** 31 - 1;

export function nodeClock(): Clock {
  const endOfTurn = new EndOfTurn();
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  return {
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    after: (delayMs, run) => new Timeout(delayMs, run),
    every: (periodMs, run) => new Interval(periodMs, run),
    endOfTurn: (run) => endOfTurn.add(run),
    afterInput: (run) => endOfTurn.add(run),
    block: (durationMs) => void Atomics.wait(neverNotified, 0, 0, durationMs),
  };
}

/**
 * `setImmediate` runs once after all ready sockets of a poll phase. Callbacks that are added while
 * others run wait for the next turn, so that input is handled in between.
 */
class EndOfTurn {
  #waiting: (() => void)[] = [];
  #running: (() => void)[] = [];
  readonly #run = (): void => {
    const runs = this.#waiting;
    this.#waiting = this.#running;
    this.#running = runs;
    for (const run of runs) run();
    runs.length = 0;
  };

  add(run: () => void): void {
    if (this.#waiting.push(run) === 1) setImmediate(this.#run);
  }
}

class Timeout implements Timer {
  #timeout: NodeJS.Timeout;

  constructor(delayMs: number, run: () => void) {
    this.#timeout = this.#arm(Math.ceil(delayMs), run);
  }

  #arm(delayMs: number, run: () => void): NodeJS.Timeout {
    if (delayMs <= DELAY_MS_MAX) return setTimeout(run, delayMs);
    return setTimeout(() => {
      this.#timeout = this.#arm(delayMs - DELAY_MS_MAX, run);
    }, DELAY_MS_MAX);
  }

  cancel(): void {
    clearTimeout(this.#timeout);
  }
}

class Interval implements Timer {
  readonly #interval: NodeJS.Timeout;

  constructor(periodMs: number, run: () => void) {
    this.#interval = setInterval(run, Math.min(Math.ceil(periodMs), DELAY_MS_MAX));
  }

  cancel(): void {
    clearInterval(this.#interval);
  }

  unref(): void {
    this.#interval.unref();
  }
}
