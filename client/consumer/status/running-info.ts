/** Builds a consumer's answer to a request for its state (GET_CONSUMER_RUNNING_INFO). */
import {
  type ConsumerRunningInfo,
  consumerRunningInfo,
  type SubscriptionData,
} from '../../../protocol/bodies/mod.ts';
import type { MessageQueue } from '../../messages/message.ts';
import { PROBLEM_KEY, SOFTWARE } from '../../session/software.ts';

/** The state of a queue that is assigned to this consumer. A time of 0 means "never". */
export interface QueueState {
  readonly queue: MessageQueue;
  readonly offset: number;
  /** Number of messages that were fetched but are not fully processed yet. */
  readonly unfinished: number;
  readonly lastPullTimestamp: number;
  readonly lastConsumeTimestamp: number;
  /** How often the first of them has failed, if the queue is consumed in order. */
  readonly failures: number;
  readonly locked: boolean;
}

export interface ConsumerFacts {
  readonly startTimestamp: number;
  readonly consumeType: string;
  readonly isOrdered: boolean;
  readonly nameServers: readonly string[];
  readonly subscriptions: readonly SubscriptionData[];
  readonly queues: readonly QueueState[];
  readonly statusTable: ConsumerRunningInfo['statusTable'];
  readonly problems: readonly string[];
  readonly pausedTopics: readonly string[];
}

export function runningInfo(facts: ConsumerFacts): Buffer {
  const queues = facts.queues.map(({ failures, offset, queue, unfinished, ...times }) => {
    const { brokerName, queueId, topic } = queue;
    const work = { ...IDLE, ...times, cachedMsgCount: unfinished, commitOffset: offset };
    return [
      { brokerName, queueId, topic },
      { ...work, failures: failures || undefined },
    ] as const;
  });
  return consumerRunningInfo.encode({
    mqPopTable: new Map(),
    mqTable: new Map(queues),
    pausedTopics: facts.pausedTopics.length === 0 ? undefined : [...facts.pausedTopics],
    properties: new Map([
      ['PROP_CLIENT_VERSION', SOFTWARE],
      ['PROP_CONSUMEORDERLY', String(facts.isOrdered)],
      ['PROP_CONSUMER_START_TIMESTAMP', String(facts.startTimestamp)],
      ['PROP_CONSUME_TYPE', facts.consumeType],
      ['PROP_NAMESERVER_ADDR', facts.nameServers.join(';')],
      ['PROP_THREADPOOL_CORE_SIZE', '1'],
    ]),
    statusTable: facts.statusTable,
    subscriptionSet: [...facts.subscriptions],
    userConsumerInfo: new Map(facts.problems.map((text, at) => [`${PROBLEM_KEY}${at + 1}`, text])),
  });
}

/** Placeholders for figures that only RocketMQ's consumers have (cache size, batches to commit). */
const IDLE = {
  cachedMsgMaxOffset: 0,
  cachedMsgMinOffset: 0,
  cachedMsgSizeInMiB: 0,
  droped: false,
  lastLockTimestamp: 0,
  transactionMsgCount: 0,
  transactionMsgMaxOffset: 0,
  transactionMsgMinOffset: 0,
  tryUnlockTimes: 0,
};
