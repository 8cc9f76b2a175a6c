/**
 * Takes one backup: adds the parts of the log that the bucket lacks, then the manifest.
 *
 * The place to continue is found only by comparing the bucket with the local log. So any broker of the
 * group can continue another broker's backups, and can reuse the parts of an interrupted backup. All
 * parts of a backup have one encryption key, so the first backup with a new key copies the whole log.
 */
import type { Bucket } from '../../../network/bucket/mod.ts';
import { type Key, NO_KEY } from '../../security/keys/key.ts';
import {
  type Backup,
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
import { type CompactedParts, uploadCompacted } from './compacted.ts';
import type { LogFiles } from './log-files.ts';
import type { FolderOwner } from './owner.ts';

/** A confirmed log that ends with a snapshot of the metadata. */
export interface MarkedLog {
  readonly start: number;
  readonly end: number;
  /** Store time of the last record. */
  readonly timeMs: number;
  /** False if the log was truncated below `end` after it was marked. */
  readonly isUnchanged: () => boolean;
  readonly requireUnchanged: () => void;
  /** Whether the log contains the snapshot that ends `backup`. The check needs no encryption key. */
  readonly hasEndOf: (backup: Backup) => boolean;
}

export interface UploadParts {
  readonly bucket: Bucket;
  readonly origin: Origin;
  readonly key: Key | undefined;
  readonly passwordKeyIds: readonly string[];
  readonly files: LogFiles;
  readonly manifest: Manifest;
  readonly transfer: CompactedParts['transfer'];
  readonly onWritten: (bytes: number) => void;
  readonly owner: Pick<FolderOwner, 'findResumedMs' | 'requireRelated'>;
}

/** Where a new backup starts in the log. `last` is the backup's newest part already in the bucket. */
interface Beginning {
  readonly start: number;
  readonly followsMs: number;
  readonly last: StoredPart | undefined;
}

/**
 * Takes a backup. List `backups` before marking `log`. If another broker has added a backup since the
 * listing, this function writes no manifest and resolves with undefined. That avoids two backups that
 * do not continue each other, which would look like a gap.
 */
export async function upload(
  parts: UploadParts,
  log: MarkedLog,
  backups: readonly Backup[],
): Promise<Backup | undefined> {
  const { bucket, origin, files, onWritten } = parts;
  const { end } = log;
  const keyId = parts.key?.id;
  const before = backups.at(-1);
  const timeMs = Math.max(log.timeMs, (before?.timeMs ?? 0) + 1);
  const all = await listParts(bucket, origin);
  const stored = all.filter((part) => part.end <= end && part.keyId === keyId);
  const { start, followsMs, last } = await findBeginning(parts, stored, { log, before });
  if (last === undefined) parts.owner.requireRelated(log, backups);
  const resumedMs = await parts.owner.findResumedMs(bucket, log, backups);
  const manifest = { ...parts.manifest, resumedMs };
  const compacted = await uploadCompacted(
    parts,
    { start, end },
    followsMs > 0 ? before : undefined,
  );
  let at = last?.end ?? start;
  let head = last ? linkOf(last) : NO_LINK;
  let addedBytes = 0;
  while (at < end) {
    const { part, bytes } = await files.readPart({ start: at, previous: head }, end);
    await bucket.write(partKey(origin, { ...part, keyId }), bytes);
    onWritten(bytes.length);
    at = part.end;
    head = linkOf(part);
    addedBytes += bytes.length;
  }
  const known = new Set(backups.map(({ sum }) => sum));
  if ((await listBackups(bucket, origin)).some(({ sum }) => !known.has(sum))) return undefined;
  log.requireUnchanged();
  const otherKeyIds = parts.passwordKeyIds.filter((id) => id !== keyId && id !== NO_KEY);
  const facts = { ...origin, timeMs, followsMs, start, end, head, addedBytes, keyId, otherKeyIds };
  return writeManifest(
    bucket,
    facts,
    compacted.length === 0 ? manifest : { ...manifest, compacted },
  );
}

async function findBeginning(
  { files, key }: UploadParts,
  stored: readonly StoredPart[],
  { log, before }: { readonly log: MarkedLog; readonly before: Backup | undefined },
): Promise<Beginning> {
  if (before !== undefined) {
    // Never start at a lower offset than the last backup, even if this broker has older log files.
    const start = Math.max(log.start, before.start);
    const whole = chainsFrom(stored, (part) => part.start === start);
    if (before.keyId !== key?.id && log.hasEndOf(before)) {
      return { start, followsMs: before.timeMs, last: await findLastShared(files, whole) };
    }
    const following = chainsFrom(whole, (part) => linkOf(part) === before.head);
    const last = await findLastShared(files, following);
    if (last !== undefined) return { start, followsMs: before.timeMs, last };
  }
  const whole = chainsFrom(stored, (part) => part.start === log.start);
  return { start: log.start, followsMs: 0, last: await findLastShared(files, whole) };
}

/** The parts that match `isFirst`, and all parts chained after them. `parts` must be sorted. */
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
