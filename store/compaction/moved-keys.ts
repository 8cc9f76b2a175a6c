/**
 * Keys that have gone from a compacted queue to another one. Readers do not get their messages in the old
 * queue, and a compaction removes them. So no tombstone is needed, which consumers would take for a
 * deletion.
 */
import type { PropertyLookup } from '../../protocol/mod.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import type { PropertyReader } from '../reading/property-reader.ts';
import { QueueQuery } from '../reading/queue-reader.ts';

/** The state of one topic at one moment. It never changes. */
export interface MovedKeys {
  /** Whether some new queue still lacks values. No tombstone is removed meanwhile. */
  readonly isMoving: boolean;
  /** It grows with each move that has ended, and is lower again while lost values are fetched. */
  readonly version: number;
  /** No message from this offset on has moved. */
  endOf(queueId: number): number;
  /** A message is `leaving` until its new queue has it, or has a newer one. */
  placeOf(queueId: number, offset: number, properties: PropertyLookup): 'here' | 'leaving' | 'left';
}

interface Readers {
  readonly properties: PropertyReader;
  /** The age of the message at which the query begins; Infinity if it is not known. */
  readonly ageMs: () => number;
}

/** A reader that is at most so far behind follows the queue. A move does not hold it up. */
const FOLLOWING_MS = 2000;

/**
 * The query that skips the moved messages. During a move, a reader waits if it is at the start or behind.
 * Otherwise it would reach the end of all queues without the values that are on their way.
 */
export function withoutMoved(
  query: QueueQuery,
  { firstOffset, queueId }: ConsumeQueue,
  moved: MovedKeys,
  { ageMs, properties: reader }: Readers,
): QueueQuery {
  const { accepts, end, offset: from } = query;
  const waits = moved.isMoving && (from === firstOffset || ageMs() > FOLLOWING_MS);
  const isWanted = (logOffset: number, size: number, offset: number): boolean => {
    // A damaged record is not skipped, so that the read asks for its repair.
    const properties = reader.find(logOffset, size);
    if (properties && moved.placeOf(queueId, offset, properties) !== 'here') return false;
    return accepts?.(logOffset, size, offset) ?? true;
  };
  return Object.assign(new QueueQuery(), query, {
    end: waits ? from : end,
    accepts: Object.assign(isWanted, { endsRead: () => accepts?.endsRead?.() === true }),
  });
}
