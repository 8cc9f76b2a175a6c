/** What a member of a consumer group reports about itself. */
import type { MessageQueue } from '../messages/message.ts';
import { PROBLEM_KEY, SOFTWARE_NAME } from '../session/software.ts';
import type { GroupSubscription } from './calls/groups.ts';
import type { Server } from './server.ts';

export interface Member {
  readonly group: string;
  readonly clientId: string;
}

/** A queue that is assigned to a member. A time of 0 means "never". */
export interface AssignedQueue extends MessageQueue {
  /** Messages that the member has fetched and not finished. */
  readonly unfinished: number;
  readonly lastConsumeTimestamp: number;
  /** Number of messages that an ordered handler is processing. `unfinished` does not include them. */
  readonly inOrderedHandler: number;
  /** Offset of the first unfinished message. Negative if the member does not know it yet. */
  readonly firstOffset: number;
  /** Whether the member is releasing the queue. */
  readonly isDropped: boolean;
  /** How often the first message has failed, if that blocks the queue. Only our client reports it. */
  readonly failures?: number;
}

/** The statistics of a member for one topic, over the last minute. */
export interface TopicConsumeStats {
  readonly topic: string;
  readonly consumedPerSecond: number;
  readonly failedPerSecond: number;
  /** Number of failures in the last hour. */
  readonly failed: number;
  /** The average time that the member's handler takes for a message. */
  readonly handlerMs: number;
}

export interface MemberState {
  readonly startTimestamp: number;
  readonly queues: readonly AssignedQueue[];
  /** Empty if the member keeps no statistics. */
  readonly work: readonly TopicConsumeStats[];
  /** The stacks of the member's threads, if they were requested and available. */
  readonly stacks: string | undefined;
  readonly subscriptions: readonly GroupSubscription[];
  /** For a gRPC client, the proxy answers. Its answer has no queues, statistics or start time. */
  readonly protocol: 'remoting' | 'grpc';
  /** `push` and `pull` members own their queues. `pop` members share all queues. */
  readonly mode: 'push' | 'pull' | 'pop';
  readonly isOrdered: boolean;
  /** The topics that the application has paused. Only our client reports them. */
  readonly pausedTopics?: readonly string[];
  /** The name and version of our client. Absent for other clients. */
  readonly software?: string;
  /** Why the member cannot work. Only our client reports that. */
  readonly problems?: readonly string[];
}

export async function readMemberState(
  broker: Server,
  { group, clientId }: Member,
  withStacks: boolean,
): Promise<MemberState> {
  const what = `ask member ${clientId} of group "${group}" for its state`;
  const header = { consumerGroup: group, clientId, jstackEnable: withStacks };
  const info = await broker.ask('GET_CONSUMER_RUNNING_INFO', what, header);
  const { properties, mqTable, statusTable, jstack, subscriptionSet } = info;
  const software = properties.get('PROP_CLIENT_VERSION') ?? '';
  const isOurs = software.startsWith(SOFTWARE_NAME);
  const pops = properties.get('PROP_CONSUME_TYPE') === 'CONSUME_POP';
  const problems = [...info.userConsumerInfo].flatMap(([key, text]) =>
    key.startsWith(PROBLEM_KEY) ? [text] : [],
  );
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
      ...(held.failures !== undefined && { failures: held.failures }),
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
    ...(isOurs && { software, problems }),
    protocol: pops && !isOurs ? 'grpc' : 'remoting',
    mode: pops || info.mqPopTable.size > 0 ? 'pop' : assignedMode,
    isOrdered: properties.get('PROP_CONSUMEORDERLY') === 'true',
    ...(info.pausedTopics && { pausedTopics: info.pausedTopics }),
  };
}
