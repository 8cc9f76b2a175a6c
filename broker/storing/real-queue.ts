/** The queue for which a delayed or timed message waits. */
import { isOpenToProducers, PROPERTY, type PropertyLookup } from '../../protocol/mod.ts';

/**
 * Undefined unless a producer could send there. RocketMQ and earlier versions let clients write these
 * properties into the timer topic.
 */
export function findRealQueue(
  properties: PropertyLookup,
): { name: string; queueId: number } | undefined {
  const name = properties.get(PROPERTY.REAL_TOPIC);
  const queueId = Number(properties.get(PROPERTY.REAL_QUEUE_ID));
  const isQueue = queueId >= 0 && queueId === (queueId | 0);
  return name && isOpenToProducers(name) && isQueue ? { name, queueId } : undefined;
}
