/**
 * The port for clients outside of the brokers' network. It serves routes and lists, and nothing
 * that changes the name server.
 *
 * Invariant: no answer on it has the address of a broker of this site.
 */

import { nameServerRequests } from '../protocol/mod.ts';
import type { ServerConnection } from '../remoting/mod.ts';
import type { BrokerGroup } from './broker-group.ts';
import type { OuterAddresses } from './outer-addresses.ts';
import type { NameServerParts } from './parts.ts';
import { minId, type Routes } from './routes.ts';

const SERVED = [
  'GET_ROUTEINFO_BY_TOPIC',
  'GET_BROKER_CLUSTER_INFO',
  'GET_ALL_TOPIC_LIST_FROM_NAMESERVER',
  'GET_TOPICS_BY_CLUSTER',
  'GET_SYSTEM_TOPIC_LIST_FROM_NS',
  'GET_UNIT_TOPIC_LIST',
  'GET_HAS_UNIT_SUB_TOPIC_LIST',
  'GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST',
] as const;

export const OUTER_CODES: ReadonlySet<number> = new Set(
  SERVED.map((name) => nameServerRequests[name].code),
);

/** The addresses that the client of `connection` gets; undefined: those of the brokers. */
export function findOuterAddresses(
  { config }: NameServerParts,
  connection: ServerConnection,
): OuterAddresses | undefined {
  return connection.listener.codes === OUTER_CODES ? config.externalBrokerAddresses : undefined;
}

/**
 * The groups that have an outer address, each with only that one. It has the lowest id of the
 * group, so clients see whether there is a master.
 */
export function outerGroups(groups: Iterable<BrokerGroup>, outer: OuterAddresses): BrokerGroup[] {
  return [...groups].flatMap((group) => {
    const address = outer.get(group.brokerName);
    if (address === undefined) return [];
    return [{ ...group, addresses: new Map([[minId(group), address]]) }];
  });
}

export type Members = Pick<Routes, 'groups' | 'clusters'> & Partial<Pick<Routes, 'departed'>>;

export function outerMembers({ groups, clusters }: Members, outer: OuterAddresses): Members {
  const shown = outerGroups(groups.values(), outer);
  const names = [...clusters].map(
    ([cluster, all]) => [cluster, new Set([...all].filter((name) => outer.has(name)))] as const,
  );
  return {
    groups: new Map(shown.map((group) => [group.brokerName, group])),
    clusters: new Map(names.filter(([, { size }]) => size > 0)),
  };
}
