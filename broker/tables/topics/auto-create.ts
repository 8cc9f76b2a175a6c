/** Creates topics automatically: for a send to an unknown topic, and for retries and dead letters. */
import { AUTO_CREATE_TOPIC, PERMISSION } from '../../../protocol/mod.ts';
import type { Topic } from './topic.ts';
import { newTopic } from './topic-config.ts';
import type { Topics } from './topics.ts';

export interface AutoCreateRequest {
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
