/** Subscriptions to lite topics, what tools learn about them, and the offsets of light queues. */
import {
  type BodyOf,
  body,
  bool,
  listOf,
  maybe,
  numberTableOf,
  oneOf,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';

export const LITE_ACTIONS = [
  'PARTIAL_ADD',
  'PARTIAL_REMOVE',
  'COMPLETE_ADD',
  'COMPLETE_REMOVE',
] as const;

/** With `POLICY`, the value 0 keeps the offset, 1 is the beginning and 2 the end. */
const offsetOption = body({
  type: oneOf(['POLICY', 'OFFSET', 'TAIL_N', 'TIMESTAMP']),
  value: whole,
});
export type OffsetOption = BodyOf<typeof offsetOption>;

const liteSubscription = body({
  action: oneOf(LITE_ACTIONS),
  clientId: text,
  group: text,
  liteTopicSet: listOf(text),
  offsetOption: maybe(offsetOption),
  topic: text,
  version: whole,
});
export type LiteSubscription = BodyOf<typeof liteSubscription>;

export const liteSubscriptions = body({ subscriptionSet: listOf(liteSubscription) });

export const brokerLiteInfo = body({
  cqTableSize: whole,
  currentLmqNum: whole,
  eventMapSize: whole,
  /** The groups of each parent topic. */
  groupMeta: tableOf(listOf(text)),
  liteSubscriptionCount: whole,
  maxLmqNum: whole,
  offsetTableSize: whole,
  orderInfoCount: whole,
  storeType: text,
  /** The minutes after which the lite topics of each parent topic expire. */
  topicMeta: tableOf(whole),
});
export type BrokerLiteInfo = BodyOf<typeof brokerLiteInfo>;

export const parentTopicInfo = body({
  groups: maybe(listOf(text)),
  liteTopicCount: whole,
  lmqNum: whole,
  topic: text,
  ttl: whole,
});
export type ParentTopicInfo = BodyOf<typeof parentTopicInfo>;

export const liteTopicInfo = body({
  liteTopic: text,
  parentTopic: text,
  /** Whether producers send the lite topic's messages to this broker. */
  shardingToBroker: bool,
  subscriber: listOf(body({ clientId: text, group: text })),
  topicOffset: body({ lastUpdateTimestamp: whole, maxOffset: whole, minOffset: whole }),
});
export type LiteTopicInfo = BodyOf<typeof liteTopicInfo>;

export const liteClientInfo = body({
  clientId: text,
  group: text,
  lastAccessTime: whole,
  lastConsumeTime: whole,
  /** -1 for an unknown client. */
  liteTopicCount: whole,
  /** The names of their queues. */
  liteTopicSet: maybe(listOf(text)),
  parentTopic: text,
});
export type LiteClientInfo = BodyOf<typeof liteClientInfo>;

const liteLag = body({
  consumerOffset: whole,
  earliestUnconsumedTimestamp: whole,
  lagCount: whole,
  liteTopic: text,
});
export type LiteLag = BodyOf<typeof liteLag>;

export const liteGroupInfo = body({
  earliestUnconsumedTimestamp: whole,
  group: text,
  lagCountTopK: maybe(listOf(liteLag)),
  lagTimestampTopK: maybe(listOf(liteLag)),
  liteTopic: maybe(text),
  liteTopicOffsetWrapper: maybe(
    body({ brokerOffset: whole, consumerOffset: whole, lastTimestamp: whole, pullOffset: whole }),
  ),
  parentTopic: text,
  totalLagCount: whole,
});
export type LiteGroupInfo = BodyOf<typeof liteGroupInfo>;

/** The lite topics of one parent together, or all other light queues. */
const lightBacklogRow = body({
  /** The parent, or `%LMQ%`. */
  topic: text,
  /** The messages that these queues have ever had. */
  received: whole,
  /** Unread messages by group; with very many groups, the rest is under `*`. */
  unread: tableOf(whole),
  /** The messages of queues that no group reads. */
  unclaimed: whole,
  /** By name; absent if there are too many. `messages` may count expired messages, unless all expired. */
  queues: maybe(tableOf(body({ messages: whole, readers: listOf(text) }))),
});
export type LightBacklog = BodyOf<typeof lightBacklogRow>;

/** Only in Gantry. With very many unread queues, counts may include expired messages. */
export const lightBacklogs = body({ backlogs: listOf(lightBacklogRow) });

/** `lmqConsumerOffset.json`. With `enableLmq`, RocketMQ keeps all offsets there, by `topic@group`. */
export const lightOffsetsFile = body({
  /** Only in Gantry's file. RocketMQ drops this member when it saves the file. */
  isExported: maybe(bool),
  /** The offsets in queue 0 of the groups whose names begin with `%LMQ%`. */
  lmqOffsetTable: tableOf(whole),
  offsetTable: tableOf(numberTableOf(whole)),
});
export type LightOffsetsFile = BodyOf<typeof lightOffsetsFile>;
