/**
 * Schedules TLS handshakes round-robin by client host. A handshake takes about a millisecond, so a
 * burst of clients would otherwise block all requests for seconds.
 *
 * If TLS reads directly from a socket, only the first step of the handshake can be delayed ("paced").
 */
import {
  type Clock,
  type Connection,
  type ConnectionEvents,
  DueWork,
  type FairShares,
} from '../../../runtime/mod.ts';

/** Minimum time charged for a step, because Node may do the real work after the step. */
const STEP_MS = 0.5;
/** Maximum number of handshakes whose later steps are not paced. These may all run in one turn. */
export const UNPACED_MAX = 128;

type Waiting = Pick<Connection, 'handTo' | 'pause' | 'resume' | 'remote'>;

export interface PacedHandshake extends ConnectionEvents {
  /** Call this when the handshake is done. Input then goes straight to TLS. */
  end(): void;
}

export class HandshakeTurns {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #due: DueWork<() => void>;
  #unpaced = 0;

  /** Handshakes wait while `isAccepting` is true, so that accepts (one per turn) are not slowed. */
  constructor(
    clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>,
    isAccepting?: () => boolean,
    shares?: FairShares,
  ) {
    const run = (step: () => void) =>
      shares?.isShared ? shares.run(shares.newcomers, step) : step();
    this.#clock = clock;
    this.#due = new DueWork(clock, run, STEP_MS, isAccepting);
  }

  get mayRunUnpaced(): boolean {
    return this.#unpaced < UNPACED_MAX;
  }

  /** Counts an unpaced handshake. Call the returned function once, when the handshake is over. */
  countUnpaced(): () => void {
    this.#unpaced++;
    return () => void this.#unpaced--;
  }

  /** Buffers the input of `connection`, and passes it to `tls` when the handshake may continue. */
  pace(
    connection: Waiting,
    tls: ConnectionEvents,
    onWaited?: (ms: number) => void,
  ): PacedHandshake {
    const { host } = connection.remote;
    const unread: Buffer[] = [];
    let queuedMs = 0;
    const step = (): void => {
      if (unread.length === 0) return;
      onWaited?.(this.#clock.monotonicMs() - queuedMs);
      connection.resume();
      tls.onData(Buffer.concat(unread.splice(0)));
    };
    const paced: PacedHandshake = {
      onData: (bytes) => {
        if (unread.push(Buffer.from(bytes)) === 1) queuedMs = this.#clock.monotonicMs();
        connection.pause();
        this.#due.add(step, host);
      },
      onDrain: () => tls.onDrain(),
      onClose: (error) => {
        this.#due.delete(step, host);
        unread.length = 0;
        tls.onClose(error);
      },
      end: () => {
        connection.handTo(tls);
        this.#due.delete(step, host);
        step();
      },
    };
    connection.handTo(paced);
    return paced;
  }
}
