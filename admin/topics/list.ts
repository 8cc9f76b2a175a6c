/** Lists the topics of a cluster, and distinguishes the topics of users from internal topics. */
import { findNearest } from '../../config/mod.ts';
import { isDerivedTopic, isRetryTopic, isSystemTopic, replyTopic } from '../../protocol/mod.ts';
import type { Connection } from '../connection.ts';

export interface TopicSummary {
  readonly topic: string;
  readonly kind: 'normal' | 'retry' | 'dead letter' | 'system';
}

export async function listTopics({ admin }: Connection): Promise<TopicSummary[]> {
  const [names, { clusters, brokers }] = await Promise.all([admin.topics(), admin.clusterInfo()]);
  const kindOfTopic = topicKinds(new Set(clusters.keys()), [...brokers.keys()]);
  return names.map((topic) => ({ topic, kind: kindOfTopic(topic) }));
}

export function topicKinds(
  clusters: ReadonlySet<string>,
  brokerNames: readonly string[],
): (topic: string) => TopicSummary['kind'] {
  const own = new Set([...clusters, ...brokerNames, ...Array.from(clusters, replyTopic)]);
  return (topic) => (own.has(topic) ? 'system' : kindOf(topic));
}

export async function findSimilarTopic(
  { admin }: Connection,
  name: string,
): Promise<string | undefined> {
  return findNearest(name, await admin.topics());
}

function kindOf(topic: string): TopicSummary['kind'] {
  if (isSystemTopic(topic)) return 'system';
  if (!isDerivedTopic(topic)) return 'normal';
  return isRetryTopic(topic) ? 'retry' : 'dead letter';
}
