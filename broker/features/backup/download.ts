/**
 * Downloads the log from backups into files, up to a given store time. Store times never decrease
 * within a log, so the download stops at the first newer record. Each part is verified before writing.
 * Parts that an interrupted download has left in the files are not read again.
 */
import type { Bucket } from '../../../network/bucket/mod.ts';
import { viewOf } from '../../../protocol/mod.ts';
import { endOfTurn, type Runtime } from '../../../runtime/mod.ts';
import { ScannedRecord } from '../../../store/mod.ts';
import {
  beginSum,
  DamagedBackup,
  linkOf,
  listParts,
  offsetName,
  type Part,
  requirePart,
  type StoredPart,
} from './catalog.ts';
import type { Chosen } from './choice.ts';
import type { Span } from './coverage.ts';
import {
  findDownloaded,
  keepOnly,
  type LogFolder,
  syncFiles,
  writePart,
} from './downloaded-parts.ts';

/**
 * The number of parts to download in parallel. Each part occupies several times its size in memory
 * until the garbage collector frees its buffers.
 */
const PARTS_AT_ONCE = 2;

export interface DownloadParts extends LogFolder {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'log'>;
  readonly bucket: Bucket;
}

/** Resolves, once the files are on disk, with the log offset at which the last record ends. */
export async function download(parts: DownloadParts, chosen: Chosen): Promise<number> {
  const { bucket, runtime } = parts;
  const { base, top, untilMs } = chosen;
  const chain = chainOf(await listParts(bucket, top), chosen);
  let end = base.end;
  /** Notes where the records end, and returns the bytes up to `untilMs`. */
  const take = (part: Part, bytes: Buffer): Buffer => {
    const { recordBytes, isCut } = part.end <= base.end ? WHOLE : cutAt(bytes, untilMs);
    if (recordBytes > 0) end = part.start + recordBytes;
    return isCut ? bytes.subarray(0, recordBytes) : bytes;
  };
  const kept: StoredPart[] = [];
  for (const part of chain) {
    const bytes = findDownloaded(parts, part);
    if (bytes === undefined || take(part, bytes).length < bytes.length) break;
    kept.push(part);
    await endOfTurn(runtime.clock);
  }
  await keepOnly(parts, kept);
  for await (const [part, bytes] of readAll(bucket, top, chain.slice(kept.length))) {
    const taken = take(part, bytes);
    writePart(parts, part, taken);
    if (taken.length < bytes.length) break;
  }
  syncFiles(parts);
  return end;
}

/** Whether `top` contains the last part of `base`. If so, their logs are equal up to that part. */
export async function isSameLog(bucket: Bucket, { base, top }: Span): Promise<boolean> {
  const stored = await listParts(bucket, top);
  const last = stored.find((part) => linkOf(part) === base.head);
  const chain = chainOf(stored, { base: top, top });
  if (last === undefined) return hasLastRecord(bucket, chain, { base, top });
  const around = chain.filter(({ start, end }) => start < last.end && last.start < end);
  const hash = beginSum(last.previous);
  for await (const [{ start }, bytes] of readAll(bucket, top, around)) {
    hash.update(bytes.subarray(Math.max(0, last.start - start), last.end - start));
  }
  if (last.keyId === undefined) return hash.digest('hex') === last.sum;
  const expected = beginSum(last.previous).update(await requirePart(bucket, top, last));
  return hash.digest().equals(expected.digest());
}

/**
 * For a backup whose last part is gone, as after a person has deleted a damaged object. Its name still has
 * the end and the store time of its last record, and no other log has such a record.
 */
async function hasLastRecord(
  bucket: Bucket,
  chain: readonly Part[],
  { base, top }: Span,
): Promise<boolean> {
  const part = chain.find(({ start, end }) => start < base.end && base.end <= end);
  if (part === undefined) return false;
  const bytes = (await requirePart(bucket, top, part)).subarray(0, base.end - part.start);
  const isOlder = cutAt(bytes, base.timeMs).recordBytes === bytes.length;
  return isOlder && cutAt(bytes, base.timeMs - 1).isCut;
}

const WHOLE = { recordBytes: 0, isCut: false };

function chainOf(stored: readonly StoredPart[], { base, top }: Span): StoredPart[] {
  if (base.keyId !== top.keyId) {
    // The key has changed, so join two chains. The new key's chain starts at the start of a log file,
    // and a part of the old chain always ends exactly there.
    const older = top.start > base.start ? chainOf(stored, { base, top: base }) : [];
    return [...older.filter(({ end }) => end <= top.start), ...chainOf(stored, { base: top, top })];
  }
  const byLink = new Map(stored.map((part) => [linkOf(part), part]));
  const chain: StoredPart[] = [];
  let link = top.head;
  let end = top.end;
  while (end > base.start) {
    const part = byLink.get(link);
    if (part?.end !== end || part.start >= end) {
      throw new DamagedBackup(
        `an object is missing: the part of the log that ends at ${offsetName(end)}`,
      );
    }
    chain.push(part);
    link = part.previous;
    end = part.start;
  }
  return chain.reverse();
}

/** Yields the parts in order. A failed read throws only when the caller reaches its part. */
async function* readAll(
  bucket: Bucket,
  origin: Chosen['top'],
  chain: readonly Part[],
): AsyncGenerator<readonly [Part, Buffer]> {
  for (let at = 0; at < chain.length; at += PARTS_AT_ONCE) {
    const some = chain.slice(at, at + PARTS_AT_ONCE);
    const reads = some.map(
      async (part) => [part, await requirePart(bucket, origin, part)] as const,
    );
    await Promise.allSettled(reads);
    for (const read of reads) yield await read;
  }
}

function cutAt(bytes: Buffer, untilMs: number): typeof WHOLE {
  const record = new ScannedRecord();
  const view = viewOf(bytes);
  for (let recordBytes = 0; ;) {
    const size = record.read(bytes, view, recordBytes, bytes.length);
    if (size <= 0) return { recordBytes, isCut: false };
    if (record.storeTimestamp > untilMs) return { recordBytes, isCut: true };
    recordBytes += size;
  }
}
