/** Pure functions that derive facts from an entry of the catalog. */
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { NO_KEY } from '../../security/keys/key.ts';
import { PAGE_BYTES, packsOf, type Range, storedPageBytes } from './packs.ts';

export function allPacks(file: TieredFile): number[] {
  return packsOf(file, { position: 0, bytes: endOf(file) });
}

/** Number of pages in a pack. Only the last pack of records and the very last pack may be short. */
export function countPages(file: TieredFile, pack: number): number {
  const position = pack * file.packPages * PAGE_BYTES;
  const end = position < file.indexAt ? file.recordBytes : endOf(file);
  return Math.min(file.packPages, Math.ceil((end - position) / PAGE_BYTES));
}

export function objectBytes(file: TieredFile, pack: number): number {
  return countPages(file, pack) * storedPageBytes(file.keyId !== NO_KEY);
}

/** The time since which no reader needs the pack; undefined if a reader may still need it. */
export function unusedSince({ unused }: TieredFile, pack: number): number | undefined {
  return unused.find(({ end, first }) => first <= pack && pack < end)?.sinceMs;
}

export function isStored(file: TieredFile, range: Range): boolean {
  return packsOf(file, range).every((pack) => unusedSince(file, pack) === undefined);
}

/** Whether readers may still need any part of the file, even if only its directory. */
export function isInUse(file: TieredFile): boolean {
  const lastPack = Math.floor((endOf(file) - 1) / (file.packPages * PAGE_BYTES));
  return unusedSince(file, lastPack) === undefined;
}

export function hasObjects({ isEmpty }: TieredFile): boolean {
  return isEmpty !== true;
}

/** Marks `packs` (ascending) as unused. Returns `file` itself if all of them are already unused. */
export function withUnused(
  file: TieredFile,
  packs: readonly number[],
  sinceMs: number,
): TieredFile {
  const added: { first: number; end: number; sinceMs: number }[] = [];
  for (const pack of packs.filter((one) => unusedSince(file, one) === undefined)) {
    const last = added.at(-1);
    if (last?.end === pack) last.end++;
    else added.push({ first: pack, end: pack + 1, sinceMs });
  }
  return added.length === 0 ? file : { ...file, unused: [...file.unused, ...added] };
}

/** The file's size without its unused packs, which may still be kept for backups. */
export function bytesInUse(file: TieredFile): number {
  const packBytes = file.packPages * PAGE_BYTES;
  const bytesBefore = (pack: number): number => {
    const position = pack * packBytes;
    const directoryBytes = Math.max(0, Math.min(position, endOf(file)) - file.indexAt);
    return Math.min(position, file.recordBytes) + directoryBytes;
  };
  const unused = file.unused.map(({ end, first }) => bytesBefore(end) - bytesBefore(first));
  return unused.reduce((left, bytes) => left - bytes, bytesBefore(Number.POSITIVE_INFINITY));
}

function endOf({ tableAt, tablePages }: TieredFile): number {
  return tableAt + tablePages * PAGE_BYTES;
}
