/** Failed messages wait for their retry outside of the group's topics, where no action reaches them. */
import { type Connection, type Finding, listDelayed } from '../../admin/mod.ts';
import { retryTopic } from '../../protocol/mod.ts';
import { note } from './notes.ts';

export async function noteDelayedRetries(
  connection: Connection,
  group: string,
): Promise<Finding[]> {
  const query = { topic: retryTopic(group), count: 1, timerReadsMax: 0 };
  const { messages } = await listDelayed(connection, query);
  return messages.length === 0 ? [] : [note('retriesDelayed')];
}
