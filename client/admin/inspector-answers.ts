/** The result types of `BrokerInspector`, and their conversion from the answers of brokers. */
import type { ConsumerRunningInfo, HaRuntimeInfo } from '../../protocol/bodies/mod.ts';
import type { MessageQueue } from '../messages/message.ts';
import type { GroupSubscription } from './group-answers.ts';

/** A queue that is assigned to a member. Times are 0 for never. */
export interface AssignedQueue extends MessageQueue {
  /** Messages that the member has fetched and not finished. */
  readonly unfinished: number;
  readonly lastConsumeTimestamp: number;
  /** Messages that an ordered handler has now. They are not counted in `unfinished`. */
  readonly inOrderedHandler: number;
  /** The first message that the member has not finished; negative if it does not know yet. */
  readonly firstOffset: number;
  /** Whether the member is giving the queue up. */
  readonly isDropped: boolean;
}

/** The statistics of a member for one topic, over the last minute. */
export interface TopicConsumeStats {
  readonly topic: string;
  readonly consumedPerSecond: number;
  readonly failedPerSecond: number;
  /** Failures of the last hour. */
  readonly failed: number;
  /** How long its handler takes for a message, on average. */
  readonly handlerMs: number;
}

export interface MemberState {
  readonly startTimestamp: number;
  readonly queues: readonly AssignedQueue[];
  /** Empty if it does not count its work. */
  readonly work: readonly TopicConsumeStats[];
  /** The stacks of its threads, if they were asked for and it has some. */
  readonly stacks: string | undefined;
  readonly subscriptions: readonly GroupSubscription[];
  /** For gRPC clients the proxy answers, without queues, work and start time. */
  readonly protocol: 'remoting' | 'grpc';
  /** `push` and `pull` members are assigned queues; `pop` members share them. */
  readonly mode: 'push' | 'pull' | 'pop';
  readonly isOrdered: boolean;
}

export interface Rates {
  /** Over the last minute. */
  readonly perSecond: number;
  /** Since the broker's start, if that was less than a day ago. */
  readonly lastDay: number;
}

export interface ReplicaState {
  readonly address: string;
  readonly behindBytes: number;
  readonly isInSync: boolean;
}

export interface Replication {
  readonly isMaster: boolean;
  /** Only for a master. */
  readonly replicas: readonly ReplicaState[];
  /** Only for a replica that follows a master. */
  readonly master: string | undefined;
  /** End of the log. */
  readonly logEnd: number;
}

export function memberState(info: ConsumerRunningInfo): MemberState {
  const { properties, mqTable, statusTable, jstack, subscriptionSet } = info;
  const isGrpc = properties.get('PROP_CONSUME_TYPE') === 'CONSUME_POP';
  const pulls = properties.get('PROP_CONSUME_TYPE') === 'CONSUME_ACTIVELY';
  const assignedMode = pulls ? 'pull' : 'push';
  return {
    startTimestamp: Number(properties.get('PROP_CONSUMER_START_TIMESTAMP') ?? 0),
    queues: Array.from(mqTable, ([queue, held]) => ({
      ...queue,
      unfinished: held.cachedMsgCount,
      lastConsumeTimestamp: held.lastConsumeTimestamp,
      inOrderedHandler: held.transactionMsgCount,
      firstOffset:
        held.transactionMsgCount > 0
          ? held.transactionMsgMinOffset
          : Math.max(held.commitOffset, held.cachedMsgCount > 0 ? held.cachedMsgMinOffset : -1),
      isDropped: held.droped,
    })),
    work: Array.from(statusTable, ([topic, work]) => ({
      topic,
      consumedPerSecond: work.consumeOKTPS,
      failedPerSecond: work.consumeFailedTPS,
      failed: work.consumeFailedMsgs,
      handlerMs: work.consumeRT,
    })),
    stacks: jstack,
    subscriptions: subscriptionSet.map(({ topic, subString, expressionType }) => {
      return { topic, expression: subString, expressionType };
    }),
    protocol: isGrpc ? 'grpc' : 'remoting',
    mode: isGrpc || info.mqPopTable.size > 0 ? 'pop' : assignedMode,
    isOrdered: properties.get('PROP_CONSUMEORDERLY') === 'true',
  };
}

export function replicationOf(info: HaRuntimeInfo): Replication {
  const { master: isMaster, haConnectionInfo, haClientRuntimeInfo } = info;
  return {
    isMaster,
    replicas: haConnectionInfo.map(({ addr = '?', diff, inSync }) => {
      return { address: addr, behindBytes: diff, isInSync: inSync };
    }),
    master: isMaster ? undefined : haClientRuntimeInfo?.masterAddr,
    logEnd: isMaster ? info.masterCommitLogMaxOffset : (haClientRuntimeInfo?.maxOffset ?? 0),
  };
}
