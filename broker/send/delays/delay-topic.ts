/**
 * Delayed messages wait in RocketMQ's delay topic. It has one queue per delay level, so the first
 * message of a queue is always the next one due. A waiting message has its real topic and queue in its
 * properties, and is otherwise unchanged.
 */
import { PROPERTY, type PropertyList, SCHEDULE_TOPIC } from '../../../protocol/mod.ts';
import type { ConsumeQueue, LogStore } from '../../../store/mod.ts';
import { delayLevelOf } from '../../storing/delay-levels.ts';
import {
  type Destination,
  ownTopic,
  requireDeliverable,
  setRealQueue,
  type Target,
} from '../../storing/waiting.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { Topics } from '../../tables/topics/topics.ts';

/** The first offset from `from` on that may hold a message. Skip it only after `isIntact`. */
export function firstWaiting(store: LogStore, queue: ConsumeQueue, from: number): number {
  // A damaged entry can make `minOffset` too high by one, which would hide a message.
  const hidden = queue.minOffset - 1;
  const isWanted = hidden >= from && hidden >= queue.firstEntry;
  if (isWanted && !queue.isSurelyGone(hidden, store.minOffset)) queue.lowerMin(hidden);
  return Math.max(from, queue.minOffset);
}

export class DelayTopic {
  readonly #topics: Topics;
  readonly #delaysMs: () => readonly number[];

  constructor(topics: Topics, delaysMs: () => readonly number[]) {
    this.#topics = topics;
    this.#delaysMs = delaysMs;
  }

  get levels(): number {
    return this.#delaysMs().length;
  }

  /** A level that is no longer configured gets the longest delay. */
  delayMs(level: number): number {
    return (
      this.#delaysMs()[level - 1] ?? this.#delaysMs().reduce((one, other) => Math.max(one, other))
    );
  }

  /**
   * Decides where a message for `target` is stored. If the message has the property DELAY, it goes to
   * the delay topic, and `properties` are changed.
   */
  route(target: Target, properties: PropertyList): Destination {
    const { topic, queueId } = target;
    const level = Math.min(delayLevelOf(properties), this.levels);
    if (level <= 0) return { topic, queueId, properties: properties.bytes() };
    requireDeliverable(topic);
    properties.set(PROPERTY.DELAY, String(level));
    setRealQueue(properties, target);
    return { topic: this.#topic, queueId: level - 1, properties: properties.bytes() };
  }

  /** Puts a delayed message back into the delay topic, at the last level. */
  postpone(properties: PropertyList): Destination {
    properties.set(PROPERTY.DELAY, String(this.levels));
    return { topic: this.#topic, queueId: this.levels - 1, properties: properties.bytes() };
  }

  queueOf(level: number): ConsumeQueue {
    return this.#topic.stored.queue(level - 1);
  }

  get #topic(): Topic {
    return ownTopic(this.#topics, SCHEDULE_TOPIC, this.levels);
  }
}
