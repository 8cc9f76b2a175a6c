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
  /** The remaining fields are only in Gantry. A random name of the process, new at each start. */
  startId: optional(text),
  /** One of `logStates`. */
  logState: optional(text),
  /** The real state, if `logState` only warns that the master may not have waited for this broker. */
  ownLogState: optional(text),
  /** The copies that the broker needs as a master to acknowledge; 0 if it waits for no replica. */
  requiredCopies: optional(int),
  /** The newest master epoch that the broker has heard of. */
  masterEpoch: optional(int),
  isMaster: optional(flag),
  /** The epoch of the SyncStateSet, as this process has last heard it. */
  setEpoch: optional(int),
  /** The newest SyncStateSet epoch heard from the controllers, and the master epoch at that time. */
  seenSetEpoch: optional(int),
  seenMasterEpoch: optional(int),
  /** Whether the broker still lacks a table, so that another broker would serve sooner. */
  isInstalling: optional(flag),
  /** If the master epoch is lower, the master is elected again with at least this epoch. */
  minEpoch: optional(int),
  siteName: optional(text),
});

/**
 * What a broker knows about its own log.
 *
 * - `complete`: since its start it has been the master, or has caught up with one.
 * - `restarted`: nothing suggests a loss, but its store may be an old copy.
 * - `mayLackTail`: its machine stopped before the log was synced.
 */
export const logStates = ['complete', 'restarted', 'mayLackTail'] as const;
export type LogState = (typeof logStates)[number];

/** Controllers without a history skip at least this many epochs: a stopped broker may have used them. */
export const UNKNOWN_EPOCHS = 1000;

/** Only in Gantry: what controllers say about a group besides its master and its SyncStateSet. */
export const groupSafety = {
  /** Only the process with this `startId` may act as the master. */
  masterStartId: optional(text),
  /** The `requiredCopies` that the master has announced. */
  requiredCopies: optional(int),
  /** The number of electable brokers that may lack a confirmed record. */
  laggingMax: optional(int),
  /** Whether brokers outside the SyncStateSet can be elected. The master then confirms nothing. */
  hasEligibleReplicas: optional(flag),
  /** A person wants the master to hand over to this broker. */
  successorId: optional(long),
  /** Whether consumers may have read messages that the master lacks. */
  mayLackTail: optional(flag),
  /** The last master epoch that was allowed to begin without all confirmed records. */
  lossEpoch: optional(int),
};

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
