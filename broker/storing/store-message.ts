/**
 * Stores messages that the broker itself creates, such as retries and delayed messages. Each is a
 * changed copy of a message from `findMessage` or a `MessageReader`. All code that stores copies must
 * use this file.
 */
import {
  type DecodedRecord,
  decodeRecord,
  fitProperties,
  MalformedFrame,
  type StoredMessage,
} from '../../protocol/mod.ts';
import type { Append, AppendStatus, LogOffset, RecordStore } from '../../store/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { Intake } from './intake.ts';

/** A message without the values that the store assigns: offsets, store time and store host. */
export interface WholeMessage
  extends Omit<
    StoredMessage,
    'topic' | 'queueOffset' | 'logOffset' | 'storeTimestamp' | 'storeHost'
  > {
  readonly topic: Topic;
  /** These two decide about room on a full disk; see `Append`. */
  readonly originalOffset?: number;
  readonly purpose?: Append['purpose'];
}

/**
 * How many due messages a broker copies in one turn of the event loop: about two milliseconds of
 * work, so that other requests are not delayed.
 */
export const COPIES_PER_TURN = { messages: 512, bytes: 1_048_576 } as const;

/** The copy limit while several tenants are active. It exceeds their sends in an average turn. */
const SHARED_COPIES = 16;

/** This turn's copy limit. It is low while new connections wait, because a turn accepts only one. */
export function copiesOfTurn(intake: Pick<Intake, 'isShared' | 'mustTurnBeShort'>): number {
  if (intake.mustTurnBeShort) return 4;
  return intake.isShared ? SHARED_COPIES : COPIES_PER_TURN.messages;
}

const NOTHING = Buffer.alloc(0);

export function findMessage(store: RecordStore, logOffset: number): DecodedRecord | undefined {
  const record = store.findRecord(logOffset);
  try {
    return record && decodeRecord(record);
  } catch (error) {
    if (error instanceof MalformedFrame) return undefined;
    throw error;
  }
}

/** Like `findMessage`, for a log offset that a client has given. */
export function findNamedMessage(store: RecordStore, logOffset: number): DecodedRecord | undefined {
  const record = findMessage(store, logOffset);
  return record && store.isMessage(record) ? record : undefined;
}

/** Copies the message of `record` to another queue. Lists each field, as a spread is much slower. */
export function copyOf(
  record: DecodedRecord,
  { topic, queueId, properties }: Pick<WholeMessage, 'topic' | 'queueId' | 'properties'>,
  sysFlag: number = record.sysFlag,
  preparedTransactionOffset = 0,
): WholeMessage {
  return {
    topic,
    queueId,
    properties,
    flag: record.flag,
    sysFlag,
    bornTimestamp: record.bornTimestamp,
    bornHost: record.bornHost,
    reconsumeTimes: record.reconsumeTimes,
    preparedTransactionOffset,
    body: record.body,
    originalOffset: record.logOffset,
  };
}

/**
 * Stores `message`. Unless the result is `stored`, nothing has changed. To learn when the message
 * is safe, call `acknowledge` or `whenStored` of the intake next. The copy must be as safe as the
 * original before anyone relies on it, so the property WAIT is ignored here. `batchCount` is the
 * number of messages in a batch that is one record.
 */
export function storeMessage(intake: Intake, message: WholeMessage, batchCount = 0): AppendStatus {
  fillAppend(intake.input, message);
  intake.input.messages = batchCount;
  intake.input.isCopy = true;
  try {
    const status = intake.append(message.topic);
    if (status === 'stored') intake.output.waits = true;
    return status;
  } finally {
    // Reset these fields, because a client's request, which may come next, does not set them.
    intake.input.isCopy = false;
    intake.input.messages = 0;
  }
}

/** Like `storeMessage`, for a copy that must be stored even if it loses properties that do not fit. */
export function storeFitted(intake: Intake, message: WholeMessage): AppendStatus {
  const status = storeMessage(intake, message);
  if (status !== 'propertiesTooLarge') return status;
  return storeMessage(intake, { ...message, properties: fitProperties(message.properties) });
}

/** Maximum record size without topic, properties and body. It allows for IPv6 and a unique key. */
export const RECORD_BYTES_MAX = 256;

/**
 * Stores all messages or none. If the log fails, it also loses all of them or none. So the intake's
 * result for the last message applies to all messages.
 */
export function storeTogether(intake: Intake, messages: readonly WholeMessage[]): AppendStatus {
  let bytes = 0;
  for (const { topic, properties, body } of messages) {
    bytes += RECORD_BYTES_MAX + topic.bytes.length + properties.length + body.length;
  }
  intake.beginBatch(bytes);
  let unfinished: LogOffset | undefined;
  try {
    for (const message of messages) {
      const status = storeMessage(intake, message);
      if (status !== 'stored') return status;
      unfinished ??= intake.output.logOffset;
    }
    unfinished = undefined;
    return 'stored';
  } finally {
    if (unfinished !== undefined) intake.rollBack(unfinished);
  }
}

/** Sets all fields, so that none keeps the value of the previous message. A test checks that. */
export function fillAppend(input: Append, message: WholeMessage): void {
  const { bornHost, body, properties } = message;
  const isIpv4 = bornHost.address.length === 4;
  input.topic = message.topic.stored;
  input.queueId = message.queueId;
  input.flag = message.flag;
  input.sysFlag = message.sysFlag;
  input.bornTimestamp = message.bornTimestamp;
  input.bornAddress4 = isIpv4 ? bornHost.address.readInt32BE(0) : 0;
  input.bornAddress6 = isIpv4 ? undefined : bornHost.address;
  input.bornPort = bornHost.port;
  input.reconsumeTimes = message.reconsumeTimes;
  input.preparedTransactionOffset = message.preparedTransactionOffset;
  input.messages = 0;
  input.body = body;
  input.bodyStart = 0;
  input.bodyEnd = body.length;
  input.properties = properties;
  input.propertiesStart = 0;
  input.propertiesEnd = properties.length;
  input.arePropertiesEscaped = false;
  input.extraProperties = NOTHING;
  input.scansExtraProperties = false;
  input.missingUniqueKey = NOTHING;
  input.missingUniqueKeyStart = 0;
  input.missingUniqueKeyEnd = 0;
  input.reserved = undefined;
  input.originalOffset = message.originalOffset ?? Number.POSITIVE_INFINITY;
  input.purpose = message.purpose ?? 'move';
  input.isCopy = false;
}
