/** Notifies the brokers of a group that its lowest broker id has changed (oneway, best effort). */

import type { RemotingClient } from '../network/remoting/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { type MinIdChange, minId } from './routes.ts';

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
