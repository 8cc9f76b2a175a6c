/** The checks of POP requests, with RocketMQ's codes. A waiting pop is checked again when it wakes. */
import { waitMsMaxOf } from '../../../network/access/mod.ts';
import { Failure, PERMISSION, realTopicOf } from '../../../protocol/mod.ts';
import { type QueueQuery, TOPIC_BYTES_MAX } from '../../../store/mod.ts';
import { recordFilter, requireExpression } from '../../clients/filters/record-filter.ts';
import { filterOf, isTagType, tagSubscription } from '../../clients/subscription.ts';
import { FAQ } from '../../storing/append-failures.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { PopParts } from './parts.ts';

export interface Addressed {
  readonly consumerGroup: string;
  readonly topic: string;
  /** Negative for all queues. */
  readonly queueId: number;
  readonly order?: boolean | undefined;
  /** The request reads the topic's lite topics, and not its queues. */
  readonly isLite?: boolean;
}

interface Timed {
  /** When the client created the request; 0 means now. */
  readonly bornTime?: number | undefined;
  readonly pollTime: number;
}

type CheckParts = Pick<PopParts, 'clock' | 'config' | 'groups' | 'topics'>;

const ATTEMPT_ID_LENGTH_MAX = 256;
/** A pop that arrives this long after its deadline takes nothing: its client has given up. */
const OVERDUE_MS = 500;
/** A poll ends this much before its deadline, so that the answer is in time. */
const EARLY_MS = 50;
const POLL_MS_MAX = 3_600_000;

export type Filter = Pick<QueueQuery, 'matches' | 'accepts'>;

export const NO_FILTER: Filter = { matches: undefined, accepts: undefined };

export function requireReadable(
  parts: CheckParts,
  addressed: Addressed,
  request: 'new' | 'waiting',
): Topic {
  const { config, groups } = parts;
  const { consumerGroup, topic: name, queueId } = addressed;
  if ((config.brokerPermission & PERMISSION.read) === 0) {
    throw new Failure('NoPermission', `Cannot pop: broker ${config.brokerName} is not readable`);
  }
  const topic = requireTopic(parts, name);
  if (!topic.may(PERMISSION.read)) {
    throw new Failure('NoPermission', `Cannot pop: topic ${name} is not readable`);
  }
  if (queueId >= 0) requireWithin('queueId', queueId, -1, topic.config.readQueueNums - 1);
  // Only a new request may create the group. A waiting one must not bring back a deleted group.
  const group = request === 'new' ? groups.find(consumerGroup) : groups.peek(consumerGroup);
  if (group === undefined) {
    throw new Failure(
      'GroupNotFound',
      `subscription group [${consumerGroup}] does not exist, ${FAQ}`,
    );
  }
  if (!group.consumeEnable || !groups.mayRead(consumerGroup, name)) {
    throw new Failure('NoPermission', `Cannot pop: group ${consumerGroup} may not consume ${name}`);
  }
  const reason = addressed.isLite === true ? topic.unsupported : whyUnsupported(topic, addressed);
  if (reason !== undefined) throw new Failure('InvalidParameter', `Cannot pop: ${reason}`);
  return topic;
}

export function requireTopic({ topics }: CheckParts, name: string): Topic {
  const topic = topics.find(name);
  if (topic !== undefined) return topic;
  throw new Failure('TopicNotFound', `topic[${name}] not exist, apply first please!${FAQ}`);
}

export function requireInvisibleTime({ config }: CheckParts, invisibleMs: number): void {
  requireWithin('invisibleTime', invisibleMs, 0, config.timerMaxDelaySec * 1000);
}

export function requireInTime(parts: CheckParts, request: Timed): void {
  if (timeLeftMs(parts, request) >= -OVERDUE_MS) return;
  throw new Failure(
    'PollingTimedOut',
    'Cannot pop: bornTime plus pollTime has passed; check the clocks of client and broker',
  );
}

export function waitMsOf(parts: CheckParts, request: Timed): number {
  return Math.min(timeLeftMs(parts, request) - EARLY_MS, POLL_MS_MAX, waitMsMaxOf(parts.config));
}

export function attemptOf({
  attemptId = '',
}: {
  readonly attemptId?: string | undefined;
}): string | undefined {
  requireWithin('The length of attemptId', attemptId.length, 0, ATTEMPT_ID_LENGTH_MAX);
  return attemptId === '' ? undefined : attemptId;
}

export function requireWithin(name: string, value: number, min: number, max: number): void {
  if (value >= min && value <= max) return;
  throw new Failure('InvalidParameter', `${name} is ${value}, expected ${min} to ${max}`);
}

export function requireFilter(
  { config, store }: PopParts,
  expression: string | undefined,
  expressionType: string | undefined,
): Filter {
  if (expression === undefined || expression === '') return NO_FILTER;
  if (!isTagType(expressionType)) {
    const evaluate = requireExpression(config, { expression, expressionType });
    return { matches: undefined, accepts: recordFilter(store.properties, evaluate) };
  }
  const subscription = tagSubscription('', expression, 0);
  if (subscription !== undefined) return { matches: filterOf(subscription), accepts: undefined };
  throw new Failure(
    'SubscriptionUnparsable',
    `Cannot read the filter "${expression}": expected * or tags separated by ||`,
  );
}

/**
 * Why a pop cannot read the topic. Pops read physical queues, so they cannot select one logical queue,
 * which may span several physical queues.
 */
function whyUnsupported(
  topic: Topic,
  { consumerGroup: group, order, queueId }: Addressed,
): string | undefined {
  const { name } = topic;
  if (topic.mapping !== undefined && (queueId >= 0 || order === true)) {
    return `${name} is a static topic, whose queues can only be pulled one by one or in order; a pop must be for all queues (queueId -1) and without order`;
  }
  if (topic.stored.hasBatches) {
    return `${name} has queue.type BatchCQ, which can only be pulled; use a pull consumer, or the gRPC call PullMessage`;
  }
  const { length } = realTopicOf(name, group, 1);
  if (length <= TOPIC_BYTES_MAX) return topic.unsupported;
  return `the retry topic of this group and topic would have ${length} characters, limit is ${TOPIC_BYTES_MAX}`;
}

function timeLeftMs({ clock }: CheckParts, { bornTime = 0, pollTime }: Timed): number {
  return bornTime === 0 ? pollTime : pollTime - Math.max(0, clock.wallMs() - bornTime);
}
