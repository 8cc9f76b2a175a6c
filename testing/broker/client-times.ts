/**
 * Translates the times in a request from the client's clock to the broker's, which may be hours ahead.
 * So a client in any language gets the delay or the start that it has computed from its own clock.
 */
import {
  type brokerRequests,
  formatProperties,
  PROPERTY,
  parseProperties,
  type WireFields,
} from '../../protocol/mod.ts';
import type { Skip } from '../line.ts';

export type RequestName = keyof typeof brokerRequests;

export interface Times {
  readonly realMs: number;
  readonly skippedMs: number;
  /** Oldest first. */
  readonly skips: readonly Skip[];
}

const SHORT_NAMES = { topic: 'b', born: 'g', properties: 'i' } as const;

/** The requests that store a message, with the names of their fields. */
export const SENDS: Partial<Record<RequestName, Record<keyof typeof SHORT_NAMES, string>>> = {
  SEND_MESSAGE: { topic: 'topic', born: 'bornTimestamp', properties: 'properties' },
  SEND_MESSAGE_V2: SHORT_NAMES,
  SEND_BATCH_MESSAGE: SHORT_NAMES,
};

/** The fields that name a place in the log by its store time. */
const PLACES: Partial<Record<RequestName, readonly string[]>> = {
  POP_MESSAGE: ['startMs'],
  QUERY_CONSUMER_OFFSET: ['startMs'],
  SEARCH_OFFSET_BY_TIMESTAMP: ['timestamp'],
  INVOKE_BROKER_TO_RESET_OFFSET: ['timestamp'],
  QUERY_MESSAGE: ['beginTimestamp', 'endTimestamp'],
};

/** A sender whose clock is up to this much behind is taken to have the real time. */
const TRANSIT_MS_MAX = 1000;

/** The fields that must change. */
export function translateTimes(
  name: RequestName,
  fields: WireFields,
  times: Times,
): Record<string, string> {
  const changes: Record<string, string> = {};
  // A poll says when it was made. With 0, the broker does not refuse it as too old.
  if ('bornTime' in fields) changes['bornTime'] = '0';
  for (const field of PLACES[name] ?? []) {
    const timeMs = Number(fields[field]);
    const skippedMs = skippedAt(timeMs, times);
    if (skippedMs > 0) changes[field] = String(timeMs + skippedMs);
  }
  const send = SENDS[name];
  return send === undefined ? changes : translateSend(fields, send, times);
}

/** A time after the real one is left as it is: it comes from a stored message, or a clock that skips along. */
function skippedAt(timeMs: number, { realMs, skips }: Times): number {
  return timeMs > realMs ? 0 : (skips.findLast(({ atMs }) => atMs <= timeMs)?.skippedMs ?? 0);
}

/** The born time shows the sender's clock, even a fake one. That of `node:test` begins at 0. */
function translateSend(
  fields: WireFields,
  names: Record<'born' | 'properties', string>,
  { realMs, skippedMs }: Times,
): Record<string, string> {
  const bornMs = Number(fields[names.born]);
  if (!Number.isSafeInteger(bornMs)) return {};
  const behindMs = realMs - bornMs;
  const shiftMs = skippedMs + (behindMs >= 0 && behindMs <= TRANSIT_MS_MAX ? 0 : behindMs);
  if (shiftMs === 0) return {};
  const properties = parseProperties(fields[names.properties] ?? '');
  const changes: Record<string, string> = {};
  const dueMs = Number(properties.get(PROPERTY.TIMER_DELIVER_MS));
  if (dueMs > 0 && Number.isSafeInteger(dueMs)) {
    properties.set(PROPERTY.TIMER_DELIVER_MS, String(dueMs + shiftMs));
    changes[names.properties] = formatProperties(properties);
  }
  // With this property, the broker refuses a commit that comes too long after the born time.
  if (properties.has(PROPERTY.CHECK_IMMUNITY_TIME_SECONDS)) {
    changes[names.born] = String(bornMs + shiftMs);
  }
  return changes;
}
