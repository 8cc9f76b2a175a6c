/**
 * Measures what waits in the log for the readers of ordinary topics. `waiting/` knows those readers. The
 * functions only read, so they can run inside `whenLoaded`.
 */
import { isDeadLetterTopic, isRetryTopic, isSystemTopic } from '../../../protocol/mod.ts';
import { type ConsumeQueue, firstFrom, type QueueStore } from '../../../store/mod.ts';
import { queuesOf } from '../../clients/progress.ts';
import type { Waiting } from '../../clients/readers/waiting.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { Topics } from '../../tables/topics/topics.ts';

/** A part of the log, from `start` up to `end`. */
export interface LogRange {
  readonly start: number;
  readonly end: number;
}

/** The messages of a topic that wait in the log for one group, or for no group in particular. */
export interface Backlog {
  readonly topic: string;
  readonly group: string | undefined;
  /** Set if the messages wait for the end of the topic's own retention time. */
  readonly hasOwnRetention?: boolean;
  /** Set if the messages wait because this server has not said who reads the topic. */
  readonly silent?: string | undefined;
  /** The log offset of the first message that only the log has; infinite if there is none. */
  readonly from: number;
  /** The number of such messages in the range that was asked for. */
  readonly count: number;
  /** The sum of the group's offsets. It changes when the group reads. */
  readonly progress: number;
  /** The unread messages that expired without the removal of a file, by queue id. */
  readonly expired?: ReadonlyMap<number, LogRange>;
}

export interface BacklogParts {
  readonly store: QueueStore;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly waiting: Waiting;
  /** The topics that the broker makes for itself, such as the topic for traces. */
  readonly ownTopics: readonly string[];
}

export interface Reader {
  readonly topic: Topic;
  readonly group: string | undefined;
}

/** Yields the topics whose messages in the log may wait for somebody. */
export function* listAwaitedTopics({ ownTopics, store, topics }: BacklogParts): Generator<Topic> {
  for (const topic of topics.all()) {
    const { name } = topic;
    const isOwn = isSystemTopic(name) || ownTopics.includes(name);
    if (!isOwn && !topic.isCompacted && store.topicNames.has(name)) yield topic;
  }
}

/** Yields each group of each topic. A topic whose messages wait for no group is yielded without one. */
export function* listReaders(parts: BacklogParts): Generator<Reader> {
  const { waiting } = parts;
  for (const topic of listAwaitedTopics(parts)) {
    const groups = waiting.groupsOf(topic);
    for (const group of groups) yield { topic, group };
    const isUnclaimed = groups.length === 0 && awaitsFirstGroup(topic);
    const isUnknown = waiting.findSilent(topic) !== undefined;
    if (isUnclaimed || isUnknown || topic.keptMs !== undefined) yield { topic, group: undefined };
  }
}

export function measureBacklog(parts: BacklogParts, reader: Reader, range: LogRange): Backlog {
  const { group, topic } = reader;
  const { store, waiting } = parts;
  const findOffset = group === undefined ? undefined : waiting.offsetsOf(topic, group);
  const silent = group === undefined ? waiting.findSilent(topic) : undefined;
  const hasOwnRetention = topic.keptMs !== undefined;
  const isTiered = topic.stored.cleanup?.tier !== undefined;
  // A topic's own retention time is exact, so its groups keep nothing beyond that time.
  const needsLog = !isTiered && !(hasOwnRetention && group !== undefined);
  const expired = new Map<number, LogRange>();
  let from = Number.POSITIVE_INFINITY;
  let count = 0;
  let progress = 0;
  store.readEach(queuesOf(topic), (queue) => {
    const offset = findOffset?.(queue);
    progress += offset ?? 0;
    if ((offset ?? 0) >= queue.maxOffset) return;
    const first = Math.max(offset ?? 0, queue.servedFrom);
    if (!needsLog) {
      if (first > (offset ?? first)) expired.set(queue.queueId, { start: offset ?? 0, end: first });
      return;
    }
    const logOffset = findLogOffset(store, queue, first);
    from = Math.min(from, logOffset);
    if (group === undefined || logOffset >= range.end) return;
    count += firstFrom(queue, first, range.end) - firstFrom(queue, first, range.start);
  });
  return { topic: topic.name, group, hasOwnRetention, silent, from, count, progress, expired };
}

/** Lite topics are read through light queues. Retries and dead letters belong to one group. */
function awaitsFirstGroup({ isLite, name }: Topic): boolean {
  return !isLite && !isRetryTopic(name) && !isDeadLetterTopic(name);
}

/** Where the queue's messages from `offset` on begin in the log. A damaged entry may point anywhere. */
function findLogOffset(store: QueueStore, queue: ConsumeQueue, offset: number): number {
  if (offset >= queue.maxOffset) return Number.POSITIVE_INFINITY;
  const logOffset = queue.logOffsetOf(offset);
  if (logOffset >= store.minOffset) return logOffset;
  // The queue learns of a removal a little later, and it may have entries of lost messages.
  const first = firstFrom(queue, offset, store.minOffset);
  if (first >= queue.maxOffset) return Number.POSITIVE_INFINITY;
  return store.isIntact(queue, first)
    ? Math.max(store.minOffset, queue.logOffsetOf(first))
    : store.minOffset;
}
