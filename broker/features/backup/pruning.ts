/**
 * Removes backups. It never reads an object, so it needs no encryption key. Manifests are removed
 * first, so that an interruption leaves no manifest without its parts.
 */
import type { Bucket, HiddenObject } from '../../../network/bucket/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import {
  type Backup,
  backupKey,
  folderOf,
  keyIdOfObject,
  listBackups,
  listParts,
  neededKeyIds,
  type Origin,
  partKey,
} from './catalog.ts';
import { removeUnusedCompacted } from './compacted.ts';
import { findExpired } from './coverage.ts';

export async function removeExpired(
  bucket: Pick<Bucket, 'list' | 'remove'>,
  origin: Origin,
  { backups, days }: { readonly backups: readonly Backup[]; readonly days: number },
  cutoffMs: (ageMs: number) => number,
): Promise<Backup[]> {
  const expired = findExpired(backups, await listParts(bucket, origin), days, cutoffMs);
  for (const backup of expired.backups) await bucket.remove(backupKey(backup));
  // Remove the oldest parts first, because their object locks end first. The loop fails at the first
  // part that is still locked.
  const parts = expired.parts.toSorted((one, other) => one.writtenMs - other.writtenMs);
  for (const part of parts) await bucket.remove(partKey(origin, part));
  const removed = new Set(expired.backups);
  const kept = backups.filter((backup) => !removed.has(backup));
  if (removed.size > 0) await removeUnusedCompacted(bucket, origin, kept);
  return kept;
}

/**
 * Returns a function that picks the hidden objects which `removeExpired` would remove if they were not
 * hidden. So a backup that somebody else has hidden lasts as long as any other.
 */
export function pickExpiredIn(
  bucket: Pick<Bucket, 'list' | 'versions'>,
  origin: Origin,
  days: number,
  cutoffMs: (ageMs: number) => number,
) {
  const withHidden = {
    async *list(prefix: string) {
      yield* bucket.list(prefix);
      yield* bucket.versions?.listHidden(prefix) ?? [];
    },
  };
  let backups: Backup[] | undefined;
  return async (objects: readonly HiddenObject[]): Promise<HiddenObject[]> => {
    backups ??= await listBackups(withHidden, origin);
    const expired = new Set<string>();
    const trial = {
      async *list(prefix: string) {
        yield await Promise.resolve(objects.filter(({ key }) => key.startsWith(prefix)));
      },
      remove: (key: string) => Promise.resolve(void expired.add(key)),
    };
    await removeExpired(trial, origin, { backups, days }, cutoffMs);
    return objects.filter(({ key }) => expired.has(key));
  };
}

/** Removes the objects that need this key (`none`: unencrypted ones). Returns the other backups. */
export async function removeWithKey(
  bucket: Pick<Bucket, 'list' | 'remove'>,
  origin: Origin,
  backups: readonly Backup[],
  keyId: string,
): Promise<Backup[]> {
  const needsKey = (backup: Backup): boolean => neededKeyIds(backup).includes(keyId);
  if (backups.slice(-1).every(needsKey)) {
    throw new StoreError(
      'Backup',
      `Cannot remove the backups of ${origin.group} (id ${origin.id}) with the key ${keyId}: the last one needs it. Wait for a backup with another key. If the group is gone, delete its folders in the bucket`,
    );
  }
  const names = backups.filter(needsKey).map(backupKey);
  for (const kind of ['log', 'compacted'] as const) {
    for await (const page of bucket.list(folderOf(kind, origin))) {
      for (const { key } of page) if (keyIdOfObject(key) === keyId) names.push(key);
    }
  }
  for (const name of names) await bucket.remove(name);
  return backups.filter((backup) => !needsKey(backup));
}
