/**
 * Takes one backup: adds the parts of the log that the bucket lacks, then the manifest.
 *
 * Where to go on follows only from the bucket and this log. So any broker of the group continues the
 * backups of another one, and uses the parts that an interrupted backup has left.
 */
import type { Bucket } from '../../bucket/mod.ts';
import {
  type Backup,
  backupKey,
  linkOf,
  listBackups,
  listParts,
  type Manifest,
  NO_LINK,
  type Origin,
  partKey,
  type StoredPart,
  writeManifest,
} from './catalog.ts';
import { type CompactedParts, removeUnusedCompacted, uploadCompacted } from './compacted.ts';
import { findExpired } from './coverage.ts';
import type { LogFiles } from './log-files.ts';

/** A confirmed log that ends with a snapshot of the metadata. */
export interface MarkedLog {
  readonly start: number;
  readonly end: number;
  /** Store time of the last record. */
  readonly timeMs: number;
  /** Throws if the log has been cut before `end` since. */
  readonly requireUnchanged: () => void;
}

export interface UploadParts {
  readonly bucket: Bucket;
  readonly origin: Origin;
  readonly files: LogFiles;
  readonly manifest: Manifest;
  readonly transfer: CompactedParts['transfer'];
  readonly onWritten: (bytes: number) => void;
}

/** Where a backup begins, and the last part of it that the bucket has already. */
interface Beginning {
  readonly start: number;
  readonly followsMs: number;
  readonly last: StoredPart | undefined;
}

/**
 * `backups` are those that the group had before `log` was marked. Resolves with undefined if another
 * broker has added one meanwhile: neither would continue the other, which would look like a gap.
 */
export async function upload(
  parts: UploadParts,
  log: MarkedLog,
  backups: readonly Backup[],
): Promise<Backup | undefined> {
  const { bucket, origin, files, manifest, onWritten } = parts;
  const { end } = log;
  const before = backups.at(-1);
  const timeMs = Math.max(log.timeMs, (before?.timeMs ?? 0) + 1);
  const stored = (await listParts(bucket, origin)).filter((part) => part.end <= end);
  const { start, followsMs, last } = await findBeginning(files, stored, { log, before });
  const compacted = await uploadCompacted(
    parts,
    { start, end },
    followsMs > 0 ? before : undefined,
  );
  let [at, head, addedBytes] = [last?.end ?? start, last ? linkOf(last) : NO_LINK, 0];
  while (at < end) {
    const { part, bytes } = await files.readPart({ start: at, previous: head }, end);
    await bucket.write(partKey(origin, part), bytes);
    onWritten(bytes.length);
    [at, head] = [part.end, linkOf(part)];
    addedBytes += bytes.length;
  }
  const known = new Set(backups.map(({ sum }) => sum));
  if ((await listBackups(bucket, origin)).some(({ sum }) => !known.has(sum))) return undefined;
  log.requireUnchanged();
  const facts = { ...origin, timeMs, followsMs, start, end, head, addedBytes };
  return writeManifest(
    bucket,
    facts,
    compacted.length === 0 ? manifest : { ...manifest, compacted },
  );
}

/** Applies the retention. Manifests go first, so that an interruption leaves none without its parts. */
export async function removeExpired(
  bucket: Bucket,
  origin: Origin,
  { backups, days }: { readonly backups: readonly Backup[]; readonly days: number },
  cutoffMs: (ageMs: number) => number,
): Promise<Backup[]> {
  const expired = findExpired(backups, await listParts(bucket, origin), days, cutoffMs);
  for (const backup of expired.backups) await bucket.remove(backupKey(backup));
  for (const part of expired.parts) await bucket.remove(partKey(origin, part));
  const removed = new Set(expired.backups);
  const kept = backups.filter((backup) => !removed.has(backup));
  if (removed.size > 0) await removeUnusedCompacted(bucket, origin, kept);
  return kept;
}

async function findBeginning(
  files: LogFiles,
  stored: readonly StoredPart[],
  { log, before }: { readonly log: MarkedLog; readonly before: Backup | undefined },
): Promise<Beginning> {
  if (before !== undefined) {
    // This broker may keep older files than the one that took the last backup.
    const start = Math.max(log.start, before.start);
    const whole = chainsFrom(stored, (part) => part.start === start);
    const following = chainsFrom(whole, (part) => linkOf(part) === before.head);
    const last = await findLastShared(files, following);
    if (last !== undefined) return { start, followsMs: before.timeMs, last };
  }
  const whole = chainsFrom(stored, (part) => part.start === log.start);
  return { start: log.start, followsMs: 0, last: await findLastShared(files, whole) };
}

/** The parts for which `isFirst` holds, and all that follow from them. `parts` are sorted. */
function chainsFrom(
  parts: readonly StoredPart[],
  isFirst: (part: StoredPart) => boolean,
): StoredPart[] {
  const links = new Set<string>();
  return parts.filter((part) => {
    const isInChain = isFirst(part) || links.has(part.previous);
    if (isInChain) links.add(linkOf(part));
    return isInChain;
  });
}

async function findLastShared(
  files: LogFiles,
  parts: readonly StoredPart[],
): Promise<StoredPart | undefined> {
  for (const part of parts.toReversed()) if (await files.has(part)) return part;
  return undefined;
}
