/** The part of `ClusterAccess` about single topics and consumer groups, and their lists. */
import { type DirectAdmin, isOwnGroup, newGroupConfig, topicKind } from '../../client/mod.ts';
import { groupSettingsOf, topicSettingsOf, withSettings } from './answers.ts';
import { ask, change } from './call-results.ts';
import type { ClusterAccess, TopicSettings } from './cluster-access.ts';
import { readContents } from './contents.ts';
import { topicRequest } from './topic-request.ts';

export function metadataCalls(admin: DirectAdmin) {
  return {
    forgetTopic: (nameServer, topic, signal) =>
      change(signal, () => admin.deleteRoute(nameServer, topic, { signal })),
    topics: (address, signal) => ask(signal, () => userTopics(admin, address, signal)),
    findTopic: (address, topic, signal) =>
      ask(signal, async () => {
        const found = await admin.findTopic(address, topic, { signal });
        return found === undefined ? 'none' : topicSettingsOf(found);
      }),
    putTopic: (address, topic, signal) =>
      change(signal, async () => {
        const before = await admin.findTopic(address, topic.topic, { signal });
        await admin.putTopic(address, topicRequest(topic, before), { signal });
      }),
    removeTopic: (address, topic, signal) =>
      change(signal, () => admin.deleteTopic(address, topic, { signal })),
    findTopicContents: (address, topic, signal) =>
      ask(signal, async () => {
        const config = await admin.findTopic(address, topic, { signal });
        const [found] = config ? await readContents(admin, address, config, signal) : [];
        return found ?? 'none';
      }),
    groups: (address, signal) =>
      ask(signal, async () => {
        const groups = await admin.groupConfigs(address, { signal });
        return groups.filter(({ groupName }) => !isOwnGroup(groupName)).map(groupSettingsOf);
      }),
    findGroup: (address, group, signal) =>
      ask(signal, async () => {
        const groups = await admin.groupConfigs(address, { signal });
        const found = groups.find(({ groupName }) => groupName === group);
        return found === undefined ? 'none' : groupSettingsOf(found);
      }),
    putGroup: (address, group, signal) =>
      change(signal, async () => {
        const groups = await admin.groupConfigs(address, { signal });
        const before = groups.find(({ groupName }) => groupName === group.group);
        const after = withSettings(before ?? newGroupConfig(group.group), group);
        await admin.putGroups(address, [after], { signal });
      }),
    removeGroup: (address, group, signal) =>
      change(signal, () => admin.deleteGroup(address, group, { signal })),
  } satisfies Partial<ClusterAccess>;
}

export async function userTopics(
  admin: DirectAdmin,
  address: string,
  signal?: AbortSignal,
): Promise<TopicSettings[]> {
  const own = await admin.ownTopics(address, { signal });
  const topics = await admin.topicConfigs(address, { signal });
  return topics.filter(({ topic }) => topicKind(topic, own) === 'user').map(topicSettingsOf);
}
