/**
 * Connects the backups in a bucket with the store, the journal and the group, and reports them in
 * metrics and in texts for the operator.
 */
import { type Bucket, BucketError, type BucketSettings } from '../../../network/bucket/mod.ts';
import type { Clock, Runtime } from '../../../runtime/mod.ts';
import type { ReplicaStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { Replication } from '../../replication/replication.ts';
import { NO_KEY } from '../../security/keys/key.ts';
import type { Users } from '../../security/users/users.ts';
import type { MetadataJournal } from '../../storing/journal/journal.ts';
import type { BrokerRole } from '../../storing/role.ts';
import { parseTime } from '../../storing/times.ts';
import { isTiering } from '../tier/options.ts';
import { BackupKeys } from './backup-keys.ts';
import { folderOf, type Manifest, type Origin, tierFolderOf } from './catalog.ts';
import { encryptedBucket } from './encrypted-bucket.ts';
import { LogFiles } from './log-files.ts';
import { markLog } from './marked-log.ts';
import { FolderOwner, serversOf } from './owner.ts';
import { ScheduledBackups, type ScheduleParts } from './scheduled-backups.ts';
import { StorePlace } from './store-place.ts';
import { type MarkedLog, upload } from './upload.ts';

const HOUR_MS = 3_600_000;

export type OpenBucket = (settings: BucketSettings, signal?: AbortSignal) => Promise<Bucket>;

interface Sources {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: ReplicaStore;
  readonly metrics: BrokerMeter;
}

interface Group {
  readonly replication: Replication;
  readonly role: BrokerRole;
  readonly journal: MetadataJournal;
  /** Records the light queues that have no message in the log, for a restore. */
  readonly prepareCopy: () => Promise<unknown>;
  readonly users: Users;
  readonly userSharing: {
    readonly keyIds: readonly string[];
    readonly groups: { readonly encrypting: readonly string[] };
  };
}

/** The snapshot with which a backup ends. */
interface Mark {
  readonly log: MarkedLog;
  /** Ids of the keys that encrypted the passwords at the time of the snapshot. */
  readonly keyIds: readonly string[];
  /** The checksum of the backup that was the latest when the snapshot was written. */
  readonly lastSum: string | undefined;
}

export function createBackups(
  sources: Sources,
  group: Group,
  open: OpenBucket,
): ScheduledBackups | undefined {
  const { runtime, config, store, metrics } = sources;
  keepRestored(sources);
  if (config.backupEndpoint === '') return undefined;
  const keys = new BackupKeys(group.users, store);
  const folder = folderOf('backups', originOf(config));
  const owner = new FolderOwner(runtime, config, folder, new StorePlace(sources, 'backup', folder));
  const backups = new ScheduledBackups({
    keys,
    owner,
    clock: runtime.clock,
    log: runtime.log,
    config,
    origin: originOf(config),
    cutoffMs: (ageMs) => store.expiry.cutoffMs(ageMs),
    open: async (signal) =>
      encryptedBucket(runtime, await open(bucketOf(config, 'backup'), signal), keys.file),
    isChosen: () => group.replication.isChosenForBackups(),
    take: takeFrom(sources, group, keys, owner),
  });
  store.keepFor({
    name: 'the next backup',
    neededFrom: () => backups.neededFrom(),
    release: () => backups.hurry(),
    stuckFrom: () => (backups.failure === undefined ? Infinity : backups.neededFrom()),
  });
  observeBackups(metrics, runtime.clock, backups);
  return backups;
}

export function originOf({ brokerClusterName, backupId, brokerName }: BrokerConfig): Origin {
  return { cluster: brokerClusterName, id: backupId, group: brokerName };
}

export function bucketOf(config: BrokerConfig, use: 'backup' | 'restore' | 'tier'): BucketSettings {
  return {
    endpoint: config[`${use}Endpoint`],
    bucket: config[`${use}Bucket`],
    prefix: config[`${use}Prefix`],
    region: config[`${use}Region`],
    isVirtualHost: config[`${use}VirtualHost`],
    credentialsPath: config[`${use}CredentialsPath`],
    stsEndpoint: config[`${use}StsEndpoint`],
    roleArn: config[`${use}RoleArn`],
    podIdentityEndpoint: config[`${use}PodIdentityEndpoint`],
    tokenPath: config[`${use}TokenPath`],
    trustCertPath: config[`${use}TrustCertPath`],
    failsFast: use === 'tier',
  };
}

function keepRestored({ config, store }: Sources): void {
  const startMs = parseTime(config.retentionStartsAt);
  if (startMs === undefined) return;
  const isKept = (): boolean => store.expiry.cutoffMs(config.fileReservedTime * HOUR_MS) < startMs;
  store.keepFor({
    name: 'retentionStartsAt',
    delaysExpiry: true,
    neededFrom: () => (isKept() ? 0 : Number.POSITIVE_INFINITY),
  });
}

function takeFrom(
  { runtime, config, store, metrics }: Sources,
  group: Group,
  keys: BackupKeys,
  owner: FolderOwner,
): ScheduleParts['take'] {
  const { journal, prepareCopy, replication, role, users, userSharing } = group;
  const { mappedFileSizeCommitLog, timerPrecisionMs } = config;
  let writtenBytes = 0;
  metrics.gantry_backup_written_bytes_total.observe(() => [{ labels: {}, value: writtenBytes }]);
  const onWritten = (bytes: number): void => void (writtenBytes += bytes);
  const askForSnapshot = async (): Promise<number | undefined> => {
    if (role.isMaster) await prepareCopy();
    const asked = role.isMaster ? journal.writeSnapshot() : replication.askMasterForSnapshot();
    return (await asked)?.snapshotEnd;
  };
  // The snapshot of a failed attempt. The next attempt reuses it, so snapshots do not fill the log.
  let unfinished: Mark | undefined;
  const mark = async (lastSum: string | undefined, signal: AbortSignal): Promise<Mark> => {
    const former = unfinished;
    const { keyIds } = users;
    unfinished = undefined;
    const isUsable = former?.lastSum === lastSum && former?.log.start === store.minOffset;
    if (isUsable && former.log.isUnchanged()) return former;
    const log = await markLog({ clock: runtime.clock, store, askForSnapshot, signal });
    return { log, keyIds, lastSum };
  };
  return async (bucket, backups, signal) => {
    const last = backups.at(-1);
    const usedId = last ? last.keyId : await keys.findIdOfCluster(bucket, originOf(config));
    const chooseKey = () =>
      keys.file.chooseForBackup(
        [usedId ?? NO_KEY, ...userSharing.keyIds],
        userSharing.groups.encrypting,
      );
    // `chooseKey` throws if a key is missing. Call it before the snapshot is written, or else each
    // failed attempt would add a useless snapshot to the log.
    chooseKey();
    const marked = await mark(last?.sum, signal);
    // Check again: if a replica has joined meanwhile, that replica takes the backup, not the master.
    if (!(await group.replication.isChosenForBackups())) return undefined;
    const key = chooseKey();
    const passwordKeyIds = [
      ...new Set([...marked.keyIds, ...users.keyIds, ...keys.usedSince(last)]),
    ];
    const files = new LogFiles({
      key,
      runtime,
      pathOf: (start) => store.rawLog.pathOf(start),
      fileBytes: mappedFileSizeCommitLog,
      onDamage: (offset, bytes) => !signal.aborted && store.rawLog.check(offset, bytes),
    });
    const manifest: Manifest = {
      mappedFileSizeCommitLog,
      timerPrecisionMs,
      takenBy: config.brokerIP1,
      role: role.isMaster ? 'master' : 'replica',
      servers: serversOf(config),
      tierFolder: isTiering(config) ? tierFolderOf(config) : undefined,
    };
    const origin = originOf(config);
    const transfer = store.compactedTransfer;
    const named = { bucket, origin, key, passwordKeyIds, files, manifest, transfer, onWritten };
    return upload({ ...named, owner }, marked.log, backups).catch((error: unknown) => {
      if (error instanceof BucketError) unfinished = marked;
      throw error;
    });
  };
}

type State = Pick<
  ScheduledBackups,
  'dueMs' | 'failure' | 'failures' | 'hidden' | 'known' | 'missingKey' | 'takenMs' | 'windows'
>;

function observeBackups(metrics: BrokerMeter, clock: Clock, backups: State): void {
  const secondsSince = (timeMs: number | undefined) =>
    timeMs === undefined
      ? []
      : [{ labels: {}, value: Math.max(0, clock.wallMs() - timeMs) / 1000 }];
  metrics.gantry_backup_age_seconds.observe(() => secondsSince(backups.takenMs));
  metrics.gantry_backup_overdue_seconds.observe(() => secondsSince(backups.dueMs));
  metrics.gantry_backup_failures_total.observe(() => [{ labels: {}, value: backups.failures }]);
}

/** Entries of the answer to `GET_BROKER_RUNTIME_INFO`. What is not known is left out. */
export function backupInfo({
  dueMs,
  failure,
  hidden,
  known,
  missingKey,
  windows,
}: State): Record<string, string> {
  const entries = Object.entries({
    backupDueTimestamp: Number.isFinite(dueMs) ? dueMs : undefined,
    backupFailure: failure ?? missingKey,
    backupVersionsProblem: hidden.problem,
    backupWindows: windows?.length,
    backupLastTimestamp: known?.last?.timeMs,
    backupLastBytes: known?.last?.addedBytes,
    backupFromTimestamp: windows?.at(-1)?.fromMs,
    backupGapTimestamp: windows?.at(-2)?.untilMs,
  });
  return Object.fromEntries(
    entries.flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  );
}
