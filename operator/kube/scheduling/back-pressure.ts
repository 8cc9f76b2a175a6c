/**
 * Decides when more work may begin. While enough calls are under way, objects wait in the queues,
 * where changes are merged, ordered and shared between clusters, instead of waiting half done
 * between two calls. A slow or distant API server thus gets fewer calls at once than a fast one.
 *
 * A call that hangs stops counting after a while, so that it does not block others.
 */
import type { Clock, Timer } from '../../../runtime/mod.ts';

/** With this many calls under way, no further work begins. */
const CALLS_ENOUGH = 8;
const HANGS_MS = 2_000;
/** Work that just began counts as a call for this long, because it is about to make one. */
const BEGINNING_MS = 20;

/** A call under way. */
export interface Underway {
  readonly sinceMs: number;
}

export class BackPressure {
  readonly #clock: Clock;
  readonly #calls = new Set<Underway>();
  /** Start times of the most recent pieces of work. */
  #begunMs: number[] = [];
  readonly #waiting: (() => void)[] = [];
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  callBegins(): Underway {
    const call = { sinceMs: this.#clock.monotonicMs() };
    this.#calls.add(call);
    return call;
  }

  callEnds(call: Underway): void {
    this.#calls.delete(call);
    this.#admit();
  }

  /**
   * Resolves when a piece of work may begin, which then counts as begun. First come, first served.
   */
  room(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push(resolve);
    this.#admit();
    return promise;
  }

  #admit(): void {
    while (this.#waiting.length > 0) {
      if (this.#isEnough()) {
        this.#lookAgain();
        return;
      }
      this.#begunMs.push(this.#clock.monotonicMs());
      this.#waiting.shift()?.();
    }
  }

  #isEnough(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#begunMs = this.#begunMs.filter((ms) => nowMs - ms < BEGINNING_MS);
    let count = this.#begunMs.length;
    for (const { sinceMs } of this.#calls) if (nowMs - sinceMs < HANGS_MS) count++;
    return count >= CALLS_ENOUGH;
  }

  #lookAgain(): void {
    if (this.#timer !== undefined) return;
    this.#timer = this.#clock.after(BEGINNING_MS, () => {
      this.#timer = undefined;
      this.#admit();
    });
  }
}
