/**
 * The slow path of sending, with all features: every check in RocketMQ's order with its codes,
 * automatic creation of topics, retries and dead letters, and batches. Simple messages take the
 * fast path in `fast-send.ts` and never get here.
 */

import { type Answer, type Handlers, NO_ANSWER } from '../../network/remoting/mod.ts';
import {
  type brokerRequests,
  countBatch,
  Failure,
  HALF_TOPIC,
  isDeadLetterTopic,
  isOneway,
  isOpenToProducers,
  isRetryTopic,
  PERMISSION,
  PROPERTY,
  PropertyList,
  parseProperties,
  requireTopicName,
  retryTopic,
  SYS_FLAG,
  UNIT_SUBSCRIPTION,
} from '../../protocol/mod.ts';
import { DiskError, formatAddress } from '../../runtime/mod.ts';
import { sentBytes } from '../security/quotas/send-quotas.ts';
import { FAQ, requireSent } from '../storing/append-failures.ts';
import { requireNoStandby } from '../storing/role.ts';
import type { Destination, Target } from '../storing/waiting.ts';
import { createForGroup, createForSend } from '../tables/topics/automatic-topics.ts';
import { requireNoLightName } from '../tables/topics/light-name.ts';
import type { Topic } from '../tables/topics/topic.ts';
import { destinationOf, recallHandleOf } from './destination.ts';
import { answerDuplicate } from './idempotence/duplicate-answer.ts';
import { requireNoForeignRepeat } from './idempotence/duplicates.ts';
import { findKeyTarget, noteIfWaiting, noteKeyedSend, requireKeyHere } from './key-target.ts';
import { requireNoBatch, STRIPPED } from './reserved-properties.ts';
import {
  countDeadLetter,
  deadLettersOf,
  requireGroup,
  retriesMax,
} from './retries/dead-letters.ts';
import { sendBatch } from './send-batch.ts';
import {
  fillRequest,
  type SendName,
  type SendRequest,
  type SignedSend,
  type SlowSendParts,
  takeUniqueKey,
} from './send-request.ts';
import { logicalTarget, reportedOffset, type SendTarget } from './send-target.ts';
import { fitHandedBack, requireKey, requirePropertyRoom } from './sent-properties.ts';
import type { TimedDestination } from './timers/timer-topic.ts';
import { isHalf } from './transactions/half-topic.ts';

type Table = typeof brokerRequests;

/** System flags of topics created by clients in unit mode. */
const UNIT = 1;

/** A request with a larger body counts as costly, because it may be a batch of hundreds of messages. */
const CHEAP_BYTES_MAX = 32_768;

/** All sends share this list. A send finishes with it before the next send is read. */
const sentProperties = new PropertyList();

export function sendHandlers(parts: SlowSendParts): Pick<Handlers<Table>, SendName> {
  const sendWithinQuota = (request: SendRequest) =>
    send(parts, { ...request, userName: request.connection.userName });
  const { spans } = parts.intake;
  const handler = spans === undefined ? sendWithinQuota : spans.withRefusals(sendWithinQuota);
  return { SEND_MESSAGE: handler, SEND_MESSAGE_V2: handler, SEND_BATCH_MESSAGE: handler };
}

function isCalledBatch({ header, name }: SendRequest): boolean {
  return header.batch === true || name === 'SEND_BATCH_MESSAGE';
}

/** Stores the message of the request; it is answered when it is stored safely. */
function send(
  parts: SlowSendParts,
  request: SignedSend,
  hasWaited = false,
): Answer<Table, SendName> | Promise<Answer<Table, SendName>> {
  const { body, header, userName } = request;
  // Check again after each wait, because the quota must be checked and charged in one step.
  const named = parts.topics.find(header.topic) ?? { name: header.topic, quota: undefined };
  parts.quotas.requireCredit(named, userName);
  parts.intake.makeRoom();
  const { hold } = parts.admission;
  if (hold !== undefined) {
    return hold.then(() => {
      // Refuse now instead of waiting for replicas again. The client needs time to try another group.
      parts.admission.requireReplicas();
      return sendAfterWait(parts, request, hasWaited);
    });
  }
  const byKey = findKeyTarget(parts.topics.find(header.topic), request, isCalledBatch(request));
  const topic =
    byKey === undefined ? requireTopic(parts, request) : requireOpen(parts, byKey.topic);
  requireNoForeignRepeat(topic, request.command.fields);
  if (mustWait(topic, hasWaited)) return sendLater(parts, request, topic);
  const isBatch = isCalledBatch(request) || isWholeBatch(request, topic);
  requireNoTransactionalBatch(request, isBatch);
  const target = byKey ?? targetOf(parts, request, topic);
  if (isBatch) sendBatch(parts, request, target);
  else {
    const destination = route(parts, request, target);
    if (mustWait(destination.topic, hasWaited)) return sendLater(parts, request, destination.topic);
    sendOne(parts, request, target, destination);
  }
  const messages = isBatch ? countBatch(body) : 1;
  const bytes = sentBytes(body.length, Buffer.byteLength(header.properties ?? ''), messages);
  parts.quotas.count(topic, userName, messages, bytes);
  noteKeyedSend(parts.topics, topic, request);
  return NO_ANSWER;
}

function requireNoTransactionalBatch({ header }: SendRequest, isBatch: boolean): void {
  if (!isBatch || (header.sysFlag & SYS_FLAG.transactionMask) === 0) return;
  throw new Failure('IllegalMessage', 'Cannot store the message: a batch cannot be transactional');
}

function isWholeBatch({ header }: SendRequest, topic: Topic): boolean {
  if ((header.sysFlag & SYS_FLAG.innerBatch) === 0) return false;
  if (topic.stored.hasBatches) return true;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the message: its flag is that of a batch, and topic ${topic.name} does not have queue.type=BatchCQ`,
  );
}

/** A message also waits if earlier messages wait for its topic, so that it does not overtake them. */
function mustWait(topic: Topic, hasWaited: boolean): boolean {
  return !topic.isSaved || (!hasWaited && (topic.waitingSends > 0 || awaitsLayout(topic)));
}

/** The keys of a new compacted topic may be on other broker groups. Not each sender tries again. */
function awaitsLayout(topic: Topic): boolean {
  return topic.placement?.awaitsLayout === true && topic.isCompacted;
}

/** Waits until the topic is saved, which must happen before its first message is stored. */
async function sendLater(
  parts: SlowSendParts,
  request: SignedSend,
  topic: Topic,
): Promise<Answer<Table, SendName>> {
  topic.waitingSends++;
  try {
    await parts.metadata.saved();
    if (awaitsLayout(topic)) await topic.placement?.whenLaidOut();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const remark = `service not available now: the topic cannot be saved: ${error.message}`;
    throw new Failure('ServiceNotAvailable', remark, { cause: error });
  } finally {
    topic.waitingSends--;
  }
  return sendAfterWait(parts, request, true);
}

function sendAfterWait(
  parts: SlowSendParts,
  request: SignedSend,
  hasWaited: boolean,
): ReturnType<typeof send> {
  return request.connection.goOn(request.body.length > CHEAP_BYTES_MAX, () =>
    send(parts, request, hasWaited),
  );
}

function sendOne(
  parts: SlowSendParts,
  request: SignedSend,
  target: SendTarget,
  destination: Destination | TimedDestination,
): void {
  const { intake } = parts;
  const { body, command, connection } = request;
  // In a compacted topic, an empty body is a tombstone.
  if (body.length === 0 && !target.topic.isCompacted) {
    throw new Failure('IllegalMessage', 'Cannot store the message: it has no body');
  }
  const { topic } = target;
  if (answerIfDuplicate(parts, request, topic, destination)) return;
  requireKeyHere(target);
  parts.limits.require(topic, destination.topic, sentProperties, request.userName);
  fillRequest(parts, request, destination);
  fitHandedBack(topic.name, intake.input);
  requireSent(intake.append(destination.topic), parts);
  const bytes = body.length + destination.properties.length;
  parts.limits.reserve(topic, destination.topic, sentProperties, bytes);
  takeUniqueKey(parts);
  noteIfWaiting(topic, destination.topic);
  if (destination.topic.name === HALF_TOPIC) {
    parts.producers.noteTransaction(connection, topic.name);
  }
  const isDead = isRetryTopic(topic.name) && isDeadLetterTopic(destination.topic.name);
  if (isDead) countDeadLetter(parts.metrics, groupOf(topic), topic.name);
  if (isOneway(command)) return;
  // The answer names the message's real queue, even if the message first waits in the delay topic.
  const isInOwnQueue = destination.topic === topic && target.part === undefined;
  if (!isInOwnQueue) intake.input.queueId = target.reportedQueueId;
  intake.output.queueOffset = reportedOffset(target, intake.output.queueOffset);
  const isRecallable = 'outMs' in destination && !isRetryTopic(topic.name);
  const handle = isRecallable
    ? recallHandleOf(parts, topic, destination.outMs, intake.output.uniqueKeyText)
    : undefined;
  intake.acknowledge(connection, command.opaque, command.serialization === 'ROCKETMQ', handle);
}

/** If the message was stored before, sends the earlier answer again and returns true. */
function answerIfDuplicate(
  parts: SlowSendParts,
  request: SendRequest,
  topic: Topic,
  destination: Destination | TimedDestination,
): boolean {
  const { body, command, connection, header } = request;
  const text = header.properties ?? '';
  if (!parts.duplicates.mayFind(topic, text, command.fields)) return false;
  const properties = parseProperties(text);
  const messages = [{ flag: header.flag, body, properties }];
  const stored = parts.duplicates.find({ topic, storedIn: destination.topic, messages, request });
  const [first] = stored;
  if (first === undefined) return false;
  // Use the delivery time of the first send, even if this repeat asks for a relative delay.
  const outMs = Number(parseProperties(first.properties).get(PROPERTY.TIMER_OUT_MS));
  const key = properties.get(PROPERTY.UNIQUE_KEY) ?? '';
  const more = 'outMs' in destination && {
    recallHandle: recallHandleOf(parts, topic, outMs, key),
  };
  answerDuplicate(parts, { command, connection, topic, properties, isBatch: false, more }, stored);
  return true;
}

/** The checks for a send that names its queue. Returns the topic, which is created now if allowed. */
export function requireTopic(
  parts: SlowSendParts,
  { header, connection }: Pick<SendRequest, 'header' | 'connection'>,
): Topic {
  const { admission, config, topics } = parts;
  requireNoStandby(parts.role);
  admission.require();
  const known = topics.find(header.topic);
  const mayWrite = (config.brokerPermission & PERMISSION.write) !== 0;
  if (!mayWrite && known?.config.order === true) {
    throw new Failure(
      'NoPermission',
      `the broker[${config.brokerIP1}] sending message is forbidden`,
    );
  }
  requireTopicName(header.topic);
  if (!isOpenToProducers(header.topic)) {
    throw new Failure('NoPermission', `Sending message to topic[${header.topic}] is forbidden.`);
  }
  const topic = known ?? createTopic(parts, header);
  if (topic === undefined) {
    const remark = `topic[${header.topic}] not exist, apply first please!${FAQ}`;
    throw new Failure('TopicNotFound', remark);
  }
  if (topic.mapping === undefined && header.queueId >= topic.queuesMax) {
    const remark = `request queueId[${header.queueId}] is illegal, topic ${topic.name} has ${topic.queuesMax} queues, Producer: ${formatAddress(connection.remote)}`;
    throw new Failure('InvalidParameter', remark);
  }
  if (topic.unsupported !== undefined) {
    throw new Failure('IllegalMessage', `Cannot store the message: ${topic.unsupported}`);
  }
  return topic;
}

/** The checks for a send whose key picks its queue. The layout says whether this group takes it. */
function requireOpen({ admission, role }: SlowSendParts, topic: Topic): Topic {
  requireNoStandby(role);
  admission.require();
  return topic;
}

function createTopic(
  { config, topics }: SlowSendParts,
  header: SendRequest['header'],
): Topic | undefined {
  requireNoLightName(config, header.topic);
  const isRetry = isRetryTopic(header.topic);
  const unitFlag = isRetry ? UNIT_SUBSCRIPTION : UNIT;
  const topicSysFlag = header.unitMode === true ? unitFlag : 0;
  const wanted = {
    topic: header.topic,
    defaultTopic: header.defaultTopic,
    queues: header.defaultTopicQueueNums,
    topicSysFlag,
  };
  const created = createForSend(topics, wanted, config.autoCreateTopicEnable);
  if (created !== undefined || !isRetry) return created;
  topics.requireRoom([[header.topic, 1]], 'administrator');
  return createForGroup(topics, header.topic, 1);
}

/** Like `destinationOf`, but a message without retries left goes to the dead letters. */
function route(
  parts: SlowSendParts,
  request: SignedSend,
  target: Target,
): Destination | TimedDestination {
  const { body, header } = request;
  const { topic } = target;
  const encoded = Buffer.from(header.properties ?? '');
  requirePropertyRoom(topic.name, encoded);
  const properties = sentProperties.read(encoded);
  if (topic.isCompacted) requireKey(topic, properties);
  if (!isRetryTopic(topic.name) || !isDead(parts, request, groupOf(topic))) {
    if (isHalf(properties, header.reconsumeTimes ?? 0)) {
      parts.producers.owners.mark(properties, request.userName);
    }
    const { sysFlag, reconsumeTimes } = header;
    const sent = { sysFlag, reconsumeTimes, body, bodyStart: 0, bodyEnd: body.length };
    return destinationOf(parts, target, properties, sent);
  }
  requireNoBatch(properties);
  properties.set(PROPERTY.DELAY, '-1').delete(STRIPPED);
  const deadLetters = deadLettersOf(parts.topics, groupOf(topic));
  return { topic: deadLetters, queueId: 0, properties: properties.bytes() };
}

function groupOf({ name }: Topic): string {
  return name.slice(retryTopic('').length);
}

function isDead(parts: SlowSendParts, { header, command }: SendRequest, group: string): boolean {
  const timesMax = retriesMax(requireGroup(parts.groups, group), command, header.maxReconsumeTimes);
  // A group with queue locks consumes in order, and its clients have already done all retries.
  return (header.reconsumeTimes ?? 0) > timesMax || parts.locks.holds(group);
}

function targetOf({ random }: SlowSendParts, { header }: SendRequest, topic: Topic): SendTarget {
  const { config, mapping } = topic;
  if (mapping !== undefined) return logicalTarget(topic, mapping, header.queueId, random);
  const queueId =
    header.queueId >= 0 ? header.queueId : random.below(Math.max(1, config.writeQueueNums));
  return { topic, queueId, reportedQueueId: queueId, part: undefined };
}
