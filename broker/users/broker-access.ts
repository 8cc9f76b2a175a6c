/** The access check of a broker's remoting ports. */
import { type AuditParts, RemotingGuard, showAccessMetrics } from '../../access/mod.ts';
import {
  brokerRequests,
  crc32,
  isSystemTopic,
  METADATA_JOURNAL_TOPIC,
  PROPERTY,
  parseProperties,
} from '../../protocol/mod.ts';
import type { AccessCheck } from '../../remoting/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { findMessage } from '../storing/store-message.ts';
import type { Users } from './users.ts';

export interface AccessParts extends AuditParts {
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly users: Users;
}

/** No rule covers this topic. */
const FORBIDDEN = METADATA_JOURNAL_TOPIC;

/** Undefined if authentication is off. */
export function brokerAccess(parts: AccessParts): AccessCheck | undefined {
  const { clock, config, log, metrics, store, users } = parts;
  showAccessMetrics(metrics);
  if (!config.authenticationEnabled) return undefined;
  const guard = new RemotingGuard({
    clock,
    log,
    metrics,
    settings: config,
    tables: [brokerRequests],
    clusterName: config.brokerClusterName,
    topicAt: (logOffset) => topicAt(store, logOffset),
  });
  const findUser = (name: string) => users.find(name);
  return (command, remote) => guard.check(command, remote, findUser);
}

/** The topic for which a stored message was sent, even while it waits in an internal one. */
function topicAt(store: MessageStore, logOffset: number): string | undefined {
  if (!Number.isSafeInteger(logOffset)) return FORBIDDEN;
  const message = findMessage(store, logOffset);
  if (message === undefined) return store.findRecord(logOffset) ? FORBIDDEN : undefined;
  const { body, bodyCrc, properties, topic } = message;
  // The body of a message can look like a record that spans the messages of others.
  if (crc32(body, 0, body.length) !== bodyCrc) return FORBIDDEN;
  if (!isSystemTopic(topic)) return topic;
  return parseProperties(properties).get(PROPERTY.REAL_TOPIC) ?? topic;
}
