/** The result types of `BrokerInspector`, and their conversion from the answers of brokers. */
import type { ConsumerRunningInfo, HaRuntimeInfo } from '../../protocol/bodies/mod.ts';
import type { MessageQueue } from '../messages/message.ts';

/** A queue that is assigned to a member. Times are 0 for never. */
export interface AssignedQueue extends MessageQueue {
  /** Messages that the member has fetched and not finished. */
  readonly unfinished: number;
  readonly lastConsumeTimestamp: number;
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
  const { properties, mqTable, statusTable, jstack } = info;
  return {
    startTimestamp: Number(properties.get('PROP_CONSUMER_START_TIMESTAMP') ?? 0),
    queues: Array.from(mqTable, ([queue, held]) => ({
      ...queue,
      unfinished: held.cachedMsgCount,
      lastConsumeTimestamp: held.lastConsumeTimestamp,
    })),
    work: Array.from(statusTable, ([topic, work]) => ({
      topic,
      consumedPerSecond: work.consumeOKTPS,
      failedPerSecond: work.consumeFailedTPS,
      failed: work.consumeFailedMsgs,
      handlerMs: work.consumeRT,
    })),
    stacks: jstack,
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
