/**
 * The fast path, which nearly every message takes: from the frame's bytes directly into the log,
 * without creating a string or an object.
 *
 * It either stores and acknowledges a message exactly as `send.ts` would, or does nothing and returns
 * false. So it accepts only simple cases: a single message, an existing topic without special features,
 * an existing queue, and no possible repeat of another send. A property test checks that both
 * paths behave alike.
 *
 * Delayed, transactional and priority messages take this path too, but allocate a few small objects.
 */

import type { FastHandler, ServerConnection } from '../../network/remoting/mod.ts';
import {
  ANY_QUEUE_FIELD,
  Failure,
  FOLLOWER_FIELD,
  HALF_TOPIC,
  type HeaderScan,
  IN_DOUBT_FIELD,
  KEY_HASH_FIELD,
  ONEWAY_FLAG,
  PROPERTY,
  type PropertyList,
  parseDecimal,
  REPEAT_FIELD,
  SENT_PROPERTIES_BYTES_MAX,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import type { Append, RetentionStore } from '../../store/mod.ts';
import type { Producers } from '../clients/producers.ts';
import type { SendLimits } from '../security/limits.ts';
import { type SendQuotas, sentBytes } from '../security/quotas/send-quotas.ts';
import type { Admission } from '../storing/admission.ts';
import type { Intake } from '../storing/intake.ts';
import type { SendAnswer } from '../storing/send-answer.ts';
import type { Destination } from '../storing/waiting.ts';
import { type KeyPlacement, REFUSED } from '../tables/topics/key-placement.ts';
import type { Topic } from '../tables/topics/topic.ts';
import {
  type AddedProperties,
  type BornHosts,
  UNIQUE_KEY_BYTES,
  type UniqueKeys,
} from './additions.ts';
import { type DestinationParts, destinationOf, recallHandleOf } from './destination.ts';
import type { Duplicates } from './idempotence/duplicates.ts';
import { featureProperties } from './reserved-properties.ts';
import type { TimedDestination } from './timers/timer-topic.ts';
import { isHalf } from './transactions/half-topic.ts';

const letter = (name: string): number => name.charCodeAt(0);
const PRODUCER_GROUP = letter('a');
const TOPIC = letter('b');
const DEFAULT_TOPIC = letter('c');
const DEFAULT_QUEUES = letter('d');
const QUEUE_ID = letter('e');
const SYS_FLAGS = letter('f');
const BORN_TIMESTAMP = letter('g');
const FLAG = letter('h');
const PROPERTIES = letter('i');
const RECONSUME_TIMES = letter('j');
const RECONSUME_TIMES_MAX = letter('l');
const BATCH = letter('m');
const IN_DOUBT = letter(IN_DOUBT_FIELD);
const REPEAT = letter(REPEAT_FIELD);
const FOLLOWER = letter(FOLLOWER_FIELD);
const ANY_QUEUE = letter(ANY_QUEUE_FIELD);
const KEY_HASH = letter(KEY_HASH_FIELD);

/** System flags that describe the body or a transaction. The store sets the host bits. */
const KNOWN_FLAGS =
  SYS_FLAG.transactionMask |
  SYS_FLAG.compressed |
  SYS_FLAG.multiTags |
  SYS_FLAG.compressionMask |
  SYS_FLAG.bornHostIpv6 |
  SYS_FLAG.storeHostIpv6;

const F = letter('f');
const UPPER_F = letter('F');

export interface SendParts extends DestinationParts {
  readonly store: Pick<RetentionStore, 'retention'>;
  readonly admission: Admission;
  readonly quotas: SendQuotas;
  readonly limits: SendLimits;
  readonly bornHosts: BornHosts;
  readonly producers: Producers;
  readonly intake: Intake;
  readonly uniqueKeys: UniqueKeys;
  readonly duplicates: Duplicates;
  readonly answer: SendAnswer;
  readonly addedProperties: AddedProperties;
}

export function fastSend(parts: SendParts): FastHandler {
  const { intake, quotas } = parts;
  const { input, output } = intake;
  const { properties } = output;
  return (scan, buffer, connection) => {
    if (isCalledBatch(scan, buffer)) return false;
    const topic = readPlainSend(parts, scan, buffer, connection);
    if (topic === undefined) return false;
    input.extraProperties = parts.addedProperties.bytes;
    input.scansExtraProperties = false;
    input.reserved = featureProperties;
    const isTransactional = (input.sysFlag & SYS_FLAG.transactionMask) !== 0;
    const status =
      isTransactional || topic.isLite ? readProperties(input, properties) : intake.append(topic);
    if (status === 'reserved') {
      const destination = appendElsewhere(parts, topic, properties, connection);
      if (destination === undefined) return false;
      const handle =
        'outMs' in destination
          ? recallHandleOf(parts, topic, destination.outMs, output.uniqueKeyText)
          : undefined;
      acknowledge(parts, scan, connection, handle);
    } else if (status === 'stored' && keepIfNew(parts, topic)) {
      acknowledge(parts, scan, connection);
    } else return false;
    const bytes = sentBytes(
      scan.bodyEnd - scan.bodyStart,
      input.propertiesEnd - input.propertiesStart,
    );
    quotas.count(topic, connection.userName, 1, bytes);
    return true;
  };
}

/** Fills the intake's input from the frame. Returns the topic; undefined if the slow path is needed. */
export function readPlainSend(
  parts: SendParts,
  scan: HeaderScan,
  buffer: Buffer,
  connection: ServerConnection,
): Topic | undefined {
  const { intake } = parts;
  const { input } = intake;
  intake.makeRoom();
  if (!parts.admission.isOpen || !isPlainRequest(scan, buffer)) return undefined;
  const topic = parts.topics.findBytes(buffer, scan.start(TOPIC), scan.end(TOPIC));
  if (topic?.isPlain !== true) return undefined;
  if (topic.isIdempotent && scan.field(IN_DOUBT) >= 0) return undefined;
  if (!parts.quotas.hasCredit(topic, connection.userName)) return undefined;
  if (!fillNumbers(input, scan, buffer, topic.queuesMax)) return undefined;
  const { placement } = topic;
  const isPlaced = placement ? placeByKey(input, scan, buffer, placement) : isNoted(scan, topic);
  if (!isPlaced) return undefined;
  input.topic = topic.stored;
  fillBytes(input, scan, buffer);
  if (input.propertiesEnd - input.propertiesStart > SENT_PROPERTIES_BYTES_MAX) return undefined;
  parts.bornHosts.fill(input, connection);
  offerUniqueKey(input, parts.uniqueKeys);
  return topic;
}

/** Undoes the append and returns false if the message may have been stored before. */
export function keepIfNew({ intake, duplicates }: SendParts, topic: Topic): boolean {
  const { output } = intake;
  const isIdempotent = topic.isIdempotent || output.isIdempotent;
  const mayBeStored = isIdempotent
    ? duplicates.mayHave(topic, output)
    : duplicates.mayBeOvertaken(topic, output);
  if (!mayBeStored) return true;
  intake.undo(topic);
  return false;
}

function acknowledge(
  { intake, uniqueKeys }: SendParts,
  scan: HeaderScan,
  connection: ServerConnection,
  recallHandle?: string,
): void {
  const { output } = intake;
  uniqueKeys.takeIfUsed(output.uniqueKey, output.uniqueKeyStart, output.uniqueKeyEnd);
  if ((scan.flag & ONEWAY_FLAG) === 0) {
    intake.acknowledge(connection, scan.opaque, scan.serialization === 'ROCKETMQ', recallHandle);
  }
}

/** Parses the input's properties. Always returns the append status 'reserved'. */
function readProperties(input: Append, properties: PropertyList): 'reserved' {
  const { propertiesStart: start, propertiesEnd: end } = input;
  if (input.arePropertiesEscaped) properties.readEscaped(input.properties, start, end);
  else properties.read(input.properties, start, end);
  return 'reserved';
}

/** Stores the message in the topic and queue that its properties select; undefined if not stored. */
function appendElsewhere(
  parts: SendParts,
  topic: Topic,
  properties: PropertyList,
  connection: ServerConnection,
): Destination | TimedDestination | undefined {
  const { input } = parts.intake;
  const { queueId } = input;
  const { userName } = connection;
  if (properties.has(PROPERTY.SENDER_TENANT)) return undefined;
  if (userName !== '' && isHalf(properties, input.reconsumeTimes)) {
    parts.producers.owners.mark(properties, userName);
  }
  const destination = findDestination(parts, topic, properties);
  if (destination === undefined) return undefined;
  if (!destination.topic.isSaved || destination.topic.waitingSends > 0) return undefined;
  if (parts.limits.take(topic, destination.topic, properties, connection.userName)) {
    return undefined;
  }
  input.topic = destination.topic.stored;
  input.queueId = destination.queueId;
  input.sysFlag &= ~SYS_FLAG.transactionMask;
  input.properties = destination.properties;
  input.propertiesStart = 0;
  input.propertiesEnd = destination.properties.length;
  input.arePropertiesEscaped = false;
  input.reserved = undefined;
  if (parts.intake.append(destination.topic) !== 'stored') return undefined;
  const bytes = input.bodyEnd - input.bodyStart + destination.properties.length;
  parts.limits.reserve(topic, destination.topic, properties, bytes);
  if (destination.topic.name === HALF_TOPIC) {
    parts.producers.noteTransaction(connection, topic.name);
  }
  // The answer names the message's real queue.
  if (destination.topic !== topic) input.queueId = queueId;
  return destination;
}

/** Returns undefined if the slow path must look for a duplicate, or explain a refusal. */
function findDestination(
  parts: SendParts,
  topic: Topic,
  properties: PropertyList,
): Destination | TimedDestination | undefined {
  const { input } = parts.intake;
  if (mayBeDuplicate(parts, topic, properties)) return undefined;
  // Leave light queues to the slow path, because only the slow path checks access to them.
  const mayNeedAccess = parts.config.authorizationEnabled && !properties.has(PROPERTY.LITE_TOPIC);
  if (mayNeedAccess && properties.has(PROPERTY.INNER_MULTI_DISPATCH)) return undefined;
  // Leave a possible refusal to the slow path. Otherwise the refusal would be counted twice.
  if (properties.has(PROPERTY.TRANSACTION) && parts.transactions.isNearlyFull) return undefined;
  try {
    return destinationOf(parts, { topic, queueId: input.queueId }, properties, input);
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
}

function mayBeDuplicate(
  { duplicates }: SendParts,
  topic: Topic,
  properties: PropertyList,
): boolean {
  if (topic.isIdempotent || properties.has(PROPERTY.IDEMPOTENT)) return true;
  if (!duplicates.awaitsFirstTries) return false;
  return duplicates.isKeyOvertaken(topic, properties.get(PROPERTY.UNIQUE_KEY) ?? '');
}

/** Whether all required fields are present and no field needs the slow path. */
function isPlainRequest(scan: HeaderScan, buffer: Buffer): boolean {
  if (scan.field(PRODUCER_GROUP) < 0 || scan.field(DEFAULT_TOPIC) < 0) return false;
  if (scan.field(RECONSUME_TIMES_MAX) >= 0 || scan.bodyStart === scan.bodyEnd) return false;
  return scan.field(REPEAT) < 0 && isInt32(valueOf(scan, buffer, DEFAULT_QUEUES));
}

function isCalledBatch(scan: HeaderScan, buffer: Buffer): boolean {
  const batch = scan.start(BATCH);
  if (batch < 0 || batch === scan.end(BATCH)) return false;
  const first = buffer[batch];
  return first !== F && first !== UPPER_F;
}

function fillNumbers(input: Append, scan: HeaderScan, buffer: Buffer, queuesMax: number): boolean {
  const queueId = valueOf(scan, buffer, QUEUE_ID);
  const sysFlag = valueOf(scan, buffer, SYS_FLAGS);
  const bornTimestamp = valueOf(scan, buffer, BORN_TIMESTAMP);
  const flag = valueOf(scan, buffer, FLAG);
  // The condition is negated, so that NaN is refused too.
  if (!(queueId >= 0 && queueId < queuesMax)) return false;
  if (!isInt32(sysFlag) || (sysFlag & ~KNOWN_FLAGS) !== 0) return false;
  if (Number.isNaN(bornTimestamp) || !isInt32(flag)) return false;
  const times = scan.start(RECONSUME_TIMES);
  const hasTimes = times >= 0 && times < scan.end(RECONSUME_TIMES);
  const reconsumeTimes = hasTimes ? valueOf(scan, buffer, RECONSUME_TIMES) : 0;
  if (!isInt32(reconsumeTimes)) return false;
  input.queueId = queueId;
  input.sysFlag = sysFlag;
  input.bornTimestamp = bornTimestamp;
  input.flag = flag;
  input.reconsumeTimes = reconsumeTimes;
  input.preparedTransactionOffset = 0;
  return true;
}

/** Returns false if the slow path may have to refuse the message. */
function placeByKey(input: Append, scan: HeaderScan, buffer: Buffer, keys: KeyPlacement): boolean {
  if (scan.field(KEY_HASH) < 0) {
    if (scan.field(ANY_QUEUE) >= 0) return false;
    keys.noteUnplaced();
    return true;
  }
  const keyHash = valueOf(scan, buffer, KEY_HASH);
  if (keyHash !== keyHash >>> 0) return false;
  const queueId = keys.findQueue(keyHash, scan.field(FOLLOWER) >= 0);
  if (queueId >= 0) input.queueId = queueId;
  return queueId !== REFUSED;
}

/** For a topic without a layout. Returns false if the slow path must note that it gets keys. */
function isNoted(scan: HeaderScan, topic: Topic): boolean {
  if (scan.field(KEY_HASH) < 0) return true;
  topic.hasNewKeyedSend = true;
  return topic.config.hasKeyedSends === true;
}

function fillBytes(input: Append, scan: HeaderScan, buffer: Buffer): void {
  input.body = buffer;
  input.bodyStart = scan.bodyStart;
  input.bodyEnd = scan.bodyEnd;
  const field = scan.field(PROPERTIES);
  input.properties = buffer;
  input.propertiesStart = field < 0 ? 0 : scan.valueStart(field);
  input.propertiesEnd = field < 0 ? 0 : scan.valueEnd(field);
  input.arePropertiesEscaped = field >= 0 && scan.escaped[field] === 1;
}

export function offerUniqueKey(input: Append, { next }: UniqueKeys): void {
  input.missingUniqueKey = next;
  input.missingUniqueKeyStart = 0;
  input.missingUniqueKeyEnd = UNIQUE_KEY_BYTES;
}

function valueOf(scan: HeaderScan, buffer: Buffer, key: number): number {
  const field = scan.field(key);
  if (field < 0) return Number.NaN;
  return parseDecimal(buffer, scan.valueStart(field), scan.valueEnd(field));
}

function isInt32(value: number): boolean {
  return value === (value | 0);
}
