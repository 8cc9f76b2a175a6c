/** Refuses messages without a key in a compacted topic, which keeps the newest message of each key. */
import { Failure, PROPERTY } from '../../protocol/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';

/** Call this only for a compacted topic. The remark begins with RocketMQ's text. */
export function requireKey(
  topic: Topic,
  properties: { get(name: string): string | undefined },
): void {
  if ((properties.get(PROPERTY.KEYS) ?? '').trim() !== '') return;
  throw new Failure(
    'IllegalMessage',
    `Required message key is missing: topic ${topic.name} has cleanup.policy=COMPACTION`,
  );
}
