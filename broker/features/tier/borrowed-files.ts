/**
 * Copies the tiered files that a restored or copied store still shares with another cluster, because
 * that cluster may remove the objects. The master checks the objects and copies them into its own
 * folder. Until then, they are read from the other cluster's folder.
 */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import type { TierCatalog } from './catalog.ts';
import type { History } from './history.ts';
import { attemptOf, nameOf } from './packs.ts';
import { allPacks, unusedSince } from './tiered-file.ts';

export interface CopyParts {
  readonly bucket: Pick<Bucket, 'write'>;
  readonly history: Pick<History, 'readPack'>;
  readonly catalog: TierCatalog;
  readonly folder: string;
}

export function listBorrowed({
  catalog,
  folder,
}: Pick<CopyParts, 'catalog' | 'folder'>): TieredFile[] {
  return catalog.filesInUse.filter((file) => !file.folder.startsWith(folder));
}

/** Copies the newest files first, as old ones may expire soon. Continues after a failed file. */
export async function copyBorrowed(parts: CopyParts, signal: AbortSignal): Promise<void> {
  let failure: BucketError | undefined;
  for (const file of listBorrowed(parts).reverse()) {
    await copy(parts, file, signal).catch((error: unknown) => {
      if (!(error instanceof BucketError) || signal.aborted) throw error;
      failure ??= error;
    });
  }
  if (failure === undefined) return;
  throw new BucketError(`Cannot copy the tiered files of the original cluster. ${failure.message}`);
}

async function copy(
  { bucket, catalog, folder, history }: CopyParts,
  file: TieredFile,
  signal: AbortSignal,
) {
  const own = { ...file, folder: `${folder}${attemptOf(file)}/` };
  for (const pack of allPacks(file)) {
    const now = catalog.find(file);
    if (now === undefined) return;
    if (unusedSince(now, pack) !== undefined) continue;
    const bytes = await history.readPack(file, pack);
    signal.throwIfAborted();
    await bucket.write(nameOf(own, pack), bytes);
  }
  signal.throwIfAborted();
  catalog.change(file, (now) => ({ ...now, folder: own.folder }));
}
