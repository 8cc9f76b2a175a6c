/**
 * Sends a client to its next name server after it has got an answer that may be outdated. A standby
 * without its link knows of no failover and no new topic at the primary. A client of RocketMQ stays with a
 * name server as long as its connection lasts, so that is closed when the client has stopped asking.
 */
import type { ServerConnection } from '../remoting/mod.ts';
import { hasAny, type Timer } from '../runtime/mod.ts';
import type { BrokerGroup } from './broker-group.ts';
import type { NameServerParts } from './parts.ts';
import type { RouteAnswer } from './route-answer.ts';

/** A client asks for all its topics in a row. */
const QUIET_MS = 1000;

export class GuessedRoutes {
  readonly #parts: Pick<NameServerParts, 'clock' | 'routes'>;
  readonly #timers = new WeakMap<ServerConnection, Timer>();

  constructor(parts: Pick<NameServerParts, 'clock' | 'routes'>) {
    this.#parts = parts;
  }

  /** Returns whether the answer is a guess. Without a `route`, any group may have the topic by now. */
  checkAnswer(route: RouteAnswer | undefined, connection: ServerConnection): boolean {
    const { departed, groups } = this.#parts.routes;
    const isGuessed =
      route?.groups.some(isUnseen) ??
      (departed.shown.length > 0 || hasAny(groups.values(), isUnseen));
    if (isGuessed) this.#closeWhenQuiet(connection);
    return isGuessed;
  }

  #closeWhenQuiet(connection: ServerConnection): void {
    const { clock, routes } = this.#parts;
    this.#timers.get(connection)?.cancel();
    const timer = clock.after(QUIET_MS, () => {
      // The registration of a broker ends with its connection.
      if (routes.live.of(connection).length === 0) connection.close();
    });
    this.#timers.set(connection, timer);
  }
}

const isUnseen = ({ primary }: BrokerGroup): boolean => primary?.isGuessed === true;
