/**
 * Checks that a preview is still valid when it is confirmed. On a busy cluster, the counts always
 * change a little. So the action is stopped only by a new warning, a much larger count, or a broker
 * that is reachable again.
 */
import type { Finding } from '../../admin/mod.ts';
import { ApiError } from '../api/api-error.ts';
import type { Plan } from './plan.ts';

/** A nonzero count may grow to twice its value plus this number before the preview is out of date. */
const GROWTH_MAX = 100;

export function requireAsPreviewed(previewed: Plan, now: Plan): void {
  if (now.managed !== undefined) {
    throw new ApiError('Managed', 'Nothing was changed: the operator manages this by now');
  }
  const missed = findMissed(previewed);
  if (missed !== undefined && findMissed(now) === undefined) {
    const message = `Nothing was changed, because the preview is out of date. Now it would also reach ${missed}.`;
    throw new ApiError('PreviewExpired', message);
  }
  const news = now.notes?.find(
    (note) => note.severity !== 'info' && !previewed.notes?.some((old) => covers(old, note)),
  );
  if (news === undefined) return;
  const message = `Nothing was changed, because the preview is out of date. Now: ${news.summary}`;
  throw new ApiError('PreviewExpired', message);
}

function findMissed({ notes }: Plan): string | undefined {
  return notes?.find(({ kind }) => kind === 'brokersMissed')?.facts['brokers']?.toString();
}

function covers(old: Finding, note: Finding): boolean {
  return (
    old.kind === note.kind &&
    Object.entries(note.facts).every(([name, value]) => {
      const before = old.facts[name];
      if (typeof value === 'string' || typeof before !== 'number') return value === before;
      return value <= (before === 0 ? 0 : 2 * before + GROWTH_MAX);
    })
  );
}
