/** The description of a cluster. The simulator, real processes and Kubernetes each build it. */
import type { Credentials } from '../../protocol/mod.ts';

export type Role = 'nameserver' | 'controller' | 'broker' | 'proxy';
/** The east begins as the primary. */
export type Site = 'east' | 'west';
/** Lines of a server's file, such as `flushDiskType=SYNC_FLUSH`. A later line wins. */
export type Settings = readonly string[];
/** How a broker group gets its master. */
export type Replication = 'single' | 'configured' | 'controllers' | 'dledger';

export interface GroupSpec {
  readonly name: string;
  /** By default `single`. */
  readonly replication?: Replication;
  /** By default three, if the group is replicated. */
  readonly brokers?: number;
  /** Names its brokers, instead of `brokers`. With a standby, each name begins with its site. */
  readonly hosts?: readonly string[];
  readonly settings?: Settings;
}

export interface ClusterSpec {
  readonly groups: readonly GroupSpec[];
  /** By default one. This and the next two counts are for each site. */
  readonly nameServers?: number;
  /** By default one, if a group needs controllers. */
  readonly controllers?: number;
  /** By default none. */
  readonly proxies?: number;
  /** With `users`, all servers check users and rules. By default `none`. */
  readonly security?: 'none' | 'users' | 'users and TLS';
  /** A second site copies all groups, which need controllers for that. */
  readonly hasStandby?: boolean;
  readonly settings?: Partial<Record<Role | 'all', Settings>>;
}

/** The first user of a secured cluster. */
export const ADMIN: Credentials = { accessKey: 'admin', secretKey: 'admin-password' };
/** The user with which its servers sign in to each other. */
export const SERVERS: Credentials = { accessKey: 'servers', secretKey: 'servers-password' };

export function linesOf(options: Readonly<Record<string, string | number | boolean>>): Settings {
  return Object.entries(options).map(([name, value]) => `${name}=${value}`);
}

export function isSecured({ security = 'none' }: ClusterSpec): boolean {
  return security !== 'none';
}

export function brokerCountOf({ replication = 'single', brokers, hosts }: GroupSpec): number {
  return hosts?.length ?? brokers ?? (replication === 'single' ? 1 : 3);
}
