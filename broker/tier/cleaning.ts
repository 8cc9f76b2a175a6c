/**
 * Removes objects from the bucket, in three steps that may each be repeated: the catalog marks what has
 * expired; when that is safe, the objects go; then the catalog forgets the files that have none left.
 *
 * Only objects for a file of the catalog are removed, which includes other attempts to upload it. So a
 * broker with an outdated or lost catalog removes nothing that it does not know to be unused.
 */
import type { Bucket } from '../../bucket/mod.ts';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import type { TierCatalog } from './catalog.ts';
import { type QueueRow, topicKey, topicKeyOf } from './directory.ts';
import type { History } from './history.ts';
import { nameOf, packsOf } from './packs.ts';
import { parseName } from './uploads.ts';

export interface CleaningParts {
  readonly bucket: Pick<Bucket, 'list' | 'remove'>;
  readonly catalog: TierCatalog;
  readonly history: History;
  readonly folder: string;
  readonly epoch: () => number;
  readonly topicNames: () => Iterable<string>;
  /** Undefined if the topic is not tiered, or was deleted. */
  readonly keptMsOf: (topic: string) => number | undefined;
  readonly cutoffMs: (keptMs: number) => number;
  /** Resolves when no election can undo the changes of the catalog. */
  readonly whenSafe: () => Promise<void>;
}

export async function clean(parts: CleaningParts, signal: AbortSignal): Promise<void> {
  const { catalog } = parts;
  await markExpired(parts, signal);
  const { files } = catalog;
  await parts.whenSafe();
  if (files.length > 0) await removeUnused(parts, files, signal);
  signal.throwIfAborted();
  for (const file of files) if (file.isRemoved === true) catalog.remove(file);
}

async function markExpired(parts: CleaningParts, signal: AbortSignal): Promise<void> {
  const { catalog, cutoffMs, history, keptMsOf } = parts;
  const last = catalog.files.at(-1);
  if (last === undefined) return;
  const files = catalog.files.filter(({ isRemoved }) => isRemoved !== true);
  const names = new Map(Array.from(parts.topicNames(), (name) => [topicKey(name), name]));
  const newest = await history.readTable(last);
  const isKept = ([key, { bornAt, lastMs }]: [string, QueueRow]): boolean => {
    const name = names.get(topicKeyOf(key));
    const keptMs = name === undefined ? undefined : keptMsOf(name);
    return keptMs !== undefined && lastMs >= cutoffMs(keptMs) && newest.get(key)?.bornAt === bornAt;
  };
  // Searches need the directories of all files after the first one that has messages.
  let isFirst = true;
  for (const file of files) {
    const packs = packsOf(file, { position: 0, bytes: file.recordBytes });
    const rows = packs.length > file.removedPacks.length ? await history.readTable(file) : [];
    signal.throwIfAborted();
    const kept = new Set([...rows].filter(isKept).flatMap(([, row]) => packsOf(file, row)));
    const removedPacks = packs.filter((it) => !kept.has(it) || file.removedPacks.includes(it));
    isFirst &&= removedPacks.length === packs.length && file !== last;
    if (isFirst) catalog.put({ ...file, removedPacks, isRemoved: true });
    else if (removedPacks.length > file.removedPacks.length) catalog.put({ ...file, removedPacks });
  }
}

async function removeUnused(
  { bucket, epoch, folder }: CleaningParts,
  files: readonly TieredFile[],
  signal: AbortSignal,
): Promise<void> {
  const byStart = new Map(files.map((file) => [file.start, file]));
  const isUnused = (name: string): boolean => {
    const parsed = parseName(name.slice(folder.length));
    const file = parsed && byStart.get(parsed.start);
    if (parsed === undefined || file === undefined) return false;
    // A later epoch is that of a site which has been promoted.
    if (!name.startsWith(file.folder)) return parsed.epoch <= epoch();
    return file.isRemoved === true || file.removedPacks.some((it) => nameOf(file, it) === name);
  };
  for await (const page of bucket.list(folder)) {
    for (const { key } of page) {
      signal.throwIfAborted();
      if (isUnused(key)) await bucket.remove(key);
    }
  }
}
