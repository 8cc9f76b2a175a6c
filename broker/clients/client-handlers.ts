/** Handles the heartbeats of clients, requests for a group's members, and queue locks. */

import {
  type Handlers,
  type NoteRefusal,
  type Request,
  TurnCache,
} from '../../network/remoting/mod.ts';
import {
  type ConsumerData,
  type ConsumerVersion,
  checkClientRequest,
  consumerIdList,
  heartbeatData,
  lockAnswer,
  lockRequest,
} from '../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  PERMISSION,
  retryTopic,
  UNIT_SUBSCRIPTION,
} from '../../protocol/mod.ts';
import { type Clock, endOfTurn, type Timer } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { TableLimits } from '../security/limits.ts';
import type { QueueLocks } from '../tables/groups/queue-locks.ts';
import type { SubscriptionGroups } from '../tables/groups/subscription-groups.ts';
import { newTopic } from '../tables/topics/topic-config.ts';
import type { Topics } from '../tables/topics/topics.ts';
import { connectionsOfClient } from './client-paths.ts';
import type { ConsumerVersions } from './consumer-versions.ts';
import type { Consumers, Member } from './consumers.ts';
import { requireExpression } from './filters/record-filter.ts';
import { joiningOf, requireFewTags } from './heartbeat.ts';
import type { MemberMemory } from './member-memory.ts';
import type { Producers } from './producers.ts';
import { isTagType } from './subscription.ts';

export interface ClientParts {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly consumers: Consumers;
  readonly producers: Producers;
  readonly memory: MemberMemory;
  readonly locks: QueueLocks;
  readonly locksMax: number;
  readonly versions: ConsumerVersions;
  readonly tableLimits: TableLimits;
  readonly noteRefusal: NoteRefusal;
}

type Names =
  | 'HEART_BEAT'
  | 'UNREGISTER_CLIENT'
  | 'GET_CONSUMER_LIST_BY_GROUP'
  | 'CHECK_CLIENT_CONFIG'
  | 'LOCK_BATCH_MQ'
  | 'UNLOCK_BATCH_MQ';

const SCAN_MS = 10_000;
/** Members to check in one turn. Kept small, because each check may have to close a connection. */
const MEMBERS_A_TURN = 200;

export function clientHandlers(parts: ClientParts): Pick<Handlers<typeof brokerRequests>, Names> {
  const { versions, consumers, producers, locks } = parts;
  const lists = new TurnCache(parts.clock);
  return {
    HEART_BEAT: (request) => heartbeat(parts, request),

    UNREGISTER_CLIENT: ({ header: { clientID, producerGroup, consumerGroup }, connection }) => {
      if (producerGroup !== undefined) producers.unregister(producerGroup, connection, clientID);
      if (consumerGroup === undefined) return {};
      const members = consumers.find(consumerGroup)?.members.values();
      for (const one of connectionsOfClient(members, connection, clientID)) {
        consumers.leave(consumerGroup, one);
      }
      return {};
    },

    GET_CONSUMER_LIST_BY_GROUP: ({ header: { consumerGroup }, connection }) => {
      const version = versions.findVersionAt(consumerGroup, connection);
      // The list is cached, because all members ask for it at once after each change.
      const key = `${version} ${consumerGroup}`;
      return { body: lists.of(key, () => memberListOf(parts, consumerGroup, version)) };
    },

    CHECK_CLIENT_CONFIG: ({ body }) => {
      const { expressionType, subString = '' } =
        checkClientRequest.decode(body).subscriptionData ?? {};
      if (isTagType(expressionType)) return {};
      requireExpression(parts.config, { expression: subString, expressionType });
      return {};
    },

    LOCK_BATCH_MQ: ({ body }) => {
      const { consumerGroup, clientId, mqSet } = lockRequest.decode(body);
      // A group without members may fill only half of the lock table. The other half is reserved for
      // real consumers, which join their group before they ask for locks.
      const allowed = parts.locksMax / (consumers.find(consumerGroup) === undefined ? 2 : 1);
      const sizeMax = Math.min(allowed, locks.size + parts.tableLimits.roomForLocks(consumerGroup));
      const version = versions.versionOf(consumerGroup, clientId);
      const lockOKMQSet = locks.lock(consumerGroup, mqSet, clientId, { sizeMax, version });
      // The client may have switched its version. Release the locks of the old one.
      locks.unlock(consumerGroup, lockOKMQSet, clientId, [
        version === 'stable' ? 'canary' : 'stable',
      ]);
      if (lockOKMQSet.length < mqSet.length) parts.tableLimits.noteMissingLocks(consumerGroup);
      if (locks.size >= allowed && lockOKMQSet.length < mqSet.length) {
        parts.noteRefusal('queueLocks', { consumerGroup, allowed });
      }
      return { body: lockAnswer.encode({ lockOKMQSet }) };
    },

    UNLOCK_BATCH_MQ: ({ body }) => {
      const { consumerGroup, clientId, mqSet } = lockRequest.decode(body);
      locks.unlock(consumerGroup, mqSet, clientId);
      return {};
    },
  };
}

function heartbeat(
  parts: ClientParts,
  { body, command, connection }: Request<typeof brokerRequests, 'HEART_BEAT'>,
) {
  const beat = heartbeatData.decode(body);
  const { clientID: clientId, heartbeatFingerprint: fingerprint } = beat;
  if (clientId === '') throw new Failure('MalformedRequest', 'The heartbeat has no clientID');
  requireFewTags(beat.consumerDataSet);
  const { language, version } = command;
  const seenMs = parts.clock.monotonicMs();
  const member: Member = { clientId, connection, language, version, seenMs };
  for (const { groupName } of beat.producerDataSet) parts.producers.join(groupName, member);
  // A brief heartbeat has a fingerprint instead of the subscriptions. If the fingerprint is missing,
  // treat the heartbeat as complete, whatever `withoutSub` says.
  const how = { fingerprint, isBrief: beat.withoutSub && fingerprint !== 0 };
  // Join existing groups first, so that the client is in them even if a new group is refused.
  const isNew = ({ groupName }: ConsumerData) => Number(parts.groups.peek(groupName) === undefined);
  const sorted = beat.consumerDataSet.toSorted((one, other) => isNew(one) - isNew(other));
  try {
    const isKnown = sorted.map((data) => join(parts, data, member, how));
    const mustSendAll = fingerprint === 0 || isKnown.includes(false);
    return { header: { IS_SUPPORT_HEART_BEAT_V2: true, IS_SUB_CHANGE: mustSendAll } };
  } finally {
    parts.memory.count(member, body);
  }
}

/** Closes the connections of silent clients, so that other members take over their queues. */
export function watchClients(parts: ClientParts): Timer {
  return parts.clock.every(SCAN_MS, () => void sweep(parts));
}

async function sweep(parts: ClientParts): Promise<void> {
  const { clock, config, consumers, producers, locks } = parts;
  const sinceMs = clock.monotonicMs() - config.channelExpiredTimeout;
  let visited = 0;
  for (const clients of [consumers, producers]) {
    for (const { connection, seenMs } of clients.members()) {
      if (seenMs < sinceMs) {
        parts.memory.forget(connection);
        connection.close();
      }
      if (++visited % MEMBERS_A_TURN === 0) await endOfTurn(clock);
    }
  }
  await locks.dropExpired();
}

/** Registers one consumer. Returns false if the heartbeat is brief and its fingerprint is unknown. */
function join(
  parts: ClientParts,
  consumer: ConsumerData,
  member: Member,
  { fingerprint, isBrief }: { readonly fingerprint: number; readonly isBrief: boolean },
): boolean {
  const { consumers, groups, topics } = parts;
  const config = groups.find(consumer.groupName);
  // The group does not exist and cannot be created automatically. Ignore it, as RocketMQ does.
  if (config === undefined) return true;
  const { connection } = member;
  const known = consumers.find(consumer.groupName)?.fingerprints.get(connection);
  if (isBrief && known !== fingerprint) return false;
  consumers.join(joiningOf(consumer, isBrief), member);
  consumers.find(consumer.groupName)?.fingerprints.set(connection, fingerprint);
  const retries = retryTopic(consumer.groupName);
  if (topics.find(retries) === undefined && config.retryQueueNums > 0) {
    const { read, write } = PERMISSION;
    const topicSysFlag = consumer.unitMode ? UNIT_SUBSCRIPTION : 0;
    topics.create({ ...newTopic(retries, config.retryQueueNums, read | write), topicSysFlag });
  }
  return true;
}

function memberListOf(
  { versions }: ClientParts,
  group: string,
  version: ConsumerVersion | undefined,
): Buffer {
  const members = versions.membersOf(group, version);
  // Removes duplicate ids. After a failover, a client may be connected by two addresses. A client that
  // is listed twice would consume only half of its queues after a rebalance.
  const ids = new Set(members.map(({ clientId }) => clientId));
  if (ids.size > 0) return consumerIdList.encode({ consumerIdList: [...ids] });
  throw new Failure('InternalError', `no consumer for this group, ${group}`);
}
