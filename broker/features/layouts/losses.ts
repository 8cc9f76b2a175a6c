/**
 * Pure functions on the values that a broker group loses when its store goes back in time.
 *
 * A move ends only when each of its groups has said that it has its copies. So a group that hears of the
 * end without knowing that it has said so has lost them. A generation with a `loss` opens the ended moves
 * again, for the keys of that group.
 */
import type { LayoutEntry, LayoutNews, ValueLoss } from '../../../protocol/bodies/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { type Groups, proposedBeforeMs } from './generations.ts';

const SECOND_MS = 1000;
/** Tools are told of lost values for so long, and of so many topics. */
const SHOWN = { durationMs: 7 * 86_400_000, topicsMax: 10 };

/** The layout in which the last move has left all values. */
export function movedGroupsOf({ generations, moved }: LayoutNews): Groups {
  return generations.find(({ version }) => version === moved)?.groups ?? [];
}

/** Whether the last move has left values on this broker group, and nobody has deleted them on purpose. */
export function owesValues(
  { config, deletedTopics }: Pick<Kernel, 'config' | 'deletedTopics'>,
  topic: string,
  news: LayoutNews,
): boolean {
  const deletedMs = deletedTopics.entryOf(topic)?.storeMs ?? -Infinity;
  const hadKeys = movedGroupsOf(news).some(({ brokerName }) => brokerName === config.brokerName);
  return hadKeys && deletedMs < proposedBeforeMs(news.moved ?? 0) - SECOND_MS;
}

/** The losses whose values are still on their way. */
export function listOpenLosses({ generations, moved = 0 }: LayoutNews): ValueLoss[] {
  return generations.flatMap(({ loss, version }) => (loss && version > moved ? [loss] : []));
}

export function isLossOpen(news: LayoutNews, { after, brokerName }: ValueLoss): boolean {
  return listOpenLosses(news).some((it) => it.brokerName === brokerName && it.after <= after);
}

/** For the runtime info of a broker: the topics whose lost values could lately not all be fetched. */
export function listLostValues(
  placements: ReadonlyMap<string, { readonly entry: LayoutEntry }>,
  wallMs: number,
): Record<string, string> {
  const names = placements
    .entries()
    .filter(([, { entry }]) => wallMs - (entry.lostMs ?? -Infinity) < SHOWN.durationMs)
    .take(SHOWN.topicsMax)
    .map(([name]) => name)
    .toArray();
  return names.length > 0 ? { topicsWithLostValues: names.join(', ') } : {};
}
