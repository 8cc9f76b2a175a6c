/** What each builder makes of a `ClusterSpec`. Faults and applications use only this. */
import type { Runtime } from '../../runtime/mod.ts';
import type { ServerPlan } from './layout.ts';
import type { ClusterSpec, Role, Site } from './spec.ts';

export interface Server extends Pick<ServerPlan, 'name' | 'role' | 'site' | 'group'> {
  /** `host:port` for clients. */
  readonly address: string;
  readonly isRunning: boolean;
  /** Does nothing if it runs. */
  start(): void | Promise<void>;
  /** As SIGTERM does. */
  stop(): Promise<void>;
  /** As SIGKILL does. */
  kill(): void | Promise<void>;
  /** Resolves when the process gets time again. */
  pause(durationMs: number): Promise<void>;
  /** Pauses it until `heal`. */
  freeze?(): void;
}

export interface RunningCluster<S extends Server = Server> {
  readonly spec: ClusterSpec;
  readonly servers: readonly S[];
  /** For clients. It has TLS if the servers have, and it signs nothing. */
  readonly runtime: Runtime;
  /** For aiming a fault. A checker never uses it. */
  findMaster(group: string, site?: Site): S | undefined | Promise<S | undefined>;
  /** Blocks traffic between two hosts until `heal`. Absent if the hosts share one interface. */
  readonly cut?: (from: string, to: string, isOneWay?: boolean) => void | Promise<void>;
  /** Ends all cuts, starts what is down, and waits until each group is in sync. */
  heal(): Promise<void>;
}

/** The host of the clients, for `cut`. */
export const CLIENTS = 'clients';

export function serversOf<S extends Server>(
  { servers }: Pick<RunningCluster<S>, 'servers'>,
  role: Role,
  site?: Site,
): S[] {
  return servers.filter((server) => server.role === role && (site ?? server.site) === server.site);
}

/** Without a site, those of both sites, as clients have them. */
export function addressesOf(
  cluster: Pick<RunningCluster, 'servers'>,
  role: Role,
  site?: Site,
): string[] {
  return serversOf(cluster, role, site).map(({ address }) => address);
}
