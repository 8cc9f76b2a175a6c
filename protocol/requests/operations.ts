/** Requests about a broker as a whole, from administrators and from other brokers. */
import * as bodies from '../bodies/mod.ts';
import { flag, int, long, optional, text, topic } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import { bodyLimits } from '../codecs/limits.ts';
import { type BrokerRequestTable, changesInHandler, changesNothing } from './handling.ts';
import type { RequestTable } from './row.ts';
import { groupSafety, nothing } from './shared-fields.ts';

const servedBy = ['broker', 'fast'] as const;

const haAddresses = header({
  masterHaAddress: optional(text),
  masterFlushOffset: optional(long),
  masterAddress: optional(text),
  /** Only in Gantry. The group of the broker that calls. */
  brokerName: optional(text),
  /**
   * Only in Gantry. `startMs` is the master's start time. `isHandedOver` says whether the slave follows
   * the master and has sent its progress.
   */
  startMs: optional(long),
  isHandedOver: optional(flag),
  /** Only in Gantry: the slave does not replicate, because it has messages that the master has lost. */
  hasOnlyCopy: optional(flag),
});

const bare = { servedBy, request: nothing, response: nothing } as const;

/** An epoch for `COPY_LOG_RECORD` that matches any epoch. The caller checks the record's content. */
export const ANY_EPOCH = -2;

export const operationRequests = {
  UPDATE_BROKER_CONFIG: {
    ...bare,
    code: 25,
    doc: 'Changes settings of the broker, or of the container.',
    servedBy: ['broker', 'fast', 'container'],
    actions: ['update'],
    requestBody: bodies.settingChanges,
    bodyLimit: bodyLimits.medium,
    handling: changesInHandler,
  },
  GET_BROKER_CONFIG: {
    code: 26,
    doc: 'All settings of the broker, or of the container.',
    servedBy: ['broker', 'fast', 'container'],
    actions: ['get'],
    handling: changesNothing,
    request: nothing,
    response: header({ version: optional(text) }),
    responseBody: bodies.settingLines,
  },
  GET_BROKER_RUNTIME_INFO: {
    ...bare,
    code: 28,
    doc: 'Version, rates, sizes and offsets of the broker, for people and dashboards.',
    actions: ['get'],
    responseBody: bodies.kvTable,
    handling: changesNothing,
  },
  GET_ALL_CONSUMER_OFFSET: {
    code: 43,
    doc: 'The offsets of all groups, for replicas.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ offsetSeq: optional(int), maxOffsetNum: optional(int) }),
    response: header({ totalOffsetNum: optional(int) }),
    responseBody: bodies.consumerOffsetTable,
  },
  GET_ALL_DELAY_OFFSET: {
    ...bare,
    code: 45,
    doc: 'How far each delay level has been delivered, for replicas.',
    actions: ['get'],
    handling: changesNothing,
  },
  GET_TIMER_CHECK_POINT: {
    ...bare,
    code: 60,
    doc: 'How far the timer has come, for replicas.',
    actions: ['get'],
    handling: changesNothing,
  },
  GET_TIMER_METRICS: {
    ...bare,
    code: 61,
    doc: 'How many messages wait in the timer by topic, for replicas.',
    actions: ['get'],
    handling: changesNothing,
  },
  CLEAN_EXPIRED_CONSUMEQUEUE: {
    ...bare,
    code: 306,
    doc: 'Deletes consume queue files whose messages are gone.',
    actions: ['update'],
    handling: changesInHandler,
  },
  VIEW_BROKER_STATS_DATA: {
    code: 315,
    doc: 'One statistic of the last minute, hour and day.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ statsName: text, statsKey: text }),
    response: nothing,
    responseBody: bodies.brokerStats,
    whenAbsent: ['SYSTEM_ERROR'],
  },
  CLEAN_UNUSED_TOPIC: {
    ...bare,
    code: 316,
    doc: 'Deletes queues of topics that are no more. A slave does nothing.',
    actions: ['update'],
    handling: changesInHandler,
  },
  RESUME_CHECK_HALF_MESSAGE: {
    code: 323,
    doc: 'Makes the broker ask again how a transaction ended.',
    servedBy,
    actions: ['update'],
    handling: { ...changesInHandler, quota: 'sendsNamed' },
    request: header({ topic: optional(topic), msgId: optional(text) }),
    response: nothing,
  },
  DELETE_EXPIRED_COMMITLOG: {
    ...bare,
    code: 329,
    doc: 'Deletes expired commit log files now; on a slave only those that its master has given up.',
    actions: ['update'],
    handling: changesInHandler,
  },
  CHECK_ROCKSDB_CQ_WRITE_PROGRESS: {
    code: 354,
    doc: 'Compares the two kinds of consume queues while a store moves to the other.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ topic, checkStoreTime: optional(long) }),
    response: nothing,
  },
  EXPORT_ROCKSDB_CONFIG_TO_JSON: {
    code: 355,
    doc: 'Writes settings kept in RocksDB to JSON files.',
    servedBy,
    actions: ['get'],
    handling: changesNothing,
    request: header({ configType: text }),
    response: nothing,
  },
  SWITCH_TIMER_ENGINE: {
    code: 5001,
    doc: 'Chooses where timed messages wait: F for files, R for RocksDB.',
    servedBy,
    actions: ['update'],
    handling: changesInHandler,
    request: header({ E_T: optional(text) }),
    response: nothing,
  },
  GET_ALL_MESSAGE_REQUEST_MODE: {
    ...bare,
    code: 402,
    doc: 'Which groups pop which topics, for replicas.',
    actions: ['get'],
    handling: changesNothing,
  },
  NOTIFY_MIN_BROKER_ID_CHANGE: {
    code: 905,
    doc: 'A name server tells the members of a broker group that their least id has changed.',
    servedBy,
    actions: ['update'],
    oneway: true,
    handling: changesInHandler,
    request: header({
      minBrokerId: optional(long),
      brokerName: optional(text),
      minBrokerAddr: optional(text),
      offlineBrokerAddr: optional(text),
      haBrokerAddr: optional(text),
    }),
    response: nothing,
  },
  EXCHANGE_BROKER_HA_INFO: {
    code: 906,
    doc: 'Master and slave tell each other where replication listens and how far it is.',
    servedBy,
    actions: ['update'],
    isOfServers: true,
    handling: changesInHandler,
    request: haAddresses,
    response: haAddresses,
  },
  GET_BROKER_HA_STATUS: {
    ...bare,
    code: 907,
    doc: 'The state of replication.',
    actions: ['get'],
    responseBody: bodies.haRuntimeInfo,
    handling: changesNothing,
  },
  RESET_MASTER_FLUSH_OFFSET: {
    code: 908,
    doc: 'Tells a slave from where to compare its log with the master.',
    servedBy,
    actions: ['update'],
    handling: changesInHandler,
    request: header({ masterFlushOffset: long }),
    response: nothing,
  },
  /** RocketMQ has this request only on controllers. */
  CONTROLLER_GET_SYNC_STATE_DATA: {
    ...bare,
    code: 1006,
    doc: 'The brokers of a DLedger group, in sync and not. A slave that has a master refuses.',
    actions: ['get'],
    isRoutine: true,
    bodyLimit: bodyLimits.medium,
    handling: changesNothing,
  },
  GET_BROKER_EPOCH_CACHE: {
    ...bare,
    code: 1007,
    doc: 'Where each master epoch begins in the log.',
    actions: ['get'],
    handling: changesNothing,
  },
  NOTIFY_BROKER_ROLE_CHANGED: {
    code: 1008,
    doc: 'The controller tells the members of a group who is the master.',
    servedBy,
    isRoutine: true,
    actions: ['update'],
    oneway: true,
    handling: changesInHandler,
    request: header({
      masterAddress: optional(text),
      masterEpoch: optional(int),
      syncStateSetEpoch: optional(int),
      masterBrokerId: optional(long),
      ...groupSafety,
      /** Only from Gantry's controllers. */
      brokerName: optional(text),
    }),
    response: nothing,
  },
  /** Only in Gantry. */
  HAND_OVER: {
    code: 52_002,
    doc: 'A master lets a replica that is in sync take its place, without losing a message.',
    servedBy,
    actions: ['update'],
    handling: changesInHandler,
    request: header({ brokerId: optional(long) }),
    response: header({ masterBrokerId: long }),
  },
  /** Only in Gantry. */
  GET_BROKER_SUMMARY: {
    code: 52_011,
    doc: 'Sizes, rates, members and lag of all topics and groups, in pages, for dashboards.',
    servedBy,
    actions: ['get'],
    /** Leave out `cursor` to get the first page. */
    handling: changesNothing,
    request: header({ cursor: optional(text) }),
    /** The cursor for the next page. It can be used only once, and is absent on the last page. */
    response: header({ cursor: optional(text) }),
    responseBody: { decode: bodies.decodeSummaryPage },
  },
  /** Only in Gantry. */
  PREPARE_REPLICA: {
    code: 52_004,
    doc: 'Before a replica connects: the master keeps its metadata in the log, and says where that is.',
    servedBy,
    isRoutine: true,
    onlyFrom: 'broker',
    actions: ['update'],
    handling: changesInHandler,
    request: header({
      needsSnapshot: flag,
      isOtherSite: optional(flag),
      brokerName: optional(text),
      mappedFileSizeCommitLog: optional(long),
      timerPrecisionMs: optional(int),
      /** The replica reads passwords whose key is derived from the servers' password. */
      derivesKeys: optional(flag),
    }),
    response: header({
      minOffset: optional(long),
      /** Set if the master wrote a snapshot: its first offset in the journal, and its end in the log. */
      snapshotOffset: optional(long),
      snapshotEnd: optional(long),
      /** The master may have lost acknowledged messages in a power cut. The slave must keep them. */
      mayLackTail: optional(flag),
      /** The master lacks its first log files or metadata, so replicas must not replace their logs. */
      isFeeding: optional(flag),
      /** Whether a configured master acknowledges a send only after slaves have the message. */
      isSync: optional(flag),
      /** Admits the replica to the replication port: see `broker/replication/replica-gate.ts`. */
      ticket: optional(text),
      takesTls: optional(flag),
      /** The log belongs to a secured cluster: see `broker/security/users/secured-store.ts`. */
      isSecured: optional(flag),
      /** The master has compacted topics: a replica with an empty log must copy them first. */
      hasCompacted: optional(flag),
      /** The start time of a configured master. */
      startMs: optional(long),
      /** The remaining fields are for two sites. A standby takes no sends and only relays the log. */
      isStandby: optional(flag),
      /** Whether the standby is receiving the log of the primary now. */
      isCopying: optional(flag),
      generation: optional(int),
      /** The generation of the last epoch in the log; absent for the first generation. */
      logGeneration: optional(int),
      /** If the master lacks confirmed records older than this epoch, that loss has been accepted. */
      lossEpoch: optional(int),
      /** The broker has dropped its log from this offset on, to replicate the log of the other site. */
      cutOffset: optional(long),
      /** The time of the record at `minOffset`. */
      minOffsetMs: optional(long),
      /** The most recent range of messages that this site missed while it was the standby. */
      missedFromMs: optional(long),
      missedUntilMs: optional(long),
      missedBytes: optional(long),
    }),
  },
  /** Only in Gantry. */
  TAKE_SLAVE_PROGRESS: {
    code: 52_030,
    doc: 'A configured slave tells its master what was committed there, and what it has passed on.',
    servedBy,
    isRoutine: true,
    onlyFrom: 'broker',
    actions: ['update'],
    handling: changesInHandler,
    request: header({ startMs: long, journalOffset: long }),
    /** If `startMs` differs from the value in the request, the master has ignored the progress. */
    response: header({ startMs: long }),
    bodyLimit: bodyLimits.numbers,
  },
  /** Only in Gantry. */
  COPY_LOG_RECORD: {
    code: 52_005,
    doc: 'A record of an epoch (-2 for any), for a broker with a damaged log; an empty body if there is none.',
    servedBy,
    onlyFrom: 'broker',
    isRoutine: true,
    actions: ['update'],
    handling: changesNothing,
    request: header({ offset: long, epoch: int, epochStart: long }),
    response: header({}),
  },
  COPY_COMPACTED: {
    code: 52_040,
    doc: 'For a replica: records of a compacted queue; without a topic, the list of these queues.',
    servedBy,
    isRoutine: true,
    actions: ['update'],
    isOfServers: true,
    handling: changesNothing,
    request: header({ topic: optional(text), queueId: optional(int), offset: optional(long) }),
    response: header({}),
  },
  UPDATE_COLD_DATA_FLOW_CTR_CONFIG: {
    ...bare,
    code: 2001,
    doc: 'Limits how much old data groups may read.',
    actions: ['update'],
    bodyLimit: bodyLimits.medium,
    handling: changesInHandler,
  },
  REMOVE_COLD_DATA_FLOW_CTR_CONFIG: {
    ...bare,
    code: 2002,
    doc: 'Lifts the limit of a group.',
    actions: ['update'],
    handling: changesInHandler,
  },
  GET_COLD_DATA_FLOW_CTR_INFO: {
    ...bare,
    code: 2003,
    doc: 'The limits on old data and what was read.',
    actions: ['get'],
    handling: changesNothing,
  },
  SET_COMMITLOG_READ_MODE: {
    code: 2004,
    doc: 'Whether the system reads ahead in the commit log.',
    servedBy,
    actions: ['update'],
    handling: changesInHandler,
    request: header({ READ_AHEAD_MODE: int }),
    response: nothing,
  },
} as const satisfies BrokerRequestTable;

/** Requests to a broker container. Codes 25 and 26 refer to the settings of the container. */
export const containerRequests = {
  UPDATE_BROKER_CONFIG: operationRequests.UPDATE_BROKER_CONFIG,
  GET_BROKER_CONFIG: operationRequests.GET_BROKER_CONFIG,
  ADD_BROKER: {
    code: 902,
    doc: 'Starts a broker in the container.',
    servedBy: ['container'],
    actions: ['create'],
    request: header({ configPath: optional(text) }),
    response: nothing,
  },
  REMOVE_BROKER: {
    code: 903,
    doc: 'Stops a broker of the container.',
    servedBy: ['container'],
    actions: ['delete'],
    request: header({ brokerName: text, brokerClusterName: text, brokerId: long }),
    response: nothing,
  },
} as const satisfies RequestTable;
