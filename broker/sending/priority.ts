/**
 * A priority is a queue number: a message goes to the queue of its priority, or to the last queue,
 * whatever the type of its topic. `broker/pop/selection.ts` reads the queues in that order.
 */
import { DELAY_PROPERTIES, PROPERTY, type PropertyList, priorityOf } from '../../protocol/mod.ts';
import type { Target } from '../delays/delay-topic.ts';

/** A message has one type, and these types come first. */
const OTHER_TYPES = [...DELAY_PROPERTIES, PROPERTY.SHARDING_KEY];

/** Removes the priority from the `properties` of a message of another type. */
export function routeByPriority(target: Target, properties: PropertyList): Target {
  const priority = priorityOf(properties);
  if (priority === undefined) return target;
  const isTransactional = properties.get(PROPERTY.TRANSACTION)?.toLowerCase() === 'true';
  if (isTransactional || OTHER_TYPES.some((name) => properties.has(name))) {
    properties.delete(PROPERTY.PRIORITY);
    return target;
  }
  const { topic } = target;
  // The queues of a static topic are spread over brokers, so the client chooses the queue.
  if (topic.mapping !== undefined) return target;
  return { topic, queueId: Math.min(priority, Math.max(0, topic.config.writeQueueNums - 1)) };
}
