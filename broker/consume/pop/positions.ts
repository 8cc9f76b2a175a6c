/** Where a group pops next in the queues of a topic, and where a new group begins. */
import { isRetryTopic } from '../../../protocol/mod.ts';
import { type ConsumeQueue, QueueQuery, QueueRead } from '../../../store/mod.ts';
import { isYoung } from '../../clients/progress.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { PopParts } from './parts.ts';
import type { GroupQueue, PopState } from './state.ts';

export interface Reader {
  readonly topic: Topic;
  readonly group: string;
  /** Whether a new group asks only for the newest messages. */
  readonly startsAtEnd: boolean;
  /** By queue id: where the group begins at the latest, because it reads the topic on other brokers. */
  readonly awaited?: readonly number[] | undefined;
}

/**
 * The group's readable queues, each with a position. A new group gets positions in all queues at once.
 * So if only some queues lack a position, they were added later, and the group reads them from the
 * start.
 */
export function positionsIn(
  parts: PopParts,
  state: PopState,
  { topic, group, startsAtEnd, awaited }: Reader,
): GroupQueue[] {
  const { name, config, stored } = topic;
  const committed = parts.offsets.queues(name, group);
  const known = state.findQueues(name, group);
  const isNew = committed.size === 0 && known?.get(0)?.next === undefined;
  const skips = isNew && startsAtEnd && !isRetryTopic(name);
  const queues: GroupQueue[] = [];
  for (let queueId = 0; queueId < config.readQueueNums; queueId++) {
    const queue = known?.get(queueId) ?? state.queue(name, group, queueId);
    state.follow(queue, committed.get(queueId));
    // The position already reflects a pending reset, so remove it before a pull applies it again.
    parts.offsets.takeReset(name, group, queueId);
    if (queue.next === undefined) {
      const start = queue.committed ?? startIn(parts, stored.queue(queueId), skips, awaited);
      state.move(queue, start, queue.lock);
    }
    queues.push(queue);
  }
  return queues;
}

function startIn(parts: PopParts, queue: ConsumeQueue, skips: boolean, awaited: Reader['awaited']) {
  const latest = (skips ? awaited?.[queue.queueId] : undefined) ?? Number.POSITIVE_INFINITY;
  return Math.min(latest, firstOffset(parts, queue, skips));
}

/** Makes the disk reads that `positionsIn` needs for a new group, but changes nothing. */
export function readStarts(parts: PopParts, { startsAtEnd, topic }: Reader): void {
  const queueIds = Array.from({ length: topic.config.readQueueNums }, (_, queueId) => queueId);
  parts.store.readEach(queueIds, (id) => firstOffset(parts, topic.stored.queue(id), startsAtEnd));
}

/**
 * The offset at which a new group starts. With `skips`, it is 0 if the first message is still in
 * memory, and otherwise the offset of the last message, as in RocketMQ.
 */
function firstOffset(parts: PopParts, queue: ConsumeQueue, skips: boolean): number {
  const { config, role, store } = parts;
  if (!skips) return role.leavesToMaster(queue, 0) ? 0 : queue.servedFrom;
  if (config.initPopOffsetByCheckMsgInMem && isYoung(queue)) {
    const read = new QueueRead();
    store.read(Object.assign(new QueueQuery(), { queue, messagesMax: 1 }), read);
    if (!read.isFarBehind) return 0;
  }
  return Math.max(queue.servedFrom, queue.maxOffset - 1);
}
