/** The lag of a consumer group: how many stored messages it has not consumed yet. */
import type { MessageQueue, QueueProgress } from '../../client/mod.ts';
import type { Connection } from '../connection.ts';

export interface QueueLag extends MessageQueue {
  readonly brokerOffset: number;
  readonly consumerOffset: number;
  readonly lag: number;
  /** Store time of the last consumed message. */
  readonly lastTimestamp: number;
}

export interface GroupLag {
  readonly group: string;
  readonly lag: number;
  readonly tps: number;
  /** Empty if the group has consumed nothing. */
  readonly queues: readonly QueueLag[];
}

export async function readGroupLag(
  { admin }: Connection,
  group: string,
  { topic }: { readonly topic?: string | undefined } = {},
): Promise<GroupLag> {
  const progress = await admin.consumerProgress(group, topic);
  const queues = progress.queues.map(queueLag);
  return { group, lag: sumLag(queues), tps: progress.tps, queues };
}

export function sumLag(queues: readonly { readonly lag: number }[]): number {
  return queues.reduce((sum, { lag }) => sum + lag, 0);
}

export function queueLag(queue: QueueProgress): QueueLag {
  const { topic, brokerName, queueId, brokerOffset, consumerOffset, lastTimestamp } = queue;
  const lag = Math.max(0, brokerOffset - Math.max(0, consumerOffset));
  return { topic, brokerName, queueId, brokerOffset, consumerOffset, lag, lastTimestamp };
}
