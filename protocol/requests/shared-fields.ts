/** Fields that many requests share; combined with a spread, not by inheritance. */
import { flag, int, int64, long, optional, text, topic } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';

/** Fields of requests to a broker: the broker's name, and the namespace of the names. */
export const addressed = {
  bname: optional(text),
  ns: optional(text),
  nsd: optional(flag),
  oway: optional(flag),
};

/** Fields of requests about a topic. `lo` false: the queue id is physical, not a static topic's. */
export const topicAddressed = { ...addressed, lo: optional(flag) };

/** A header without fields. */
export const nothing = header({});

/** Only in Gantry: a slave asks for the entries that changed after an earlier answer. */
export const changesCursor = { changesCursor: optional(text) } as const;

/** A broker sends the same heartbeat to name servers and to controllers. */
export const brokerHeartbeat = header({
  clusterName: text,
  brokerAddr: text,
  brokerName: text,
  brokerId: optional(long),
  epoch: optional(int),
  maxOffset: optional(long),
  confirmOffset: optional(long),
  heartbeatTimeoutMills: optional(long),
  electionPriority: optional(int),
});

/**
 * The fields of a message as a producer sends it. Its group is not a resource: a client that may
 * publish to the topic may send.
 */
export const sentMessage = {
  producerGroup: text,
  topic,
  defaultTopic: text,
  defaultTopicQueueNums: int,
  queueId: int,
  sysFlag: int,
  bornTimestamp: int64,
  flag: int,
  properties: optional(text),
  reconsumeTimes: optional(int),
  unitMode: optional(flag),
};
