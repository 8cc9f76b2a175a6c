/**
 * Downloads the log from backups into files, up to a given store time. Store times never decrease
 * within a log, so the download stops at the first newer record. Each part is verified before writing.
 */
import type { Bucket } from '../../bucket/mod.ts';
import { viewOf } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { ScannedRecord, StoreError } from '../../store/mod.ts';
import { beginSum, linkOf, listParts, offsetName, type Part, requirePart } from './catalog.ts';
import type { Chosen } from './choice.ts';
import type { Span } from './coverage.ts';

/**
 * The number of parts to download in parallel. Each part occupies several times its size in memory
 * until the garbage collector frees its buffers.
 */
const PARTS_AT_ONCE = 2;

export interface DownloadParts {
  readonly runtime: Pick<Runtime, 'disk' | 'log'>;
  readonly bucket: Bucket;
  /** The folder for the files of the log. It must exist. */
  readonly folder: string;
  readonly fileBytes: number;
}

/** Resolves, once the files are on disk, with the log offset at which the last record ends. */
export async function download(parts: DownloadParts, chosen: Chosen): Promise<number> {
  const { bucket, folder, runtime } = parts;
  const { base, top, untilMs } = chosen;
  const chain = chainOf(await listParts(bucket, top), chosen);
  let end = base.end;
  for await (const [part, bytes] of readAll(bucket, top, chain)) {
    const isBase = part.end <= base.end;
    const { recordBytes, isCut } = isBase ? WHOLE : cutAt(bytes, untilMs);
    if (recordBytes > 0) end = part.start + recordBytes;
    write(parts, part, isCut ? bytes.subarray(0, recordBytes) : bytes);
    if (isCut) break;
  }
  for (const { name } of runtime.disk.list(folder)) {
    const file = runtime.disk.open(`${folder}/${name}`, 'existing');
    try {
      file.syncNow();
    } finally {
      file.close();
    }
  }
  runtime.disk.syncFolder(folder);
  return end;
}

/** Whether `top` contains the last part of `base`. If so, their logs are equal up to that part. */
export async function isSameLog(bucket: Bucket, { base, top }: Span): Promise<boolean> {
  const stored = await listParts(bucket, top);
  const last = stored.find((part) => linkOf(part) === base.head);
  if (last === undefined) return false;
  const chain = chainOf(stored, { base: top, top });
  const around = chain.filter(({ start, end }) => start < last.end && last.start < end);
  const hash = beginSum(last.previous);
  for await (const [{ start }, bytes] of readAll(bucket, top, around)) {
    hash.update(bytes.subarray(Math.max(0, last.start - start), last.end - start));
  }
  if (last.keyId === undefined) return hash.digest('hex') === last.sum;
  const expected = beginSum(last.previous).update(await requirePart(bucket, top, last));
  return hash.digest().equals(expected.digest());
}

const WHOLE = { recordBytes: 0, isCut: false };

function chainOf(stored: readonly Part[], { base, top }: Span): Part[] {
  if (base.keyId !== top.keyId) {
    // The key has changed, so join two chains. The new key's chain starts at the start of a log file,
    // and a part of the old chain always ends exactly there.
    const older = top.start > base.start ? chainOf(stored, { base, top: base }) : [];
    return [...older.filter(({ end }) => end <= top.start), ...chainOf(stored, { base: top, top })];
  }
  const byLink = new Map(stored.map((part) => [linkOf(part), part]));
  const chain: Part[] = [];
  for (let [link, end] = [top.head, top.end]; end > base.start; ) {
    const part = byLink.get(link);
    if (part?.end !== end || part.start >= end) {
      throw new StoreError(
        'Backup',
        `an object is missing: the part of the log that ends at ${offsetName(end)}. Put it back, or choose another time`,
      );
    }
    chain.push(part);
    [link, end] = [part.previous, part.start];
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
  const [record, view] = [new ScannedRecord(), viewOf(bytes)];
  for (let recordBytes = 0; ; ) {
    const size = record.read(bytes, view, recordBytes, bytes.length);
    if (size <= 0) return { recordBytes, isCut: false };
    if (record.storeTimestamp > untilMs) return { recordBytes, isCut: true };
    recordBytes += size;
  }
}

function write(
  { runtime, folder, fileBytes }: DownloadParts,
  { start }: Part,
  bytes: Buffer,
): void {
  if (bytes.length === 0) return;
  const position = start % fileBytes;
  if (position === 0) runtime.log.info('Restoring a file of the log', { start });
  const file = runtime.disk.open(`${folder}/${offsetName(start - position)}`, 'create');
  try {
    if (position === 0) file.resize(fileBytes);
    file.write(bytes, position);
  } finally {
    file.close();
  }
}
