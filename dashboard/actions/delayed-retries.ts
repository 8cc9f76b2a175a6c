/** Warns about failed messages that wait for a retry in a delay queue, where no action affects them. */
import type { Finding } from '../../admin/mod.ts';
import { retryTopic } from '../../protocol/mod.ts';
import type { Summaries } from '../routes/summaries.ts';
import { note } from './notes.ts';

/** Maximum messages to read per delay level, so that other topics do not slow the preview down. */
const READS_MAX = 2000;

export async function noteDelayedRetries(summaries: Summaries, group: string): Promise<Finding[]> {
  const query = { topic: retryTopic(group), count: 1, levelReadsMax: READS_MAX, timerReadsMax: 0 };
  const { isCut, messages } = await summaries.listDelayed(query);
  if (messages.length > 0) return [note('retriesDelayed')];
  return isCut ? [note('retriesMayWait')] : [];
}
