/** Finds the real topic and queue of a delayed or timed message. */
import { isOpenToProducers, PROPERTY, type PropertyLookup } from '../../protocol/mod.ts';

/**
 * Returns undefined for a queue that producers may not send to. In RocketMQ and in earlier versions of
 * Gantry, clients could write to the timer topic and name any queue in these properties.
 */
export function findRealQueue(
  properties: PropertyLookup,
): { name: string; queueId: number } | undefined {
  const name = properties.get(PROPERTY.REAL_TOPIC);
  const queueId = Number(properties.get(PROPERTY.REAL_QUEUE_ID));
  const isQueue = queueId >= 0 && queueId === (queueId | 0);
  return name && isOpenToProducers(name) && isQueue ? { name, queueId } : undefined;
}
