/** Offsets of a logical queue, found by asking for the offsets of its parts. */
import {
  type LogicalQueue,
  logicalOffset,
  oldestPart,
  partAt,
  type QueuePart,
  readableParts,
} from '../../tables/topics/logical-queue.ts';

/** Looks up the offsets of physical queues, on this broker or on other brokers. */
export interface PhysicalQueues {
  minOffset(part: QueuePart): Promise<number>;
  maxOffset(part: QueuePart): Promise<number>;
  /** The offset of the first message stored at `timeMs` or later, or the end of the queue. */
  offsetFrom(part: QueuePart, timeMs: number): Promise<number>;
  /** The consumer offset of the group that asks; undefined if it has none. */
  committedOffset(part: QueuePart): Promise<number | undefined>;
}

export async function minOffset(queue: LogicalQueue, physical: PhysicalQueues): Promise<number> {
  const part = oldestPart(queue);
  return logicalOffset(part, await physical.minOffset(part));
}

export async function maxOffset(queue: LogicalQueue, physical: PhysicalQueues): Promise<number> {
  const part = partAt(queue, Number.POSITIVE_INFINITY);
  return logicalOffset(part, await physical.maxOffset(part));
}

/** A group's offset. Parts are read in order, so the newest part with a committed offset decides. */
export async function committedOffset(
  queue: LogicalQueue,
  physical: PhysicalQueues,
): Promise<number | undefined> {
  for (const part of readableParts(queue).toReversed()) {
    const offset = await physical.committedOffset(part);
    if (offset !== undefined) return logicalOffset(part, offset);
  }
  return undefined;
}

export async function offsetFrom(
  queue: LogicalQueue,
  physical: PhysicalQueues,
  timeMs: number,
): Promise<number> {
  for (const part of readableParts(queue)) {
    const offset = await physical.offsetFrom(part, timeMs);
    if (offset < (await physical.maxOffset(part))) return logicalOffset(part, offset);
  }
  return maxOffset(queue, physical);
}

/** The offset of the last message stored at `timeMs` or earlier, or the start of the queue. */
export async function offsetUntil(
  queue: LogicalQueue,
  physical: PhysicalQueues,
  timeMs: number,
): Promise<number> {
  for (const part of readableParts(queue).toReversed()) {
    const offset = await physical.offsetFrom(part, timeMs + 1);
    if (offset > (await physical.minOffset(part))) return logicalOffset(part, offset - 1);
  }
  return minOffset(queue, physical);
}
