/**
 * The port for clients outside of the brokers' network. It serves routes and lists, and nothing that
 * changes the name server.
 *
 * Invariant: no answer on this port contains the address of a broker of this site.
 */

import type { ServerConnection } from '../network/remoting/mod.ts';
import { nameServerRequests, rowsWith } from '../protocol/mod.ts';
import type { BrokerGroup } from './broker-group.ts';
import type { ExternalAddresses } from './external-addresses.ts';
import type { NameServerParts } from './parts.ts';
import { minId, type Routes } from './routes.ts';

export const EXTERNAL_CODES: ReadonlySet<number> = new Set(
  rowsWith(nameServerRequests, 'isOnExternalPort').map(([, { code }]) => code),
);

/** The external addresses if `connection` came through the external port; otherwise undefined. */
export function findExternalAddresses(
  { config }: NameServerParts,
  connection: ServerConnection,
): ExternalAddresses | undefined {
  return connection.listener.codes === EXTERNAL_CODES ? config.externalBrokerAddresses : undefined;
}

/**
 * The groups that have an external address, each with only that address. The address is listed under
 * the group's lowest broker id, so clients can see whether there is a master.
 */
export function externalGroups(
  groups: Iterable<BrokerGroup>,
  external: ExternalAddresses,
): BrokerGroup[] {
  return [...groups].flatMap((group) => {
    const address = external.get(group.brokerName);
    if (address === undefined) return [];
    return [{ ...group, addresses: new Map([[minId(group), address]]) }];
  });
}

export type Members = Pick<Routes, 'groups' | 'clusters'> & Partial<Pick<Routes, 'departed'>>;

export function externalMembers(
  { groups, clusters }: Members,
  external: ExternalAddresses,
): Members {
  const shown = externalGroups(groups.values(), external);
  const names = [...clusters].map(
    ([cluster, all]) => [cluster, new Set([...all].filter((name) => external.has(name)))] as const,
  );
  return {
    groups: new Map(shown.map((group) => [group.brokerName, group])),
    clusters: new Map(names.filter(([, { size }]) => size > 0)),
  };
}
