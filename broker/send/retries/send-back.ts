/**
 * CONSUMER_SEND_MSG_BACK: a consumer sends back a message that it could not consume. A copy goes to
 * the group's retry topic after a delay that grows with each attempt. After the last attempt it
 * goes to the group's dead letters. The consumer then continues as if it had consumed the message.
 */
import type { Answer, Handlers, Request } from '../../../network/remoting/mod.ts';
import {
  DEFAULT_EXPONENTIAL_RETRIES,
  type SubscriptionGroupConfig,
} from '../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  type DecodedRecord,
  decodeRecord,
  Failure,
  fitErrorText,
  isDerivedTopic,
  messagesIn,
  ORIGIN_PROPERTIES,
  offsetMessageId,
  PERMISSION,
  PROPERTY,
  PropertyList,
  parseProperties,
  popRetryTopicV1,
  retryTopic,
  UNIT_SUBSCRIPTION,
} from '../../../protocol/mod.ts';
import type { Random } from '../../../runtime/mod.ts';
import type { RecordStore } from '../../../store/mod.ts';
import type { DeliveryCounts } from '../../clients/delivery-counts.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { SendLimits } from '../../security/limits.ts';
import { type SendQuotas, sentBytes } from '../../security/quotas/send-quotas.ts';
import type { StoreResult } from '../../storing/acknowledgements.ts';
import type { Admission } from '../../storing/admission.ts';
import { reasonOf } from '../../storing/append-failures.ts';
import type { Intake } from '../../storing/intake.ts';
import type { NamedMessages } from '../../storing/named-messages.ts';
import { findNamedMessage, storeFitted } from '../../storing/store-message.ts';
import type { Target } from '../../storing/waiting.ts';
import type { SavedTables } from '../../tables/files/metadata.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import { createForGroup } from '../../tables/topics/automatic-topics.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { DelayTopic } from '../delays/delay-topic.ts';
import type { TimerTopic } from '../timers/timer-topic.ts';
import { countDeadLetter, deadLettersOf, requireGroup, retriesMax } from './dead-letters.ts';

type Table = typeof brokerRequests;
type Name = 'CONSUMER_SEND_MSG_BACK';
type SendBack = Request<Table, Name>;

export interface SendBackParts {
  readonly config: BrokerConfig;
  readonly random: Random;
  readonly store: RecordStore;
  readonly namedMessages: NamedMessages;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly metadata: SavedTables;
  readonly metrics: BrokerMeter;
  readonly admission: Pick<Admission, 'requireOnline' | 'requireReplicas'>;
  /** Tells which POP groups own a retry topic. Implemented in `pop/`. */
  readonly retryOwners: {
    of(retries: string): readonly string[];
    isOnlyOwner(retries: string, group: string): boolean;
  };
  /** Whether `id` names a different message, lost in a failover, that had the same log offset. */
  readonly lostOffsets: { isOtherMessage(message: DecodedRecord, id?: string): boolean };
  readonly quotas: SendQuotas;
  readonly limits: SendLimits;
  readonly intake: Intake;
  readonly delayTopic: DelayTopic;
  readonly timerTopic: TimerTopic;
  readonly delivered: Pick<DeliveryCounts, 'returned'>;
}

interface Delay {
  readonly delayLevel: number;
  /** If this is set, the copy is a timed message with this delay, and uses no delay level. */
  readonly delayMs?: number;
}

interface Copy extends Delay {
  readonly group: string;
  readonly reconsumeTimes: number;
  /** The handler's error, for a dead letter. */
  readonly error: string | undefined;
}

interface Appended {
  readonly isDead: boolean;
  readonly topic: string;
  readonly firstTopic: string;
}

type Outcome = Appended | 'noCopy' | 'unsavedTopic';

/** Delay level of a message's first retry; each further retry uses the next level. */
const FIRST_LEVEL = 3;

export function sendBackHandlers(parts: SendBackParts): Pick<Handlers<Table>, Name> {
  return {
    CONSUMER_SEND_MSG_BACK: async (request): Promise<Answer<Table, Name>> => {
      await sendBack(parts, request, request.connection.userName);
      return {};
    },
  };
}

/** Resolves when the copy is stored safely. No message is kept in memory during the wait. */
function sendBack(parts: SendBackParts, request: SendBack, userName: string): Promise<void> | void {
  return parts.namedMessages.run<void>(request, request.header.offset, (archived) => {
    parts.admission.requireOnline();
    return finish(parts, request, userName, appendCopy(parts, request, userName, archived));
  });
}

async function finish(
  parts: SendBackParts,
  request: SendBack,
  userName: string,
  outcome: Outcome,
): Promise<void> {
  // The topic must be on disk before its first message is stored.
  if (outcome === 'unsavedTopic') {
    await parts.metadata.saved();
    return request.connection.goOn(true, () => sendBack(parts, request, userName));
  }
  if (outcome === 'noCopy') return;
  const result = await new Promise<StoreResult>((onResult) => parts.intake.whenStored(onResult));
  if (result !== 'stored') throw new Failure('InternalError', `the message is ${result}`);
  const { group, originTopic = outcome.topic } = request.header;
  parts.delivered.returned(outcome.firstTopic, group);
  if (outcome.isDead) countDeadLetter(parts.metrics, group, originTopic);
}

/** Runs all checks in RocketMQ's order, and appends the copy. */
function appendCopy(
  parts: SendBackParts,
  { header, command }: SendBack,
  userName: string,
  archived: Buffer | undefined,
): Outcome {
  const { config, quotas, random, store, topics } = parts;
  const group = requireGroup(parts.groups, header.group);
  // A read-only broker accepts dead letters. Otherwise a POP group could not finish its messages.
  if ((config.brokerPermission & PERMISSION.write) === 0 && header.delayLevel >= 0) {
    const remark = `the broker[${config.brokerIP1}] sending message is forbidden`;
    throw new Failure('NoPermission', remark);
  }
  if (group.retryQueueNums <= 0) return withoutCopy(header);
  const retries = requireRetryTopic(topics, header, group.retryQueueNums);
  const record = findRecord(store, header, archived);
  // No retry is needed: compaction replaced the message, and the consumer gets the newer one.
  if (record === 'replaced') return 'noCopy';
  const message = requireMessage(parts, record, header);
  const timesMax = retriesMax(group, command, header.maxReconsumeTimes);
  const { isDead, ...counted } = judge(header, message.reconsumeTimes, timesMax);
  const target = isDead
    ? { topic: deadLettersOf(topics, header.group), queueId: 0 }
    : { topic: retries, queueId: random.below(group.retryQueueNums) };
  if (!target.topic.isSaved) return 'unsavedTopic';
  const delay = isDead
    ? { delayLevel: 0 }
    : delayOf(config, group, header.delayLevel, message.reconsumeTimes);
  requireOwner(parts, target.topic.name, header.group);
  // A refusal loses nothing: the consumer keeps the message and tries again.
  requireReplicas(parts);
  quotas.requireCredit(target.topic, userName);
  const firstTopic = storeCopy(parts, message, target, {
    ...delay,
    ...counted,
    group: header.group,
  });
  quotas.count(
    target.topic,
    userName,
    1,
    sentBytes(message.body.length, message.properties.length),
  );
  return { isDead, topic: message.topic, firstTopic };
}

/** A group without retry queues drops its failed messages. One that has not failed stays with the consumer. */
function withoutCopy({ group, suspend }: SendBack['header']): 'noCopy' {
  if (suspend !== true) return 'noCopy';
  throw new Failure(
    'IllegalOperation',
    `Cannot take the message back: ${group} has no retry queues`,
  );
}

function judge({ delayLevel, error, suspend }: SendBack['header'], retries: number, max: number) {
  if (suspend === true) return { isDead: false, reconsumeTimes: retries, error: undefined };
  const isDead = retries >= max || delayLevel < 0;
  return { isDead, reconsumeTimes: retries + 1, error: isDead ? error : undefined };
}

/**
 * Stores no copy that cannot be confirmed. The consumer would keep its message and hand it back again,
 * and would do the same with each copy, so the copies would multiply.
 */
function requireReplicas({ admission, intake }: SendBackParts): void {
  admission.requireReplicas();
  if (!intake.lacksSlaves) return;
  throw new Failure('NotReady', 'Cannot take the message back: too few slaves are in sync');
}

function requireMessage(
  { lostOffsets }: SendBackParts,
  record: DecodedRecord | undefined,
  { offset, originMsgId }: SendBack['header'],
): DecodedRecord {
  const message = record && messageIn(record, originMsgId);
  if (message !== undefined && !lostOffsets.isOtherMessage(message, originMsgId)) return message;
  throw new Failure('InternalError', `look message by offset failed, ${offset}`);
}

function findRecord(
  store: SendBackParts['store'],
  header: SendBack['header'],
  archived: Buffer | undefined,
) {
  if (archived !== undefined) return decodeRecord(archived);
  return findNamedMessage(store, header.offset) ?? findKept(store, header);
}

/** Finds a compacted topic's message that has left the log. The request must name the topic. */
function findKept(
  store: SendBackParts['store'],
  { group, offset, originTopic = '' }: SendBack['header'],
): DecodedRecord | 'replaced' | undefined {
  // The topic name must have the group's namespace. The Java client omits the namespace, so the name
  // that it sends could mean another topic.
  if (!originTopic.startsWith(group.slice(0, group.indexOf('%') + 1))) return undefined;
  const found = store.findKept(originTopic, offset);
  return typeof found === 'object' ? decodeRecord(found) : found;
}

/** Uses the level that the consumer asks for, else the group's retry policy, else the default levels. */
function delayOf(
  config: BrokerConfig,
  group: SubscriptionGroupConfig,
  askedLevel: number,
  retries: number,
): Delay {
  if (askedLevel !== 0) return { delayLevel: askedLevel };
  const usesPolicy = config.applyGroupRetryPolicy && config.timerWheelEnable;
  const delayMs = usesPolicy ? retryDelayMs(group.groupRetryPolicy, retries) : undefined;
  if (delayMs === undefined) return { delayLevel: FIRST_LEVEL + retries };
  return { delayLevel: 0, delayMs: Math.min(delayMs, config.timerMaxDelaySec * 1000) };
}

function messageIn(record: DecodedRecord, key: string | undefined): DecodedRecord | undefined {
  const messages = messagesIn(record);
  if (messages.length === 1) return messages[0];
  return messages.find(
    ({ properties }) => parseProperties(properties).get(PROPERTY.UNIQUE_KEY) === key,
  );
}

/** Stores the copy. Returns the topic to which the message was first sent. */
function storeCopy(
  parts: SendBackParts,
  message: DecodedRecord,
  target: Target,
  { delayLevel, delayMs, error, group, reconsumeTimes }: Copy,
): string {
  const { config, delayTopic, intake, timerTopic } = parts;
  const properties = propertiesOf(parts, message, group).set(PROPERTY.DELAY, String(delayLevel));
  const errorText = fitErrorText(error ?? '');
  if (errorText === '') properties.delete(PROPERTY.ERROR);
  else properties.set(PROPERTY.ERROR, errorText);
  const list = PropertyList.of(properties);
  const timed = delayMs === undefined ? undefined : timerTopic.routeAfter(delayMs, target, list);
  const destination = timed ?? delayTopic.route(target, list);
  parts.limits.require(target.topic, destination.topic, list, '');
  parts.limits.reserve(target.topic, destination.topic, list, message.body.length);
  const status = storeFitted(intake, {
    ...message,
    ...destination,
    reconsumeTimes,
    preparedTransactionOffset: 0,
    originalOffset: message.logOffset,
    purpose: 'retry',
  });
  if (status !== 'stored') throw new Failure('InternalError', reasonOf(status, config));
  intake.spans?.copied({ group });
  return properties.get(PROPERTY.RETRY_TOPIC) ?? message.topic;
}

function requireRetryTopic(
  topics: Topics,
  { group, unitMode }: SendBack['header'],
  queues: number,
) {
  const unitFlag = unitMode === true ? UNIT_SUBSCRIPTION : 0;
  const topic = createForGroup(topics, retryTopic(group), queues, unitFlag);
  if (topic.may(PERMISSION.write)) return topic;
  throw new Failure('NoPermission', `the topic[${topic.name}] sending message is forbidden`);
}

/**
 * Throws if the retry topic belongs to other groups. A POP group may have taken the same topic name
 * while access rules were off, or under an earlier version of Gantry.
 */
function requireOwner({ config, retryOwners }: SendBackParts, topic: string, group: string): void {
  const owners = config.authorizationEnabled ? retryOwners.of(topic) : [];
  if (owners.length === 0 || owners.includes(group)) return;
  throw new Failure(
    'NoPermission',
    `Cannot retry the message: ${topic} has the retries of a POP group. Delete that topic when they are consumed`,
  );
}

/** The properties of the copy: those of the message, plus its original topic and message id. */
function propertiesOf(
  { retryOwners }: SendBackParts,
  message: DecodedRecord,
  group: string,
): Map<string, string> {
  const properties = parseProperties(message.properties).set(PROPERTY.WAIT, 'false');
  if (!isDerivedTopic(message.topic)) for (const name of ORIGIN_PROPERTIES) properties.delete(name);
  // A dead letter that fails in another group becomes a letter of its own.
  properties.delete(PROPERTY.FIRST_LETTER);
  const origin = properties.get(PROPERTY.ORIGIN_MESSAGE_ID) ?? '';
  if (origin.trim() === '') {
    const id = offsetMessageId(message.storeHost, message.logOffset);
    properties.set(PROPERTY.ORIGIN_MESSAGE_ID, id);
  }
  const from = properties.get(PROPERTY.RETRY_TOPIC) ?? message.topic;
  // If the retry topic has other owners, mark the origin as unchecked. A resend derives the original
  // topic from the retry topic's name, which is reliable only if this group is the only owner.
  if (from.startsWith(popRetryTopicV1(group, '')) && !retryOwners.isOnlyOwner(from, group)) {
    properties.set(PROPERTY.ORIGIN_UNCHECKED, 'true');
  }
  return properties.set(PROPERTY.RETRY_TOPIC, from);
}

type RetryPolicy = SubscriptionGroupConfig['groupRetryPolicy'];

/**
 * The delay before the next retry, after `retries` retries, as gRPC clients read the group's policy.
 * Undefined if the policy has no delays.
 */
function retryDelayMs(policy: RetryPolicy, retries: number): number | undefined {
  const done = Math.max(0, retries);
  if (policy.type === 'EXPONENTIAL') {
    const { initial, max, multiplier } =
      policy.exponentialRetryPolicy ?? DEFAULT_EXPONENTIAL_RETRIES;
    return initial <= 0 ? 0 : Math.min(max, initial * Math.max(1, multiplier) ** done);
  }
  const delaysMs = policy.customizedRetryPolicy?.next ?? [];
  return delaysMs[done] ?? delaysMs.at(-1);
}
