/**
 * The objects of backups in a bucket, and their keys. This is a storage format.
 *
 *     CLUSTER/log/ID/GROUP/START_END_PREVIOUS_SUM                            a part of the log
 *     CLUSTER/backups/ID/GROUP/TIME_FOLLOWS_START_END_HEAD_BYTES_SUM.json    a manifest
 *
 * A part has whole records from one file of the log. Its SUM is the SHA-256 of PREVIOUS and of the
 * part's bytes. PREVIOUS is the beginning of the SUM of the part before it. So the parts form a chain.
 * If the log is truncated and grows again, the chain forks. An object key always names the same bytes.
 *
 * A backup writes its manifest last. The manifest's object key has all facts that scheduling and
 * retention need, so they can list the bucket without reading any object.
 *
 * In the name of an encrypted object, `.KEY` follows the SUM. KEY is the id of the encryption key. The
 * SUM of an encrypted part is an HMAC with that key, so each key has its own chains. In the name of a
 * manifest, one `-KEY` follows for each other key that the passwords in the backup need.
 */
import { createHash, type Hash } from 'node:crypto';
import type { Bucket } from '../../../network/bucket/mod.ts';
import { backupManifest } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { type CompactedOffer, StoreError } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { KEY_ID, NO_KEY } from '../../security/keys/key.ts';

export interface Origin {
  readonly cluster: string;
  readonly id: string;
  readonly group: string;
}

export interface Part {
  /** `start` and `end` are log offsets. They may include a file's unused end, which is not stored. */
  readonly start: number;
  readonly end: number;
  /** The link to the previous part (see `linkOf`), or `NO_LINK`. */
  readonly previous: string;
  readonly sum: string;
  readonly keyId?: string | undefined;
}

export interface StoredPart extends Part {
  readonly bytes: number;
  readonly writtenMs: number;
}

export interface Backup extends Origin {
  /**
   * The store time of the backup's last record, which ends a metadata snapshot. Backups are named and
   * ordered by this time. It is always later than the previous backup's time, even if a clock was
   * wrong.
   */
  readonly timeMs: number;
  /** The time of the backup whose log this backup continues; 0 if there is none. */
  readonly followsMs: number;
  /** `start` and `end` give the range of the log that the broker had. */
  readonly start: number;
  readonly end: number;
  /** The link to the backup's last part (see `linkOf`). */
  readonly head: string;
  readonly addedBytes: number;
  /** When the backup was written, by the bucket's clock; absent until the bucket has listed it. */
  readonly writtenMs?: number;
  /** The encryption key of the backup's objects; absent for plain text. */
  readonly keyId?: string | undefined;
  /** Ids of other encryption keys, which only the passwords in the backup need. */
  readonly otherKeyIds?: readonly string[] | undefined;
  readonly sum: string;
}

export interface Manifest {
  /** The restored store must use the same values for this option and the next. */
  readonly mappedFileSizeCommitLog: number;
  readonly timerPrecisionMs: number;
  readonly takenBy: string;
  readonly role: 'master' | 'replica';
  /** See `serversOf` in `owner.ts`. Absent in the backups of Gantry 0.3. */
  readonly servers?: readonly string[] | undefined;
  /** See `findResumedMs` in `owner.ts`. */
  readonly resumedMs?: number | undefined;
  /** Where the group has its tiered messages; absent without tiered storage. */
  readonly tierFolder?: string | undefined;
  /** Absent if no compacted topic has messages before the start of the log. */
  readonly compacted?: readonly CompactedQueue[] | undefined;
}

/** A queue's objects (see `compacted.ts`). Each object has records up to the queue offset `end`. */
export type CompactedQueue = CompactedOffer['queues'][number] & {
  readonly objects: readonly { readonly end: number; readonly sum: string }[];
};

export const NO_LINK = '0'.repeat(16);
const FORMAT_VERSION = 1;
const KEY_OF_OBJECT = new RegExp(String.raw`\.(${KEY_ID})`);
export const KEY_SUFFIX = `(?:${KEY_OF_OBJECT.source})?`;
const PART_NAME = new RegExp(
  String.raw`^(\d{20})_(\d{20})_([\da-f]{16})_([\da-f]{64})${KEY_SUFFIX}$`,
);
const BACKUP_KEY = new RegExp(
  String.raw`^([^/]+)/backups/([^/]+)/([^/]+)/(\d{1,15})_(\d{1,15})_(\d+)_(\d+)_([\da-f]{16})_(\d+)_([\da-f]{16})${KEY_SUFFIX}((?:-${KEY_ID})+)?\.json$`,
);

export function linkOf({ sum }: Part): string {
  return sum.slice(0, NO_LINK.length);
}

export function beginSum(previous: string): Hash {
  return createHash('sha256').update(previous);
}

export function offsetName(offset: number): string {
  return String(offset).padStart(20, '0');
}

export function partKey(origin: Origin, { start, end, previous, sum, keyId }: Part): string {
  const name = [offsetName(start), offsetName(end), previous, sum].join('_');
  return `${folderOf('log', origin)}${name}${keySuffix(keyId)}`;
}

export function backupKey(backup: Backup): string {
  const keys = [keySuffix(backup.keyId), ...(backup.otherKeyIds ?? [])].join('-');
  return `${folderOf('backups', backup)}${factsOf(backup)}_${backup.sum}${keys}.json`;
}

export function keySuffix(keyId: string | undefined): string {
  return keyId === undefined ? '' : `.${keyId}`;
}

export function keyIdOfObject(name: string): string {
  return KEY_OF_OBJECT.exec(name.slice(name.lastIndexOf('/')))?.[1] ?? NO_KEY;
}

export function neededKeyIds({ keyId = NO_KEY, otherKeyIds = [] }: Backup): string[] {
  return [keyId, ...otherKeyIds];
}

export async function listParts(
  bucket: Pick<Bucket, 'list'>,
  origin: Origin,
): Promise<StoredPart[]> {
  const folder = folderOf('log', origin);
  const parts: StoredPart[] = [];
  for await (const page of bucket.list(folder)) {
    for (const { key, bytes, writtenMs } of page) {
      const [, start, end, previous, sum, keyId] = PART_NAME.exec(key.slice(folder.length)) ?? [];
      if (previous === undefined || sum === undefined) continue;
      parts.push({
        start: Number(start),
        end: Number(end),
        previous,
        sum,
        keyId,
        bytes,
        writtenMs,
      });
    }
  }
  return parts.sort((one, other) => one.start - other.start);
}

/** Lists the backups of a group, or of all clusters with the name `of`. The oldest comes first. */
export async function listBackups(
  bucket: Pick<Bucket, 'list'>,
  of: Origin | string,
): Promise<Backup[]> {
  const folder = typeof of === 'string' ? `${of}/backups/` : folderOf('backups', of);
  const backups: Backup[] = [];
  for await (const page of bucket.list(folder)) {
    backups.push(...page.flatMap(({ key, writtenMs }) => parseBackup(key, writtenMs) ?? []));
  }
  return backups.sort((one, other) => one.timeMs - other.timeMs || one.end - other.end);
}

export async function writeManifest(
  bucket: Bucket,
  facts: Omit<Backup, 'sum'>,
  manifest: Manifest,
): Promise<Backup> {
  const bytes = Buffer.from(`${JSON.stringify({ formatVersion: FORMAT_VERSION, ...manifest })}\n`);
  const backup = { ...facts, sum: manifestSum(facts, bytes) };
  await bucket.write(backupKey(backup), bytes);
  return backup;
}

export async function requireManifest(bucket: Bucket, backup: Backup): Promise<Manifest> {
  const key = backupKey(backup);
  const bytes = await bucket.find(key);
  if (bytes === undefined || manifestSum(backup, bytes) !== backup.sum) {
    throw unusableObject(key, bytes);
  }
  const manifest = decodeManifest(key, bytes);
  if (manifest.formatVersion <= FORMAT_VERSION) return manifest;
  throw new StoreError(
    'Backup',
    `the backup has format ${manifest.formatVersion}, this program knows formats up to ${FORMAT_VERSION}. Use the version that wrote it or a newer one`,
  );
}

/** Undefined if the manifest is missing or damaged, or its key is. Rejects with a `BucketError`. */
export function findManifest(bucket: Bucket, backup: Backup): Promise<Manifest | undefined> {
  return requireManifest(bucket, backup).catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    return undefined;
  });
}

function decodeManifest(key: string, bytes: Buffer): Manifest & { readonly formatVersion: number } {
  try {
    return backupManifest.decode(bytes);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new StoreError(
      'Backup',
      `the object ${key} is no manifest that this version can read. ${error.message}`,
    );
  }
}

export async function requirePart(bucket: Bucket, origin: Origin, part: Part): Promise<Buffer> {
  const key = partKey(origin, part);
  const bytes = await bucket.find(key);
  if (bytes !== undefined && isIntact(part, bytes)) return bytes;
  throw unusableObject(key, bytes);
}

/** Checks the bytes against the checksum. For an encrypted object, decryption has already done so. */
export function isIntact(
  { keyId, previous, sum }: Omit<Part, 'start' | 'end'>,
  bytes: Buffer,
): boolean {
  return keyId !== undefined || beginSum(previous).update(bytes).digest('hex') === sum;
}

export function unusableObject(key: string, bytes: Buffer | undefined): StoreError {
  const state = bytes === undefined ? 'is missing' : 'is damaged: its checksum does not match';
  return new DamagedBackup(`the object ${key} ${state}`);
}

/** The bucket has answered, and what it has cannot be restored. */
export class DamagedBackup extends StoreError {
  readonly damage: string;

  constructor(damage: string) {
    super('Backup', `${damage}. Put it back, or choose another time`);
    this.damage = damage;
  }
}

export function folderOf(
  kind: 'backups' | 'compacted' | 'log' | 'tier',
  { cluster, id, group }: Origin,
): string {
  return `${cluster}/${kind}/${id}/${group}/`;
}

function factsOf({ timeMs, followsMs, start, end, head, addedBytes }: Omit<Backup, 'sum'>): string {
  return [timeMs, followsMs, start, end, head, addedBytes].join('_');
}

export function manifestSum(backup: Omit<Backup, 'sum'>, bytes: Buffer): string {
  return beginSum(factsOf(backup)).update(bytes).digest('hex').slice(0, NO_LINK.length);
}

function parseBackup(key: string, writtenMs: number): Backup | undefined {
  const match = BACKUP_KEY.exec(key);
  if (match === null) return undefined;
  const text = (index: number): string => match[index] ?? '';
  const number = (index: number): number => Number(match[index]);
  return {
    cluster: text(1),
    id: text(2),
    group: text(3),
    timeMs: number(4),
    followsMs: number(5),
    start: number(6),
    end: number(7),
    head: text(8),
    addedBytes: number(9),
    sum: text(10),
    keyId: match[11],
    otherKeyIds: match[12]?.split('-').slice(1),
    writtenMs,
  };
}

export function tierFolderOf({ brokerClusterName, brokerName, tierId }: BrokerConfig): string {
  return folderOf('tier', { cluster: brokerClusterName, id: tierId, group: brokerName });
}
