/**
 * Finds messages of a queue by store time. Queue entries have no time, so it is read from the log,
 * for about twenty messages however long the queue is.
 */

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
  const isBefore = (time: number): boolean =>
    boundary === 'LOWER' ? time < timeMs : time <= timeMs;
  const run = new QueueEntries();
  let low: number = queue.minOffset;
  let high: number = queue.maxOffset;
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    queue.entries(middle, 1, run);
    const time =
      run.count === 1 && run.isMessage(0) ? storeTimeOf(run.logOffset(0), run.size(0)) : 0;
    if (isBefore(time ?? 0)) low = middle + 1;
    else high = middle;
  }
  const found = boundary === 'LOWER' ? low : low - 1;
  return queueOffset(Math.max(queue.minOffset, Math.min(found, queue.maxOffset)));
}
