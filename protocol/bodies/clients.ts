/** What clients report about themselves, and what brokers report about clients. */
import {
  type BodyOf,
  beanTableOf,
  body,
  bool,
  identifier,
  int,
  listOf,
  maybe,
  oneOf,
  real,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';
import {
  consumeFromWheres,
  consumeTypes,
  dataVersion,
  messageModels,
  messageQueue,
  subscriptionData,
} from './shared-types.ts';

export const consumerData = body({
  consumeFromWhere: maybe(consumeFromWheres),
  consumeType: maybe(consumeTypes),
  groupName: text,
  messageModel: maybe(messageModels),
  subscriptionDataSet: listOf(subscriptionData),
  unitMode: bool,
});
export type ConsumerData = BodyOf<typeof consumerData>;

/** If a fingerprint and `withoutSub` are set, the subscriptions of the last full heartbeat apply. */
export const heartbeatData = body({
  clientID: identifier,
  consumerDataSet: listOf(consumerData),
  heartbeatFingerprint: whole,
  producerDataSet: listOf(body({ groupName: text })),
  withoutSub: bool,
});
export type HeartbeatData = BodyOf<typeof heartbeatData>;

export const lockRequest = body({
  clientId: identifier,
  consumerGroup: identifier,
  mqSet: listOf(body({ brokerName: identifier, queueId: int, topic: identifier })),
  onlyThisBroker: bool,
});
export type LockRequest = BodyOf<typeof lockRequest>;

export const lockAnswer = body({ lockOKMQSet: listOf(messageQueue) });
export type LockAnswer = BodyOf<typeof lockAnswer>;

export const checkClientRequest = body({
  clientId: text,
  group: text,
  namespace: maybe(text),
  subscriptionData: maybe(subscriptionData),
});
export type CheckClientRequest = BodyOf<typeof checkClientRequest>;

export const assignmentRequest = body({
  clientId: text,
  consumerGroup: text,
  messageModel: messageModels,
  strategyName: text,
  topic: text,
});
export type AssignmentRequest = BodyOf<typeof assignmentRequest>;

export const requestModes = oneOf(['PULL', 'POP']);

/** If the list is absent, the client keeps its queues. An empty list takes all queues away. */
export const assignmentAnswer = body({
  messageQueueAssignments: maybe(listOf(body({ messageQueue, mode: requestModes }))),
});
export type AssignmentAnswer = BodyOf<typeof assignmentAnswer>;

export const requestModeSetting = body({
  consumerGroup: text,
  mode: requestModes,
  popShareQueueNum: whole,
  topic: text,
});
export type RequestModeSetting = BodyOf<typeof requestModeSetting>;

export const requestModeTable = body({
  /** Only in Gantry's file: the version that the lines with later changes continue. */
  dataVersion: maybe(dataVersion),
  messageRequestModeMap: tableOf(tableOf(requestModeSetting)),
});
export type RequestModeTable = BodyOf<typeof requestModeTable>;

export const consumerIdList = body({ consumerIdList: listOf(text) });
export type ConsumerIdList = BodyOf<typeof consumerIdList>;

export const connection = body({
  clientAddr: text,
  clientId: text,
  language: text,
  version: whole,
});
export type ConnectionInfo = BodyOf<typeof connection>;

export const consumerConnection = body({
  connectionSet: listOf(connection),
  consumeFromWhere: maybe(consumeFromWheres),
  consumeType: maybe(consumeTypes),
  messageModel: maybe(messageModels),
  subscriptionTable: tableOf(subscriptionData),
});
export type ConsumerConnection = BodyOf<typeof consumerConnection>;

export const producerConnection = body({ connectionSet: listOf(connection) });
export type ProducerConnection = BodyOf<typeof producerConnection>;

export const producerTable = body({
  data: tableOf(
    listOf(
      body({
        clientId: text,
        language: text,
        lastUpdateTimestamp: whole,
        remoteIP: text,
        version: whole,
      }),
    ),
  ),
});
export type ProducerTable = BodyOf<typeof producerTable>;

export const consumeResult = body({
  autoCommit: bool,
  consumeResult: oneOf([
    'CR_SUCCESS',
    'CR_LATER',
    'CR_ROLLBACK',
    'CR_COMMIT',
    'CR_THROW_EXCEPTION',
    'CR_RETURN_NULL',
  ]),
  order: bool,
  remark: maybe(text),
  spentTimeMills: whole,
});
export type ConsumeResult = BodyOf<typeof consumeResult>;

const processQueue = body({
  cachedMsgCount: whole,
  cachedMsgMaxOffset: whole,
  cachedMsgMinOffset: whole,
  cachedMsgSizeInMiB: whole,
  commitOffset: whole,
  droped: bool,
  /** Only in Gantry's client: how often the first message has failed, if that blocks the queue. */
  failures: maybe(whole),
  lastConsumeTimestamp: whole,
  lastLockTimestamp: whole,
  lastPullTimestamp: whole,
  locked: bool,
  transactionMsgCount: whole,
  transactionMsgMaxOffset: whole,
  transactionMsgMinOffset: whole,
  tryUnlockTimes: whole,
});

/** Encode this body as `legacy`, because tools expect objects as table keys. */
export const consumerRunningInfo = body({
  jstack: maybe(text),
  mqPopTable: beanTableOf(
    messageQueue,
    body({ droped: bool, lastPopTimestamp: whole, waitAckCount: whole }),
  ),
  mqTable: beanTableOf(messageQueue, processQueue),
  /** Only in Gantry's client: the topics that the application has paused. */
  pausedTopics: maybe(listOf(text)),
  properties: tableOf(text),
  statusTable: tableOf(
    body({
      consumeFailedMsgs: whole,
      consumeFailedTPS: real,
      consumeOKTPS: real,
      consumeRT: real,
      pullRT: real,
      pullTPS: real,
    }),
  ),
  subscriptionSet: listOf(subscriptionData),
  userConsumerInfo: tableOf(text),
});
export type ConsumerRunningInfo = BodyOf<typeof consumerRunningInfo>;
