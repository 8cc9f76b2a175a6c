/** The request that changes a topic from its current settings to the wanted ones. Pure. */
import type { TopicDetails, TopicUpdate } from '../../client/mod.ts';
import type { TopicSettings } from './facts.ts';

/**
 * These attributes decide how messages are stored, so a broker refuses to set them again, even to the
 * same value. The values here are the defaults.
 */
export const FIXED_ATTRIBUTES: ReadonlyMap<string, string> = new Map([
  ['queue.type', 'SimpleCQ'],
  ['cleanup.policy', 'DELETE'],
]);

/** Sets the attributes that differ, removes the unwanted ones, and omits the unchanged ones. */
export function topicRequest(topic: TopicSettings, before: TopicDetails | undefined): TopicUpdate {
  const current = before?.attributes ?? new Map<string, string>();
  const set = Object.entries(topic.attributes).filter(([name, value]) => {
    return (current.get(name) ?? (before && FIXED_ATTRIBUTES.get(name))) !== value;
  });
  const removed = [...current.keys()]
    .filter((name) => !Object.hasOwn(topic.attributes, name) && !FIXED_ATTRIBUTES.has(name))
    .map((name) => [name, undefined] as const);
  return { ...topic, attributes: Object.fromEntries([...set, ...removed]) };
}
