/**
 * Lets a busy server accept the connections that wait in its backlog.
 *
 * Node accepts one connection in each turn of its event loop, however long the turns are. So while
 * connections keep arriving, a long turn is followed by short ones: a connection that has brought
 * input is not read again until the backlog is empty, or for about as long as that turn took.
 */

/** With shorter turns, a full backlog is accepted within a second or two. */
const LONG_MS = 2;
const HOLD_MS = { min: 10, max: 100 };
/** Such a read is likely a part of a large message, which must not wait once for each part. */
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
  /** `serving`: a turn in which each connection may be read once. `accepting`: the short turns after it. */
  #state: 'idle' | 'watching' | 'serving' | 'accepting' = 'idle';
  #hasAccepted = false;
  #turnStartMs = 0;
  #holdUntilMs = 0;

  constructor(clock: TurnClock) {
    this.#clock = clock;
  }

  noteAccepted(): void {
    this.#hasAccepted = true;
    if (this.#state !== 'idle') return;
    this.#state = 'watching';
    // A single new connection shows no backlog, so this turn does not count as long.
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
    this.#state = this.#hasAccepted ? this.#nextState(nowMs, turnMs) : 'idle';
    this.#hasAccepted = false;
    this.#turnStartMs = nowMs;
    if (this.#state !== 'accepting') for (const one of this.#held.splice(0)) one.hold(false);
    if (this.#state !== 'idle') this.#clock.endOfTurn(this.#endTurn);
  };

  #nextState(nowMs: number, turnMs: number): 'watching' | 'serving' | 'accepting' {
    if (this.#state === 'accepting') return nowMs < this.#holdUntilMs ? 'accepting' : 'serving';
    if (turnMs < LONG_MS) return 'watching';
    this.#holdUntilMs = nowMs + Math.min(Math.max(turnMs, HOLD_MS.min), HOLD_MS.max);
    return this.#state === 'watching' ? 'serving' : 'accepting';
  }
}
