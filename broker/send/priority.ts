/**
 * A message's priority is the number of its queue, whatever the type of its topic. If the number is too
 * high, the message goes to the last queue. `broker/consume/pop/selection.ts` reads the queues by priority.
 */
import { DELAY_PROPERTIES, PROPERTY, type PropertyList, priorityOf } from '../../protocol/mod.ts';
import type { Target } from '../storing/waiting.ts';

/** A message has only one type. These properties take precedence over a priority. */
const OTHER_TYPES = [...DELAY_PROPERTIES, PROPERTY.SHARDING_KEY];

/** Chooses the queue by priority. If the message also has another type, removes the priority instead. */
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
