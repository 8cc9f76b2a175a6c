/**
 * Which messages a broker group has stored since its store went back in time. Pure.
 *
 * No master can tell a restore from a restart. So each one notes where the queues end when it takes its
 * first key: the beginning of its *term*. A generation that the group has missed divides the terms. The
 * earlier ones came with the old copy, and the later ones have followed the restore.
 */
import type { LayoutEntry, LayoutNews } from '../../../protocol/bodies/mod.ts';
import { proposedBeforeMs, versionOf } from './generations.ts';

export type Term = NonNullable<LayoutEntry['terms']>[number];

/** With more terms, the oldest is dropped. Its messages then count as part of the old copy. */
export const TERMS_MAX = 32;

/** Also drops the terms that have no messages. */
export function withTerm(entry: LayoutEntry, term: Term): LayoutEntry {
  const used = (entry.terms ?? []).filter(({ ends }) => hasGrown(ends, term.ends));
  return { ...entry, terms: [...used, term].slice(-TERMS_MAX) };
}

/**
 * Where the messages begin that the group has stored although `news` had closed its generation.
 * Undefined if there are none. The `present` term needs no clock, because a restore ends a term.
 */
export function findMissedFrom(
  entry: LayoutEntry,
  news: LayoutNews,
  present: Term | undefined,
  ends: readonly number[],
): number[] | undefined {
  // A generation settles only with the answer of this group, so its store has forgotten that answer.
  if (news.settled <= versionOf(entry)) return undefined;
  const missed = news.generations.find(({ version }) => version > versionOf(entry));
  const missedMs = proposedBeforeMs(missed?.version ?? news.settled);
  const later = (entry.terms ?? []).filter(({ atMs }) => atMs >= missedMs).concat(present ?? []);
  // A log that has lost its end lets a later term begin at a lower offset.
  const from = ends.map((end, id) => Math.min(end, ...later.map((it) => it.ends[id] ?? end)));
  return hasGrown(from, ends) ? from : undefined;
}

function hasGrown(before: readonly number[], after: readonly number[]): boolean {
  return after.some((end, queueId) => end > (before[queueId] ?? end));
}
