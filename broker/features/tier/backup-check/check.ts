/**
 * Proves that the newest backup of a group can be restored: makes a store from it in a scratch folder,
 * opens it, reads every record, and looks for the tiered objects that it refers to.
 *
 * Invariants: it starts no broker, cannot write to a bucket, and touches no folder of the broker whose
 * options it gets. It calls a backup damaged only because of what the bucket has answered.
 */
import { type Bucket, BucketError } from '../../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import { DiskError, type Runtime, uuid } from '../../../../runtime/mod.ts';
import { type QueueStore, StoreError } from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import { KeyFile } from '../../../security/keys/key-file.ts';
import { readBack } from '../../../storing/journal/records.ts';
import { showTime } from '../../../storing/times.ts';
import { bucketOf, type OpenBucket, originOf } from '../../backup/backups.ts';
import {
  type Backup,
  DamagedBackup,
  listBackups,
  offsetName,
  requireManifest,
} from '../../backup/catalog.ts';
import { encryptedBucket } from '../../backup/encrypted-bucket.ts';
import { LogFiles } from '../../backup/log-files.ts';
import { patientBucket } from '../../backup/patient-bucket.ts';
import { makeStore, openStore } from '../../backup/restoring.ts';
import { nameOf } from '../packs.ts';
import { allPacks, isInUse, objectBytes, unusedSince } from '../tiered-file.ts';

export interface CheckOptions {
  readonly open: OpenBucket;
  /** The check makes a folder of its own in this one, and removes it. */
  readonly scratch: string;
}

export interface Checked {
  readonly time: string;
  readonly logBytes: number;
  readonly tieredObjects: number;
}

/**
 * `config` has the options of a broker that takes the group's backups. Rejects with a `StoreError`: its
 * code is `Unreadable` if the backup is damaged, and `Backup` if the check could not run.
 */
export async function checkBackup(
  runtime: Runtime,
  config: BrokerConfig,
  { open, scratch }: CheckOptions,
): Promise<Checked> {
  const folder = `${scratch}/backup-check-${uuid(runtime.random)}`;
  const subject = `backup of group "${config.brokerName}"`;
  try {
    return await checkIn(runtime, scratchConfig(config, `${folder}/store`), open);
  } catch (cause) {
    const damage = findDamage(cause);
    if (damage !== undefined) {
      throw new StoreError('Unreadable', `The newest ${subject} is damaged: ${damage}`, { cause });
    }
    if (![BucketError, StoreError, DiskError].some((kind) => cause instanceof kind)) throw cause;
    const message = `Cannot check the ${subject}: ${(cause as Error).message}`;
    throw new StoreError('Backup', message, { cause });
  } finally {
    if (runtime.disk.exists(folder)) await runtime.disk.remove(folder);
  }
}

function findDamage(error: unknown): string | undefined {
  if (error instanceof DamagedBackup) return error.damage;
  return error instanceof StoreError && error.code === 'Unreadable' ? error.message : undefined;
}

/** The log of a DLedger group is restored as the log of a group with controllers. */
function scratchConfig(config: BrokerConfig, store: string): BrokerConfig {
  return {
    ...config,
    storePathRootDir: store,
    storePathCommitLog: `${store}/commitlog`,
    storePathDLedgerCommitLog: '',
    enableDLegerCommitLog: false,
    enableControllerMode: true,
  };
}

async function checkIn(runtime: Runtime, given: BrokerConfig, open: OpenBucket): Promise<Checked> {
  if (given.backupEndpoint === '') throw new StoreError('Backup', 'backupEndpoint is empty');
  const read = async (use: 'backup' | 'tier') =>
    patientBucket(runtime, readOnly(await open({ ...bucketOf(given, use), failsFast: false })));
  const keys = new KeyFile(runtime.disk, given.encryptionKeyPath);
  const bucket = encryptedBucket(runtime, await read('backup'), keys);
  const top = (await listBackups(bucket, originOf(given))).at(-1);
  if (top === undefined) throw new StoreError('Backup', 'the bucket has none');
  const { mappedFileSizeCommitLog, tierFolder } = await requireManifest(bucket, top);
  const config = { ...given, mappedFileSizeCommitLog };
  const chosen = { base: top, top, untilMs: top.timeMs, otherGroups: [] };
  await makeStore(runtime, config, { bucket, keys }, chosen);
  await requireWholeRecords(runtime, config, top);
  await using store = await openStore(runtime, config, config.storePathRootDir);
  const isTiered = tierFolder !== undefined && config.tierEndpoint !== '';
  const files = isTiered && config.tierRetentionHours !== 0 ? readTieredFiles(store) : [];
  // A restored broker uploads again what its log still has.
  const needed = files.filter(({ start }) => start < top.start);
  const tieredObjects = needed.length && (await requireTieredObjects(await read('tier'), needed));
  return { time: showTime(top.timeMs), logBytes: top.end - top.start, tieredObjects };
}

function readOnly(bucket: Bucket): Bucket {
  const refuse = () => Promise.reject(new BucketError('a check only reads', { isRefusal: true }));
  return {
    list: (prefix) => bucket.list(prefix),
    find: (key) => bucket.find(key),
    findPart: (key, position, bytes) => bucket.findPart(key, position, bytes),
    write: refuse,
    remove: refuse,
  };
}

/** The sums of the objects show only that the bucket has what the broker read from its disk. */
async function requireWholeRecords(
  runtime: Runtime,
  { mappedFileSizeCommitLog: fileBytes, storePathCommitLog }: BrokerConfig,
  { start, end }: Backup,
): Promise<void> {
  const pathOf = (offset: number): string => `${storePathCommitLog}/${offsetName(offset)}`;
  let damagedAt = start;
  const onDamage = (offset: number): boolean => {
    damagedAt = offset;
    return true;
  };
  const files = new LogFiles({ runtime, pathOf, fileBytes, onDamage });
  try {
    for (let at = start; at < end;) at = (await files.readRecords(at, end)).end;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new DamagedBackup(`the record at ${damagedAt} had changed before it was backed up`);
  }
}

/** The files in use, according to the snapshot with which a restored log ends. */
function readTieredFiles(store: QueueStore): TieredFile[] {
  const files = new Map<string, TieredFile | undefined>();
  for (const { record } of readBack(store)) {
    for (const { key, value } of record?.tier ?? []) if (!files.has(key)) files.set(key, value);
    if (record?.beginsSnapshot === true || record?.beginsSpare === true) break;
  }
  return [...files.values()].filter((file) => file !== undefined).filter(isInUse);
}

/**
 * The objects are listed and not read: they may be terabytes. Resolves with their number. Rejects with
 * a `DamagedBackup` or a `BucketError`.
 */
async function requireTieredObjects(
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
