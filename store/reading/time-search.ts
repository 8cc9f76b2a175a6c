/**
 * Finds messages of a queue by store time. Queue entries have no time, so it is read from the log,
 * for about twenty messages however long the queue is.
 */

import { RecordView } from '../../protocol/mod.ts';
import { type QueueOffset, queueOffset } from '../log/offsets.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import { QueueEntries } from '../queues/queue-entries.ts';

/**
 * Which message to choose for a time between two messages: LOWER the later one, UPPER the earlier
 * one.
 */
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
  // Search for the first message later than `timeMs`; for LOWER, also one at that time.
  const isBefore = (offset: number): boolean => {
    const time = timeAt(queue, offset, storeTimeOf);
    return boundary === 'LOWER' ? time < timeMs : time <= timeMs;
  };
  const { maxOffset, servedFrom } = queue;
  const first = search(servedFrom, maxOffset, isBefore);
  if (boundary === 'UPPER') return queueOffset(Math.max(servedFrom, first - 1));
  const kept = findKept(queue, first);
  return queueOffset(kept === undefined ? first : kept.queueOffset);
}

/** Like LOWER, among the messages in the log. If `likely` is the answer, it takes two reads. */
export function firstStoredAt(
  queue: ConsumeQueue,
  timeMs: number,
  storeTimeOf: StoreTimeOf,
  likely = -1,
): number {
  const { maxOffset, minOffset } = queue;
  const isBefore = (offset: number): boolean => timeAt(queue, offset, storeTimeOf) < timeMs;
  const isRight =
    likely >= minOffset &&
    likely <= maxOffset &&
    (likely === minOffset || isBefore(likely - 1)) &&
    (likely === maxOffset || !isBefore(likely));
  return isRight ? likely : search(minOffset, maxOffset, isBefore);
}

/**
 * Store time of the message at `offset`; 0 if it is gone. For a hole in a compacted queue, that of the
 * next message.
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

function findKept(queue: ConsumeQueue, offset: number): RecordView | undefined {
  const [found] = queue.topic.cleanup?.readKept?.(queue, offset, 1) ?? [];
  return found && new RecordView().read(found);
}

/** The first offset for which `isBefore` is false. */
function search(from: number, end: number, isBefore: (offset: number) => boolean): number {
  let [low, high] = [from, end];
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
