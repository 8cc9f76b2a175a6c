/** Requests about offsets: the committed offsets of groups, and the ends of queues. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import { type brokerRequests, Failure, type RequestHeader } from '../../../protocol/mod.ts';
import { andThen } from '../../../runtime/mod.ts';
import type { ConsumeQueue, SearchStore } from '../../../store/mod.ts';
import type { ConsumerVersions } from '../../clients/consumer-versions.ts';
import { answerToCommit, type LostOffsets } from '../../clients/lost-offsets/lost-offsets.ts';
import { isYoung } from '../../clients/progress.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { OffsetLimit } from '../../tables/offsets/offset-limit.ts';
import type { Topics } from '../../tables/topics/topics.ts';

export interface OffsetParts {
  readonly role: { leavesToMaster(queue: ConsumeQueue, offset: number): boolean };
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly offsets: ConsumerOffsets;
  readonly offsetLimit: OffsetLimit;
  readonly lostOffsets: LostOffsets;
  readonly versions: ConsumerVersions;
  /** Implemented in `queues/`. */
  readonly firstOffsets: {
    noteArrival(topic: string, group: string): void;
    awaitsAll(queue: ConsumeQueue, group: string): boolean | Promise<boolean>;
  };
  readonly isCatchingUp: () => boolean;
  readonly store: SearchStore;
}

type Names =
  | 'QUERY_CONSUMER_OFFSET'
  | 'UPDATE_CONSUMER_OFFSET'
  | 'SEARCH_OFFSET_BY_TIMESTAMP'
  | 'GET_MAX_OFFSET'
  | 'GET_MIN_OFFSET'
  | 'GET_EARLIEST_MSG_STORETIME';

type OffsetQuery = RequestHeader<typeof brokerRequests, 'QUERY_CONSUMER_OFFSET'>;

interface QueueFields {
  readonly topic: string;
  readonly queueId: number;
}

export function offsetHandlers(parts: OffsetParts): Pick<Handlers<typeof brokerRequests>, Names> {
  const { offsets, lostOffsets, store } = parts;

  return {
    QUERY_CONSUMER_OFFSET: ({ header }) =>
      andThen(requireOffset(parts, header), (offset) => ({ header: { offset } })),

    UPDATE_CONSUMER_OFFSET: ({ command, header, connection }) => {
      lostOffsets.noteClient(connection, command.fields);
      const { consumerGroup, topic, queueId, commitOffset } = header;
      requireValidCommit(parts, header);
      parts.offsetLimit.requireRoomForTopic(topic, consumerGroup);
      const place = { topic, group: consumerGroup, queueId };
      if (parts.versions.commit(place, commitOffset, { connection, fields: command.fields })) {
        return {};
      }
      const offset = lostOffsets.limitCommit(place, commitOffset, connection);
      const isTaken = offsets.commitUnlessReset(topic, consumerGroup, queueId, offset);
      return answerToCommit(isTaken, offset < commitOffset);
    },

    SEARCH_OFFSET_BY_TIMESTAMP: ({ command, header, connection }) => {
      lostOffsets.noteClient(connection, command.fields);
      const queue = findQueue(parts, header);
      if (queue === undefined) return { header: { offset: 0 } };
      const found = store.times.search([queue], header.timestamp, header.boundaryType ?? 'LOWER');
      return andThen(found, ([offset = 0]) => {
        lostOffsets.noteLookup(connection, header, { byTime: offset });
        return { header: { offset } };
      });
    },

    GET_MAX_OFFSET: ({ command, header, connection }) => {
      lostOffsets.noteClient(connection, command.fields);
      const offset = findQueue(parts, header)?.maxOffset ?? 0;
      if (offset > 0) lostOffsets.noteLookup(connection, header, { end: offset });
      return { header: { offset } };
    },

    GET_MIN_OFFSET: ({ command, header, connection }) => {
      lostOffsets.noteClient(connection, command.fields);
      const queue = findQueue(parts, header);
      if (queue !== undefined) lostOffsets.noteLookup(connection, header, { maySeek: true });
      // As in RocketMQ, the minimum offset of an empty queue for batches is -1.
      const isNew = queue?.topic.hasBatches === true && queue.maxOffset === 0;
      return store.whenLoaded(() => ({
        header: { offset: isNew ? -1 : (queue?.servedFrom ?? 0) },
      }));
    },

    GET_EARLIEST_MSG_STORETIME: ({ header }) => {
      const found = store.times.whenFound(() => {
        const queue = findQueue(parts, header);
        return queue && store.times.find(queue, queue.servedFrom);
      });
      return andThen(found, (timestamp = -1) => {
        if (timestamp !== 'tiered') return { header: { timestamp } };
        throw new Failure('SystemBusy', 'Cannot search tiered storage now: ask again');
      });
    },
  };
}

/** Like in RocketMQ, a queue that does not exist counts as empty. */
function findQueue({ topics }: OffsetParts, { topic, queueId }: QueueFields) {
  const found = topics.find(topic);
  return found !== undefined && queueId >= 0 && queueId < found.queuesMax
    ? found.stored.queue(queueId)
    : undefined;
}

function requireOffset(parts: OffsetParts, header: OffsetQuery): number | Promise<number> {
  const { firstOffsets, role, store } = parts;
  const { consumerGroup, topic, setZeroIfNotFound, setFirstIfReading } = header;
  return andThen(
    store.whenLoaded(() => findStart(parts, header)),
    (found) => {
      if (typeof found === 'number') return found;
      const wantsStart = setZeroIfNotFound !== false || setFirstIfReading === true;
      if (found === undefined || !wantsStart) throw notFound();
      const { queue, first, isEvident } = found;
      firstOffsets.noteArrival(topic, consumerGroup);
      if (isEvident && setZeroIfNotFound !== false) return first;
      return andThen(firstOffsets.awaitsAll(queue, consumerGroup), (awaitsAll) => {
        // The group is new, so its client decides where to start.
        if (!awaitsAll) throw notFound();
        return role.leavesToMaster(queue, 0) ? 0 : first;
      });
    },
  );
}

/** The group's committed offset, or else the queue's first offset. Undefined if there is no queue. */
function findStart(parts: OffsetParts, header: OffsetQuery) {
  const committed = parts.offsets.find(header.topic, header.consumerGroup, header.queueId);
  if (committed !== undefined && committed >= 0) return committed;
  // Refuse, because the offset may not be copied yet. "Not found" would cause repeats or skips.
  if (parts.isCatchingUp()) {
    throw new Failure('ServiceNotAvailable', 'This broker is catching up: ask the master');
  }
  const queue = findQueue(parts, header);
  if (queue === undefined) return undefined;
  // Even a new group starts at the queue's first message, if that message still exists. In an empty
  // queue, it starts at the current end, so that it skips no message that arrives before the client's
  // next request.
  const isEvident = isYoung(queue) || isEmpty(parts, queue);
  return { queue, first: Math.max(0, queue.servedFrom), isEvident };
}

function notFound(): Failure {
  return new Failure('OffsetNotFound', 'Not found, maybe this group consumer boot first');
}

/** Whether the queue is surely empty. A slave that has removed messages cannot be sure. */
function isEmpty({ role }: OffsetParts, queue: ConsumeQueue): boolean {
  return queue.servedFrom === queue.maxOffset && !role.leavesToMaster(queue, 0);
}

function requireValidCommit(
  { groups, topics }: OffsetParts,
  {
    consumerGroup,
    topic,
    queueId,
    commitOffset,
  }: RequestHeader<typeof brokerRequests, 'UPDATE_CONSUMER_OFFSET'>,
): void {
  if (groups.peek(consumerGroup) === undefined) {
    throw new Failure('GroupNotFound', `Group ${consumerGroup} not exist!`);
  }
  const found = topics.find(topic);
  if (found === undefined) {
    throw new Failure('TopicNotFound', `Topic ${topic} not exist!`);
  }
  if (queueId < 0 || queueId >= found.queuesMax) {
    const right = `expected 0 or more and less than ${found.queuesMax}`;
    throw new Failure('InvalidParameter', `QueueId is ${queueId}, ${right}`);
  }
  if (commitOffset < 0) {
    throw new Failure('InvalidParameter', `Offset is ${commitOffset}, expected 0 or more`);
  }
}
