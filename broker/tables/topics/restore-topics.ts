/**
 * Restores topics that have messages but are missing in `topics.json`, because the file was lost or is
 * an older copy. Otherwise their messages would be hidden. They get the settings of a new topic, with
 * enough queues for all their messages.
 */
import { LIGHT_JOURNAL_TOPIC, METADATA_JOURNAL_TOPIC } from '../../../protocol/mod.ts';
import type { Log } from '../../../runtime/mod.ts';
import type { QueueStore, RetentionStore } from '../../../store/mod.ts';
import { newTopic } from './topic-config.ts';
import type { Topics } from './topics.ts';

/** These topics are never in the topic table, so that no client sees them. */
const UNLISTED = [METADATA_JOURNAL_TOPIC, LIGHT_JOURNAL_TOPIC];

export function restoreTopics(topics: Topics, store: QueueStore & RetentionStore, log: Log): void {
  const missing = [...store.topicNames].filter(
    (name) => !UNLISTED.includes(name) && topics.find(name) === undefined,
  );
  if (missing.length === 0) return;
  log.warn('Topics have messages but no settings: they get the settings of new topics', {
    topics: missing,
  });
  const configs = missing.map((name) => {
    const last = store.queuesOf(name).at(-1);
    const topic = newTopic(name, last === undefined ? 1 : last.queueId + 1);
    // Restore the attribute, or the compacted files would be removed.
    if (store.compaction.has(name)) {
      return { ...topic, attributes: new Map([['cleanup.policy', 'COMPACTION']]) };
    }
    // RocketMQ does not start if queues with batches exist and the attribute is missing.
    return store.hasBatches(name)
      ? { ...topic, attributes: new Map([['queue.type', 'BatchCQ']]) }
      : topic;
  });
  topics.putAll(configs);
}
