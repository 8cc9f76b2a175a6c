/** Handles requests about topics and offsets if they name a light queue. Passes other requests on. */

import type { Handlers, Request } from '../../../../network/remoting/mod.ts';
import { consumeStats, resetOffsets, topicStatsTable } from '../../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  findLightNameProblem,
  isLightName,
  liteQueueOf,
  requireReaderName,
} from '../../../../protocol/mod.ts';
import { answerToCommit } from '../../../clients/lost-offsets/lost-offsets.ts';
import type { LightJournal } from './light-journal.ts';
import type { LightOffsets } from './light-offsets.ts';
import type { LightPulls } from './light-pulls.ts';
import type { LightParts } from './parts.ts';
import { findEarliestTime, findOffsetByTime } from './reading.ts';

type Table = typeof brokerRequests;
type BrokerHandlers = Partial<Handlers<Table>>;
type LightHandlers = {
  readonly [N in keyof Table]?: (
    request: Request<Table, N>,
    name: string,
  ) => ReturnType<Handlers<Table>[N]>;
};

export interface QueueHandlerParts {
  readonly parts: LightParts;
  readonly journal: LightJournal;
  readonly lightOffsets: LightOffsets;
  readonly pulls: LightPulls;
  /** Tells lite consumers of a new offset. Returns false if the group does not consume lite topics. */
  readonly restartLite: (name: string, group: string) => boolean;
  /** Removes the queue and the consumers' state for it. Returns false if the store refuses. */
  readonly remove: (name: string) => boolean;
}

interface Naming {
  readonly header: {
    readonly [Key in 'consumerGroup' | 'liteTopic' | 'topic']?: string | undefined;
  };
}

export function withQueueHandlers(
  light: QueueHandlerParts,
  ordinary: BrokerHandlers,
): BrokerHandlers {
  const handlers = {
    ...consumerHandlers(light),
    ...lookupHandlers(light.parts),
    ...operatorHandlers(light),
  };
  const wrapped = Object.entries(handlers).map(([requestName, handler]) => {
    const other = ordinary[requestName as keyof Table] as (request: Naming) => unknown;
    const choose = (request: Naming): unknown => {
      const name = findName(light.parts, request);
      if (name === undefined) return other(request);
      // Validate a group name with `@`. Offsets have the key `queue@group`, so such a name could
      // match the key of another queue and group.
      const { consumerGroup = '' } = request.header;
      if (consumerGroup.includes('@')) requireReaderName(consumerGroup);
      return handler(request as never, name);
    };
    return [requestName, choose] as const;
  });
  return Object.fromEntries(wrapped);
}

function findName({ config, store, topics }: LightParts, { header }: Naming): string | undefined {
  const { topic = '', liteTopic = '' } = header;
  if (liteTopic !== '') return liteQueueOf(topic, liteTopic);
  if (!isLightName(topic) || topics.find(topic) !== undefined) return undefined;
  const mayExist = config.enableLmq && findLightNameProblem(topic) === undefined;
  return mayExist || store.light.find(topic) !== undefined ? topic : undefined;
}

function consumerHandlers({ journal, lightOffsets, parts, pulls }: QueueHandlerParts) {
  const { lostOffsets, offsets, store } = parts;
  return {
    PULL_MESSAGE: (request, name) => pulls.pull(request, name),
    LITE_PULL_MESSAGE: (request, name) => pulls.pull(request, name),

    POP_MESSAGE: (_, name) => {
      throw new Failure(
        'InvalidParameter',
        `Cannot pop: ${name} is a light queue, which can only be pulled`,
      );
    },

    QUERY_CONSUMER_OFFSET: ({ header }, name) => {
      const { consumerGroup: group, setZeroIfNotFound } = header;
      const queue = header.queueId === 0 ? store.light.find(name) : undefined;
      const offset = (queue && lightOffsets.find(queue, group)) ?? offsets.find(name, group, 0);
      if (offset !== undefined) return { header: { offset } };
      // Start at the oldest message, not at the end, because the group's commit may have expired.
      if (setZeroIfNotFound !== false) return { header: { offset: queue?.servedFrom ?? 0 } };
      throw new Failure('OffsetNotFound', 'Not found, maybe this group consumer boot first');
    },

    UPDATE_CONSUMER_OFFSET: ({ connection, header }, name) => {
      const { commitOffset, consumerGroup, queueId } = header;
      requireGroup(parts, consumerGroup);
      if (queueId !== 0 || commitOffset < 0) {
        throw new Failure(
          'InvalidParameter',
          `QueueId is ${queueId} and offset is ${commitOffset}, expected 0, and 0 or more`,
        );
      }
      lightOffsets.requireWritable();
      const place = lightOffsets.placeOf(name, consumerGroup);
      const offset = lostOffsets.limitCommit(place, commitOffset, connection);
      const isTaken = lightOffsets.commit(name, consumerGroup, offset);
      return journal.whenSafe(answerToCommit(isTaken, offset < commitOffset));
    },
  } satisfies LightHandlers;
}

function lookupHandlers(parts: LightParts) {
  const { lostOffsets, store } = parts;
  const queueOf = ({ queueId }: { readonly queueId: number }, name: string) =>
    queueId === 0 ? store.light.find(name) : undefined;
  return {
    GET_MAX_OFFSET: ({ connection, header }, topic) => {
      const offset = queueOf(header, topic)?.maxOffset ?? 0;
      if (offset > 0) lostOffsets.noteLookup(connection, { topic, queueId: 0 }, { end: offset });
      return { header: { offset } };
    },

    GET_MIN_OFFSET: ({ connection, header }, topic) => {
      const queue = queueOf(header, topic);
      if (queue === undefined) return { header: { offset: 0 } };
      lostOffsets.noteLookup(connection, { topic, queueId: 0 }, { maySeek: true });
      return { header: { offset: queue.servedFrom } };
    },

    SEARCH_OFFSET_BY_TIMESTAMP: async ({ connection, header }, topic) => {
      const { boundaryType = 'LOWER', timestamp } = header;
      const queue = queueOf(header, topic);
      if (queue === undefined) return { header: { offset: 0 } };
      const offset = await findOffsetByTime(parts, topic, timestamp, boundaryType);
      lostOffsets.noteLookup(connection, { topic, queueId: 0 }, { byTime: offset });
      return { header: { offset } };
    },

    GET_EARLIEST_MSG_STORETIME: async ({ header }, name) => {
      const timestamp = queueOf(header, name) && (await findEarliestTime(parts, name));
      return { header: { timestamp: timestamp ?? -1 } };
    },
  } satisfies LightHandlers;
}

function operatorHandlers({
  journal,
  lightOffsets,
  parts,
  remove,
  restartLite,
}: QueueHandlerParts) {
  const { config, store } = parts;
  const keyOf = (topic: string) => ({ brokerName: config.brokerName, queueId: 0, topic });
  return {
    GET_TOPIC_STATS_INFO: (_, name) => {
      const offsetTable = new Map([[keyOf(name), describeQueue(parts, name)]]);
      return { body: topicStatsTable.encode({ offsetTable, topicPutTps: 0 }) };
    },

    GET_CONSUME_STATS: ({ header }, name) => {
      const queue = store.light.find(name);
      const consumerOffset = (queue && lightOffsets.find(queue, header.consumerGroup)) ?? 0;
      const hasConsumed = queue !== undefined && consumerOffset > 0;
      const progress = {
        brokerOffset: queue?.maxOffset ?? 0,
        consumerOffset,
        pullOffset: consumerOffset,
        lastTimestamp: hasConsumed ? (store.lightStoreTimeOf(queue, consumerOffset - 1) ?? 0) : 0,
      };
      const offsetTable = new Map([[keyOf(name), progress]]);
      return { body: consumeStats.encode({ consumeTps: 0, offsetTable }) };
    },

    INVOKE_BROKER_TO_RESET_OFFSET: async ({ header: { group, offset = -1, timestamp } }, name) => {
      const isByTime = offset < 0 && timestamp >= 0;
      const wanted = isByTime ? await findOffsetByTime(parts, name, timestamp, 'LOWER') : offset;
      requireGroup(parts, group);
      journal.requireWritable();
      const queue = store.light.find(name);
      if (queue === undefined) throw new Failure('TopicNotFound', `Topic ${name} does not exist`);
      const target = wanted < 0 ? queue.maxOffset : Math.min(queue.maxOffset, wanted);
      journal.requireRoom(queue, group);
      journal.commit(name, group, target);
      const noted = restartLite(name, group) || lightOffsets.noteReset(name, group, target);
      const offsetTable = new Map([[keyOf(name), target]]);
      await Promise.all([journal.whenSafe({}), noted]);
      return { body: resetOffsets.encode({ offsetTable }) };
    },

    DELETE_TOPIC_IN_BROKER: (_, name) => {
      if (!parts.role.isMaster) {
        return { remark: 'Nothing was changed: this slave copies that from its master' };
      }
      journal.requireWritable();
      if (store.light.nextOffset(name) === 0 || remove(name)) return journal.whenSafe({});
      throw new Failure('ServiceNotAvailable', `Cannot delete ${name}: the log is not writable`);
    },
  } satisfies LightHandlers;
}

export function describeQueue({ store }: LightParts, name: string) {
  const queue = store.light.find(name);
  const { servedFrom: minOffset = 0, maxOffset = 0 } = queue ?? {};
  const lastUpdateTimestamp = (queue && store.lightStoreTimeOf(queue, maxOffset - 1)) ?? 0;
  return { minOffset, maxOffset, lastUpdateTimestamp };
}

function requireGroup({ groups }: LightParts, group: string): void {
  if (isLightName(group)) requireReaderName(group);
  else if (groups.peek(group) === undefined) {
    throw new Failure('GroupNotFound', `Group ${group} not exist!`);
  }
}
