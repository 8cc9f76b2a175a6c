/**
 * A batch: several messages for one queue in one request. Each is stored as a separate record, with its
 * own properties followed directly by the batch's properties. A topic for batches stores the batch as a
 * whole (`sendWholeBatch`).
 */
import {
  BatchCursor,
  type BatchItem,
  decodeBatch,
  encodeBatch,
  Failure,
  hasAnyProperty,
  isDeadLetterTopic,
  isOneway,
  isRetryTopic,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  type Properties,
  parseProperties,
  SENT_PROPERTIES_BYTES_MAX,
  WHOLE_BATCH,
} from '../../protocol/mod.ts';
import {
  type AppendStatus,
  BATCH_MESSAGES_MAX,
  type LogOffset,
  queueOffset,
  STAGED_BYTES_MAX,
} from '../../store/mod.ts';
import { requireSent } from '../storing/append-failures.ts';
import { delayLevelOf } from '../storing/delay-levels.ts';
import { RECORD_BYTES_MAX } from '../storing/store-message.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { SendParts } from './fast-send.ts';
import { answerDuplicate, fieldsOfParts } from './idempotence/duplicate-answer.ts';
import { requireKeyHere } from './key-target.ts';
import { asksForLightQueues } from './light-routing.ts';
import {
  featureProperties,
  requireNoBatch,
  STRIPPED,
  withoutProperty,
} from './reserved-properties.ts';
import {
  addedPropertiesOf,
  fillRequest,
  type SignedSend,
  type SlowSendParts,
  TOPIC_BYTES_MAX,
  takeUniqueKey,
} from './send-request.ts';
import { reportedOffset, type SendTarget } from './send-target.ts';
import { requireKey, requirePropertyRoom } from './sent-properties.ts';
import { timeRequest } from './timers/timed-message.ts';

const VALUE_END = 2;

export function sendBatch(parts: SlowSendParts, sent: SignedSend, target: SendTarget): void {
  const request = withoutHandles(sent, parts.config.maxMessageSize);
  const { topic, queueId } = target;
  const { intake, config } = parts;
  const { body, command, connection } = request;
  requireBatchTopic(topic);
  if (body.length > config.maxMessageSize) {
    throw new Failure(
      'UnfitMessage',
      `Cannot store the batch: it has ${body.length} bytes, maxMessageSize is ${config.maxMessageSize}`,
    );
  }
  // Drop the client's count of the messages; only the broker's count is used.
  const shared = closed(
    Buffer.from(withoutProperty(request.header.properties ?? '', PROPERTY.INNER_NUM)),
  );
  const sharedProperties = parseProperties(shared);
  requireBatchable(parts, sharedProperties);
  const mayNameSender =
    parts.limits.mayNameSender(shared) || parts.limits.mayNameSender(request.body);
  const added = addedPropertiesOf(parts, topic.name, request.userName, mayNameSender);
  const extra = Buffer.concat([shared, added]);
  const bytes = requireStorable(parts, new BatchCursor(body), extra, topic);
  const key = sharedProperties.get(PROPERTY.UNIQUE_KEY);
  if (isStoredWhole(topic, key)) {
    sendWholeBatch(parts, request, target, { items: decodeBatch(body), properties: shared, key });
    return;
  }
  const { stored, isWhole } = findStored(parts, request, topic);
  if (isWhole) {
    const duplicate = { command, connection, topic, properties: sharedProperties, isBatch: true };
    answerDuplicate(parts, duplicate, stored);
    return;
  }
  requireKeyHere(target);

  requireRoom(bytes);
  fillRequest(parts, request, { topic, queueId, properties: body });
  intake.beginBatch(bytes);
  intake.input.extraProperties = extra;
  intake.input.scansExtraProperties = shared.length > 0;
  const logOffsets: LogOffset[] = [];
  const item = new BatchCursor(body);
  while (item.count < stored.length) item.next();
  requireSent(appendRest(parts, topic, item, logOffsets), parts);
  if (isOneway(command)) return;
  const firstOffset = reportedOffset(
    target,
    queueOffset(intake.output.queueOffset - logOffsets.length + 1),
  );
  const fields = parts.answer.batchFields({
    logOffsets: stored.map(({ logOffset }) => logOffset).concat(logOffsets),
    queueId: target.reportedQueueId,
    firstOffset,
    key,
  });
  const newOffsets = () => logOffsets.map((_, index) => firstOffset + index);
  intake.acknowledge(connection, command.opaque, command.serialization === 'ROCKETMQ', {
    fields:
      stored.length === 0 ? fields : { ...fields, ...fieldsOfParts(topic, stored, newOffsets()) },
    isBatch: true,
  });
}

/** Appends the message at the cursor `item`. The fields that all messages share must be set already. */
export function appendItem(parts: SendParts, topic: Topic, item: BatchCursor): AppendStatus {
  const { input } = parts.intake;
  input.flag = item.flag;
  input.bodyStart = item.bodyStart;
  input.bodyEnd = item.bodyEnd;
  input.propertiesStart = item.propertiesStart;
  input.propertiesEnd = item.propertiesEnd;
  return parts.intake.append(topic);
}

/** Appends the messages after `item` and fills `logOffsets`. If one fails, removes the whole batch. */
export function appendRest(
  parts: SendParts,
  topic: Topic,
  item: BatchCursor,
  logOffsets: LogOffset[],
): AppendStatus {
  const { intake } = parts;
  let isWhole = false;
  try {
    while (item.next()) {
      const status = appendItem(parts, topic, item);
      if (status !== 'stored') return status;
      takeUniqueKey(parts);
      logOffsets.push(intake.output.logOffset);
    }
    isWhole = true;
    return 'stored';
  } finally {
    if (!isWhole && logOffsets[0] !== undefined) intake.rollBack(logOffsets[0]);
  }
}

/** Returns the messages of the batch that are stored already, and whether these are all. */
function findStored(parts: SlowSendParts, request: SignedSend, topic: Topic) {
  const text = request.header.properties ?? '';
  if (!parts.duplicates.mayFind(topic, text, request.command.fields)) {
    return { stored: [], isWhole: false };
  }
  const shared = parseProperties(text);
  const messages = decodeBatch(request.body).map(({ flag, body, properties }) => {
    return { flag, body, properties: new Map([...parseProperties(properties), ...shared]) };
  });
  const stored = parts.duplicates.find({ topic, storedIn: topic, messages, request });
  return { stored, isWhole: stored.length === messages.length };
}

function requireBatchTopic(topic: Topic): void {
  if (isRetryTopic(topic.name)) {
    throw new Failure('IllegalMessage', `batch request does not support retry group ${topic.name}`);
  }
  // Dead letters need the properties that the broker adds. A batch stored as one record lacks them.
  if (isDeadLetterTopic(topic.name) && topic.stored.hasBatches) {
    throw new Failure('IllegalMessage', 'Cannot store the batch: send dead letters one by one');
  }
  if (topic.bytes.length > TOPIC_BYTES_MAX) {
    throw new Failure('IllegalMessage', `message topic length too long ${topic.bytes.length}`);
  }
}

/** Checks all messages before any is stored. Returns an upper limit of the size of their records. */
export function requireStorable(
  parts: SendParts,
  item: BatchCursor,
  extra: Buffer,
  topic: Topic,
): number {
  let bytes = 0;
  while (item.next()) {
    const { bodyStart, bodyEnd, propertiesStart, propertiesEnd } = item;
    const propertiesBytes = propertiesEnd - propertiesStart + extra.length;
    if (topic.isCompacted) {
      const own = item.buffer.subarray(propertiesStart, propertiesEnd);
      requireKey(topic, parseProperties(Buffer.concat([closed(own), extra])));
    } else if (bodyEnd === bodyStart) {
      throw new Failure(
        'IllegalMessage',
        'Cannot store the batch: one of its messages has no body',
      );
    }
    if (propertiesBytes + 1 > PROPERTIES_BYTES_MAX) {
      throw new Failure(
        'IllegalMessage',
        `Cannot store the batch: properties of a message have ${propertiesBytes} bytes, limit is ${PROPERTIES_BYTES_MAX}`,
      );
    }
    if (propertiesBytes > SENT_PROPERTIES_BYTES_MAX) {
      const own = closed(item.buffer.subarray(propertiesStart, propertiesEnd));
      const shared = extra.subarray(0, extra.length - parts.addedProperties.bytes.length);
      requirePropertyRoom(topic.name, Buffer.concat([own, shared]));
    }
    if (hasAnyProperty(item, propertiesStart, propertiesEnd, featureProperties)) {
      requireBatchable(
        parts,
        parseProperties(item.buffer.subarray(propertiesStart, propertiesEnd)),
      );
    }
    bytes += RECORD_BYTES_MAX + topic.bytes.length + bodyEnd - bodyStart + propertiesBytes;
  }
  if (item.count === 0) throw new Failure('IllegalMessage', 'Cannot store the batch: it is empty');
  return bytes;
}

function requireBatchable(parts: SendParts, properties: Properties): void {
  requireNoBatch(properties);
  // This error makes the fast path leave the batch to `sendBatch`, which removes the property.
  if (properties.has(STRIPPED)) {
    throw new Failure('IllegalMessage', `Cannot store the batch: a message has ${STRIPPED}`);
  }
  if (asksForLightQueues(parts, properties)) {
    throw new Failure(
      'IllegalMessage',
      'Cannot store the batch: send messages for lite topics and light queues one by one',
    );
  }
  if (delayLevelOf(properties) <= 0 && timeRequest(properties) === undefined) return;
  throw new Failure('IllegalMessage', 'Cannot store the batch: a batch cannot be delayed');
}

function requireRoom(bytes: number): void {
  if (bytes <= STAGED_BYTES_MAX) return;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the batch: with all properties it has ${bytes} bytes, limit is ${STAGED_BYTES_MAX}`,
  );
}

/** Whether the batch is stored as one record. As in RocketMQ, that requires a unique key. */
function isStoredWhole(topic: Topic, key: string | undefined): key is string {
  return key !== undefined && topic.stored.hasBatches;
}

/** Removes receipt handles. A body above `bytesMax` will be refused, so it is not decoded. */
function withoutHandles(request: SignedSend, bytesMax: number): SignedSend {
  const { body } = request;
  const header = {
    ...request.header,
    properties: withoutProperty(request.header.properties ?? '', STRIPPED),
  };
  if (body.length > bytesMax || !body.includes(STRIPPED)) return { ...request, header };
  const items = decodeBatch(body).map((item) => ({
    ...item,
    properties: withoutProperty(item.properties, STRIPPED),
  }));
  return { ...request, header, body: encodeBatch(items) };
}

function closed(properties: Buffer): Buffer {
  if (properties.length === 0 || properties.at(-1) === VALUE_END) return properties;
  return Buffer.concat([properties, Buffer.from([VALUE_END])]);
}

interface WholeBatch {
  readonly items: readonly BatchItem[];
  readonly properties: Buffer;
  readonly key: string;
}

/**
 * A batch for a topic with `queue.type=BatchCQ`: stored as one record, with the properties of the
 * batch. Consumers take it apart. All of its messages have queue offsets of their own.
 */
function sendWholeBatch(
  parts: SlowSendParts,
  request: SignedSend,
  target: SendTarget,
  { items, properties, key }: WholeBatch,
): void {
  const { answer, intake } = parts;
  const { body, command, connection, header } = request;
  if (items.length > BATCH_MESSAGES_MAX) {
    throw new Failure(
      'IllegalMessage',
      `Cannot store the batch: it has ${items.length} messages, limit is ${BATCH_MESSAGES_MAX}`,
    );
  }
  const { topic, queueId, reportedQueueId } = target;
  const shared = parseProperties(properties);
  const messages = [{ flag: header.flag, body, properties: shared }];
  const more = { batchUniqId: key };
  const stored = parts.duplicates.find({ topic, storedIn: topic, messages, request });
  if (stored.length > 0) {
    const duplicate = { command, connection, topic, properties: shared, isBatch: true, more };
    answerDuplicate(parts, duplicate, stored);
    return;
  }
  requireKeyHere(target);
  fillRequest(parts, request, { topic, queueId, properties });
  const { input, output } = intake;
  input.sysFlag |= WHOLE_BATCH;
  input.messages = items.length;
  try {
    requireSent(intake.append(topic), parts);
  } finally {
    // Reset the field, because the next message may take the fast path, which does not set it.
    input.messages = 0;
  }
  intake.countBatch(topic, items.length);
  takeUniqueKey(parts);
  if (isOneway(command)) return;
  const logOffsets = [output.logOffset];
  const firstOffset = reportedOffset(target, output.queueOffset);
  const fields = {
    ...answer.batchFields({ logOffsets, queueId: reportedQueueId, firstOffset, key }),
    ...more,
  };
  intake.acknowledge(connection, command.opaque, command.serialization === 'ROCKETMQ', { fields });
}
