/**
 * The connections that tools see. A client that knew a new master as a slave is connected twice for a
 * while: by the broker's own address, and by the group address. Tools would mistake it for two
 * processes with one id. Two real processes would use the same address, so only one address is listed
 * for each id. Connections that a client has left after `GO_AWAY` are not listed either.
 */
import type { Member } from '../clients/consumers.ts';

export function listedMembers(members: Iterable<Member>, groupListenPort: number): Member[] {
  const isByGroup = ({ connection: { isProxied, listener, local } }: Member): boolean =>
    isProxied || listener.address.isShared === true || local.port === groupListenPort;
  return [...Map.groupBy(members, ({ clientId }) => clientId).values()].flatMap((same) => {
    if (same.length === 1) return same;
    const all = same.filter(isByGroup);
    const byGroup = all.filter((one) => !one.connection.wasSentAway || one === all.at(-1));
    const direct = same.filter((member) => !isByGroup(member));
    return byGroup.length >= direct.length ? byGroup : direct;
  });
}
