/** Finds a queue of a topic, and converts a position in it to an offset. */
import type { MessageQueue, QueueStatus, StartFrom } from '../../client/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Masters } from '../brokers/masters.ts';

export interface QueueSelection {
  /** May be undefined if only one broker has the topic. */
  readonly brokerName: string | undefined;
  readonly queueId: number;
}

/** The start or end of a queue, a store time, or an offset. */
export type QueuePosition = StartFrom | number;

export function requireQueue<Queue extends MessageQueue>(
  topic: string,
  queues: readonly Queue[],
  { brokerName, queueId }: QueueSelection,
): Queue {
  const brokers = [...new Set(queues.map((queue) => queue.brokerName))];
  if (brokerName === undefined && brokers.length > 1) {
    const names = brokers.map((name) => `${name}:${queueId}`);
    throw new AdminError('AmbiguousQueue', `Topic "${topic}" has several brokers`, { names });
  }
  const broker = brokerName ?? brokers[0];
  const found = queues.find((queue) => queue.brokerName === broker && queue.queueId === queueId);
  if (found !== undefined) return found;
  const ranges = brokers.map((name) => {
    return `${name}:0 to ${queues.filter((queue) => queue.brokerName === name).length - 1}`;
  });
  const known = ranges.join(', ') || 'none that takes messages';
  const wanted = broker === undefined ? String(queueId) : `${broker}:${queueId}`;
  throw new AdminError('NotFound', `Topic "${topic}" has no queue ${wanted}: there is ${known}`);
}

/** A time outside the queue gives the queue's start or end. An offset outside the queue is an error. */
export async function offsetAt(
  masters: Masters,
  queue: QueueStatus,
  position: QueuePosition,
): Promise<number> {
  const { brokerName, queueId, offsetMin, offsetMax } = queue;
  if (position === 'first') return offsetMin;
  if (position === 'last') return offsetMax;
  if (typeof position !== 'number') {
    const timestamp = position.getTime();
    const found = await masters.direct.offsetByTime(masters.addressOf(queue), queue, { timestamp });
    return Math.min(Math.max(found, offsetMin), offsetMax);
  }
  if (position >= offsetMin && position <= offsetMax) return position;
  const message = `Queue ${brokerName}:${queueId} has no offset ${position}: expected ${offsetMin} to ${offsetMax}`;
  throw new AdminError('OffsetOutOfRange', message);
}

export function countMessages(queues: readonly QueueStatus[]): number {
  return queues.reduce((sum, { offsetMax, offsetMin }) => sum + offsetMax - offsetMin, 0);
}
