/** Lists a topic's messages by time or offset. Holds at most `count + 1` messages per queue. */
import type { OffsetRange, ReceivedMessage, StartFrom } from '../../client/mod.ts';
import { lookUpMasters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import {
  countMessages,
  offsetAt,
  type QueuePosition,
  type QueueSelection,
  requireQueue,
} from '../topics/queues.ts';
import { withPlainBodies } from './bodies.ts';
import { readBackwards } from './scanning.ts';

export interface MessageRange {
  readonly topic: string;
  readonly queue?: QueueSelection | undefined;
  /** Where the list starts. If absent, the list has the newest messages before `to`. */
  readonly from?: QueuePosition | undefined;
  readonly to?: StartFrom | undefined;
  readonly count: number;
}

export interface MessageList {
  /** Sorted by store time. */
  readonly messages: readonly ReceivedMessage[];
  /** Whether the range has newer messages than these. */
  readonly hasMore: boolean;
  /** Total number of messages in the selected queues, including those outside the range. */
  readonly total: number;
}

export async function listMessages(
  connection: Connection,
  { topic, queue: only, from, to = 'last', count }: MessageRange,
): Promise<MessageList> {
  const masters = await lookUpMasters(connection);
  const all = await masters.admin.topicStatus(topic);
  const queues = only === undefined ? all : [requireQueue(topic, all, only)];
  connection.onProgress(`Reading ${topic}`);
  const reads = queues.map(async (queue) => {
    const end = await offsetAt(masters, queue, to);
    const read = (range: OffsetRange) =>
      masters.inspector.readMessages(masters.addressOf(queue), queue, range);
    if (from === undefined) return readBackwards({ from: queue.offsetMin, to: end, count }, read);
    // Read one extra message, to find out whether more messages follow.
    return read({ from: await offsetAt(masters, queue, from), to: end, count: count + 1 });
  });
  const messages = (await Promise.all(reads)).flat().toSorted(byStoreTime);
  const total = countMessages(queues);
  const shown = from === undefined ? messages.slice(-count) : messages.slice(0, count);
  const hasMore = from !== undefined && messages.length > count;
  return { messages: await withPlainBodies(connection, shown), hasMore, total };
}

export function byStoreTime(left: ReceivedMessage, right: ReceivedMessage): number {
  return left.storeTimestamp - right.storeTimestamp;
}
