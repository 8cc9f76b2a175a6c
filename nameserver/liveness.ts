/**
 * Removes brokers that are gone: at once when their connection closes, or after their heartbeat
 * timeout if it stays open, as after a power failure.
 *
 * The brokers of a group are notified when its lowest broker id changes (oneway, best effort).
 */
import type { RemotingClient, ServerConnection } from '../network/remoting/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { formatAddress } from '../runtime/mod.ts';
import type { NameServerParts } from './parts.ts';
import { type MinIdChange, minId } from './routes.ts';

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

const { NOTIFY_MIN_BROKER_ID_CHANGE } = brokerRequests;

/** A new broker is not notified about itself. When a broker has left, all others are notified. */
export function recipientsOf({ group, offlineAddr }: MinIdChange): string[] {
  const everyone = offlineAddr !== undefined || group.addresses.size === 1;
  return [...group.addresses]
    .filter(([id]) => everyone || id !== minId(group))
    .map(([, address]) => address);
}

export function noticeFields({ group, offlineAddr, haServerAddr }: MinIdChange) {
  const minBrokerId = minId(group);
  return NOTIFY_MIN_BROKER_ID_CHANGE.request.encode({
    minBrokerId,
    brokerName: group.brokerName,
    minBrokerAddr: group.addresses.get(minBrokerId),
    offlineBrokerAddr: offlineAddr,
    haBrokerAddr: haServerAddr,
  });
}

/** A member that cannot be reached learns of the change at its next registration. */
export function notifyMembers(client: RemotingClient, change: MinIdChange): void {
  const { code } = NOTIFY_MIN_BROKER_ID_CHANGE;
  const fields = noticeFields(change);
  for (const address of recipientsOf(change)) {
    client.notify(address, { code, fields }).catch(() => undefined);
  }
}
