/**
 * Moves clients whose connection passes through a slave (`group-port.ts`) to the master itself.
 *
 * The master handles the client's heartbeat, but answers `GO_AWAY`. The client connects to the load
 * balancer again and repeats the heartbeat, so the new connection joins the client's groups at once. If
 * a slave relays the new connection too, the master tries again at the next heartbeat. It refuses no
 * other request. The old connection stays open for pending answers, until it expires for lack of
 * heartbeats (ADR 57).
 */

import type { Handlers, Request, ServerConnection } from '../../../network/remoting/mod.ts';
import {
  type brokerRequests,
  Failure,
  followsGoAway,
  JAVA,
  NODE_JS,
} from '../../../protocol/mod.ts';
import { BoundedMap, type Clock, sleep } from '../../../runtime/mod.ts';
import { isRelayed } from '../../clients/client-paths.ts';
import type { Consumers } from '../../clients/consumers.ts';
import type { Producers } from '../../clients/producers.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Replication } from '../../replication/replication.ts';
import type { Users } from '../../security/users/users.ts';
import type { BrokerRole } from '../../storing/role.ts';

type Table = typeof brokerRequests;

/** Minimum time between two `GO_AWAY`s. A quick repeat makes a Java client fail its open requests. */
const REPEAT_MS = 1000;
/**
 * The broker stops reading the connection for this long before and after `GO_AWAY`, so that all client
 * threads are blocked on answers. A Java client closes the connection, with all open requests, if a
 * thread begins a request just as `GO_AWAY` arrives (`tryLock` in `ChannelWrapper.reconnect`).
 */
const QUIET = { beforeMs: 20, afterMs: 10 };
/**
 * After this time, the broker answers held pulls and pops, so that the client repeats them on the new
 * connection. This is longer than the pauses in `QUIET`. If a pull stayed on the old connection and
 * that connection broke, a Java client would wait 30 seconds for the pull's timeout.
 */
const RELEASE_MS = 60;
/** How long a result of `#isGroupWhole` is valid, and how long a heartbeat waits for a result. */
const CHECK = { validMs: 250, waitMs: 200 };
/** Limits the table of redirect attempts. When it is full, the oldest entry is dropped. */
const COUNTED_MAX = { clients: 10_000, idLength: 255 };

export interface RedirectParts {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly role: BrokerRole;
  readonly replication: Replication;
  readonly users: Users;
  readonly consumers: Consumers;
  readonly producers: Producers;
  /** Whether the server has spare connections, beyond those that its clients need. */
  readonly hasRoom: () => boolean;
  readonly releasePolls: (connection: ServerConnection) => void;
}

export function withRedirects(
  parts: RedirectParts,
  { HEART_BEAT: serve }: Handlers<Table>,
): Partial<Handlers<Table>> {
  const redirects = new Redirects(parts);
  return {
    HEART_BEAT: (request) => {
      const response = serve(request);
      const clientId = redirects.findDue(request);
      if (clientId === undefined || !parts.hasRoom()) return response;
      return redirects.refuseOr(response, clientId, request.connection);
    },
  };
}

/** Clients in other languages may report the same version, but handle `GO_AWAY` differently. */
const REDIRECTED: ReadonlySet<number> = new Set([JAVA, NODE_JS]);

class Redirects {
  readonly #parts: RedirectParts;
  readonly #dueFromMs = new WeakMap<ServerConnection, number>();
  /** Counts redirects by client id, to limit them: a load balancer may always pick the same slave. */
  readonly #attempts = new BoundedMap<string, number>(COUNTED_MAX.clients);
  #check = { untilMs: -Infinity, isWhole: Promise.resolve(false) };

  constructor(parts: RedirectParts) {
    this.#parts = parts;
    parts.role.onChange(() => this.#attempts.clear());
  }

  /** Call it for each heartbeat that was served. Returns the id of a client that should move now. */
  findDue({ command, connection }: Request<Table, 'HEART_BEAT'>): string | undefined {
    const { config } = this.#parts;
    if (!REDIRECTED.has(command.language) || !followsGoAway(command)) return undefined;
    const clientId = this.#findClientId(connection);
    if (clientId === undefined || clientId.length > COUNTED_MAX.idLength) return undefined;
    if (connection.local.port === config.groupListenPort) this.#attempts.delete(clientId);
    if (!isRelayed(connection, config.groupListenPort)) return undefined;
    if (this.#hasQuota(connection) || this.#mayBeRepeated(connection)) return undefined;
    return (this.#attempts.get(clientId) ?? 0) < config.groupRedirectsMax ? clientId : undefined;
  }

  /** Rejects with `GO_AWAY` if the client can safely reconnect now. Otherwise returns `response`. */
  async refuseOr<T>(
    response: T | Promise<T>,
    clientId: string,
    connection: ServerConnection,
  ): Promise<T> {
    const served = await response;
    if (!(await this.#isGroupWhole())) return served;
    await this.#prepare(clientId, connection);
    throw new Failure('GoAway', 'This connection passes through a slave: connect again');
  }

  /** Counts a redirect attempt, and resolves when `GO_AWAY` may be sent. */
  #prepare(clientId: string, connection: ServerConnection): Promise<void> {
    const { clock } = this.#parts;
    connection.wasSentAway = true;
    this.#attempts.set(clientId, (this.#attempts.get(clientId) ?? 0) + 1);
    void connection.holdInputUntil(sleep(clock, QUIET.beforeMs + QUIET.afterMs));
    clock.after(RELEASE_MS, () => this.#parts.releasePolls(connection));
    return sleep(clock, QUIET.beforeMs);
  }

  /** Whether all brokers are up. If not, the load balancer could send the client to a dead broker. */
  #isGroupWhole(): Promise<boolean> {
    const { clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#check.untilMs) {
      const late = sleep(clock, CHECK.waitMs).then(() => false);
      const isWhole = Promise.race([this.#parts.replication.areAllWell(), late]);
      this.#check = { untilMs: nowMs + CHECK.validMs, isWhole };
    }
    return this.#check.isWhole;
  }

  /** Whether the user has a connection quota. Redirects would use it up with old open connections. */
  #hasQuota({ userName }: ServerConnection): boolean {
    const user = this.#parts.users.find(userName);
    return (user?.quota?.connections ?? user?.bounds?.limits.get('connections')) !== undefined;
  }

  // Whether this heartbeat could be the client's retry after a `GO_AWAY`. That is true for the first
  // heartbeat of a connection, and for `REPEAT_MS` after a heartbeat that could have been redirected.
  #mayBeRepeated(connection: ServerConnection): boolean {
    const nowMs = this.#parts.clock.monotonicMs();
    const dueFromMs = this.#dueFromMs.get(connection);
    if (dueFromMs !== undefined && nowMs < dueFromMs) return true;
    this.#dueFromMs.set(connection, nowMs + REPEAT_MS);
    return dueFromMs === undefined;
  }

  #findClientId(connection: ServerConnection): string | undefined {
    const { consumers, producers } = this.#parts;
    const [group] = consumers.joinedBy(connection);
    return (group?.members.get(connection) ?? producers.findMember(connection))?.clientId;
  }
}
