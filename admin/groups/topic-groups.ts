/** Which groups read a topic. */
import { isOwnGroup, type ReceivedMessage } from '../../client/mod.ts';
import { PROPERTY } from '../../protocol/mod.ts';
import type { BrokerProcess } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';

/** The groups that consume the topic, or have an offset in it; sorted. */
export async function groupsOfTopic(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
  topic: string,
): Promise<string[]> {
  const listed = await inspector.groupsOf(address, topic);
  // RocketMQ 5.3 returns the topic's own name instead of the groups that have offsets in it.
  const offsets = listed.includes(topic) ? await direct.consumerOffsets(address) : [];
  const committed = offsets.filter((offset) => offset.topic === topic).map(({ group }) => group);
  const others = listed.filter((group) => group !== topic);
  return [...new Set([...others, ...committed])].filter((group) => !isOwnGroup(group)).toSorted();
}

/** The groups that consume the message's topic, directly or through its lite topics. */
export async function groupsOfMessage(
  connection: Connection,
  master: BrokerProcess,
  { properties, topic }: ReceivedMessage,
): Promise<string[]> {
  const groups = await groupsOfTopic(connection, master, topic);
  if (!properties.has(PROPERTY.LITE_TOPIC)) return groups;
  const config = await connection.direct.findTopic(master.address, topic);
  if (config?.attributes.get('message.type') !== 'LITE') return groups;
  const parent = await connection.inspector.lite.parent(master.address, topic);
  return [...new Set([...groups, ...parent.groups])].toSorted();
}
