/** The topics that a broker creates by itself: at its start, on first use, and after a loss. */
import type { TopicConfig } from '../../../protocol/bodies/mod.ts';
import {
  AUTO_CREATE_TOPIC,
  BENCHMARK_TOPIC,
  HALF_TOPIC,
  LIGHT_JOURNAL_TOPIC,
  METADATA_JOURNAL_TOPIC,
  OFFSET_MOVED_TOPIC,
  OPERATION_HALF_TOPIC,
  PERMISSION,
  replyTopic,
  reviveTopic,
  SCHEDULE_TOPIC,
  SELF_TEST_TOPIC,
  syncMemberTopic,
  systemTopics,
  TIMER_TOPIC,
} from '../../../protocol/mod.ts';
import type { Log } from '../../../runtime/mod.ts';
import type { QueueStore, RetentionStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Topic } from './topic.ts';
import { newTopic } from './topic-config.ts';
import type { Topics } from './topics.ts';

/** Number of queues of the delay topic: one per delay level. */
const DELAY_LEVELS = 18;
const { inherit, read, write } = PERMISSION;
const all = read | write | inherit;

export function predefinedTopics(config: BrokerConfig): TopicConfig[] {
  const { brokerClusterName: cluster, brokerName: broker } = config;
  const optional = [
    config.autoCreateTopicEnable && newTopic(AUTO_CREATE_TOPIC, config.defaultTopicQueueNums, all),
    config.traceTopicEnable && newTopic(config.msgTraceTopicName, 1),
    config.timerWheelEnable && newTopic(TIMER_TOPIC, 1),
  ];
  return [
    newTopic(SELF_TEST_TOPIC, 1),
    newTopic(BENCHMARK_TOPIC, 1024),
    newTopic(cluster, 16, config.clusterTopicEnable ? all : inherit),
    newTopic(broker, 1, config.brokerTopicEnable ? all : inherit),
    newTopic(OFFSET_MOVED_TOPIC, 1),
    newTopic(SCHEDULE_TOPIC, DELAY_LEVELS),
    newTopic(replyTopic(cluster), 1),
    newTopic(reviveTopic(cluster), config.reviveQueueNum),
    newTopic(syncMemberTopic(broker), 1, inherit),
    newTopic(HALF_TOPIC, 1),
    newTopic(OPERATION_HALF_TOPIC, 1),
    ...optional.filter((topic) => topic !== false),
  ];
}

export function ownTopics(config: BrokerConfig): string[] {
  const predefined = predefinedTopics(config).map(({ topicName }) => topicName);
  return [...new Set([...predefined, ...systemTopics])];
}

interface AutoCreateRequest {
  readonly topic: string;
  /** The topic whose settings are copied, usually TBW102. */
  readonly defaultTopic: string;
  readonly queues: number;
  readonly topicSysFlag: number;
}

/** Creates a topic within the limits of the request and the default topic; undefined if not allowed. */
export function createForSend(
  topics: Topics,
  wanted: AutoCreateRequest,
  autoCreateTopicEnable: boolean,
): Topic | undefined {
  const model = topics.find(wanted.defaultTopic);
  if (model === undefined) return undefined;
  if (model.name === AUTO_CREATE_TOPIC && !autoCreateTopicEnable) return undefined;
  if (!model.may(PERMISSION.inherit)) return undefined;
  const queues = Math.max(0, Math.min(wanted.queues, model.config.writeQueueNums));
  topics.requireRoom([[wanted.topic, queues]], 'firstUse');
  return topics.create({
    ...newTopic(wanted.topic, queues, model.config.perm & ~PERMISSION.inherit),
    topicFilterType: model.config.topicFilterType,
    topicSysFlag: wanted.topicSysFlag,
  });
}

export function createForGroup(
  topics: Topics,
  name: string,
  queues: number,
  topicSysFlag = 0,
): Topic {
  return topics.find(name) ?? topics.create({ ...newTopic(name, queues), topicSysFlag });
}

/** These topics are never in the topic table, so that no client sees them. */
const UNLISTED = [METADATA_JOURNAL_TOPIC, LIGHT_JOURNAL_TOPIC];

/**
 * Restores topics that have messages but are missing in `topics.json`, because the file was lost or is
 * an older copy. Otherwise their messages would be hidden. They get the settings of a new topic, with
 * enough queues for all their messages.
 */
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
