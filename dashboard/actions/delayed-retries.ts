/** Failed messages wait for their retry outside of the group's topics, where no action reaches them. */
import type { Finding } from '../../admin/mod.ts';
import { retryTopic } from '../../protocol/mod.ts';
import type { Summaries } from '../routes/summaries.ts';
import { note } from './notes.ts';

/** The limit for each delay level. A preview must not wait for delayed messages of other topics. */
const READS_MAX = 2000;

export async function noteDelayedRetries(summaries: Summaries, group: string): Promise<Finding[]> {
  const query = { topic: retryTopic(group), count: 1, levelReadsMax: READS_MAX, timerReadsMax: 0 };
  const { isCut, messages } = await summaries.listDelayed(query);
  if (messages.length > 0) return [note('retriesDelayed')];
  return isCut ? [note('retriesMayWait')] : [];
}
