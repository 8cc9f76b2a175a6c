/**
 * A restored or copied store has the catalog of another cluster, which may remove those objects. So
 * the master copies them into its own folder, unchanged. Until then they are read where they are.
 */
import { type Bucket, BucketError } from '../../bucket/mod.ts';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import type { TierCatalog } from './catalog.ts';
import { attemptOf, nameOf, packBytesMax } from './packs.ts';
import { allPacks, unusedSince } from './tiered-file.ts';

export interface CopyParts {
  readonly bucket: Pick<Bucket, 'findPart' | 'write'>;
  readonly catalog: TierCatalog;
  readonly folder: string;
}

export function listBorrowed({ catalog, folder }: Omit<CopyParts, 'bucket'>): TieredFile[] {
  return catalog.filesInUse.filter((file) => !file.folder.startsWith(folder));
}

/** The newest first, because the oldest may expire before their turn. Rejects with a `BucketError`. */
export async function copyBorrowed(parts: CopyParts, signal: AbortSignal): Promise<void> {
  let missing: string | undefined;
  for (const file of listBorrowed(parts).reverse()) {
    const name = await copy(parts, file, signal);
    missing ??= name;
  }
  if (missing === undefined) return;
  throw new BucketError(
    `Cannot copy the tiered messages of the original cluster: the object ${missing} is missing. Name the bucket and prefix of that cluster`,
  );
}

/** Resolves with the name of a missing object, if there is one. */
async function copy({ bucket, catalog, folder }: CopyParts, file: TieredFile, signal: AbortSignal) {
  const own = { ...file, folder: `${folder}${attemptOf(file)}/` };
  for (const pack of allPacks(file)) {
    const now = catalog.find(file);
    if (now === undefined) return undefined;
    if (unusedSince(now, pack) !== undefined) continue;
    const bytes = await bucket.findPart(nameOf(file, pack), 0, packBytesMax(file));
    signal.throwIfAborted();
    if (bytes === undefined) return nameOf(file, pack);
    await bucket.write(nameOf(own, pack), bytes);
  }
  signal.throwIfAborted();
  catalog.change(file, (now) => ({ ...now, folder: own.folder }));
  return undefined;
}
