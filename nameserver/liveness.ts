/**
 * Removes brokers that are gone: at once when their connection closes, or after their heartbeat
 * timeout if it stays open, as after a power failure.
 */
import type { ServerConnection } from '../network/remoting/mod.ts';
import { formatAddress } from '../runtime/mod.ts';
import type { NameServerParts } from './parts.ts';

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
