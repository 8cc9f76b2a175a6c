/** Keeps costly requests from making a turn long: they take turns, and share large answers. */
import { Failure } from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';

const WAITING_MAX = 10_000;
/** RocketMQ's clients wait 3 s. Later work would only delay those who still wait. */
const WAIT_MS_MAX = 2000;
/** Pause after a turn's budget is used up. The event loop can then accept connections. */
const PAUSE_MS = 2;

/** Lets costly requests take turns: when a turn's budget is used up, the rest wait for a later turn. */
export class TurnQueue<T> {
  readonly #clock: Clock;
  readonly #shareOf: (result: T) => number;
  readonly #waiting: (() => void)[] = [];
  #used = 0;
  #isScheduled = false;

  /** `shareOf` returns the share of a turn's budget that a result has used. 1 is the whole budget. */
  constructor(clock: Clock, shareOf: (result: T) => number) {
    this.#clock = clock;
    this.#shareOf = shareOf;
  }

  /** Runs `work` in the order of the calls. Fails if too many calls wait, or if it waits too long. */
  run(work: () => T): T | Promise<T> {
    if (this.#used < 1 && this.#waiting.length === 0) return this.#do(work);
    if (this.#waiting.length === WAITING_MAX) {
      throw new Failure(
        'SystemBusy',
        `Cannot serve the request now: ${WAITING_MAX} similar requests are waiting`,
      );
    }
    const sinceMs = this.#clock.monotonicMs();
    return new Promise((resolve) => {
      // The inner promise turns an error into a rejection.
      this.#waiting.push(() =>
        resolve(new Promise<T>((done) => done(this.#doLater(work, sinceMs)))),
      );
    });
  }

  #doLater(work: () => T, sinceMs: number): T {
    if (this.#clock.monotonicMs() - sinceMs <= WAIT_MS_MAX) return this.#do(work);
    throw new Failure(
      'SystemBusy',
      `Cannot serve the request now: it has waited ${WAIT_MS_MAX} ms for similar ones`,
    );
  }

  #do(work: () => T): T {
    if (!this.#isScheduled) {
      this.#clock.endOfTurn(() => this.#clock.after(PAUSE_MS, () => this.#nextTurn()));
    }
    this.#isScheduled = true;
    const result = work();
    this.#used += this.#shareOf(result);
    return result;
  }

  #nextTurn(): void {
    this.#isScheduled = false;
    this.#used = 0;
    while (this.#used < 1 && this.#waiting.length > 0) this.#waiting.shift()?.();
  }
}

/**
 * Shares a large answer among the requests of one turn. The answer may miss a change from the same
 * turn. That is safe, because the change has not been acknowledged yet.
 */
export class TurnCache {
  readonly #clock: Pick<Clock, 'endOfTurn'>;
  readonly #bodies = new Map<string, Buffer>();

  constructor(clock: Pick<Clock, 'endOfTurn'>) {
    this.#clock = clock;
  }

  of(key: string, make: () => Buffer): Buffer {
    const known = this.#bodies.get(key);
    if (known !== undefined) return known;
    const body = make();
    if (this.#bodies.size === 0) this.#clock.endOfTurn(() => this.#bodies.clear());
    this.#bodies.set(key, body);
    return body;
  }
}
