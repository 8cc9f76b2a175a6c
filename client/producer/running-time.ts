/**
 * The time that counts against the timeouts of sends. It stands still while this process is stalled, as
 * by a loop that starts a million sends. Otherwise a send could use up its time before it has left.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';

const TICK_MS = 50;
/** Of the time between two ticks, only this much counts. */
const STEP_MS_MAX = 2 * TICK_MS;

export class RunningTime {
  readonly #clock: Clock;
  readonly #onTick: () => boolean;
  #timer: Timer | undefined;
  /** The time at the last tick, on the machine's clock and on this one. */
  #tickMs = 0;
  #countedMs = 0;

  /** Ticks begin when the time is read, and go on while `onTick` returns true. */
  constructor(clock: Clock, onTick: () => boolean) {
    this.#clock = clock;
    this.#onTick = onTick;
  }

  monotonicMs(): number {
    if (this.#timer === undefined) this.#awaitTick();
    return this.#countedMs + Math.min(this.#clock.monotonicMs() - this.#tickMs, STEP_MS_MAX);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #awaitTick(): void {
    this.#tickMs = this.#clock.monotonicMs();
    this.#timer = this.#clock.after(TICK_MS, this.#tick);
  }

  readonly #tick = (): void => {
    this.#countedMs = this.monotonicMs();
    this.#awaitTick();
    if (!this.#onTick()) this.stop();
  };
}
