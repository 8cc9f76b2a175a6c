/**
 * Accepts a whole burst of connections before reading from any of them.
 *
 * Node accepts only one connection per turn of its event loop. Serving each new client at once would
 * make the turns long, and the last client of a burst would wait until all others were served.
 */
import type { Clock, Connection } from '../../../runtime/mod.ts';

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
