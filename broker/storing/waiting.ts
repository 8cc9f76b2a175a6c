/**
 * The steps that all kinds of waiting message share (`protocol/messages/waiting.ts`), on their way into
 * a topic of the broker and out of it. Each kind decides for itself when a message is due, how it is
 * postponed, and what follows if the store refuses its copy.
 */
import {
  Failure,
  isOpenToProducers,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
} from '../../protocol/mod.ts';
import { type AppendStatus, TOPIC_BYTES_MAX } from '../../store/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';
import { newTopic } from '../tables/topics/topic-config.ts';
import type { Topics } from '../tables/topics/topics.ts';

export interface Target {
  readonly topic: Topic;
  readonly queueId: number;
}

export interface Destination extends Target {
  readonly properties: Buffer;
}

/** A topic of the broker itself. It is created again if an administrator has deleted it. */
export function ownTopic(topics: Topics, name: string, queues = 1): Topic {
  return topics.find(name) ?? topics.create(newTopic(name, queues));
}

/** Throws if the topic's name is too long for a record: a message for it could never be delivered. */
export function requireDeliverable(topic: Topic): void {
  if (topic.stored.nameBytes.length <= TOPIC_BYTES_MAX) return;
  throw new Failure('UnfitMessage', 'the message is illegal: its topic is too long');
}

export function setRealQueue(properties: PropertyList, { topic, queueId }: Target): void {
  properties.set(PROPERTY.REAL_TOPIC, topic.name).set(PROPERTY.REAL_QUEUE_ID, String(queueId));
}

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

/** The queue that gets a due message. Its topic may have changed while the message waited. */
export function findTarget(topics: Topics, properties: PropertyLookup): Target | undefined {
  const real = findRealQueue(properties);
  return real && topics.forDelivery(real.name, real.queueId);
}

/** Whether the store may take the same copy later. */
export function isTemporary(status: AppendStatus): boolean {
  return status === 'busy' || status === 'fenced' || status === 'notWritable';
}
