/** The access checks that know only the users in a server's options. */
import { ACCESS_KEY, type Command, type RequestTable, rowsWith } from '../../protocol/mod.ts';
import type { Disk, Random } from '../../runtime/mod.ts';
import { showAccessMetrics } from './audit.ts';
import { ConfiguredUsers } from './configured-users.ts';
import type { GuardParts } from './guard.ts';
import { type Closable, type Decision, RemotingGuard } from './remoting-guard.ts';

type Parts = GuardParts & { readonly disk: Disk; readonly random: Random };
type Check = (command: Command, connection: Closable) => Decision;

const fromServers = new WeakSet<Command>();

const WITHOUT_TOPICS = { clusterName: '*', topicAt: () => undefined };

/**
 * The access check of a name server, a controller or a container; undefined if it checks nothing.
 * These servers do not check the requests of applications.
 */
export function configuredAccess(parts: Parts, table: RequestTable): Check | undefined {
  showAccessMetrics(parts.metrics);
  if (!parts.settings.authenticationEnabled) return serversOnlyAccess(parts, [table]);
  const users = new ConfiguredUsers(parts, parts.settings);
  const guard = new RemotingGuard({ ...parts, ...WITHOUT_TOPICS, tables: [table] });
  const ofApplications = Object.values(table).filter(({ servedBy }) => servedBy.includes('proxy'));
  const open = new Set(ofApplications.map(({ code }) => code));
  return (command, connection) =>
    open.has(command.code)
      ? undefined
      : guard.check(command, connection, (name) => users.find(name));
}

/**
 * The check of a server without authentication: the requests that only servers send need the identity
 * of a server. Stored users do not count, because anybody can create them. Undefined if the options do
 * not define the servers' user.
 */
export function serversOnlyAccess(
  parts: Parts,
  tables: readonly RequestTable[],
): Check | undefined {
  const users = new ConfiguredUsers(parts, parts.settings);
  if (!users.hasServerUser) return undefined;
  const guard = new RemotingGuard({ ...parts, ...WITHOUT_TOPICS, tables });
  const closed = new Set(
    tables
      .flatMap((table) => Object.values(table))
      .filter(({ isOfServers, onlyFrom }) => isOfServers === true || onlyFrom !== undefined)
      .map(({ code }) => code),
  );
  const findServer = (name: string) => {
    const user = users.find(name);
    return user?.role === undefined ? undefined : user;
  };
  const settings = tables.flatMap((table) =>
    rowsWith(table, 'changesOptions').map(([, { code }]) => code),
  );
  return (command, connection) => {
    if (closed.has(command.code)) return guard.check(command, connection, findServer);
    if (!settings.includes(command.code)) return undefined;
    const claimsServer = findServer(command.fields[ACCESS_KEY] ?? '') !== undefined;
    if (!claimsServer) return undefined;
    const refusal = guard.check(command, connection, findServer);
    if (refusal === undefined) fromServers.add(command);
    return refusal;
  };
}

/** Without authentication: whether a server has signed this change of settings. */
export function isChangeOfServer(command: Command): boolean {
  return fromServers.has(command);
}
