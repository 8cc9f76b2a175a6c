/** Requests to a controller, which knows each broker group's master and in-sync replicas. */
import * as bodies from '../bodies/mod.ts';
import { flag, int, long, optional, text } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import { bodyLimits } from '../codecs/limits.ts';
import type { RequestTable } from './row.ts';
import { brokerHeartbeat, groupSafety, nothing } from './shared-fields.ts';

/** Only in Gantry: a broker sets this remark to have a controller relay the request to the leader. */
export const FOR_LEADER = 'for the leader';

const servedBy = ['controller'] as const;
const named = { clusterName: optional(text), brokerName: optional(text) };

const master = {
  masterBrokerId: optional(long),
  masterAddress: optional(text),
  masterEpoch: optional(int),
  ...groupSafety,
};

export const controllerRequests = {
  BROKER_HEARTBEAT: {
    code: 904,
    doc: 'Keeps a broker alive and tells how far its log is.',
    servedBy,
    actions: ['update'],
    isOfServers: true,
    isRoutine: true,
    oneway: true,
    request: brokerHeartbeat,
    response: nothing,
  },
  CONTROLLER_ALTER_SYNC_STATE_SET: {
    code: 1001,
    doc: 'A master changes the set of replicas that are in sync.',
    servedBy,
    actions: ['update'],
    isOfServers: true,
    isRoutine: true,
    request: header({
      brokerName: optional(text),
      masterBrokerId: optional(long),
      masterEpoch: optional(int),
      invokeTime: optional(long),
      /** Only in Gantry. */
      requiredCopies: optional(int),
      laggingMax: optional(int),
      declaredSize: optional(int),
    }),
    response: header({ newSyncStateSetEpoch: optional(int), ...groupSafety }),
  },
  CONTROLLER_ELECT_MASTER: {
    code: 1002,
    doc: 'Elects the master of a group, a given broker when it says so.',
    servedBy,
    actions: ['update'],
    isRoutine: true,
    request: header({
      clusterName: text,
      brokerName: text,
      brokerId: optional(long),
      designateElect: optional(flag),
      invokeTime: optional(long),
      /** Only in Gantry: the id of the calling process, and the master epoch that the caller knows. */
      startId: optional(text),
      masterEpoch: optional(int),
    }),
    response: header({ ...master, syncStateSetEpoch: optional(int) }),
  },
  CONTROLLER_REGISTER_BROKER: {
    code: 1003,
    doc: 'A broker tells its address and learns who is the master.',
    servedBy,
    actions: ['update'],
    isOfServers: true,
    isRoutine: true,
    request: header({
      ...named,
      brokerId: optional(long),
      brokerAddress: optional(text),
      invokeTime: optional(long),
      /** Only in Gantry. */
      startId: optional(text),
    }),
    response: header({ ...named, ...master, syncStateSetEpoch: optional(int) }),
  },
  CONTROLLER_GET_REPLICA_INFO: {
    code: 1004,
    doc: 'The master of a group and the replicas in sync.',
    servedBy,
    request: header({
      brokerName: optional(text),
      /** Only in Gantry: the caller. It must be the process that is registered for `brokerId`. */
      brokerId: optional(long),
      startId: optional(text),
      /** Only in Gantry: asks for the highest generation among the other groups of the cluster. */
      withGeneration: optional(flag),
    }),
    /** `replicaCount` exists only in Gantry. It is the number of brokers, if that is certain. */
    response: header({ ...master, replicaCount: optional(int), generation: optional(int) }),
  },
  CONTROLLER_GET_METADATA_INFO: {
    code: 1005,
    doc: 'Who leads the controllers; any of them answers.',
    servedBy,
    request: nothing,
    response: header({
      group: optional(text),
      controllerLeaderId: optional(text),
      controllerLeaderAddress: optional(text),
      isLeader: optional(flag),
      peers: optional(text),
      /** Only in Gantry. */
      term: optional(long),
      /** Whether this controller relays requests that have the remark `FOR_LEADER`. */
      passesOn: optional(flag),
      /** Whether this controller takes `laggingMax` into account in elections. */
      canFence: optional(flag),
    }),
  },
  CONTROLLER_GET_SYNC_STATE_DATA: {
    code: 1006,
    doc: 'The replicas of several groups, in sync and not.',
    servedBy,
    request: nothing,
    response: nothing,
    requestBody: bodies.brokerNames,
    responseBody: bodies.brokerReplicas,
    bodyLimit: bodyLimits.medium,
  },
  UPDATE_CONTROLLER_CONFIG: {
    code: 1009,
    doc: 'Changes settings of the controller.',
    servedBy,
    actions: ['update'],
    changesOptions: true,
    request: nothing,
    response: nothing,
    requestBody: bodies.settingChanges,
  },
  GET_CONTROLLER_CONFIG: {
    code: 1010,
    doc: 'All settings of the controller.',
    servedBy,
    actions: ['get'],
    request: nothing,
    response: nothing,
    responseBody: bodies.settingLines,
  },
  CLEAN_BROKER_DATA: {
    code: 1011,
    doc: 'Forgets brokers of a group, or the whole group.',
    servedBy,
    actions: ['delete'],
    request: header({
      clusterName: optional(text),
      brokerName: text,
      brokerControllerIdsToClean: optional(text),
      isCleanLivingBroker: optional(flag),
      invokeTime: optional(long),
    }),
    response: nothing,
  },
  CONTROLLER_GET_NEXT_BROKER_ID: {
    code: 1012,
    doc: 'The next free broker id of a group.',
    servedBy,
    actions: ['update'],
    isOfServers: true,
    isRoutine: true,
    request: header(named),
    response: header({ ...named, nextBrokerId: optional(long) }),
  },
  CONTROLLER_APPLY_BROKER_ID: {
    code: 1013,
    doc: 'A new broker takes an id.',
    servedBy,
    actions: ['update'],
    isOfServers: true,
    isRoutine: true,
    request: header({
      ...named,
      appliedBrokerId: optional(long),
      registerCheckCode: optional(text),
      /** Only in Gantry: the last epoch and the end of the log that the broker already has. */
      logEpoch: optional(int),
      logEnd: optional(long),
      /** The number of brokers that this group had, if the broker's store remembers it. */
      groupSize: optional(int),
      siteName: optional(text),
    }),
    response: header(named),
  },
  /** Only in Gantry. RocketMQ's controllers use DLedger's or JRaft's protocol among themselves. */
  CONTROLLER_RAFT_MESSAGE: {
    code: 52_001,
    doc: 'What controllers tell each other to agree on their state.',
    servedBy,
    onlyFrom: 'controller',
    actions: ['update'],
    isRoutine: true,
    oneway: true,
    request: header({ group: text }),
    response: nothing,
    bodyLimit: bodyLimits.frame,
  },
  /** Only in Gantry. */
  CONTROLLER_FORCE_ELECTION: {
    code: 52_003,
    doc: 'Elects a broker that may lack messages; without an epoch, only shows what it lacks.',
    servedBy,
    actions: ['update'],
    request: header({ brokerName: text, brokerId: optional(long), masterEpoch: optional(int) }),
    response: nothing,
    responseBody: bodies.forcedElection,
  },
  /** Only in Gantry. */
  CONTROLLER_GET_ELECTION_HISTORY: {
    code: 52_012,
    doc: 'All broker groups, with the times and reasons of their last elections and changes of replicas.',
    servedBy,
    actions: ['get'],
    request: nothing,
    response: nothing,
    responseBody: bodies.electionHistory,
  },
} as const satisfies RequestTable;
