/**
 * Finds messages of a queue by store time. Queue entries have no time, so a binary search reads the
 * times of about twenty messages from the log.
 */

import { RecordView } from '../../protocol/mod.ts';
import { type QueueOffset, queueOffset } from '../log/offsets.ts';
import { type ConsumeQueue, searchQueue } from '../queues/consume-queue.ts';
import { QueueEntries } from '../queues/queue-entries.ts';

/** For a time between two messages, `LOWER` chooses the later message and `UPPER` the earlier one. */
export type Boundary = 'LOWER' | 'UPPER';

/** Returns the store time of the record of `size` bytes at `logOffset`; undefined if it is gone. */
export type StoreTimeOf = (logOffset: number, size: number) => number | undefined;

/**
 * Finds a queue offset by time. LOWER: the first message stored at `timeMs` or later, or the end of
 * the queue if there is none. UPPER: the last message stored at `timeMs` or earlier.
 */
export function offsetByTime(
  queue: ConsumeQueue,
  timeMs: number,
  boundary: Boundary,
  storeTimeOf: StoreTimeOf,
): QueueOffset {
  const isBefore = storedBefore(queue, boundary === 'LOWER' ? timeMs : timeMs + 1, storeTimeOf);
  const { maxOffset, servedFrom } = queue;
  const first = searchQueue(servedFrom, maxOffset, isBefore);
  if (boundary === 'UPPER') return queueOffset(Math.max(servedFrom, first - 1));
  const kept = findKept(queue, first);
  return queueOffset(kept === undefined ? first : kept.queueOffset);
}

/** Like `LOWER`, among the messages in the log. Needs only two reads if `likely` is the answer. */
export function firstStoredAt(
  queue: ConsumeQueue,
  timeMs: number,
  storeTimeOf: StoreTimeOf,
  likely = -1,
): number {
  const { maxOffset, minOffset } = queue;
  const isBefore = storedBefore(queue, timeMs, storeTimeOf);
  const isRight =
    likely >= minOffset &&
    likely <= maxOffset &&
    (likely === minOffset || isBefore(likely - 1) === true) &&
    (likely === maxOffset || isBefore(likely) === false);
  return isRight ? likely : searchQueue(minOffset, maxOffset, isBefore);
}

/**
 * Store time of the message at `offset`; 0 if it is gone. For a hole in a compacted queue, the time of
 * the next message.
 */
export function timeAt(queue: ConsumeQueue, offset: number, storeTimeOf: StoreTimeOf): number {
  const kept = findKept(queue, offset);
  if (kept !== undefined) return kept.storeTimestamp;
  const run = new QueueEntries();
  queue.entries(Math.max(offset, queue.topic.cleanup?.keptEnd?.(queue) ?? 0), 1, run);
  return (
    (run.count === 1 && run.isMessage(0) ? storeTimeOf(run.logOffset(0), run.size(0)) : 0) ?? 0
  );
}

function storedBefore(queue: ConsumeQueue, timeMs: number, storeTimeOf: StoreTimeOf) {
  return (offset: number): boolean | undefined => {
    const storedMs = timeAt(queue, offset, storeTimeOf);
    return storedMs === 0 && offset >= queue.minOffset ? undefined : storedMs < timeMs;
  };
}

function findKept(queue: ConsumeQueue, offset: number): RecordView | undefined {
  const [found] = queue.topic.cleanup?.readKept?.(queue, offset, 1) ?? [];
  return found && new RecordView().read(found);
}
