/**
 * Checks the properties of a send: their size must leave room for every later stage of the message,
 * and a compacted topic needs a key.
 */
import {
  Failure,
  fitProperties,
  isDerivedTopic,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  SENT_PROPERTIES_BYTES_MAX,
  sentBytesOf,
} from '../../protocol/mod.ts';
import type { Append } from '../../store/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';

/** Room for a unique key, if the store must add one. */
const KEY_BYTES = 64;
/** A consumer's copy is larger than the stored message by the properties that the client has added. */
const HANDED_BACK_BYTES_MAX = PROPERTIES_BYTES_MAX + 2048;

/** A send to a retry or dead-letter topic is itself a later stage, so it may use the room. */
export function requirePropertyRoom(topic: string, properties: Buffer): void {
  if (properties.length <= SENT_PROPERTIES_BYTES_MAX) return;
  const bytesMax = isDerivedTopic(topic) ? HANDED_BACK_BYTES_MAX : SENT_PROPERTIES_BYTES_MAX;
  const bytes = sentBytesOf(properties);
  if (bytes <= bytesMax) return;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the message: its properties have ${bytes} bytes, limit is ${bytesMax}`,
  );
}

/** Makes a consumer's own copy fit. After a refusal, the consumer would try the message for ever. */
export function fitHandedBack(topic: string, input: Append): void {
  const freeBytes = input.extraProperties.length + KEY_BYTES;
  if (input.propertiesEnd + freeBytes <= PROPERTIES_BYTES_MAX || !isDerivedTopic(topic)) return;
  input.properties = fitProperties(input.properties, freeBytes);
  input.propertiesEnd = input.properties.length;
}

/**
 * Refuses messages without a key in a compacted topic, which keeps the newest message of each key.
 * Call this only for a compacted topic. The remark begins with RocketMQ's text.
 */
export function requireKey(
  topic: Topic,
  properties: { get(name: string): string | undefined },
): void {
  if ((properties.get(PROPERTY.KEYS) ?? '').trim() !== '') return;
  throw new Failure(
    'IllegalMessage',
    `Required message key is missing: topic ${topic.name} has cleanup.policy=COMPACTION`,
  );
}
