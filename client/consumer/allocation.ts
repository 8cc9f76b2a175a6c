/**
 * Shares the queues of a topic among the consumers of a group (RocketMQ's AVG): consecutive runs,
 * as equal as can be. Every member computes the result by itself, so the order of both lists must
 * be the same everywhere: this function sorts them.
 */
import type { MessageQueue } from '../messages/message.ts';

/** The queues of the member `own`; none if it is not among `members`. */
export function averageShare(
  queues: readonly MessageQueue[],
  members: readonly string[],
  own: string,
): MessageQueue[] {
  const sorted = queues.toSorted(compareQueues);
  const place = members.toSorted().indexOf(own);
  if (place < 0) return [];
  const rest = sorted.length % members.length;
  const share = Math.floor(sorted.length / members.length);
  const start = place * share + Math.min(place, rest);
  return sorted.slice(start, start + share + (place < rest ? 1 : 0));
}

/** Compares by topic, broker and number, like Java's `MessageQueue.compareTo`. */
function compareQueues(left: MessageQueue, right: MessageQueue): number {
  if (left.topic !== right.topic) return left.topic < right.topic ? -1 : 1;
  if (left.brokerName !== right.brokerName) return left.brokerName < right.brokerName ? -1 : 1;
  return left.queueId - right.queueId;
}
