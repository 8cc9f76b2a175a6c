/**
 * Keeps one connection for each person. Every request on that connection names the person, and so does
 * every request of a client that is started with the connection's runtime.
 *
 * Bound: `CONNECTIONS_MAX`. Further people are refused until a connection has been unused for
 * `IDLE_MS`.
 */
import { type Connection, connect } from '../../admin/mod.ts';
import type { Credentials } from '../../client/mod.ts';
import { signing } from '../../network/remoting/mod.ts';
import type { Timer } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';

const CONNECTIONS_MAX = 1000;
/** Must be longer than the lifetime of a preview. */
const IDLE_MS = 900_000;
const SWEEP_MS = 60_000;

interface Kept {
  readonly connection: Connection & AsyncDisposable;
  usedMs: number;
}

export class PersonConnections {
  readonly #own: Connection;
  readonly #credentials: Credentials | undefined;
  readonly #kept = new Map<string, Kept>();
  readonly #sweeps: Timer;

  constructor(own: Connection, credentials: Credentials | undefined) {
    this.#own = own;
    this.#credentials = credentials;
    const { clock } = own.runtime;
    this.#sweeps = clock.every(
      SWEEP_MS,
      () => void this.#closeUnusedSince(clock.monotonicMs() - IDLE_MS),
    );
  }

  /** `person` is the value of the request field that holds the person's name and rules. */
  of(person: string): Connection {
    // Without credentials, the dashboard has no special rights, so everybody can use its connection.
    if (this.#credentials === undefined) return this.#own;
    const kept = this.#kept.get(person) ?? this.#open(person, this.#credentials);
    kept.usedMs = this.#own.runtime.clock.monotonicMs();
    return kept.connection;
  }

  close(): Promise<void> {
    this.#sweeps.cancel();
    return this.#closeUnusedSince(Infinity);
  }

  #open(person: string, user: Credentials): Kept {
    if (this.#kept.size >= CONNECTIONS_MAX) {
      throw new ApiError('Busy', `${CONNECTIONS_MAX} people use the dashboard: try again later`);
    }
    const { nameServers, runtime } = this.#own;
    const use = { usedMs: 0 };
    const credentials = {
      person,
      get accessKey() {
        return user.accessKey;
      },
      // Every request reads `secretKey`, so this getter records each use, even during a long job.
      get secretKey() {
        use.usedMs = runtime.clock.monotonicMs();
        return user.secretKey;
      },
    };
    const connection = connect(signing(runtime, credentials), { nameServers });
    const kept = Object.assign(use, { connection });
    this.#kept.set(person, kept);
    return kept;
  }

  async #closeUnusedSince(timeMs: number): Promise<void> {
    for (const [person, { connection, usedMs }] of this.#kept) {
      if (usedMs > timeMs) continue;
      this.#kept.delete(person);
      await connection[Symbol.asyncDispose]();
    }
  }
}
