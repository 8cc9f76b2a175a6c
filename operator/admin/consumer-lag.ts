/**
 * Counts the messages of a topic that consumer groups have not read yet. A group that has read one
 * queue of a topic reads all of them, so a queue where it has no offset is unread. Pure.
 */
import type { QueueContents } from './cluster-access.ts';

/** Every group that has read any of `queues`. */
export function readersOf(queues: readonly QueueContents[]): ReadonlySet<string> {
  return new Set(queues.flatMap(({ consumerOffsets }) => [...consumerOffsets.keys()]));
}

/** Messages in the queue that `group` has not read. */
export function unreadBy(
  group: string,
  { offsetMin, offsetMax, consumerOffsets }: QueueContents,
): number {
  return Math.max(0, offsetMax - Math.max(consumerOffsets.get(group) ?? 0, offsetMin));
}
