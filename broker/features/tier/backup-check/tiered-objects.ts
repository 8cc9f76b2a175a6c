/** The tiered objects that a backup refers to. They are listed and not read: they may be terabytes. */
import type { Bucket } from '../../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import type { QueueStore } from '../../../../store/mod.ts';
import { readBack } from '../../../storing/journal/records.ts';
import { DamagedBackup } from '../../backup/catalog.ts';
import { nameOf } from '../packs.ts';
import { allPacks, isInUse, objectBytes, unusedSince } from '../tiered-file.ts';

/** The files in use, according to the snapshot with which a restored log ends. */
export function readTieredFiles(store: QueueStore): TieredFile[] {
  const files = new Map<string, TieredFile | undefined>();
  for (const { record } of readBack(store)) {
    for (const { key, value } of record?.tier ?? []) if (!files.has(key)) files.set(key, value);
    if (record?.beginsSnapshot === true || record?.beginsSpare === true) break;
  }
  return [...files.values()].filter((file) => file !== undefined).filter(isInUse);
}

/** Resolves with the number of objects. Rejects with a `DamagedBackup` or a `BucketError`. */
export async function requireTieredObjects(
  bucket: Pick<Bucket, 'list'>,
  files: readonly TieredFile[],
): Promise<number> {
  let count = 0;
  for (const file of files) {
    const listed = (await Array.fromAsync(bucket.list(file.folder))).flat();
    const sizes = new Map(listed.map(({ key, bytes }) => [key, bytes]));
    for (const pack of allPacks(file).filter((one) => unusedSince(file, one) === undefined)) {
      const name = nameOf(file, pack);
      if (sizes.get(name) !== objectBytes(file, pack)) {
        const state = sizes.has(name) ? 'has another size' : 'is missing';
        throw new DamagedBackup(`the tiered object ${name} ${state}`);
      }
      count++;
    }
  }
  return count;
}
