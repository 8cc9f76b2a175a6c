/** Requests about lite topics. Their messages are acknowledged like other popped ones (`pop.ts`). */
import * as bodies from '../bodies/mod.ts';
import { flag, group, int, long, optional, text, topic } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import { bodyLimits } from '../codecs/limits.ts';
import { type BrokerRequestTable, changesInHandler, changesNothing } from './handling.ts';
import { addressed, nothing, removedAnswer, removedQuestion } from './shared-fields.ts';

const servedBy = ['broker', 'fast'] as const;

export const liteRequests = {
  POP_LITE_MESSAGE: {
    code: 200_070,
    doc: 'Takes messages of the lite topics that a client has subscribed to, in order.',
    servedBy: ['broker'],
    actions: ['sub'],
    isSentByProxies: true,
    handling: { ...changesNothing, changes: 'pops', quota: 'inHandler', readAudit: 'ofTools' },
    request: header({
      clientId: text,
      consumerGroup: group,
      topic,
      maxMsgNum: int,
      invisibleTime: long,
      pollTime: long,
      bornTime: optional(long),
      attemptId: optional(text),
      /** Only in Gantry: the client has subscribed, and asks whether the broker has lost that state. */
      hasSubscribed: optional(flag),
      ...removedQuestion,
      ...addressed,
    }),
    response: header({
      popTime: long,
      invisibleTime: long,
      reviveQid: int,
      orderCountInfo: optional(text),
      /** Only in Gantry: the client must send its subscription again. */
      lacksSubscription: optional(flag),
      ...removedAnswer,
    }),
  },
  LITE_SUBSCRIPTION_CTL: {
    code: 200_071,
    doc: 'Changes which lite topics a client consumes.',
    servedBy,
    actions: ['sub'],
    isSentByProxies: true,
    handling: { ...changesNothing, changes: 'pops' },
    request: nothing,
    response: nothing,
    bodyLimit: bodyLimits.list,
  },
  GET_BROKER_LITE_INFO: {
    code: 200_074,
    doc: 'How many light queues and lite subscriptions a broker has.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: nothing,
    response: nothing,
  },
  GET_PARENT_TOPIC_INFO: {
    code: 200_075,
    doc: 'How many lite topics a parent topic has, and its groups.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ topic }),
    response: nothing,
    responseBody: bodies.parentTopicInfo,
  },
  GET_LITE_TOPIC_INFO: {
    code: 200_076,
    doc: 'The offsets and the subscribers of a lite topic.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ parentTopic: topic, liteTopic: text }),
    response: nothing,
    responseBody: bodies.liteTopicInfo,
  },
  GET_LITE_CLIENT_INFO: {
    code: 200_077,
    doc: 'The lite topics that a client has subscribed to.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ parentTopic: topic, group, clientId: text, maxCount: optional(int) }),
    response: nothing,
    responseBody: bodies.liteClientInfo,
  },
  GET_LITE_GROUP_INFO: {
    code: 200_078,
    doc: 'How far a group is behind in one lite topic, or in all of them.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ group, liteTopic: optional(text), topK: optional(int) }),
    response: nothing,
    responseBody: bodies.liteGroupInfo,
    whenAbsent: ['TOPIC_NOT_EXIST'],
  },
  GET_LIGHT_BACKLOG: {
    code: 52_050,
    doc: 'What is unread in all light queues and lite topics, to know whether a broker may be removed.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: nothing,
    response: nothing,
    responseBody: bodies.lightBacklogs,
    whenAbsent: ['REQUEST_CODE_NOT_SUPPORTED'],
  },
  TRIGGER_LITE_DISPATCH: {
    code: 200_079,
    doc: 'Looks for unread messages in all lite topics of a group, or of one client.',
    servedBy,
    actions: ['update'],
    handling: changesInHandler,
    request: header({ group, clientId: optional(text) }),
    response: nothing,
  },
} as const satisfies BrokerRequestTable;
