/**
 * What a broker without authentication still checks, because proxies rely on its users.
 * Also who may copy the log.
 */
import { hasRole, type RemotingGuard } from '../../../network/access/mod.ts';
import type { ServerParts } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  CLIENT_USER,
  ENFORCES_RULES,
  Failure,
  type RequestRow,
} from '../../../protocol/mod.ts';
import { namesInitialUser } from '../../../runtime/config/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Users } from './users.ts';

type Check = NonNullable<ServerParts['access']>;

const { CONSUMER_SEND_MSG_BACK, COPY_LOG_RECORD, PREPARE_REPLICA, VIEW_MESSAGE_BY_ID } =
  brokerRequests;
const USER_CHANGES: ReadonlySet<number> = new Set(
  Object.entries<RequestRow>(brokerRequests)
    .filter(([name, { actions }]) => name.startsWith('AUTH_') && actions?.includes('update'))
    .map(([, { code }]) => code),
);
const ONLY_BROKERS =
  'Cannot copy the log: it has passwords, expected a broker with the same innerClientAuthenticationCredentials';

/** `guard` must enforce rules. */
export function openAccess(config: BrokerConfig, users: Users, guard: RemotingGuard): Check {
  return (command, connection) => {
    const { code, fields } = command;
    // Otherwise anybody could make itself an administrator, and then read passwords.
    if (USER_CHANGES.has(code) && namesInitialUser(config)) {
      return guard.check(command, connection, (name) => users.find(name));
    }
    // A proxy cannot see the topic of a message that is named by its offset. Without this check, a
    // client could read any topic, by sending its messages back to the client's own retry topic.
    if (code === CONSUMER_SEND_MSG_BACK.code && fields[ENFORCES_RULES] !== undefined) {
      const user = users.find(fields[CLIENT_USER] ?? '');
      return user?.policies.length
        ? guard.checkClient(command, connection.remote, user)
        : undefined;
    }
    if (!readsLog(code, connection.isReplica) || config.replicationPortOpen) return undefined;
    if (logAccessOf(config, users) !== 'closed') return undefined;
    const isFromBroker = hasRole(users.findSigner(command), 'broker');
    return isFromBroker ? undefined : new Failure('NoPermission', ONLY_BROKERS);
  };
}

/** Whether the request can return records that are not messages, or prepares such requests. */
function readsLog(code: number, isReplica: boolean): boolean {
  if (code === VIEW_MESSAGE_BY_ID.code) return isReplica;
  return code === PREPARE_REPLICA.code || code === COPY_LOG_RECORD.code;
}

/** `tolerated`: they would be refused without `accessLogOnly`. `replicationPortOpen` overrides all. */
type LogAccess = 'open' | 'tolerated' | 'closed';

/** Decides whether callers that are not brokers may copy the log, which holds the users' passwords. */
export function logAccessOf(config: BrokerConfig, users: Users): LogAccess {
  const isGuarded = config.authenticationEnabled || users.hasServerUser || namesInitialUser(config);
  if (!isGuarded) return 'open';
  // The log may still have the password of a deleted user.
  const hasPasswords = users.stored.size > 0 || users.tables.deletedUsers.entries.size > 0;
  return config.accessLogOnly && !hasPasswords ? 'tolerated' : 'closed';
}
