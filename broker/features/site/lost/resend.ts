/** Stores resent lost messages on the primary's master, except those that a rule excludes. */
import {
  RESEND_OUTCOMES,
  type ResendOutcome,
  type ResendResult,
} from '../../../../protocol/bodies/mod.ts';
import {
  DELAY_TOPICS,
  decodeRecords,
  Failure,
  HALF_TOPIC,
  HOLDING_TOPICS,
  messagesIn,
  PROPERTY,
  PropertyList,
  TRANSACTION_EXPIRED_TOPIC,
  UNDECIDED_TOPICS,
  WHOLE_BATCH,
} from '../../../../protocol/mod.ts';
import type { DelayTopic } from '../../../send/delays/delay-topic.ts';
import { readTimed } from '../../../send/timers/timed-message.ts';
import type { TimerTopic } from '../../../send/timers/timer-topic.ts';
import type { Transactions } from '../../../send/transactions/transactions.ts';
import type { Admission } from '../../../storing/admission.ts';
import { requirePutOk } from '../../../storing/append-failures.ts';
import type { Intake } from '../../../storing/intake.ts';
import { copyOf, findMessage, storeMessage } from '../../../storing/store-message.ts';
import { type Destination, isTemporary, ownTopic, type Target } from '../../../storing/waiting.ts';
import { newestPart } from '../../../tables/topics/logical-queue.ts';
import type { Topic } from '../../../tables/topics/topic.ts';
import type { Topics } from '../../../tables/topics/topics.ts';
import type { BrokerParts } from '../parts.ts';
import { classify, hasCopies, isCommitted, KINDS, type LostRecord } from './kinds.ts';
import { idOf, KnownMessages, originOf } from './known-messages.ts';

/** Properties that are removed before a resend, because the store sets them. */
const PLACES = [PROPERTY.INNER_NUM, PROPERTY.INNER_BASE, PROPERTY.INNER_MULTI_QUEUE_OFFSET];

export interface ResendParts extends BrokerParts {
  readonly admission: Admission;
  readonly intake: Intake;
  readonly topics: Topics;
  readonly delayTopic: DelayTopic;
  readonly timerTopic: TimerTopic;
  readonly transactions: Transactions;
}

/** Stores the messages, and resolves when they are as safe as normally sent messages. */
export async function storeLost(parts: ResendParts, records: Buffer): Promise<ResendResult> {
  const { config, journal, role, store } = parts;
  if (!role.isMaster) requirePutOk('fenced', config);
  parts.admission.require();
  if (parts.admission.hold !== undefined) requirePutOk('busy', config);
  if (!store.keys.isOn || store.missingFromIndex > 0) {
    const reason = 'the primary needs a complete index, and so messageIndexEnable=true';
    throw new Failure('IllegalOperation', `Cannot store lost messages only once: ${reason}`);
  }
  const known = new KnownMessages(store);
  const counts = new Map<string, number>();
  const problems = new Map<string, string>();
  for (const lost of Array.from(decodeRecords(records), classify)) {
    if (KINDS[lost.kind].pass === 'none') continue;
    const outcome = resend(parts, known, lost);
    if (outcome === 'sent' && !UNDECIDED_TOPICS.includes(lost.record.topic)) known.noteSent(lost);
    counts.set(outcome, (counts.get(outcome) ?? 0) + messagesIn(lost.record).length);
    const { stays, text } = RESEND_OUTCOMES[outcome];
    if (stays) problems.set(lost.topic, text);
  }
  // Check again, because a write that failed meanwhile has dropped its messages.
  if (!store.isWritable) requirePutOk('notWritable', config);
  await journal.safe();
  return { counts, problems };
}

function resend(parts: ResendParts, known: KnownMessages, lost: LostRecord): ResendOutcome {
  const waiting = isCommitted(lost) ? DELAY_TOPICS : HOLDING_TOPICS;
  const places = hasCopies(lost) ? [lost.topic, ...waiting] : [lost.topic];
  if (places.some((name) => known.find(lost, name) !== undefined)) return 'present';
  if (lost.kind === 'timed' && known.isRecalled(lost)) return 'recalled';
  const topic = parts.topics.find(lost.topic);
  if (topic === undefined) return 'noQueue';
  const target = { topic, queueId: lost.queueId };
  if (lost.kind === 'recall') return storeCopy(parts, lost, target);
  if (!hasQueue(topic, lost)) return 'noQueue';
  return (
    commitHere(parts, known, lost) ??
    compareValues(topic, known, lost) ??
    storeCopy(parts, lost, target)
  );
}

/** Whether this group has the message's queue. A static topic's queue may have moved away. */
function hasQueue({ mapping, queuesMax }: Topic, { queueId }: LostRecord): boolean {
  if (mapping === undefined) return queueId >= 0 && queueId < queuesMax;
  const parts = Array.from(mapping.hostedQueues.values(), newestPart);
  return parts.some((part) => part.bname === mapping.bname && part.queueId === queueId);
}

/** Commits the half message on this primary. Undefined if that message is missing or has expired. */
function commitHere(parts: ResendParts, known: KnownMessages, lost: LostRecord) {
  if (!isCommitted(lost)) return undefined;
  const { config, store } = parts;
  const half = findMessage(store, known.find(lost, HALF_TOPIC) ?? -1);
  if (half === undefined) return undefined;
  if (!parts.transactions.isOpen(half)) {
    return known.find(lost, TRANSACTION_EXPIRED_TOPIC) === undefined ? 'rolledBack' : undefined;
  }
  const properties = new PropertyList().read(half.properties);
  if (parts.transactions.end(half, properties, 'commit') !== 'done') requirePutOk('busy', config);
  return 'sent';
}

function compareValues({ isCompacted }: Topic, known: KnownMessages, lost: LostRecord) {
  const isReplaced = isCompacted && known.hasNewerValue(lost);
  if (isReplaced === undefined) return 'mayBeReplaced';
  return isReplaced ? 'replaced' : undefined;
}

function storeCopy(parts: ResendParts, lost: LostRecord, target: Target): ResendOutcome {
  const { record } = lost;
  const isBatch = (record.sysFlag & WHOLE_BATCH) === WHOLE_BATCH;
  if (target.topic.unsupported !== undefined) return 'refused';
  if (isBatch && !target.topic.stored.hasBatches) return 'refused';
  const properties = PropertyList.of(lost.properties).set(PROPERTY.RESENT, originOf(lost));
  if (lost.kind === 'recall') properties.set(PROPERTY.UNIQUE_KEY, idOf(lost));
  for (const name of PLACES) properties.delete(name);
  const copy = copyOf(record, destinationOf(parts, lost, target, properties));
  const status = storeMessage(parts.intake, copy, isBatch ? messagesIn(record).length : 0);
  if (isTemporary(status)) requirePutOk(status, parts.config);
  return status === 'stored' ? 'sent' : 'refused';
}

/** A message keeps its due time. If that time has passed, the message goes to its queue at once. */
function destinationOf(
  { config, delayTopic, runtime, timerTopic, topics }: ResendParts,
  { kind, record }: LostRecord,
  target: Target,
  properties: PropertyList,
): Destination {
  const nowMs = runtime.clock.wallMs();
  const into = (place: Target): Destination => ({ ...place, properties: properties.bytes() });
  if (kind === 'delayed') {
    const leftMs = record.storeTimestamp + delayTopic.delayMs(record.queueId + 1) - nowMs;
    if (leftMs <= 0) return into(target);
    const timed = config.timerWheelEnable && timerTopic.routeAfter(leftMs, target, properties);
    return timed || delayTopic.route(target, properties);
  }
  const timed = kind === 'timed' && readTimed(record, properties, config.timerPrecisionMs);
  if ((timed && timed.dueMs <= nowMs) || record.topic === target.topic.name) return into(target);
  return into({ topic: ownTopic(topics, record.topic), queueId: 0 });
}
