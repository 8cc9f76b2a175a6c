/** Reads the messages of a light queue, from the log or, if they have left it, from tiered storage. */
import {
  decodeRecord,
  encodeRecord,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  PropertyList,
} from '../../../../protocol/mod.ts';
import type { Boundary, LightEntry, LightQueue, LightRead } from '../../../../store/mod.ts';
import type { LightPart } from '../../tier/light/light-history.ts';
import type { LightReads } from '../../tier/light/light-reads.ts';
import type { LightParts } from './parts.ts';

/** Maximum number of messages that a filter examines for one answer. */
const EXAMINED_MAX = 256;

export interface LightQuery {
  readonly offset: number;
  readonly messagesMax: number;
  readonly bytesMax: number;
  /** If false, the first message is returned even if it exceeds the size limit. */
  readonly mayBeEmpty?: boolean;
  /** The retention time. A lite topic has the retention time of its parent. */
  readonly keptMs: number | undefined;
  readonly matches?: ((entry: LightEntry) => boolean) | undefined;
  /** Like `matches`, for a message that is not in the log. */
  readonly matchesRecord?: ((record: Buffer) => boolean) | undefined;
  readonly endsRead?: (() => boolean) | undefined;
}

export interface LightMessages {
  readonly records: Buffer[];
  /** The offsets in the light queue. */
  readonly offsets: number[];
  readonly bytes: number;
  /** The offset to read next. It is past the messages that did not match, have expired or are lost. */
  readonly nextOffset: number;
}

export function examinedBy({ matches, messagesMax }: LightQuery): number {
  return matches === undefined ? messagesMax : Math.max(messagesMax, EXAMINED_MAX);
}

/** Stops at a damaged message that another broker may repair. Throws `DiskError`. */
export function readMessages(
  parts: LightParts,
  queue: LightQueue,
  query: LightQuery,
): LightMessages {
  const { log, store } = parts;
  const { matches } = query;
  if (store.light.awaitsRepair) {
    return { records: [], offsets: [], bytes: 0, nextOffset: query.offset };
  }
  const tier = tierOf(parts, queue, query.offset);
  if (tier !== undefined) return selectTiered(tier.find(queue, query.offset), query);
  const offset = skipExpired(parts, queue, query);
  const entries = queue.read(offset, examinedBy(query));
  const records: Buffer[] = [];
  const offsets: number[] = [];
  let bytes = 0;
  let nextOffset = entries.length === 0 ? Math.max(offset, queue.maxOffset) : offset;
  for (const entry of entries) {
    const { logOffset, queueOffset, size } = entry;
    if (isFull(query, records.length, bytes + size, nextOffset > offset)) break;
    if (matches?.(entry) !== false) {
      const record = store.findRecord(logOffset);
      if (record?.length === size) {
        const served = entry.isRenumbered ? withOffset(record, queue.name, queueOffset) : record;
        records.push(served);
        offsets.push(queueOffset);
        bytes += served.length;
      } else if (store.awaitsRepair(logOffset)) break;
      else log.error('A message of a light queue is lost', { queue: queue.name, queueOffset });
    }
    nextOffset = queueOffset + 1;
  }
  return { records, offsets, bytes, nextOffset };
}

/** If `part` is undefined, the messages are still loading, and the reader stays at its offset. */
function selectTiered(part: LightPart | undefined, query: LightQuery): LightMessages {
  const records: Buffer[] = [];
  const offsets: number[] = [];
  let bytes = 0;
  let nextOffset = query.offset;
  for (const { offset, record } of part?.records ?? []) {
    if (offset < query.offset) continue;
    if (isFull(query, records.length, bytes + record.length, nextOffset > query.offset)) {
      return { records, offsets, bytes, nextOffset };
    }
    nextOffset = offset + 1;
    if (query.matchesRecord?.(record) === false) continue;
    records.push(record);
    offsets.push(offset);
    bytes += record.length;
  }
  return { records, offsets, bytes, nextOffset: part?.end ?? nextOffset };
}

/** Writes the light queue offset into the message's properties, where consumers look for it. */
function withOffset(record: Buffer, name: string, offset: number): Buffer {
  const message = decodeRecord(record);
  const list = new PropertyList().read(message.properties);
  list.set(PROPERTY.INNER_MULTI_DISPATCH, name);
  const properties = list.set(PROPERTY.INNER_MULTI_QUEUE_OFFSET, String(offset)).bytes();
  if (properties.length > PROPERTIES_BYTES_MAX) return record;
  return encodeRecord({ ...message, properties });
}

function skipExpired(
  { store }: LightParts,
  queue: LightQueue,
  { keptMs, offset }: LightQuery,
): number {
  if (keptMs === undefined) return offset;
  const oldestMs = store.expiry.cutoffMs(keptMs);
  const hasExpired = (store.lightStoreTimeOf(queue, offset) ?? oldestMs) < oldestMs;
  return hasExpired ? Math.max(offset, store.lightOffsetByTime(queue, oldestMs, 'LOWER')) : offset;
}

function isFull(
  { bytesMax, endsRead, mayBeEmpty, messagesMax }: LightQuery,
  count: number,
  bytes: number,
  hasBegun: boolean,
): boolean {
  if (hasBegun && endsRead?.() === true) return true;
  return count >= messagesMax || (bytes > bytesMax && (count > 0 || mayBeEmpty === true));
}

function tierOf(
  { tiering }: LightParts,
  queue: LightQueue,
  offset: number,
): LightReads | undefined {
  return queue.isOnlyInTier(offset) ? tiering.light : undefined;
}

/** Like `loads` of the store's light queues, but also loads messages from tiered storage. */
export function loadsMessages(
  parts: LightParts,
  reads: readonly LightRead[],
  done: () => void,
): boolean {
  const { light } = parts.store;
  if (parts.tiering.light === undefined) return light.loads(reads, done);
  const loadsTiered = (): boolean => {
    let waiting = 0;
    const onLoaded = (): void => {
      if (--waiting === 0) done();
    };
    for (const { name, offset } of reads) {
      const queue = light.find(name);
      if (queue && tierOf(parts, queue, offset)?.loads(queue, offset, onLoaded)) waiting++;
    }
    return waiting > 0;
  };
  return light.loads(reads, () => loadsTiered() || done()) || loadsTiered();
}

/** 0 if there is no such queue. Rejects with a `Failure` if the tier cannot tell. */
export async function findOffsetByTime(
  parts: LightParts,
  name: string,
  timeMs: number,
  boundary: Boundary,
): Promise<number> {
  const { store } = parts;
  const fromMs = boundary === 'LOWER' ? timeMs : timeMs + 1;
  const { first, servedFrom } = await store.whenLoaded(() => {
    const queue = store.light.find(name);
    if (queue === undefined) return { first: 0, servedFrom: 0 };
    const inLog = store.lightOffsetByTime(queue, fromMs, 'LOWER');
    const tier = tierOf(parts, queue, inLog - 1);
    return { servedFrom: queue.servedFrom, first: tier?.findByTime(queue, fromMs) ?? inLog };
  });
  return boundary === 'LOWER' ? await first : Math.max(servedFrom, (await first) - 1);
}

/** The time of the oldest message; undefined if there is none. Rejects like `findOffsetByTime`. */
export async function findEarliestTime(
  parts: LightParts,
  name: string,
): Promise<number | undefined> {
  const { store } = parts;
  const offset = await findOffsetByTime(parts, name, 0, 'LOWER');
  await new Promise<void>(
    (done) => loadsMessages(parts, [{ name, offset, count: 1 }], done) || done(),
  );
  const queue = store.light.find(name);
  const tiered = queue && tierOf(parts, queue, offset)?.find(queue, offset)?.records[0];
  return tiered
    ? decodeRecord(tiered.record).storeTimestamp
    : queue && store.lightStoreTimeOf(queue, offset);
}
