/** Collects the topics and consumer groups of a broker, except the broker's internal ones. */
import { isDeepStrictEqual } from 'node:util';
import { judgeAttribute } from '../../../broker/mod.ts';
import { isOwnGroup } from '../../../client/mod.ts';
import { findCanaryRule } from '../../../protocol/bodies/mod.ts';
import { isDerivedTopic, isSystemTopic, replyTopic } from '../../../protocol/mod.ts';
import type { ConsumerGroup, Survey, Topic } from './survey.ts';

const CANARY =
  'it has a canary, which RocketMQ ignores: before going back, end the canary and let the group catch up';

export interface Owner {
  readonly brokerName: string;
  readonly brokerClusterName: string;
}

export function addTopics(survey: Survey, topics: Iterable<Topic>, owner?: Owner): void {
  const own = owner && [
    owner.brokerName,
    owner.brokerClusterName,
    replyTopic(owner.brokerClusterName),
  ];
  for (const topic of topics) {
    const name = topic.topic;
    if (isSystemTopic(name) || isDerivedTopic(name) || own?.includes(name)) continue;
    for (const [attribute, value] of topic.attributes) {
      const { isKnown, problem } = judgeAttribute(attribute, value);
      if (problem) survey.add(isKnown ? 'blocks' : 'differs', `topic ${name}`, problem);
    }
    const entry = survey.topics.get(name) ?? { topic, groups: new Set<string>() };
    survey.leaveOut(`topic ${name}`, differences(entry.topic, topic));
    if (owner !== undefined) entry.groups.add(owner.brokerName);
    survey.topics.set(name, entry);
  }
}

export function addConsumerGroups(survey: Survey, groups: Iterable<ConsumerGroup>): void {
  for (const group of groups) {
    const { groupName } = group;
    if (isOwnGroup(groupName)) continue;
    const first = survey.consumerGroups.get(groupName) ?? group;
    if (findCanaryRule(group) !== undefined) survey.add('differs', `group ${groupName}`, CANARY);
    survey.leaveOut(`group ${groupName}`, differences(first, group));
    survey.consumerGroups.set(groupName, first);
  }
}

/** Names the settings that differ between brokers. A manifest can hold only one value for each. */
function differences<T extends object>(first: T, other: T): string[] {
  return Object.entries(first)
    .filter(([name, value]) => name in other && !isDeepStrictEqual(value, other[name as keyof T]))
    .map(([name]) => `the other ${name} of some brokers`);
}
