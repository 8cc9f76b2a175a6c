/**
 * Finds the objects that a master may remove: only those that its own log wrote. These are the unused
 * packs of the catalog, and unlisted attempts that copy the same bytes as a listed file.
 *
 * An attempt from another log is never removed. If that log has forked from this one, and the attempt is
 * newer than a listed file, the other branch may need that file. So nothing at all is removed while the
 * attempt exists. Only a master of a later epoch, which has replaced that branch, goes on after
 * `DISPUTE_MS`. An unrelated log needs nothing of this one, and holds nothing up.
 */
import { type Bucket, BucketError } from '../../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import { DISPUTE_MS, type StorePlace } from '../../backup/store-place.ts';
import type { TierCatalog } from '../catalog.ts';
import { attemptOf } from '../packs.ts';
import { unusedSince } from '../tiered-file.ts';
import { type Attempt, hasFingerprints, type LogAttempts, parsePackName } from './attempts.ts';
import { OWN_ID_REMEDY } from './ownership.ts';

export interface RemovableParts {
  readonly place: Pick<StorePlace, 'movedUntilMs' | 'sinceMs'>;
  /** The store time of a record that is appended now. */
  readonly nowMs: () => number;
  /** The time before which messages with the default retention have expired. */
  readonly usualCutoffMs: () => number;
  readonly bucket: Pick<Bucket, 'list'>;
  readonly catalog: TierCatalog;
  readonly attempts: LogAttempts;
  readonly folder: string;
  readonly uploads: { readonly folder: string | undefined };
  /** Whether tiered storage is switched off. Then nothing is kept. */
  readonly isOff: boolean;
  readonly epoch: () => number;
}

export interface Removable {
  readonly keys: readonly string[];
  /** The files with unused objects that stay for now (see `isInDoubt`). */
  readonly doubted: ReadonlySet<TieredFile>;
}

interface Unlisted {
  readonly attempt: Attempt;
  readonly keys: string[];
  readonly writtenMs: number;
}

/**
 * The objects that `files` has not needed since before `beforeMs`. Undefined while a
 * former master's branch keeps them. Rejects with a `BucketError`, also for a branch of another cluster.
 */
export async function listRemovable(
  parts: RemovableParts,
  files: readonly TieredFile[],
  beforeMs: number,
): Promise<Removable | undefined> {
  const { bucket, folder } = parts;
  const byAttempt = new Map(files.map((file) => [attemptOf(file), file]));
  const unlisted = new Map<string, Unlisted>();
  const keys: string[] = [];
  const doubted = new Set<TieredFile>();
  const judgeListed = (file: TieredFile, pack: number, key: string): void => {
    const unusedMs = unusedSince(file, pack) ?? Infinity;
    if (unusedMs >= beforeMs) return;
    if (isInDoubt(parts, file, unusedMs)) doubted.add(file);
    else keys.push(key);
  };
  for await (const page of bucket.list(folder)) {
    for (const { key, writtenMs } of page) {
      const name = parsePackName(key.slice(folder.length));
      if (name === undefined) continue;
      const { attempt, pack } = name;
      const file = byAttempt.get(attempt.name);
      if (file !== undefined) judgeListed(file, pack, key);
      else {
        const found = unlisted.get(attempt.name) ?? { attempt, keys: [], writtenMs };
        unlisted.set(attempt.name, found);
        found.keys.push(key);
      }
    }
  }
  const judged = Array.from(unlisted.values(), (one) => judgeUnlisted(parts, files, one));
  if (judged.includes('keeps all')) return undefined;
  const unused = [...unlisted.values()].filter((_, index) => Number(judged[index]) < beforeMs);
  return { keys: keys.concat(unused.flatMap((one) => one.keys)), doubted };
}

/** The time since which nobody needs an attempt that `files` lacks; infinite if somebody may. */
function judgeUnlisted(
  parts: RemovableParts,
  files: readonly TieredFile[],
  unlisted: Unlisted,
): number | 'keeps all' {
  const { attempts, epoch, isOff } = parts;
  const { attempt } = unlisted;
  if (isNew(parts, attempt)) return Infinity;
  const before = files.findLast(({ start }) => start <= attempt.start);
  const listed = attempt.start < (before?.end ?? 0) ? before : undefined;
  const source = attempts.findSource(attempt, listed);
  if (source === 'another') {
    const isNeeded = attempts.mayForkAt(attempt, listed) && keepsAll(parts, files, unlisted);
    return isNeeded ? 'keeps all' : Infinity;
  }
  // An attempt of a later epoch is listed by a site that has been promoted.
  if (source === 'unknown' || attempt.epoch > epoch()) return Infinity;
  return findReplacedMs(parts, unlisted, isOff ? before : listed);
}

/** The original of a copied store may list its own upload of the same bytes. */
function findReplacedMs(parts: RemovableParts, { writtenMs }: Unlisted, by?: TieredFile): number {
  if (by === undefined) return Infinity;
  const isRecent = Math.max(writtenMs, by.uploadedMs) + DISPUTE_MS > parts.nowMs();
  return isRecent && parts.place.movedUntilMs > parts.nowMs() ? Infinity : by.uploadedMs;
}

/** Whether the attempt is running, or has reached the catalog since the cleaning began. */
function isNew({ catalog, folder, uploads }: RemovableParts, { name }: Attempt): boolean {
  const own = `${folder}${name}/`;
  return own === uploads.folder || catalog.files.some((file) => file.folder === own);
}

/** Whether the log that wrote this attempt may need some of `files`. Throws if that has no end. */
function keepsAll(
  { epoch, folder, nowMs }: RemovableParts,
  files: readonly TieredFile[],
  { attempt, writtenMs }: Unlisted,
): boolean {
  if (files.every(({ uploadedMs }) => uploadedMs > writtenMs)) return false;
  if (attempt.epoch < epoch()) return writtenMs + DISPUTE_MS > nowMs();
  throw new BucketError(
    `Cannot remove expired objects: ${folder}${attempt.name}/ is from another copy of this log, which may need them. ${OWN_ID_REMEDY}. If that copy is gone for good, delete its uploads`,
  );
}

/**
 * Whether another cluster may need an object of `file` that this one has not needed since `unusedMs`.
 *
 * What a store found in its catalog when it arrived (`../../backup/store-place.ts`), another cluster may
 * have in its catalog too: this store may be a copy, or the replica of one. Such objects are removed
 * later than others, which is no failure.
 *
 * The week counts from when the object became unused, if that was before the arrival. So a broker that
 * gets a new address at each start still removes everything in the end.
 */
function isInDoubt(parts: RemovableParts, file: TieredFile, unusedMs: number): boolean {
  const { sinceMs } = parts.place;
  if (file.uploadedMs > sinceMs) return false;
  if (Math.min(sinceMs, unusedMs) + DISPUTE_MS > parts.nowMs()) return true;
  // A master of Gantry 0.3 keeps no mark, so its silence proves nothing.
  return !hasFingerprints(file) && file.lastMs >= parts.usualCutoffMs();
}
