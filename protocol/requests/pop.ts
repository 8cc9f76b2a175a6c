/** Requests of POP consumers to a broker. Their codes do not fit the 16 bits of binary headers. */
import { flag, group, int, long, optional, text, topic } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import { bodyLimits } from '../codecs/limits.ts';
import { type BrokerRequestTable, changesInHandler, changesNothing } from './handling.ts';
import {
  nothing,
  removedAnswer,
  removedQuestion,
  statedStart,
  topicAddressed,
} from './shared-fields.ts';

const popped = header({
  popTime: long,
  invisibleTime: long,
  reviveQid: int,
  restNum: long,
  startOffsetInfo: optional(text),
  msgOffsetInfo: optional(text),
  orderCountInfo: optional(text),
  /** Only in Gantry: the queues whose keys were locked, and not they themselves, as `RETRY QUEUE;…`. */
  keyedInfo: optional(text),
  ...removedAnswer,
});

export const popRequests = {
  POP_MESSAGE: {
    code: 200_050,
    doc: 'Takes messages that nobody else gets until a time has passed.',
    servedBy: ['broker', 'proxy'],
    actions: ['sub'],
    handling: {
      ...changesNothing,
      changes: 'pops',
      atStandby: 'refused',
      quota: 'inHandler',
      readAudit: 'ofTools',
      timing: 'poll',
    },
    request: header({
      consumerGroup: group,
      topic,
      queueId: int,
      maxMsgNums: int,
      invisibleTime: long,
      pollTime: long,
      bornTime: optional(long),
      initMode: int,
      ...statedStart,
      expType: optional(text),
      exp: optional(text),
      order: optional(flag),
      /** Only in Gantry: the pop is also ordered if `isOrderedIn` says so. A proxy may have older settings. */
      followsGroup: optional(flag),
      /**
       * Only in Gantry: the consumer can work on several answers from one queue at once, so an ordered
       * pop may lock keys instead of queues. It then takes at most this many messages.
       */
      keyedMax: optional(int),
      ...removedQuestion,
      attemptId: optional(text),
      ...topicAddressed,
    }),
    response: popped,
  },
  ACK_MESSAGE: {
    code: 200_051,
    doc: 'Acknowledges one popped message.',
    servedBy: ['broker', 'fast', 'proxy'],
    actions: ['sub'],
    handling: { ...changesInHandler, atStandby: 'refused' },
    request: header({
      consumerGroup: group,
      topic,
      queueId: int,
      extraInfo: text,
      offset: long,
      liteTopic: optional(text),
      ...topicAddressed,
    }),
    response: nothing,
  },
  PEEK_MESSAGE: {
    code: 200_052,
    doc: 'Reads what a pop would give, taking nothing.',
    servedBy: ['broker'],
    actions: ['sub'],
    handling: { ...changesNothing, readAudit: 'always' },
    request: header({
      consumerGroup: group,
      topic,
      queueId: int,
      maxMsgNums: int,
      ...topicAddressed,
    }),
    response: popped,
  },
  CHANGE_MESSAGE_INVISIBLETIME: {
    code: 200_053,
    doc: 'Changes when a popped message is seen again; with `suspend`, that is no retry.',
    servedBy: ['broker', 'fast', 'proxy'],
    actions: ['sub'],
    handling: { ...changesNothing, changes: 'pops', atStandby: 'refused' },
    request: header({
      consumerGroup: group,
      topic,
      queueId: int,
      extraInfo: text,
      offset: long,
      invisibleTime: long,
      suspend: optional(flag),
      /** Only in Gantry: the answer may have `isStale`. */
      asksStale: optional(flag),
      liteTopic: optional(text),
      ...topicAddressed,
    }),
    response: header({
      popTime: long,
      invisibleTime: long,
      reviveQid: int,
      /** Only in Gantry: the pop of the receipt handle no longer has the message. */
      isStale: optional(flag),
    }),
  },
  NOTIFICATION: {
    code: 200_054,
    doc: 'Waits until a pop would give messages.',
    servedBy: ['broker'],
    actions: ['sub'],
    handling: { ...changesNothing, atStandby: 'refused', timing: 'poll' },
    request: header({
      consumerGroup: group,
      topic,
      queueId: int,
      pollTime: long,
      bornTime: long,
      expType: optional(text),
      exp: optional(text),
      order: optional(flag),
      attemptId: optional(text),
      isLiteConsumer: optional(flag),
      clientId: optional(text),
      ...topicAddressed,
    }),
    response: header({ hasMsg: flag, pollingFull: optional(flag) }),
  },
  NOTE_POP_FILTER: {
    code: 52_091,
    doc: 'Says that a consumer without heartbeats pops with this filter, perhaps from another broker group.',
    servedBy: ['broker'],
    isSentByProxies: true,
    actions: ['sub'],
    handling: changesInHandler,
    request: header({
      consumerGroup: group,
      topic,
      /** The time until its next such request, if it is not handling messages. */
      pollTime: long,
      invisibleTime: long,
      expType: optional(text),
      exp: optional(text),
    }),
    response: nothing,
  },
  POLLING_INFO: {
    code: 200_055,
    doc: 'How many consumers wait at a queue.',
    servedBy: ['broker'],
    actions: ['get'],
    handling: changesNothing,
    request: header({ consumerGroup: group, topic, queueId: int, ...topicAddressed }),
    response: header({ pollingNum: int }),
  },
  POP_ROLLBACK: {
    code: 200_056,
    doc: 'Moves pop records from the key-value store back to the revive topic.',
    servedBy: ['broker', 'fast'],
    actions: ['update'],
    handling: changesInHandler,
    request: nothing,
    response: nothing,
  },
  BATCH_ACK_MESSAGE: {
    code: 200_151,
    doc: 'Acknowledges several popped messages, named in the body.',
    servedBy: ['broker', 'fast'],
    actions: ['sub'],
    hasLongList: true,
    isSentByProxies: true,
    handling: { ...changesInHandler, atStandby: 'refused' },
    request: nothing,
    response: nothing,
    bodyLimit: bodyLimits.list,
  },
} as const satisfies BrokerRequestTable;
