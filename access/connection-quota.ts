/** Counts the connections of users that have a quota of them, on one server. */
import type { StoredUser } from '../protocol/bodies/mod.ts';
import { Failure } from '../protocol/mod.ts';
import type { Clock, Facts } from '../runtime/mod.ts';

export interface CountedConnection {
  readonly closed: boolean;
}

/** Closed connections are searched at most this often, so that a flood of refusals is cheap. */
const SWEEP_MS = 100;
/** Users that have left are forgotten after this time. */
const SWEEP_OF_ALL_MS = 60_000;

interface Counted {
  readonly connections: Set<CountedConnection>;
  sweptMs: number;
}

export class ConnectionQuota {
  readonly #clock: Clock;
  readonly #noteRefusal: (limit: string, facts: Facts) => void;
  readonly #byUser = new Map<string, Counted>();
  #sweptMs = 0;

  constructor(clock: Clock, noteRefusal: (limit: string, facts: Facts) => void) {
    this.#clock = clock;
    this.#noteRefusal = noteRefusal;
  }

  /** Counts the connection if there is room. One that is counted stays, also under a lower quota. */
  admits(name: string, user: StoredUser | undefined, connection: CountedConnection): boolean {
    const connectionsMax = user?.quota?.connections;
    if (connectionsMax === undefined) return true;
    if (this.#byUser.get(name)?.connections.has(connection) === true) return true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sweptMs >= SWEEP_OF_ALL_MS) this.#sweepAll(nowMs);
    const counted = this.#byUser.get(name) ?? { connections: new Set(), sweptMs: -Infinity };
    this.#byUser.set(name, counted);
    if (nowMs - counted.sweptMs >= SWEEP_MS) sweep(counted, nowMs);
    if (counted.connections.size >= connectionsMax) return false;
    counted.connections.add(connection);
    return true;
  }

  /** Like `admits`; returns the refusal. */
  check(
    name: string,
    user: StoredUser | undefined,
    connection: CountedConnection,
  ): Failure | undefined {
    if (this.admits(name, user, connection)) return undefined;
    this.#noteRefusal('quota.connections', { user: name });
    const quota = `its quota of ${user?.quota?.connections} connections on this server`;
    return new Failure(
      'FlowControl',
      `Cannot serve this connection: user ${name} has used ${quota}`,
    );
  }

  #sweepAll(nowMs: number): void {
    this.#sweptMs = nowMs;
    for (const [name, counted] of this.#byUser) {
      sweep(counted, nowMs);
      if (counted.connections.size === 0) this.#byUser.delete(name);
    }
  }
}

function sweep(counted: Counted, nowMs: number): void {
  counted.sweptMs = nowMs;
  for (const one of counted.connections) if (one.closed) counted.connections.delete(one);
}
