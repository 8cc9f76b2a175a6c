/**
 * Makes a client move to its next name server after it got a *guessed* answer, which may be outdated. A
 * standby site guesses if it has no link to the primary, because it then misses failovers and new
 * topics. A RocketMQ client stays with a name server while its connection lasts. So this name server
 * closes the connection once the client has stopped asking.
 *
 * A client that comes back has found no better name server. Its new connection stays open, because each
 * further move would cost failed lookups at dead name servers. Clients are identified by host. If the
 * host table is full, the connections of new hosts stay open.
 */
import type { ServerConnection } from '../network/remoting/mod.ts';
import { type Timer } from '../runtime/mod.ts';
import type { BrokerGroup } from './broker-group.ts';
import type { NameServerParts } from './parts.ts';
import type { RouteAnswer } from './route-answer.ts';

/** A connection is closed after this quiet time, because a client asks for all its topics in a row. */
const QUIET_MS = 1000;
/**
 * Connections from a host are closed for this long after its first guessed answer. Every client on the
 * host asks for routes within this time.
 */
const LEAVE_MS = 35_000;
/** How long a host is remembered. After that it may have new clients, or the primary may be back. */
const STAY_MS = 1_800_000;
const HOSTS_MAX = 65_536;

export class GuessedRoutes {
  readonly #parts: Pick<NameServerParts, 'clock' | 'routes'>;
  readonly #timers = new WeakMap<ServerConnection, Timer>();
  /** When each host got its first guessed answer, oldest first. */
  readonly #firstMs = new Map<string, number>();

  constructor(parts: Pick<NameServerParts, 'clock' | 'routes'>) {
    this.#parts = parts;
  }

  /** Returns whether the answer is a guess. "No route" is a guess if any group may be outdated. */
  checkAnswer(route: RouteAnswer | undefined, connection: ServerConnection): boolean {
    const isGuessed = route?.groups.some(isUnseen) ?? this.#hasUnseenGroup;
    if (isGuessed && this.#mustLeave(connection.remote.host)) this.#closeWhenQuiet(connection);
    if (!isGuessed && this.#firstMs.size > 0 && !this.#hasUnseenGroup) this.#firstMs.clear();
    return isGuessed;
  }

  get #hasUnseenGroup(): boolean {
    const { departed, groups } = this.#parts.routes;
    return departed.shown.length > 0 || groups.values().some(isUnseen);
  }

  #mustLeave(host: string): boolean {
    const nowMs = this.#parts.clock.monotonicMs();
    for (const [other, firstMs] of this.#firstMs) {
      if (nowMs - firstMs < STAY_MS) break;
      this.#firstMs.delete(other);
    }
    if (!this.#firstMs.has(host) && this.#firstMs.size < HOSTS_MAX) this.#firstMs.set(host, nowMs);
    return nowMs - (this.#firstMs.get(host) ?? Number.NEGATIVE_INFINITY) < LEAVE_MS;
  }

  #closeWhenQuiet(connection: ServerConnection): void {
    const { clock, routes } = this.#parts;
    this.#timers.get(connection)?.cancel();
    const timer = clock.after(QUIET_MS, () => {
      // Never close a broker's connection, because that would end its registration.
      if (routes.live.of(connection).length === 0) connection.close();
    });
    this.#timers.set(connection, timer);
  }
}

const isUnseen = ({ primary }: BrokerGroup): boolean => primary?.isGuessed === true;
