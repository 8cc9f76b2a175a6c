/** The access check of a broker's remoting ports. */
import {
  type AuditParts,
  type ConnectionQuota,
  FastCheck,
  RemotingGuard,
  type RetryOwnersPort,
  serversOnlyAccess,
  showAccessMetrics,
  Tokens,
} from '../../../network/access/mod.ts';
import type { ServerParts } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  CLIENT_USER,
  type Command,
  decodeRecord,
  dledgerRequests,
  Failure,
  isSystemTopic,
  METADATA_JOURNAL_TOPIC,
  PROPERTY,
  parseProperties,
  rowsWith,
} from '../../../protocol/mod.ts';
import { namesInitialUser } from '../../../runtime/config/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { QueueStore, RecordStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { NamedMessages } from '../../storing/named-messages.ts';
import { findMessage } from '../../storing/store-message.ts';
import { openAccess } from './open-access.ts';
import type { Users } from './users.ts';

export interface AccessParts extends AuditParts {
  readonly config: BrokerConfig;
  /** A runtime that does not use TLS for calls between servers. */
  readonly plain: Runtime;
  readonly store: QueueStore;
  readonly namedMessages: NamedMessages;
  readonly retryOwners: RetryOwnersPort;
  readonly users: Users;
  readonly connections: ConnectionQuota;
}

/** A topic name that is used to force a refusal, because no access rule can allow it. */
const FORBIDDEN = METADATA_JOURNAL_TOPIC;

/** Builds the access checks. There are none if no server has an identity or checks users. */
export function brokerAccess(parts: AccessParts): Pick<ServerParts, 'access' | 'fastAccess'> {
  const { clock, config, connections, log, metrics, store, users } = parts;
  showAccessMetrics(metrics);
  warnWithoutServerUser(parts);
  if (!config.authenticationEnabled && !users.hasServerUser && !namesInitialUser(config)) return {};
  const clusterName = config.brokerClusterName;
  const context = {
    clusterName,
    topicAt: (logOffset: number) => topicAt(store, logOffset),
    loadedTopicAt: (logOffset: number, command: Command) =>
      loadedTopicAt(parts, logOffset, command),
    retryOwners: parts.retryOwners,
    hasLightQueues: config.enableLmq,
    popsOldRetryTopics: () =>
      !config.enableRetryTopicV2 || config.retrieveMessageFromPopRetryTopicV1,
  };
  const { disk, random } = parts.plain;
  const tables = [brokerRequests, dledgerRequests];
  const guardWith = (settings: BrokerConfig, tokens?: Tokens) =>
    new RemotingGuard({ clock, random, log, metrics, settings, tables, tokens, ...context });
  if (!config.authenticationEnabled) {
    const ofUsers = openAccess(config, users, guardWith({ ...config, authorizationEnabled: true }));
    const machine = { clock, disk, log, metrics, random };
    const ofServers = serversOnlyAccess({ ...machine, settings: config }, tables);
    return {
      access: (command, connection) =>
        ofServers?.(command, connection) ?? ofUsers(command, connection),
      fastAccess: () => true,
    };
  }
  const remoting = guardWith(config, Tokens.open(parts.plain, config));
  const { guard } = remoting;
  const findUser = (name: string) => users.find(name);
  const fastChecks = new Map<number, FastCheck>();
  for (const [name, row] of rowsWith(brokerRequests, 'hasFastAccessCheck')) {
    fastChecks.set(row.code, new FastCheck({ guard, context, findUser }, name, row));
  }
  return {
    access(command, connection) {
      const refusal = remoting.check(command, connection, findUser);
      if (refusal instanceof Failure && refusal.name === 'GoAway') connection.wasSentAway = true;
      if (refusal !== undefined) return refusal;
      const name = remoting.signerOf(command);
      const signer = findUser(name);
      const client = signer?.userType === 'Super' ? command.fields[CLIENT_USER] : undefined;
      connection.userName = client ?? name;
      return connections.check(name, signer, connection);
    },
    fastAccess(scan, buffer, connection, verifiedKey) {
      const check = fastChecks.get(scan.code);
      if (check?.allows(scan, buffer, remoting.signInOf(connection), verifiedKey) !== true) {
        return false;
      }
      connection.signingKey = check.signingKey;
      // Apply user quotas only if checks are enforced. Otherwise anybody could use another user's name.
      const isCounted = check.hasQuota && !config.accessLogOnly;
      connection.userName = config.accessLogOnly ? '' : check.userName;
      const { signerName } = check;
      return !isCounted || connections.admits(signerName, findUser(signerName), connection);
    },
  };
}

function warnWithoutServerUser({ config, log, users }: AccessParts): void {
  if (users.hasServerUser) return;
  const facts = { remedy: 'give all servers the same innerClientAuthenticationCredentials' };
  if (config.authenticationEnabled || namesInitialUser(config)) {
    log.warn('Cannot identify other brokers, and shares no users with them', facts);
  } else if (config.innerClientAuthenticationCredentials !== '') {
    log.warn('Cannot read innerClientAuthenticationCredentials', {
      expected: '{"accessKey": "…", "secretKey": "…"}',
    });
  }
}

/** Like `topicAt`, but null if the message is not loaded. The check is repeated after the load. */
export function loadedTopicAt(
  { namedMessages, store }: Pick<AccessParts, 'namedMessages' | 'store'>,
  logOffset: number,
  command: Command,
): string | null | undefined {
  if (!Number.isSafeInteger(logOffset)) return FORBIDDEN;
  const tiered = namedMessages.findForCheck(command, logOffset);
  if (tiered === 'later') return null;
  return tiered === undefined ? topicAt(store, logOffset) : decodeRecord(tiered).topic;
}

/** The topic to which a stored message was sent, even while it waits in an internal topic. */
function topicAt(store: RecordStore, logOffset: number): string | undefined {
  if (!Number.isSafeInteger(logOffset)) return FORBIDDEN;
  const message = findMessage(store, logOffset);
  if (message === undefined) return store.findRecord(logOffset) ? FORBIDDEN : undefined;
  if (!store.isMessage(message)) return FORBIDDEN;
  const { properties, topic } = message;
  if (!isSystemTopic(topic)) return topic;
  return parseProperties(properties).get(PROPERTY.REAL_TOPIC) ?? topic;
}
