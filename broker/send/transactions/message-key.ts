/**
 * Decides which sends are of the same message. An id is not enough: ids may collide, and a producer may
 * change a message and send it again for its next transaction.
 */
import {
  type DecodedRecord,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
  PropertyNames,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../../protocol/mod.ts';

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
