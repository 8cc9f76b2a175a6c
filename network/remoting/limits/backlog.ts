/**
 * Delays large requests while the server has a backlog. A broker has a backlog when many bytes wait for
 * its replicas or its disk. Answers are sent in log order, so a longer backlog would delay every
 * sender. It would also make a healthy replica fall out of sync.
 */
import { type Clock, Lanes } from '../../../runtime/mod.ts';

/** Requests up to this size are never delayed. The limit on waiting sends caps their number. */
const FREE_BYTES_MAX = 4096;
/** Interval for checking the backlog. A backlog can end while the server has no input to handle. */
const CHECK_MS = 50;

export class Backlog<Input> {
  readonly #clock: Pick<Clock, 'after'>;
  readonly #hasBacklog: () => boolean;
  /** Schedules a turn that calls `takeNext`. */
  readonly #schedule: () => void;
  /** One lane for each request size, in powers of two. */
  readonly #lanes = new Lanes<number, Input>();
  readonly #held = new Set<Input>();
  #isCheckPlanned = false;

  constructor(clock: Pick<Clock, 'after'>, hasBacklog: () => boolean, schedule: () => void) {
    this.#clock = clock;
    this.#hasBacklog = hasBacklog;
    this.#schedule = schedule;
  }

  /** Whether larger requests must wait. New requests do not overtake waiting ones. */
  get isHolding(): boolean {
    return this.#held.size > 0 || this.#hasBacklog();
  }

  has(input: Input): boolean {
    return this.#held.has(input);
  }

  /** Returns false if the request is too small to be held back. */
  hold(input: Input, requestBytes: number): boolean {
    if (requestBytes <= FREE_BYTES_MAX) return false;
    if (!this.#held.has(input)) this.#lanes.add(Math.clz32(requestBytes), input);
    this.#held.add(input);
    return true;
  }

  takeNext(): Input | undefined {
    if (this.#held.size === 0 || this.#hasBacklog()) return undefined;
    const input = this.#lanes.take(this.#lanes.next);
    this.#held.delete(input);
    return input;
  }

  /** Arranges a later turn for the held inputs. Call this at the end of each turn. */
  planTurn(): void {
    if (this.#held.size === 0) return;
    if (!this.#hasBacklog()) {
      this.#schedule();
      return;
    }
    if (this.#isCheckPlanned) return;
    this.#isCheckPlanned = true;
    this.#clock.after(CHECK_MS, () => {
      this.#isCheckPlanned = false;
      this.#schedule();
    });
  }
}
