/**
 * Fields that many requests share. Requests include them with the spread operator.
 *
 * The fields at the end are added only by Gantry's client and proxy. RocketMQ's brokers ignore them.
 */
import { flag, int, int64, long, optional, text, topic } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';

/** Fields of requests to a broker: the broker's name, and the namespace of topics and groups. */
export const addressed = {
  bname: optional(text),
  ns: optional(text),
  nsd: optional(flag),
  oway: optional(flag),
};

/** Fields of requests about a topic. If `lo` is false, the queue id is physical, not logical. */
export const topicAddressed = { ...addressed, lo: optional(flag) };

export const nothing = header({});

/**
 * Only in Gantry: the change of a topic or a consumer group is meant for the whole cluster, so broker
 * groups pass it on to those that the tool does not reach.
 */
export const clusterWide = {
  /** The settings that the change names, separated by commas; `-` if it names none. */
  clusterChange: optional(text),
  /** The version that the first master has given to this change. */
  clusterVersion: optional(long),
  /** Without a version: the broker's time just before this request. A late request is refused. */
  clusterAskedMs: optional(long),
  /** Only for a creation: the broker groups that get it, separated by commas, or `*` for all. */
  clusterPlace: optional(text),
};

/** With `clusterVersion`, the body of the first answer lists the other broker groups of the cluster. */
export const clusterReceipt = header({ clusterVersion: optional(long) });

/** Only in Gantry: where a new group begins. 0 is the first message; a later time than now is now. */
export const statedStart = { startMs: optional(long) };

/** Only in Gantry: the pop ends at once if the group has lost messages of which no member has heard. */
export const removedQuestion = { asksRemoved: optional(flag) };
/** Only in Gantry: the number of those messages. */
export const removedAnswer = { removedCount: optional(long) };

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
  /** The remaining fields are only in Gantry. `startId` is a random id of the broker's process. */
  startId: optional(text),
  /** One of `logStates`. */
  logState: optional(text),
  /**
   * The real state of the log. It is set if the broker puts `mayLackTail` into `logState` as a warning.
   * The warning means that the master may have confirmed messages without waiting for this broker.
   */
  ownLogState: optional(text),
  /** Number of copies that this broker, as master, needs to acknowledge a send. 0 if it never waits. */
  requiredCopies: optional(int),
  /** The number of brokers that the group has according to this broker's settings. */
  declaredSize: optional(int),
  /** The newest master epoch that the broker has heard of. */
  masterEpoch: optional(int),
  isMaster: optional(flag),
  /** The epoch of the SyncStateSet that this process last heard of. */
  setEpoch: optional(int),
  /** The newest SyncStateSet epoch heard from the controllers, and the master epoch at that time. */
  seenSetEpoch: optional(int),
  seenMasterEpoch: optional(int),
  /** Whether the broker still lacks a metadata table, so that another broker could serve sooner. */
  isInstalling: optional(flag),
  /** If the master epoch is below this value, the master is re-elected with at least this epoch. */
  minEpoch: optional(int),
  siteName: optional(text),
});

/**
 * What a broker knows about its own log.
 *
 * - `complete`: since its start, the broker has been the master or has caught up with a master.
 * - `restarted`: there is no sign of a loss, but the store may be an old copy.
 * - `mayLackTail`: the machine stopped before the log was synced.
 */
export const logStates = ['complete', 'restarted', 'mayLackTail'] as const;
export type LogState = (typeof logStates)[number];

/**
 * Controllers that have lost their state skip at least this many epochs, because a broker that is down
 * may have used them.
 */
export const UNKNOWN_EPOCHS = 1000;

/** Only in Gantry: what controllers report about a group, in addition to master and SyncStateSet. */
export const groupSafety = {
  /** Only the process with this `startId` may act as the master. */
  masterStartId: optional(text),
  /** The `requiredCopies` that the master has announced. */
  requiredCopies: optional(int),
  /** Whether the controllers have no history of the group yet, so that a better log may turn up. */
  isBlank: optional(flag),
  /** The group has had at least this many brokers in sync. */
  reachedSize: optional(int),
  /** The number of electable brokers that may lack a confirmed record. */
  laggingMax: optional(int),
  /** Whether brokers outside the SyncStateSet can be elected. If so, the master confirms nothing. */
  hasEligibleReplicas: optional(flag),
  /** The id of the broker to which the master is asked to hand over. */
  successorId: optional(long),
  /** Whether consumers may have read messages that the master lacks. */
  mayLackTail: optional(flag),
  /** The last master epoch that was allowed to begin without all confirmed records. */
  lossEpoch: optional(int),
};

/** A message's fields in a send. Access is checked only for the topic, not for the producer group. */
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

/** The caller has found the address by the request's `bname`, so a broker with another name must refuse. */
export const EXACT_NAME_FIELD = 'gantryExactName';
export const EXACT_NAME = { [EXACT_NAME_FIELD]: 'true' } as const;

/**
 * In a send: another broker group may have stored the message. If the topic is idempotent, the broker
 * refuses, with `IDEMPOTENT_TOPIC_FIELD` in its answer. The fast path finds only names of one letter.
 */
export const IN_DOUBT_FIELD = 'D';
export const IDEMPOTENT_TOPIC_FIELD = 'isIdempotentTopic';

/**
 * In a send: an earlier try with the same `bornTimestamp` may have reached this broker group. The broker
 * stores only what it lacks.
 */
export const REPEAT_FIELD = 'R';
/** In the answer to a batch that was stored in parts: each message's queue offset, with commas between. */
export const QUEUE_OFFSETS_FIELD = 'queueOffsets';

/** The remark of a commit that the broker has ignored, because the group has not learned of a reset. */
export const RESET_REMARK = 'Offset has been previously reset';

/**
 * In a send: the hash of the key that has picked its queue. If the topic has a layout, the broker stores
 * the message in that key's queue, or refuses it with `KEY_REFUSAL_FIELD` in its answer.
 */
export const KEY_HASH_FIELD = 'K';
/** In such a send: an earlier one of the key has no answer yet. If that was refused, so is this one. */
export const FOLLOWER_FIELD = 'F';
export const KEY_REFUSAL_FIELD = 'isKeyElsewhere';
/** In a send: neither a key nor the application has picked its queue. A FIFO topic refuses it. */
export const ANY_QUEUE_FIELD = 'A';
/** As the default topic of a send. It names no topic, so the send cannot create its own. */
export const NO_DEFAULT_TOPIC = '?';
