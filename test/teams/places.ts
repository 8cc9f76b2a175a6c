/**
 * One decision for each place in which a client can name something: header fields, members of bodies,
 * message properties, attributes and fields of gRPC and HTTP. The test fails if a table of the product has a
 * place that is missing here.
 *
 * - `checked`: a request with another team's value is refused.
 * - `scoped`: the value only has a meaning within a topic or group that is checked, or it has none.
 * - A plain value, or `UNSET`: the place names nothing.
 */
import * as bodies from '../../protocol/bodies/mod.ts';
import type { PROPERTY } from '../../protocol/mod.ts';
import type { Resources } from './resources.ts';

export class Place {
  readonly kind: keyof Resources;
  readonly decision: 'checked' | 'scoped';
  /** The team's own request leaves it out. */
  readonly isOptional: boolean;

  constructor(kind: keyof Resources, decision: Place['decision'], isOptional = false) {
    this.kind = kind;
    this.decision = decision;
    this.isOptional = isOptional;
  }
}

export type Decisions = Readonly<Record<string, unknown>>;

export const UNSET = undefined;
const checked = (kind: keyof Resources) => new Place(kind, 'checked');
const scoped = (kind: keyof Resources) => new Place(kind, 'scoped');
const optional = ({ kind, decision }: Place) => new Place(kind, decision, true);
const all = (names: string, decision: unknown): Decisions =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, decision]));

const [topic, group, clientId] = [checked('topic'), checked('group'), scoped('clientId')];
const BROKER = 'group';

/** By name, or by `REQUEST.name`. Requests that need a right on the cluster have no rows. */
export const FIELDS: Decisions = {
  ...all('topic parentTopic', topic),
  ...all(
    `PULL_MESSAGE.topic LITE_PULL_MESSAGE.topic GET_MAX_OFFSET.topic GET_MIN_OFFSET.topic
     QUERY_CONSUMER_OFFSET.topic UPDATE_CONSUMER_OFFSET.topic GET_TOPIC_STATS_INFO.topic`,
    checked('queue'),
  ),
  topicList: optional(topic),
  ...all('group consumerGroup groupName compareGroup srcGroup destGroup', group),
  ...all(
    'VIEW_MESSAGE_BY_ID.offset CONSUMER_SEND_MSG_BACK.offset commitLogOffset',
    checked('logOffset'),
  ),
  msgId: checked('offsetId'),
  ...all('END_TRANSACTION.msgId transactionId originMsgId key', scoped('key')),
  ...all('clientId clientID clientAddr proxyFrowardClientId attemptId', clientId),
  ...all('originTopic defaultTopic', scoped('topic')),
  filterGroups: scoped('group'),
  producerGroup: scoped('producerGroup'),
  tranStateTableOffset: scoped('queueOffset'),
  recallHandle: checked('recallHandle'),
  extraInfo: scoped('receipt'),
  lastKey: optional(scoped('lastKey')),
  liteTopic: optional(scoped('liteTopic')),
  'GET_LITE_TOPIC_INFO.liteTopic': scoped('liteTopic'),
  ns: optional(scoped('team')),
  // Their parts are decided below.
  ...all('properties attributes', UNSET),
  ...all('bname brokerName takerName', BROKER),
  ...all('subscription exp', '*'),
  ...all('expressionType expType', 'TAG'),
  topicFilterType: 'SINGLE_TAG',
  ...all(
    `ACK_MESSAGE.offset CHANGE_MESSAGE_INVISIBLETIME.offset INVOKE_BROKER_TO_RESET_OFFSET.offset
     queueId queueOffset commitOffset sysFlag flag suspendTimeoutMillis subVersion beginTimestamp
     timestamp pollTime bornTime initMode index GET_LEAVING_VALUES.offset layoutVersion leftAt`,
    0,
  ),
  ...all(
    'defaultTopicQueueNums readQueueNums writeQueueNums maxMsgNums maxMsgNum keyedMax maxNum count',
    1,
  ),
  ...all('PULL_MESSAGE.sysFlag LITE_PULL_MESSAGE.sysFlag', 5),
  ...all('bornTimestamp endTimestamp', 2 ** 42),
  ...all('cleanOffset force readable', true),
  invisibleTime: 600_000,
  delayLevel: -1,
  commitOrRollback: 12,
  perm: 6,
  order: false,
  ...all(
    `nsd oway lo unitMode batch reconsumeTimes maxReconsumeTimes maxMsgBytes requestSource indexType
     _UNIQUE_KEY_QUERY fromTransactionCheck suspend isLiteConsumer hasSubscribed maxCount topK offline
     setZeroIfNotFound boundaryType committed topicSysFlag groupSysFlag isForce jstackEnable
     checkStoreTime acceptStandardJsonOnly __ZONE_NAME __ZONE_MODE clusterName neighboursOf
     allowsReorder isInDoubt followsGroup setFirstIfReading withAges isCopy startMs clusterChange clusterVersion
     asksOrder asksStale asksRemoved error clusterPlace clusterAskedMs groupsDigest`,
    UNSET,
  ),
};

/** By their keys in `PROPERTY`. */
export const PROPERTIES: Decisions = {
  ...({
    INNER_MULTI_DISPATCH: optional(scoped('queue')),
    LITE_TOPIC: optional(scoped('queue')),
    PRODUCER_GROUP: scoped('producerGroup'),
    REPLY_TO_CLIENT: clientId,
    POP_CHECK_POINT: optional(scoped('receipt')),
    TIMER_DELETE_UNIQUE_KEY: optional(scoped('recallKey')),
    TRANSACTION_PREPARED_QUEUE_OFFSET: optional(scoped('queueOffset')),
    OWNER: optional(scoped('team')),
    OWNER_TENANT: optional(scoped('team')),
    INSTANCE_ID: optional(scoped('team')),
  } satisfies Partial<Record<keyof typeof PROPERTY, Place>>),
  ...all('RETRY_TOPIC REAL_TOPIC DEAD_LETTER_ORIGIN_TOPIC', optional(scoped('topic'))),
  ...all('ORIGIN_MESSAGE_ID DEAD_LETTER_ORIGIN_MESSAGE_ID', optional(scoped('offsetId'))),
  ...all('UNIQUE_KEY TRANSACTION_ID CORRELATION_ID', optional(scoped('key'))),
  KEYS: scoped('key'),
  ...all(
    `TAGS WAIT DELAY REAL_QUEUE_ID RECONSUME_TIME MAX_RECONSUME_TIMES TRANSACTION MIN_OFFSET
     TRANSACTION_CHECK_TIMES CHECK_IMMUNITY_TIME_SECONDS MAX_OFFSET EXTEND_UNIQUE_INFO REGION TRACE_ON
     DROPPED CLUSTER BUYER_ID TRANSFER_FLAG CORRECTION_FLAG MQ2_FLAG CONSUME_START_TIME TTL ARRIVE_TIME
     PUSH_REPLY_TIME MESSAGE_TYPE POP_CHECK_POINT_OFFSET FIRST_POP_TIME INNER_NUM INNER_BASE
     INNER_MULTI_QUEUE_OFFSET DUPLICATE_INFO SHARDING_KEY PRIORITY BORN_HOST BORN_TIMESTAMP REDIRECT
     TRANSACTION_BEGUN_MS TRANSACTION_ANSWERS TRANSACTION_GIVEN_UP_MS
     TRACE_CONTEXT FORWARD_QUEUE_ID TIMER_DELAY_SECONDS TIMER_DELAY_MS TIMER_DELIVER_MS TIMER_OUT_MS
     TIMER_ENQUEUE_MS TIMER_DEQUEUE_MS TIMER_ROLL_TIMES RECALL_REPEATED TIMER_DELAY_LEVEL CRC32 RESENT
     ORIGIN_UNCHECKED SENDER_TENANT TIMER_ROLL_MS IDEMPOTENT TOMBSTONE TRANSIENT_PREFIX
     FIRST_LETTER ERROR`,
    UNSET,
  ),
};

export const OF_GROUPS: Decisions = {
  ...all('lite.bind.topic +lite.bind.topic', optional(topic)),
  ...all(
    `priority.factor lite.sub.model lite.sub.reset.offset.exclusive lite.sub.reset.offset.unsubscribe
     lite.sub.client.quota lite.sub.client.max.event.cnt lite.sub.wildcard canary.messages
     canary.percent canary.consumers canary.timeout.seconds order.by quota.receiveMessages
     quota.receiveBytes`,
    UNSET,
  ),
};

export const OF_TOPICS: Decisions = all(
  `+message.type +message.idempotent +queue.type +cleanup.policy +retention.hours +reserve.time
   +compaction.queue +lite.topic.expiration +quota.sendMessages +quota.sendBytes +quota.receiveMessages
   +quota.receiveBytes`,
  UNSET,
);

/** Members of bodies that name nothing, and that the bodies below leave out. */
export const PLAIN_MEMBERS: Decisions = all(
  `consumeFromWhere consumeType messageModel unitMode heartbeatFingerprint withoutSub classFilterMode
   codeSet expressionType subVersion tagsSet onlyThisBroker popShareQueueNum offsetOption version it q
   rq so order perm topicFilterType topicSysFlag brokerId consumeBroadcastEnable consumeEnable
   consumeFromMinEnable consumeMessageOrderly consumeTimeoutMinute groupRetryPolicy groupSysFlag
   notifyConsumerIdsChangedEnable retryMaxTimes retryQueueNums whichBrokerWhenConsumeSlowly expression
   brokerAddr currIdMap dirty scope endOffset gen logicOffset startOffset timeOfEnd timeOfStart queueId
   wantedReadQueueNums hasKeyedSends`,
  UNSET,
);

const subscription = { topic, subString: '*' };
const locks = { clientId, consumerGroup: group, mqSet: [{ topic, brokerName: BROKER }] };
const groupConfig = {
  groupName: group,
  attributes: OF_GROUPS,
  subscriptionDataSet: [{ topic: scoped('topic') }],
};

interface Codec {
  read(json: never, place: string): unknown;
}

export const BODIES: Readonly<Record<string, readonly [Codec, Decisions]>> = {
  HEART_BEAT: [
    bodies.heartbeatData,
    {
      clientID: clientId,
      producerDataSet: [{ groupName: scoped('producerGroup') }],
      consumerDataSet: [{ groupName: group, subscriptionDataSet: [subscription] }],
    },
  ],
  LOCK_BATCH_MQ: [bodies.lockRequest, locks],
  UNLOCK_BATCH_MQ: [bodies.lockRequest, locks],
  CHECK_CLIENT_CONFIG: [
    bodies.checkClientRequest,
    { clientId, group, namespace: scoped('team'), subscriptionData: subscription },
  ],
  QUERY_ASSIGNMENT: [
    bodies.assignmentRequest,
    { clientId, consumerGroup: group, topic, strategyName: 'AVG' },
  ],
  SET_MESSAGE_REQUEST_MODE: [
    bodies.requestModeSetting,
    { consumerGroup: group, topic, mode: 'POP' },
  ],
  BATCH_ACK_MESSAGE: [
    bodies.batchAck,
    { brokerName: BROKER, acks: [{ b: 'AQ==', c: group, t: topic, r: '0', pt: scoped('popMs') }] },
  ],
  LITE_SUBSCRIPTION_CTL: [
    bodies.liteSubscriptions,
    {
      subscriptionSet: [
        { action: 'PARTIAL_ADD', clientId, group, topic, liteTopicSet: [scoped('liteTopic')] },
      ],
    },
  ],
  UPDATE_AND_CREATE_TOPIC_LIST: [
    bodies.topicConfigList,
    {
      topicConfigList: [
        { topicName: topic, readQueueNums: 1, writeQueueNums: 1, attributes: OF_TOPICS },
      ],
    },
  ],
  UPDATE_AND_CREATE_STATIC_TOPIC: [
    bodies.topicQueueMappingDetail,
    { topic, bname: BROKER, epoch: 1, totalQueues: 1, hostedQueues: { 0: [{ bname: BROKER }] } },
  ],
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP: [bodies.subscriptionGroupConfig, groupConfig],
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST: [
    bodies.subscriptionGroupList,
    { groupConfigList: [groupConfig] },
  ],
  DELETE_TOPIC_IN_BROKER_LIST: [bodies.topicList, { topicList: [topic, topic] }],
  DELETE_SUBSCRIPTION_GROUP_LIST: [
    bodies.groupDeletions,
    { groupNameList: [group, group], cleanOffset: true },
  ],
};

/** By the end of their path; the longest end wins. A row for a message decides all its fields. */
export const GRPC_FIELDS: Decisions = {
  ...all('topic.name topics.name', topic),
  'group.name': group,
  resourceNamespace: optional(scoped('team')),
  ...all('messageId keys', scoped('key')),
  'deadLetterQueue.topic': optional(scoped('topic')),
  transactionId: checked('transactionId'),
  recallHandle: checked('recallHandle'),
  receiptHandle: scoped('receipt'),
  'ForwardMessageToDeadLetterQueue.receiptHandle': checked('receipt'),
  liteTopic: optional(scoped('liteTopic')),
  liteTopicSet: scoped('liteTopic'),
  attemptId: clientId,
  'broker.name': BROKER,
  'filterExpression.expression': '*',
  'expression.expression': '*',
  host: 'proxy0',
  port: 8081,
  scheme: 3,
  clientType: 3,
  resolution: 2,
  invisibleDuration: 600_000,
  longPollingTimeout: 0,
  ...all('batchSize type', 1),
  ...all('id offset action queryOffsetPolicy', 0),
  // Decided in `PROPERTIES`, and by the feature.
  ...all('userProperties body messageType deliveryTimestamp messageGroup priority', UNSET),
  // Only a proxy sends these, or asks for them.
  ...all(
    `status threadStackTrace verifyMessageResult recoverOrphanedTransactionCommand
     printThreadStackTraceCommand verifyMessageCommand notifyUnsubscribeLiteCommand`,
    UNSET,
  ),
  ...all(
    `permission acceptMessageTypes tag bodyDigest bodyEncoding bornTimestamp bornHost storeTimestamp
     storeHost queueId queueOffset deliveryAttempt traceContext orphanedTransactionRecoveryDuration
     backoffPolicy requestTimeout maxBodySize validateMessageType fifo receiveBatchSize userAgent metric
     liteSubscriptionQuota maxLiteTopicSize clientProperties source autoRenew suspend offsetOption
     timestamp`,
    UNSET,
  ),
};

/** The names in paths, queries, headers and bodies. */
export const HTTP_FIELDS: Decisions = {
  topic,
  group,
  ...all('messageId keys', scoped('key')),
  ...all('receiptHandle receiptHandles', scoped('receipt')),
  ...all('consumer x-mq-client-id', clientId),
  ...all('ce- tracestate', optional(scoped('topic'))),
  prefer: UNSET,
  tags: '*',
  max: 1,
  waitMs: 0,
  invisibleMs: 600_000,
  // Decided in `PROPERTIES`, and by the feature.
  ...all('properties body messageGroup deliveryTimeMs priority', UNSET),
  ...all('bodyBase64 tag delayMs sql base64 traceparent content-type', UNSET),
};
