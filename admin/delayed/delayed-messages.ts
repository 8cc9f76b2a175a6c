/** Counts and lists the delayed messages that are not due yet, and recalls timer messages. */

import { Producer } from '../../client/mod.ts';
import { decodeHandle } from '../../protocol/mod.ts';
import { lookUpMasters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import {
  type DelayedMessage,
  type DelayedQuery,
  type DelayQueue,
  readDelayQueues,
} from './delay-queues.ts';

/** The number of waiting messages on one broker, for one delay level or for the timer. */
export interface DelayedCount extends Omit<DelayQueue, 'first'> {
  readonly firstDueTimestamp: number;
}

export interface DelayedList {
  readonly messages: readonly DelayedMessage[];
  /** The number of delayed messages in all topics, even if the query names a topic. */
  readonly total: number;
  readonly isCut: boolean;
}

export async function countDelayed(connection: Connection): Promise<DelayedCount[]> {
  const queues = await readAll(connection, { count: 1 });
  return queues.map(({ first, ...queue }) => ({
    ...queue,
    firstDueTimestamp: first[0]?.dueTimestamp ?? 0,
  }));
}

export async function listDelayed(
  connection: Connection,
  query: DelayedQuery,
): Promise<DelayedList> {
  const queues = await readAll(connection, query);
  const messages = queues
    .flatMap(({ first }) => first)
    .toSorted((left, right) => left.dueTimestamp - right.dueTimestamp)
    .slice(0, query.count);
  const total = queues.reduce((sum, queue) => sum + queue.messages, 0);
  return { messages, total, isCut: queues.some(({ isCut }) => isCut) };
}

async function readAll(connection: Connection, query: DelayedQuery): Promise<DelayQueue[]> {
  const masters = await lookUpMasters(connection);
  connection.onProgress('Reading what waits');
  const nowMs = connection.runtime.clock.wallMs();
  const found = await masters.askAll((master) => {
    return readDelayQueues({ connection, master, query, nowMs });
  });
  return found.flat();
}

export interface RecallPreview {
  readonly recallHandle: string;
  readonly topic: string;
  readonly brokerName: string;
  readonly messageId: string;
}

/** Throws a `Failure` if the handle is malformed. */
export function previewRecall(recallHandle: string): RecallPreview {
  const { topic, brokerName, uniqueKey } = decodeHandle(recallHandle);
  return { recallHandle, topic, brokerName, messageId: uniqueKey };
}

/** Rejects if the message is already due, or if the broker does not allow recalls. */
export async function applyRecall(
  { runtime, nameServers }: Connection,
  { recallHandle }: RecallPreview,
): Promise<void> {
  await using producer = Producer.start(runtime, { nameServers });
  await producer.recall(recallHandle);
}
