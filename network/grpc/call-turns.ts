/**
 * Keeps turns of the event loop short when calls arrive faster than they can be served. Connections
 * with many calls or much data are then served in rotation, so that they do not delay the others.
 */
import type { Clock } from '../../runtime/mod.ts';

/** A turn is full when this many calls have begun. */
export const TURN_CALLS = 256;
/** Each read from a connection may start this many calls, even in a full turn. */
export const OWN_CALLS = 16;
/** This many bytes of a large request count as one call. */
export const CALL_BYTES = 8192;
/** At most this many connections wait, as each keeps unread input. Others are served at once. */
const WAITING_MAX = 128;

export interface Waiting {
  readOn(): void;
}

export class CallTurns {
  readonly #clock: Clock;
  readonly #waiting: Waiting[] = [];
  #calls = 0;
  #isScheduled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isFull(): boolean {
    return this.#calls >= TURN_CALLS && this.#waiting.length < WAITING_MAX;
  }

  countCalls(count: number): void {
    this.#calls += count;
    this.#schedule();
  }

  wait(connection: Waiting): void {
    this.#waiting.push(connection);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.endOfTurn(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    this.#calls = 0;
    while (this.#calls < TURN_CALLS && this.#waiting.length > 0) this.#waiting.shift()?.readOn();
  };
}
