/**
 * Decides which connections a full server keeps. A connection counts against the limit from its
 * first request on, so silent ones lock nobody out, and a refused client can be told why.
 */
import type { Address } from '../network.ts';

/** Even a full server has room for this many connections that have sent no request yet. */
const SPARE = 32;

interface Counted {
  readonly remote: Address;
  readonly quietSweeps: number;
}

export class ConnectionLimit<C extends Counted> {
  readonly max: number;
  /** The oldest first. */
  readonly #silent = new Set<C>();
  readonly #byHost = new Map<string, Set<C>>();
  #admitted = 0;

  constructor(max: number) {
    this.max = max;
  }

  /** False a while before silent connections must make room. */
  get hasRoom(): boolean {
    return this.#admitted + this.#silent.size < this.max;
  }

  /** Returns the silent connection that must make room for this one, if any. */
  add(connection: C): C | undefined {
    const isFull = this.#admitted + this.#silent.size >= this.max + SPARE;
    const [oldest] = isFull ? this.#silent : [];
    if (oldest !== undefined) this.#silent.delete(oldest);
    this.#silent.add(connection);
    return oldest;
  }

  /**
   * Call it at the first request. Returns the connection that must go, if any: the quietest one of the
   * host that has the most, or else `connection` itself.
   */
  admit(connection: C): C | undefined {
    const { host } = connection.remote;
    const own = this.#byHost.get(host) ?? new Set<C>();
    const leaving = this.#admitted < this.max ? undefined : this.#findLeaving(own.size);
    if (leaving !== undefined) this.remove(leaving);
    if (this.#admitted >= this.max) return connection;
    this.#silent.delete(connection);
    this.#byHost.set(host, own.add(connection));
    this.#admitted++;
    return leaving;
  }

  remove(connection: C): void {
    this.#silent.delete(connection);
    const { host } = connection.remote;
    const own = this.#byHost.get(host);
    if (own?.delete(connection) !== true) return;
    this.#admitted--;
    if (own.size === 0) this.#byHost.delete(host);
  }

  #findLeaving(ownCount: number): C | undefined {
    let most = new Set<C>();
    for (const ofHost of this.#byHost.values()) if (ofHost.size > most.size) most = ofHost;
    if (most.size <= ownCount + 1) return undefined;
    return most
      .values()
      .reduce((one, other) => (other.quietSweeps > one.quietSweeps ? other : one));
  }
}
