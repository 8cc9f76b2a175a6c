/** Requests of producers and consumers to a broker: sending, pulling and finding messages. */
import { flag, group, int, int64, keyed, long, optional, text, topic } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import { bodyLimits } from '../codecs/limits.ts';
import {
  type BrokerRequestTable,
  changesInHandler,
  changesNothing,
  pulls,
  sends,
} from './handling.ts';
import { addressed, nothing, sentMessage, topicAddressed } from './shared-fields.ts';

/** Served on both ports of a broker, and by the proxy, which forwards the request. */
const anywhere = ['broker', 'fast', 'proxy'] as const;
const pulling = ['broker', 'proxy'] as const;

const message = {
  ...sentMessage,
  maxReconsumeTimes: optional(int),
  batch: optional(flag),
};

const sendV1 = header({ ...message, ...topicAddressed });

const sendV2 = header({
  producerGroup: keyed('a', message.producerGroup),
  topic: keyed('b', message.topic),
  defaultTopic: keyed('c', message.defaultTopic),
  defaultTopicQueueNums: keyed('d', message.defaultTopicQueueNums),
  queueId: keyed('e', message.queueId),
  sysFlag: keyed('f', message.sysFlag),
  bornTimestamp: keyed('g', message.bornTimestamp),
  flag: keyed('h', message.flag),
  properties: keyed('i', message.properties),
  reconsumeTimes: keyed('j', message.reconsumeTimes),
  unitMode: keyed('k', message.unitMode),
  maxReconsumeTimes: keyed('l', message.maxReconsumeTimes),
  batch: keyed('m', message.batch),
  ...topicAddressed,
  bname: keyed('n', optional(text)),
});

/** The answer to a send. Clients need the first three fields whenever the message was stored. */
const sent = header({
  msgId: text,
  queueId: int,
  queueOffset: long,
  transactionId: optional(text),
  batchUniqId: optional(text),
  recallHandle: optional(text),
  MSG_REGION: optional(text),
  TRACE_ON: optional(text),
});

const pull = header({
  consumerGroup: group,
  topic,
  queueId: int,
  queueOffset: long,
  maxMsgNums: int,
  sysFlag: int,
  commitOffset: long,
  suspendTimeoutMillis: long,
  subscription: optional(text),
  subVersion: int64,
  expressionType: optional(text),
  maxMsgBytes: optional(int),
  requestSource: optional(int),
  proxyFrowardClientId: optional(text),
  liteTopic: optional(text),
  __ZONE_NAME: optional(text),
  ...topicAddressed,
});

/** The answer to a pull. Clients need the first four fields, even if there are no messages. */
const pulled = header({
  suggestWhichBrokerId: long,
  nextBeginOffset: long,
  minOffset: long,
  maxOffset: long,
  offsetDelta: optional(long),
  topicSysFlag: optional(int),
  groupSysFlag: optional(int),
  forbiddenType: optional(int),
});

export const messagingRequests = {
  SEND_MESSAGE: {
    code: 10,
    doc: 'Stores one message.',
    servedBy: anywhere,
    actions: ['pub'],
    statesFate: true,
    handling: sends,
    request: sendV1,
    response: sent,
    bodyLimit: bodyLimits.frame,
  },
  PULL_MESSAGE: {
    code: 11,
    doc: 'Reads messages of one queue; may wait until there are some.',
    servedBy: pulling,
    actions: ['sub'],
    hasFastAccessCheck: true,
    handling: pulls,
    request: pull,
    response: pulled,
  },
  QUERY_MESSAGE: {
    code: 12,
    doc: 'Finds messages by a key, by their unique key or by their tag, a page at a time.',
    servedBy: ['broker', 'fast'],
    actions: ['sub', 'get'],
    handling: { ...changesNothing, quota: 'receivesAnswer', readAudit: 'always' },
    request: header({
      topic,
      key: text,
      maxNum: int,
      beginTimestamp: long,
      endTimestamp: long,
      _UNIQUE_KEY_QUERY: optional(flag),
      indexType: optional(text),
      lastKey: optional(text),
      ...topicAddressed,
    }),
    response: header({ indexLastUpdateTimestamp: long, indexLastUpdatePhyoffset: long }),
    whenAbsent: ['QUERY_NOT_FOUND'],
  },
  VIEW_MESSAGE_BY_ID: {
    code: 33,
    doc: 'The one message at an offset of the commit log.',
    servedBy: ['broker', 'fast'],
    actions: ['sub', 'get'],
    handling: { ...changesNothing, quota: 'receivesAnswer', readAudit: 'always' },
    request: header({ topic: optional(topic), offset: long }),
    response: nothing,
    whenAbsent: ['SYSTEM_ERROR'],
  },
  CONSUMER_SEND_MSG_BACK: {
    code: 36,
    doc: 'Hands a message back to be consumed again later, or to the dead letters.',
    servedBy: anywhere,
    actions: ['sub'],
    statesFate: true,
    handling: { ...changesInHandler, checksBrokerName: true, quota: 'inHandler' },
    request: header({
      offset: long,
      group,
      delayLevel: int,
      originMsgId: optional(text),
      originTopic: optional(text),
      unitMode: optional(flag),
      maxReconsumeTimes: optional(int),
      /** Only in Gantry: the handler's error, which is stored with a dead letter. */
      error: optional(text),
      /** Only in Gantry: the message has not failed. No retry is counted, and it cannot become a dead letter. */
      suspend: optional(flag),
      ...addressed,
    }),
    response: nothing,
  },
  END_TRANSACTION: {
    code: 37,
    doc: 'Commits or rolls back a half message.',
    servedBy: anywhere,
    actions: ['pub'],
    oneway: true,
    handling: { ...changesInHandler, atStandby: 'refused', checksBrokerName: true },
    request: header({
      topic: optional(topic),
      producerGroup: optional(text),
      tranStateTableOffset: optional(long),
      commitLogOffset: optional(long),
      commitOrRollback: int,
      fromTransactionCheck: optional(flag),
      msgId: optional(text),
      transactionId: optional(text),
      ...addressed,
    }),
    response: nothing,
  },
  SEND_MESSAGE_V2: {
    code: 310,
    doc: 'Stores one message; the header in one-letter keys.',
    servedBy: anywhere,
    actions: ['pub'],
    statesFate: true,
    hasFastAccessCheck: true,
    handling: sends,
    request: sendV2,
    response: sent,
    bodyLimit: bodyLimits.frame,
  },
  SEND_BATCH_MESSAGE: {
    code: 320,
    doc: 'Stores several messages of one queue.',
    servedBy: anywhere,
    actions: ['pub'],
    statesFate: true,
    hasFastAccessCheck: true,
    handling: sends,
    request: sendV2,
    response: sent,
    bodyLimit: bodyLimits.frame,
  },
  SEND_REPLY_MESSAGE: {
    code: 324,
    doc: 'Hands a reply to the client that waits for it.',
    servedBy: ['broker', 'fast'],
    actions: ['pub'],
    handling: { ...changesInHandler, quota: 'inHandler' },
    request: sendV1,
    response: sent,
    bodyLimit: bodyLimits.frame,
  },
  SEND_REPLY_MESSAGE_V2: {
    code: 325,
    doc: 'Hands a reply to the client that waits for it; the header in one-letter keys.',
    servedBy: ['broker', 'fast'],
    actions: ['pub'],
    handling: { ...changesInHandler, quota: 'inHandler' },
    request: sendV2,
    response: sent,
    bodyLimit: bodyLimits.frame,
  },
  LITE_PULL_MESSAGE: {
    code: 361,
    doc: 'As PULL_MESSAGE, for consumers that assign their queues themselves.',
    servedBy: pulling,
    actions: ['sub'],
    hasFastAccessCheck: true,
    handling: pulls,
    request: pull,
    response: pulled,
  },
  RECALL_MESSAGE: {
    code: 370,
    doc: 'Takes back a message that has not been delivered yet.',
    servedBy: anywhere,
    actions: ['pub'],
    handling: { ...changesInHandler, atStandby: 'refused' },
    request: header({
      producerGroup: optional(text),
      topic,
      recallHandle: text,
      ...topicAddressed,
    }),
    response: header({ msgId: text, MSG_REGION: optional(text) }),
  },
} as const satisfies BrokerRequestTable;
