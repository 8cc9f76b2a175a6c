/**
 * What a store found in its catalog when it arrived (`../../backup/store-place.ts`), another cluster may
 * have in its catalog too: this store may be a copy, or the replica of one. Such objects are removed
 * later than others, which is no failure.
 *
 * The week counts from when the object became unused, if that was before the arrival. So a broker that
 * gets a new address at each start still removes everything in the end.
 */
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import { DISPUTE_MS, type StorePlace } from '../../backup/store-place.ts';
import { hasFingerprints } from './attempts.ts';

export interface InheritedParts {
  readonly place: Pick<StorePlace, 'movedUntilMs' | 'sinceMs'>;
  /** The store time of a record that is appended now. */
  readonly nowMs: () => number;
  /** The time before which messages with the default retention have expired. */
  readonly usualCutoffMs: () => number;
}

/** Whether another cluster may need an object of `file` that this one has not needed since `unusedMs`. */
export function isInDoubt(parts: InheritedParts, file: TieredFile, unusedMs: number): boolean {
  const { sinceMs } = parts.place;
  if (file.uploadedMs > sinceMs) return false;
  if (Math.min(sinceMs, unusedMs) + DISPUTE_MS > parts.nowMs()) return true;
  // A master of Gantry 0.3 keeps no mark, so its silence proves nothing.
  return !hasFingerprints(file) && file.lastMs >= parts.usualCutoffMs();
}
