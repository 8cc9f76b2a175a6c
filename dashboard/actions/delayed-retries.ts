/** Failed messages wait for their retry outside of the group's topics, where no action reaches them. */
import { type Connection, type Finding, listDelayed } from '../../admin/mod.ts';
import { retryTopic } from '../../protocol/mod.ts';
import { note } from './notes.ts';

/** For each delay level. A preview must not wait for the delayed messages of other topics. */
const READS_MAX = 2000;

export async function noteDelayedRetries(
  connection: Connection,
  group: string,
): Promise<Finding[]> {
  const query = { topic: retryTopic(group), count: 1, levelReadsMax: READS_MAX, timerReadsMax: 0 };
  const { isCut, messages } = await listDelayed(connection, query);
  if (messages.length > 0) return [note('retriesDelayed')];
  return isCut ? [note('retriesMayWait')] : [];
}
