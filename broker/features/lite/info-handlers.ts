/** Requests of operators about lite topics and their consumers. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import {
  brokerLiteInfo,
  groupAttribute,
  type LiteGroupInfo,
  lightBacklogs,
  liteClientInfo,
  liteGroupInfo,
  liteTopicInfo,
  parentTopicInfo,
} from '../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  liteQueueOf,
  PERMISSION,
  queueIndexOf,
} from '../../../protocol/mod.ts';
import { continueSoon, take } from '../../../runtime/mod.ts';
import type { OtherBrokers } from '../../clients/peers/other-brokers.ts';
import { lightQueuesMax } from '../../send/light-routing.ts';
import { liteExpirationOf } from '../../tables/topics/attributes.ts';
import { countBacklogs } from './backlog.ts';
import { describeQueue } from './light/queue-handlers.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import { LiteClient, type LiteGroup } from './lite-group.ts';
import { LiteLags } from './lite-lag.ts';

type Table = typeof brokerRequests;
type TopicNames = 'GET_BROKER_LITE_INFO' | 'GET_PARENT_TOPIC_INFO' | 'GET_LITE_TOPIC_INFO';
type GroupNames = 'GET_LITE_CLIENT_INFO' | 'GET_LITE_GROUP_INFO' | 'TRIGGER_LITE_DISPATCH';

const LISTED_MAX = 10_000;
const TOP_MAX = 1000;
const NO_TIME = -1;

export function liteInfoHandlers(
  lite: LiteConsumers,
  otherBrokers: Pick<OtherBrokers, 'findRoute'>,
): Pick<Handlers<Table>, TopicNames | GroupNames | 'GET_LIGHT_BACKLOG'> {
  return {
    ...topicHandlers(lite, otherBrokers),
    ...groupHandlers(lite),
    GET_LIGHT_BACKLOG: async () => ({
      body: lightBacklogs.encode({ backlogs: await inSlices(lite, countBacklogs(lite)) }),
    }),
  };
}

function topicHandlers(
  lite: LiteConsumers,
  otherBrokers: Pick<OtherBrokers, 'findRoute'>,
): Pick<Handlers<Table>, TopicNames> {
  const { parts } = lite;
  const { config, offsets, store, topics } = parts;
  const lags = new LiteLags(lite);
  return {
    GET_BROKER_LITE_INFO: () => {
      const expirations = Array.from(topics.toBody().topicConfigTable, ([name, { attributes }]) => {
        const minutes = liteExpirationOf(attributes);
        return minutes === undefined ? [] : [[name, minutes] as const];
      });
      const body = brokerLiteInfo.encode({
        storeType: 'default',
        maxLmqNum: lightQueuesMax(parts),
        currentLmqNum: store.light.count,
        cqTableSize: store.topicNames.size + store.light.count,
        liteSubscriptionCount: lite.subscriptions,
        orderInfoCount: lite.locks.size,
        offsetTableSize: offsets.toBody().offsetTable.size,
        eventMapSize: lite.clients,
        topicMeta: new Map(expirations.flat()),
        groupMeta: lags.boundGroups(),
      });
      return { body };
    },

    GET_PARENT_TOPIC_INFO: async ({ header: { topic } }) => {
      const ttl = requireParent(lite, topic);
      let liteTopicCount = 0;
      for (const { length } of store.light.list(liteQueueOf(topic))) {
        liteTopicCount += length;
        await pause(lite);
      }
      const groups = lags.boundGroups().get(topic);
      return {
        body: parentTopicInfo.encode({
          topic,
          ttl,
          groups,
          lmqNum: store.light.count,
          liteTopicCount,
        }),
      };
    },

    GET_LITE_TOPIC_INFO: async ({ header: { liteTopic, parentTopic } }) => {
      requireParent(lite, parentTopic);
      const { queueDatas = [] } = (await otherBrokers.findRoute(parentTopic)) ?? {};
      const owners = queueDatas
        .filter(({ perm }) => (perm & PERMISSION.write) !== 0)
        .flatMap(({ brokerName, writeQueueNums }) => Array<string>(writeQueueNums).fill(brokerName))
        .sort();
      const owner = owners[queueIndexOf(liteTopic, owners.length)] ?? config.brokerName;
      const body = liteTopicInfo.encode({
        parentTopic,
        liteTopic,
        subscriber: subscribersOf(lite, parentTopic, liteTopic),
        topicOffset: describeQueue(parts, liteQueueOf(parentTopic, liteTopic)),
        shardingToBroker: owner === config.brokerName,
      });
      return { body };
    },
  };
}

function groupHandlers(lite: LiteConsumers): Pick<Handlers<Table>, GroupNames> {
  return {
    GET_LITE_CLIENT_INFO: ({ header: { clientId, group: name, maxCount = 1000, parentTopic } }) => {
      requireParent(lite, parentTopic);
      if (requireBound(lite, name) !== parentTopic) {
        throw new Failure(
          'InvalidParameter',
          `Group ${name} does not have lite.bind.topic=${parentTopic}`,
        );
      }
      const group = lite.find(name);
      const client = group?.clients.get(clientId);
      const known = group && client && describeClient(group, client, maxCount);
      const unknown = { lastAccessTime: NO_TIME, lastConsumeTime: 0, liteTopicCount: -1 };
      return {
        body: liteClientInfo.encode({ parentTopic, group: name, clientId, ...(known ?? unknown) }),
      };
    },

    GET_LITE_GROUP_INFO: async ({ header: { group, liteTopic, topK = 0 } }) => {
      const parentTopic = requireBound(lite, group);
      const lag = liteTopic
        ? lagInOne(lite, group, liteQueueOf(parentTopic, liteTopic))
        : await lagInAll(lite, group, parentTopic, Math.min(topK, TOP_MAX));
      return { body: liteGroupInfo.encode({ group, parentTopic, liteTopic, ...lag }) };
    },

    TRIGGER_LITE_DISPATCH: ({ header: { clientId, group: name } }) => {
      requireBound(lite, name);
      const group = lite.find(name);
      const client = clientId ? group?.clients.get(clientId) : undefined;
      if (group !== undefined && (client !== undefined || !clientId)) lite.offerAll(group, client);
      return {};
    },
  };
}

function describeClient(group: LiteGroup, client: LiteClient, listedMax: number) {
  const listed = take(client.topics.values(), Math.min(listedMax, LISTED_MAX));
  return {
    lastAccessTime: client.lastPopMs,
    lastConsumeTime: client.lastConsumeMs,
    liteTopicCount: client.topics.size,
    liteTopicSet: listed.map((number) => group.prefix + group.nameOf(number)),
  };
}

type Lag = Omit<LiteGroupInfo, 'group' | 'parentTopic' | 'liteTopic'>;

function lagInOne({ journal, parts: { store } }: LiteConsumers, group: string, name: string): Lag {
  const queue = store.light.find(name);
  if (queue === undefined) return { totalLagCount: -1, earliestUnconsumedTimestamp: NO_TIME };
  const consumerOffset = Math.max(queue.servedFrom, journal.offsetOf(queue, group) ?? 0);
  const hasConsumed = consumerOffset > queue.servedFrom;
  return {
    totalLagCount: queue.maxOffset - consumerOffset,
    earliestUnconsumedTimestamp: store.lightStoreTimeOf(queue, consumerOffset) ?? NO_TIME,
    liteTopicOffsetWrapper: {
      brokerOffset: queue.maxOffset,
      consumerOffset,
      lastTimestamp: hasConsumed ? (store.lightStoreTimeOf(queue, consumerOffset - 1) ?? 0) : 0,
      pullOffset: 0,
    },
  };
}

async function lagInAll(
  lite: LiteConsumers,
  group: string,
  parent: string,
  topK: number,
): Promise<Lag> {
  const steps = new LiteLags(lite).measure(group, parent, Math.max(1, topK));
  const { largest, messages, oldest } = await inSlices(lite, steps);
  return {
    totalLagCount: messages,
    earliestUnconsumedTimestamp: oldest[0]?.earliestUnconsumedTimestamp ?? NO_TIME,
    lagCountTopK: largest.slice(0, Math.max(0, topK)),
    lagTimestampTopK: oldest.slice(0, Math.max(0, topK)),
  };
}

/** A wildcard group is shown as one client, `*`. */
function subscribersOf(lite: LiteConsumers, parent: string, liteTopic: string) {
  return [...lite.groups]
    .filter((group) => group.parent === parent && group.clients.size > 0)
    .flatMap((group) => {
      const subscribers = group.wildcard ? [group.wildcard] : group.subscribersOf(liteTopic);
      return subscribers.map((one) => ({
        clientId: one instanceof LiteClient ? one.id : '*',
        group: group.name,
      }));
    });
}

/** Returns the minutes after which the parent's lite topics expire. */
function requireParent({ parts: { topics } }: LiteConsumers, name: string): number {
  const topic = topics.find(name);
  if (topic === undefined) throw new Failure('TopicNotFound', `Topic ${name} does not exist`);
  const minutes = liteExpirationOf(topic.config.attributes);
  if (minutes !== undefined) return minutes;
  throw new Failure('InvalidParameter', `Topic ${name} does not have message.type=LITE`);
}

function requireBound({ parts: { groups } }: LiteConsumers, name: string): string {
  const settings = groups.peek(name);
  if (settings === undefined) throw new Failure('GroupNotFound', `Group ${name} does not exist`);
  const parent = groupAttribute(settings, 'lite.bind.topic');
  if (parent !== undefined) return parent;
  throw new Failure(
    'InvalidParameter',
    `Group ${name} does not have the attribute lite.bind.topic`,
  );
}

async function inSlices<T>(lite: LiteConsumers, steps: Generator<'pause', T>): Promise<T> {
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) await pause(lite);
  return step.value;
}

function pause({ parts: { clock } }: LiteConsumers): Promise<void> {
  return new Promise((resolve) => continueSoon(clock, resolve));
}
