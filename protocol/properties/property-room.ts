/**
 * The room that a message's properties must leave. Brokers and clients add properties when a message
 * waits, is retried or becomes a dead letter. A record holds at most `PROPERTIES_BYTES_MAX`, so a send
 * may use only a part of that.
 */
import {
  formatProperties,
  formatProperty,
  PROPERTIES_BYTES_MAX,
  parseProperties,
} from './properties.ts';
import { PROPERTY } from './property-names.ts';

export const SENT_PROPERTIES_BYTES_MAX = 30 * 1024;

/** A resend sets these itself. They do not count, so the resend of an accepted message is accepted. */
const UNCOUNTED = [PROPERTY.UNIQUE_KEY, PROPERTY.WAIT, PROPERTY.IDEMPOTENT];
const UNCOUNTED_BYTES_MAX = 128;

/** A property of RocketMQ or Gantry up to this size is never dropped. All of them together fit. */
const NEEDED_BYTES_MAX = 300;
const NEEDED: ReadonlySet<string> = new Set(Object.values(PROPERTY));
/** These only inform, so they are dropped first. */
const INFORMING: readonly string[] = [
  PROPERTY.ERROR,
  PROPERTY.FIRST_POP_TIME,
  PROPERTY.CONSUME_START_TIME,
  PROPERTY.MIN_OFFSET,
  PROPERTY.MAX_OFFSET,
  PROPERTY.REGION,
  PROPERTY.TRACE_ON,
  PROPERTY.CLUSTER,
];
const NOTE_LENGTH_MAX = 80;

/** The size of a send's properties that counts towards `SENT_PROPERTIES_BYTES_MAX`. */
export function sentBytesOf(properties: Buffer | string): number {
  const all = parseProperties(properties);
  let uncountedBytes = 0;
  for (const name of UNCOUNTED) {
    const value = all.get(name);
    if (value !== undefined) uncountedBytes += bytesOf(name, value);
  }
  return Buffer.byteLength(properties) - Math.min(uncountedBytes, UNCOUNTED_BYTES_MAX);
}

/**
 * Drops properties until the rest leaves `freeBytes` of a record's room. This is for the copy of a
 * message that left no room, because RocketMQ or an older Gantry accepted it. Without the copy, the
 * message would block its queue. The largest properties go first, and `DROPPED` names them.
 */
export function fitProperties(properties: Buffer, freeBytes = 0): Buffer {
  const all = parseProperties(properties);
  const sizes = Array.from(all, ([name, value]) => ({ name, bytes: bytesOf(name, value) }));
  let excessBytes = sizes.reduce((sum, { bytes }) => sum + bytes, freeBytes - PROPERTIES_BYTES_MAX);
  const informing = sizes.filter(({ name }) => INFORMING.includes(name));
  const others = sizes
    .filter(({ name }) => !INFORMING.includes(name))
    .filter(({ name, bytes }) => !NEEDED.has(name) || bytes > NEEDED_BYTES_MAX)
    .sort((a, b) => b.bytes - a.bytes);
  const dropped = [];
  for (const { name, bytes } of [...informing, ...others]) {
    if (excessBytes <= 0) break;
    all.delete(name);
    excessBytes -= bytes;
    if (INFORMING.includes(name)) continue;
    if (dropped.length === 0) excessBytes += NEEDED_BYTES_MAX;
    dropped.push(name);
  }
  if (dropped.length > 0) {
    const names = [all.get(PROPERTY.DROPPED), ...dropped].join(' ').trim();
    all.set(PROPERTY.DROPPED, names.slice(0, NOTE_LENGTH_MAX));
  }
  return Buffer.from(formatProperties(all));
}

function bytesOf(name: string, value: string): number {
  return Buffer.byteLength(formatProperty(name, value));
}
