/** The limit on the properties of a send, which leaves room for every later stage of the message. */
import {
  Failure,
  fitProperties,
  isDerivedTopic,
  PROPERTIES_BYTES_MAX,
  SENT_PROPERTIES_BYTES_MAX,
  sentBytesOf,
} from '../../protocol/mod.ts';
import type { Append } from '../../store/mod.ts';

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
