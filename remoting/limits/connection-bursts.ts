/**
 * Accepts a burst of connections before any of them is read.
 *
 * Node accepts one connection in each turn of its event loop. If each new client made the next turn
 * long, the last one of a burst would wait until all the others have been served.
 */
import type { Clock, Connection } from '../../runtime/mod.ts';

const WAIT_MS_MAX = 500;

type Turns = Pick<Clock, 'endOfTurn' | 'monotonicMs'>;
type Pausable = Pick<Connection, 'pause' | 'resume'>;

export class ConnectionBursts {
  readonly #clock: Turns;
  readonly #unread: Pausable[] = [];
  /** Whether this turn has accepted a connection. */
  #hasGrown = false;
  #startMs: number | undefined;

  constructor(clock: Turns) {
    this.#clock = clock;
  }

  /** Pauses the connection until a turn accepts no new connection. */
  add(connection: Pausable): void {
    connection.pause();
    this.#unread.push(connection);
    this.#hasGrown = true;
    if (this.#startMs !== undefined) return;
    this.#startMs = this.#clock.monotonicMs();
    this.#clock.endOfTurn(this.#endTurn);
  }

  resumeAll(): void {
    for (const connection of this.#unread.splice(0)) connection.resume();
  }

  readonly #endTurn = (): void => {
    if (this.#hasGrown && this.#clock.monotonicMs() < (this.#startMs ?? 0) + WAIT_MS_MAX) {
      this.#hasGrown = false;
      this.#clock.endOfTurn(this.#endTurn);
      return;
    }
    this.#startMs = undefined;
    this.resumeAll();
  };
}
