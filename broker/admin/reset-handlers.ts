/**
 * Handles requests that set a group's offsets to a time, to a number, or to another group's offsets.
 */

import type { Handlers } from '../../network/remoting/mod.ts';
import { correctionOffsets, type MessageQueue, resetOffsets } from '../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure, isLightName } from '../../protocol/mod.ts';
import type { ConsumeQueue, SearchStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { PopService } from '../consume/pop/pop-service.ts';
import type { GroupQueue } from '../consume/pop/state.ts';
import type { SubscriptionGroups } from '../tables/groups/subscription-groups.ts';
import type { ConsumerOffsets } from '../tables/offsets/consumer-offsets.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { Topics } from '../tables/topics/topics.ts';

type Names = 'INVOKE_BROKER_TO_RESET_OFFSET' | 'CLONE_GROUP_OFFSET' | 'QUERY_CORRECTION_OFFSET';

export interface ResetParts {
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly offsets: ConsumerOffsets;
  readonly store: SearchStore;
  readonly pop: Pick<PopService, 'restart'>;
}

/** RocketMQ's value for a group that needs no correction. */
const NO_CORRECTION = Number.MAX_SAFE_INTEGER;

export function resetHandlers(parts: ResetParts): Pick<Handlers<typeof brokerRequests>, Names> {
  const { config, topics, groups, offsets, store } = parts;
  return {
    INVOKE_BROKER_TO_RESET_OFFSET: async ({ header }) => {
      const { group, topic: name, queueId = -1, offset = -1, timestamp } = header;
      const topic = topics.find(name);
      if (topic === undefined) throw new Failure('TopicNotFound', `Topic ${name} does not exist`);
      if (groups.peek(group) === undefined) {
        throw new Failure('GroupNotFound', `Group ${group} does not exist`);
      }
      const ids = requireQueueIds(topic, queueId);
      const opened = store.whenLoaded(() => store.readEach(ids, (id) => topic.stored.queue(id)));
      const queues = opened instanceof Promise ? await whenFound(parts, topic, opened) : opened;
      // Check all queues before changing any. An explicit offset applies only to a request for one
      // queue. A request for all queues uses the timestamp.
      const found =
        queueId >= 0 && offset !== -1
          ? store.whenLoaded(() => queues.map((queue) => requireWithin(queue, offset)))
          : findByTime(store, queues, timestamp);
      const targets = found instanceof Promise ? await whenFound(parts, topic, found) : found;
      const offsetTable = new Map<MessageQueue, number>();
      for (const [index, queue] of queues.entries()) {
        const target = targets[index] as number;
        offsets.reset(name, group, queue.queueId, target);
        offsetTable.set(
          { brokerName: config.brokerName, queueId: queue.queueId, topic: name },
          target,
        );
      }
      await restartPops(
        parts,
        (queue) =>
          queue.topic === name &&
          queue.group === group &&
          (queueId < 0 || queue.queueId === queueId),
      );
      return { body: resetOffsets.encode({ offsetTable }) };
    },

    CLONE_GROUP_OFFSET: ({ header: { srcGroup, destGroup, topic } }) => {
      const cloned = topic === undefined ? offsets.topicsOf(srcGroup) : [topic];
      for (const name of cloned) {
        // For a light queue, an entry in `offsets` may be a pending reset, which must not be copied.
        const isReset = isLightName(name) && offsets.findReset(name, srcGroup, 0) !== undefined;
        if (!isReset) offsets.copy(name, srcGroup, destGroup);
      }
      return {};
    },

    QUERY_CORRECTION_OFFSET: ({ header: { topic, compareGroup, filterGroups = '' } }) => {
      const compared = offsets.queues(topic, compareGroup);
      const excluded = new Set(filterGroups.split(','));
      const groups = offsets.groupsOf(topic).filter((group) => !excluded.has(group));
      const least = new Map<number, number>();
      for (const group of groups) {
        for (const [queueId, at] of offsets.queues(topic, group)) {
          least.set(queueId, Math.min(at, least.get(queueId) ?? Number.MAX_SAFE_INTEGER));
        }
      }
      const corrected = [...least].map(([queueId, at]) => {
        return [queueId, at > (compared.get(queueId) ?? at) ? NO_CORRECTION : at] as const;
      });
      return { body: correctionOffsets.encode({ correctionOffsets: new Map(corrected) }) };
    },
  };
}

function requireQueueIds({ config: { readQueueNums } }: Topic, queueId: number): number[] {
  if (queueId >= readQueueNums) {
    throw new Failure(
      'InvalidParameter',
      `queueId is ${queueId}, expected less than ${readQueueNums}`,
    );
  }
  if (readQueueNums === 0) throw new Failure('InternalError', 'No queues to reset.');
  return queueId >= 0 ? [queueId] : Array.from({ length: readQueueNums }, (_, id) => id);
}

function findByTime(store: ResetParts['store'], queues: readonly ConsumeQueue[], timeMs: number) {
  return timeMs < 0
    ? queues.map(({ maxOffset }) => maxOffset)
    : store.times.search(queues, timeMs, 'LOWER');
}

/** Awaits `search`. Throws if the topic was deleted during the wait for the disk or the bucket. */
async function whenFound<T>({ topics }: ResetParts, topic: Topic, search: Promise<T>): Promise<T> {
  const found = await search;
  if (topics.find(topic.name) === topic) return found;
  throw new Failure('TopicNotFound', `Topic ${topic.name} does not exist`);
}

async function restartPops(
  { pop }: ResetParts,
  isAffected: (queue: GroupQueue) => boolean,
): Promise<void> {
  if (await pop.restart(isAffected)) return;
  throw new Failure(
    'ServiceNotAvailable',
    'Cannot store the reset of a POP group: the log is not writable, try again later',
  );
}

function requireWithin(queue: ConsumeQueue, offset: number): number {
  const { servedFrom: minOffset, maxOffset } = queue;
  if (offset >= minOffset && offset <= maxOffset + 1) return offset;
  throw new Failure(
    'InternalError',
    `Target offset ${offset} not in consume queue range [${minOffset}-${maxOffset}]`,
  );
}
