/**
 * Tells how long the connections of a listener may have waited to be accepted. The kernel does not say
 * that. But Node accepts one in each turn of its event loop, so a turn without one shows an empty backlog.
 */
import type { TurnClock } from './accept-turns.ts';

export class BacklogAge {
  readonly #clock: TurnClock;
  /** When the backlog was last empty. Undefined while it is. */
  #sinceMs: number | undefined;
  #hasAccepted = false;

  constructor(clock: TurnClock) {
    this.#clock = clock;
  }

  /** Returns for how long the backlog has not been empty. */
  noteAccepted(): number {
    const nowMs = this.#clock.now();
    this.#hasAccepted = true;
    if (this.#sinceMs === undefined) this.#clock.endOfTurn(this.#endTurn);
    this.#sinceMs ??= nowMs;
    return nowMs - this.#sinceMs;
  }

  readonly #endTurn = (): void => {
    if (this.#hasAccepted) this.#clock.endOfTurn(this.#endTurn);
    else this.#sinceMs = undefined;
    this.#hasAccepted = false;
  };
}
