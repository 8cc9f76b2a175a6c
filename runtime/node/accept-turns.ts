/**
 * Lets a busy server accept the connections that wait in its backlog.
 *
 * Node accepts one connection per turn of its event loop, however long the turn is. So while
 * connections keep arriving, each long turn is followed by short turns. To keep these short, a
 * connection is paused after it has delivered input. The pause ends when the backlog is empty, or after
 * about the duration of the long turn.
 *
 * That is for a burst. A lasting flood of connections would take half of the time from the clients that
 * are connected, so the pauses have a budget.
 */

/** Minimum duration of a long turn. Shorter turns accept a full backlog in 1 or 2 s without help. */
const LONG_MS = 2;
const HOLD_MS = { min: 10, max: 100 };
/** The pauses may take this share of the time. What they leave unused is saved, up to `savedMs`. */
const BUDGET = { share: 1 / 16, savedMs: 1500 };
/** A read this large is likely part of a large message, so its connection is not paused. */
const LARGE_READ_BYTES = 32_768;

export interface Holdable {
  /** Stops and starts reading, independently of the owner's `pause` and `resume`. */
  hold(isHeld: boolean): void;
}

export interface TurnClock {
  now(): number;
  endOfTurn(run: () => void): void;
}

export class AcceptTurns {
  readonly #clock: TurnClock;
  readonly #held: Holdable[] = [];
  /** `serving`: one turn that reads each connection once. `accepting`: the short turns that follow. */
  #state: 'idle' | 'watching' | 'serving' | 'accepting' = 'idle';
  #hasAccepted = false;
  #turnStartMs = 0;
  #holdUntilMs = 0;
  /** The budget is used up to this time. */
  #usedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: TurnClock) {
    this.#clock = clock;
  }

  noteAccepted(): void {
    this.#hasAccepted = true;
    if (this.#state !== 'idle') return;
    this.#state = 'watching';
    // One new connection does not mean a backlog, so do not count this turn as long.
    this.#turnStartMs = Number.POSITIVE_INFINITY;
    this.#clock.endOfTurn(this.#endTurn);
  }

  readonly noteShortTurns = (): void => {
    this.#hasAccepted = false;
  };

  readonly isAccepting = (): boolean => this.#state === 'accepting';

  noteInput(connection: Holdable, bytes: number): void {
    if (this.#state === 'idle' || this.#state === 'watching' || bytes >= LARGE_READ_BYTES) return;
    connection.hold(true);
    this.#held.push(connection);
  }

  readonly #endTurn = (): void => {
    const nowMs = this.#clock.now();
    const turnMs = nowMs - this.#turnStartMs;
    if (this.#state === 'accepting') this.#usedUntilMs += turnMs / BUDGET.share;
    this.#state = this.#hasAccepted ? this.#nextState(nowMs, turnMs) : 'idle';
    this.#hasAccepted = false;
    this.#turnStartMs = nowMs;
    if (this.#state !== 'accepting') for (const one of this.#held.splice(0)) one.hold(false);
    if (this.#state !== 'idle') this.#clock.endOfTurn(this.#endTurn);
  };

  #nextState(nowMs: number, turnMs: number): 'watching' | 'serving' | 'accepting' {
    if (this.#state === 'accepting') return nowMs < this.#holdUntilMs ? 'accepting' : 'serving';
    this.#usedUntilMs = Math.max(this.#usedUntilMs, nowMs - BUDGET.savedMs / BUDGET.share);
    const leftMs = (nowMs - this.#usedUntilMs) * BUDGET.share;
    if (turnMs < LONG_MS || leftMs < HOLD_MS.min) return 'watching';
    this.#holdUntilMs = nowMs + Math.min(Math.max(turnMs, HOLD_MS.min), HOLD_MS.max, leftMs);
    return this.#state === 'watching' ? 'serving' : 'accepting';
  }
}
