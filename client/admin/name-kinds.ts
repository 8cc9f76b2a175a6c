/** Distinguishes the topics and groups of users from the internal ones of brokers. Pure. */
import { isDerivedTopic, isRetryTopic, isSystemGroup, isSystemTopic } from '../../protocol/mod.ts';

export type TopicKind = 'user' | 'retry' | 'deadLetter' | 'system';

/** The kind of a topic; `own` are the broker's internal topics. */
export function topicKind(topic: string, own: readonly string[]): TopicKind {
  if (isRetryTopic(topic)) return 'retry';
  if (isDerivedTopic(topic)) return 'deadLetter';
  return isSystemTopic(topic) || own.includes(topic) ? 'system' : 'user';
}

/** Whether a group is an internal group of its broker. */
export function isOwnGroup(group: string): boolean {
  return isSystemGroup(group);
}
