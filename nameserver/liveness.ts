/**
 * Removes brokers that are gone: at once when their connection closes, or after their heartbeat
 * timeout if it stays open, as after a power failure.
 */
import type { ServerConnection } from '../remoting/mod.ts';
import { type Clock, formatAddress } from '../runtime/mod.ts';
import type { NameServerParts } from './parts.ts';
import type { BrokerIdentity, MinIdChange, Routes } from './routes.ts';

export interface Liveness {
  onClosed(connection: ServerConnection): void;
  stop(): void;
}

export function watchLiveness(
  parts: Omit<NameServerParts, 'startMs'>,
  onExpired: (count: number) => void,
): Liveness {
  const { clock, config, log, routes, unregistrations } = parts;
  const scan = (): void => {
    const expired = routes.expired(clock.monotonicMs());
    for (const { broker, channel } of expired) {
      log.warn('Broker went silent', { ...broker });
      unregistrations.submit(broker);
      (channel as ServerConnection | undefined)?.close();
    }
    routes.departed.age(clock.monotonicMs());
    onExpired(expired.length);
    const { leftOutCount: leftOut, limits } = routes.memory;
    if (leftOut === 0) return;
    const facts = { leftOut, bytesMax: limits.bytesMax, brokersMax: limits.brokersMax };
    log.error(
      'Topics or brokers are missing in the routes: give this name server more memory',
      facts,
    );
    routes.memory.leftOutCount = 0;
  };
  const scans = clock.every(config.scanNotActiveBrokerInterval, scan);
  return {
    onClosed: (connection) => {
      for (const broker of routes.registeredBy(connection)) {
        log.info('Broker disconnected', { ...broker, remote: formatAddress(connection.remote) });
        unregistrations.submit(broker);
      }
    },
    stop: () => scans.cancel(),
  };
}

/**
 * Collects the brokers to remove from the routes during a turn. When several brokers of a group leave
 * at once, the others get one notice.
 *
 * Bound: `capacity` brokers per turn. A refused broker stays until its heartbeat timeout.
 */
export class Unregistrations {
  readonly #clock: Clock;
  readonly #routes: Routes;
  readonly #capacity: number;
  readonly #onChange: (change: MinIdChange) => void;
  #waiting: BrokerIdentity[] = [];

  constructor(
    clock: Clock,
    routes: Routes,
    capacity: number,
    onChange: (change: MinIdChange) => void,
  ) {
    this.#clock = clock;
    this.#routes = routes;
    this.#capacity = capacity;
    this.#onChange = onChange;
  }

  submit(broker: BrokerIdentity): boolean {
    if (this.#waiting.length >= this.#capacity) return false;
    if (this.#waiting.push(broker) === 1) this.#clock.endOfTurn(() => this.flush());
    return true;
  }

  /** Removes the brokers now. Call this before a registration, which a queued removal could undo. */
  flush(): void {
    const brokers = this.#waiting;
    if (brokers.length === 0) return;
    this.#waiting = [];
    for (const change of this.#routes.unregister(brokers)) this.#onChange(change);
  }
}
