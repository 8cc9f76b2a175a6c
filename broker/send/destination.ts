/**
 * Decides where a client's message is stored, for the fast and the slow path. A message of a
 * transaction goes to the half topic. A delayed message goes to the delay topic or the timer topic.
 * Other messages go to their queue, or to the queue that their priority selects.
 */
import {
  DELAY_PROPERTIES,
  encodeHandle,
  Failure,
  PROPERTY,
  type PropertyList,
  priorityOf,
  SYS_FLAG,
  TIME_PROPERTIES,
} from '../../protocol/mod.ts';
import { delayLevelOf } from '../storing/delay-levels.ts';
import type { Destination, Target } from '../storing/waiting.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { Topics } from '../tables/topics/topics.ts';
import type { DelayTopic } from './delays/delay-topic.ts';
import { type RoutingParts, routeToLightQueues } from './light-routing.ts';
import { requireNoBatch, STRIPPED } from './reserved-properties.ts';
import type { TimedDestination, TimerTopic } from './timers/timer-topic.ts';
import { isHalf, routeHalf } from './transactions/half-topic.ts';
import type { SentBody, Transactions } from './transactions/transactions.ts';

export interface DestinationParts extends RoutingParts {
  readonly topics: Topics;
  readonly delayTopic: DelayTopic;
  readonly timerTopic: TimerTopic;
  readonly transactions: Pick<Transactions, 'isNearlyFull' | 'requireRoom'>;
}

interface Sent extends SentBody {
  readonly sysFlag: number;
  readonly reconsumeTimes?: number | undefined;
}

/** Changes `properties` into the properties to store. Throws a `Failure` if the message is refused. */
export function destinationOf(
  parts: DestinationParts,
  wanted: Target,
  properties: PropertyList,
  sent: Sent,
): Destination | TimedDestination {
  const { sysFlag, reconsumeTimes = 0 } = sent;
  const target = routeByPriority(wanted, properties);
  const isTransactional = isHalf(properties, reconsumeTimes);
  if (!isTransactional) requireOrdinary(sysFlag);
  const hasLevel = delayLevelOf(properties) > 0;
  requireNoBatch(properties);
  if (!hasLevel) parts.timerTopic.require(properties);
  routeToLightQueues(parts, target.topic.name, properties);
  properties.delete(STRIPPED);
  if (isTransactional) {
    parts.transactions.requireRoom(target.topic.name, properties, sent);
    return routeHalf(parts, target, properties);
  }
  if (hasLevel) for (const name of TIME_PROPERTIES) properties.delete(name);
  return parts.timerTopic.route(target, properties) ?? parts.delayTopic.route(target, properties);
}

/** Returns the handle with which a producer can recall a message. Its timer slot begins at `outMs`. */
export function recallHandleOf(
  { config }: DestinationParts,
  topic: Topic,
  outMs: number,
  uniqueKey: string,
): string {
  return encodeHandle({
    topic: topic.name,
    brokerName: config.brokerName,
    // The first millisecond of the message's timer slot.
    timeMs: outMs + 1,
    uniqueKey,
  });
}

/** Refuses a transaction flag without the transaction property: the message would stay hidden. */
function requireOrdinary(sysFlag: number): void {
  if ((sysFlag & SYS_FLAG.transactionMask) === 0) return;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the message: its flag is that of a transaction, and its property ${PROPERTY.TRANSACTION} is not "true"`,
  );
}

/** A message has only one type. These properties take precedence over a priority. */
const OTHER_TYPES = [...DELAY_PROPERTIES, PROPERTY.SHARDING_KEY];

/**
 * A message's priority is the number of its queue, whatever the type of its topic. If the number is too
 * high, the message goes to the last queue. `broker/consume/pop/selection.ts` reads the queues by
 * priority.
 *
 * Chooses the queue by priority. If the message also has another type, removes the priority instead.
 */
function routeByPriority(target: Target, properties: PropertyList): Target {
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
