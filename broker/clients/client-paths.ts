/** How clients of the group port reach this broker: directly, or through a slave. */
import type { ServerConnection } from '../../network/remoting/mod.ts';
import type { Member } from './consumers.ts';

/**
 * Whether a slave relays the connection. A slave marks such connections with a PROXY header. On the
 * group port, that header comes from a load balancer instead, so the client counts as direct.
 */
export function isRelayed(connection: ServerConnection, groupListenPort: number): boolean {
  return connection.isProxied && connection.local.port !== groupListenPort;
}

/** Whether the client has connected to the group's address, and not to this broker's own. */
export function isOfGroupPort(connection: ServerConnection, groupListenPort: number): boolean {
  return connection.isProxied || connection.local.port === groupListenPort;
}

export function countPaths(members: Iterable<Member>, groupListenPort: number) {
  const direct = new Set<string>();
  const relayed = new Set<string>();
  for (const { clientId, connection } of members) {
    if (connection.local.port === groupListenPort) direct.add(clientId);
    else if (isRelayed(connection, groupListenPort)) relayed.add(clientId);
  }
  for (const clientId of direct) relayed.delete(clientId);
  return { direct: direct.size, relayed: relayed.size };
}

/** Returns `connection`, and the same client's earlier connections that got `GO_AWAY`. */
export function connectionsOfClient(
  members: Iterable<Member> | undefined,
  connection: ServerConnection,
  clientId: string,
): ServerConnection[] {
  const former = [...(members ?? [])]
    .filter((member) => member.connection.wasSentAway && member.clientId === clientId)
    .map((member) => member.connection);
  return [connection, ...former];
}
