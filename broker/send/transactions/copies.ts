/**
 * The broker stores an open half message again when it asks the producer, gives the transaction up, or
 * moves it out of an old file. Such a *copy* replaces the earlier record of the same *send*. Its
 * properties carry the state of the transaction, so that it outlasts restarts and elections.
 *
 * A *key* says which sends are of the same message. An id is not enough: ids may collide, and a producer
 * may change a message and send it again for its next transaction.
 */
import {
  type DecodedRecord,
  formatProperties,
  HALF_TOPIC,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
  PropertyNames,
  parseProperties,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../../protocol/mod.ts';

/** Tells one send from the other sends of an equal message. */
export interface Send {
  readonly bornMs: number;
  /** The queue offset of the send's first record. Copies made by RocketMQ do not name it. */
  readonly firstOffset: number | undefined;
}

export interface CheckState {
  /** When the first record of the send was stored. */
  readonly begunMs: number;
  /** How often a producer was asked. */
  readonly checks: number;
  /** How many checks a producer has answered with "unknown". Only these lead to giving up. */
  readonly answers: number;
  readonly givenUpMs: number | undefined;
}

const STATE_NAMES = [
  PROPERTY.TRANSACTION_PREPARED_QUEUE_OFFSET,
  PROPERTY.TRANSACTION_BEGUN_MS,
  PROPERTY.TRANSACTION_ANSWERS,
  PROPERTY.TRANSACTION_GIVEN_UP_MS,
];

export function isCopy(properties: PropertyLookup): boolean {
  return (
    properties.has(PROPERTY.TRANSACTION_CHECK_TIMES) ||
    properties.has(PROPERTY.TRANSACTION_PREPARED_QUEUE_OFFSET)
  );
}

export function sendOf(record: DecodedRecord, properties: PropertyLookup): Send {
  const isFirst = record.topic === HALF_TOPIC && !isCopy(properties);
  return {
    bornMs: Number(record.bornTimestamp),
    firstOffset: isFirst
      ? record.queueOffset
      : findCount(properties, PROPERTY.TRANSACTION_PREPARED_QUEUE_OFFSET),
  };
}

/** Compares two sends of equal messages. Without a first offset, the born time decides. */
export function isSameSend(one: Send, other: Send): boolean {
  if (one.bornMs !== other.bornMs) return false;
  if (one.firstOffset === undefined || other.firstOffset === undefined) return true;
  return one.firstOffset === other.firstOffset;
}

export function readCheckState(
  { storeTimestamp }: Pick<DecodedRecord, 'storeTimestamp'>,
  properties: PropertyLookup,
): CheckState {
  return {
    begunMs: findCount(properties, PROPERTY.TRANSACTION_BEGUN_MS) ?? storeTimestamp,
    checks: findCount(properties, PROPERTY.TRANSACTION_CHECK_TIMES) ?? 0,
    answers: findCount(properties, PROPERTY.TRANSACTION_ANSWERS) ?? 0,
    givenUpMs: findCount(properties, PROPERTY.TRANSACTION_GIVEN_UP_MS),
  };
}

/** The properties for the next copy of `record`. */
export function propertiesOfCopy(record: DecodedRecord, changes: Partial<CheckState>): Buffer {
  const properties = parseProperties(record.properties);
  const state = { ...readCheckState(record, properties), ...changes };
  const values = [
    [PROPERTY.TRANSACTION_PREPARED_QUEUE_OFFSET, sendOf(record, properties).firstOffset],
    [PROPERTY.TRANSACTION_CHECK_TIMES, state.checks],
    [PROPERTY.TRANSACTION_BEGUN_MS, state.begunMs],
    [PROPERTY.TRANSACTION_ANSWERS, state.answers],
    [PROPERTY.TRANSACTION_GIVEN_UP_MS, state.givenUpMs],
  ] as const;
  for (const [name, value] of values) {
    if (value === undefined) properties.delete(name);
    else properties.set(name, String(value));
  }
  return Buffer.from(formatProperties(properties));
}

/** Prepares the properties for consumers. They get the number of checks, as in RocketMQ. */
export function removeCheckState(properties: PropertyList): void {
  if (isCopy(properties)) for (const name of STATE_NAMES) properties.delete(name);
}

function findCount(properties: PropertyLookup, name: string): number | undefined {
  const count = Number(properties.get(name) ?? Number.NaN);
  return Number.isSafeInteger(count) && count >= 0 ? count : undefined;
}

const CONTENT: readonly string[] = [PROPERTY.TAGS, PROPERTY.KEYS];
/** Tracing libraries set these anew when a client repeats a send. */
const TRACING = ['traceparent', 'tracestate', 'baggage', 'b3', 'sw8', 'sw8-correlation', 'sw8-x'];
const NO_CONTENT = new PropertyNames([
  ...Object.values(PROPERTY).filter((name) => !CONTENT.includes(name)),
  ...TRACING,
]);

/** A key shared by equal sends, their copies and their committed message. */
export function keyOf(
  properties: PropertyList,
  { bodyCrc, logOffset }: Pick<DecodedRecord, 'bodyCrc' | 'logOffset'>,
  topic = topicOf(properties),
  owner = properties.get(PROPERTY.OWNER) ?? '',
): string {
  const id = properties.get(PROPERTY.UNIQUE_KEY) ?? `at ${logOffset}`;
  const content = (bodyCrc ^ properties.hashWithout(NO_CONTENT)) >>> 0;
  return `${topic} ${content} ${owner}\0${id}`;
}

export function idIn(key: string): string {
  return key.slice(key.indexOf('\0') + 1);
}

export function topicOf(properties: PropertyLookup): string {
  return properties.get(PROPERTY.REAL_TOPIC) ?? TRANSACTION_EXPIRED_TOPIC;
}
