/** Which groups read a topic. */
import { isOwnGroup } from '../../client/mod.ts';
import type { BrokerProcess } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';

/** The groups that consume the topic, or have an offset in it; sorted. */
export async function groupsOfTopic(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
  topic: string,
): Promise<string[]> {
  const listed = await inspector.groupsOf(address, topic);
  // RocketMQ 5.3 lists the topic itself in place of the groups that have an offset in it.
  const offsets = listed.includes(topic) ? await direct.consumerOffsets(address, {}) : [];
  const committed = offsets.filter((offset) => offset.topic === topic).map(({ group }) => group);
  const others = listed.filter((group) => group !== topic);
  return [...new Set([...others, ...committed])].filter((group) => !isOwnGroup(group)).toSorted();
}
