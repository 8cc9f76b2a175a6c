/** The options and the volumes that follow from the buckets of a BrokerSet. Pure. */

import type { BackupSpecs } from '../fields/backup.ts';
import { AUDIENCES, BUCKET_FIELDS, type BucketField, type S3Spec } from '../fields/bucket.ts';
import { DISK_HOURS } from '../fields/tiering.ts';
import type { BrokerSetSpec } from '../kinds/broker-set.ts';
import { requireBytes } from '../schema/quantity.ts';
import type { Properties } from './key-table.ts';

/** The startup time allowed for a restore, because a broker answers probes only after restoring. */
const RESTORE_SECONDS_MAX = 24 * 3600;

/** For each use of a bucket, the prefix of its option names and volume names. */
const USES = { backup: 'backup', restore: 'restore', tiering: 'tier' } as const;

type Use = (typeof USES)[BucketField];

export function withBuckets(spec: BrokerSetSpec): BrokerSetSpec {
  const { pod, probes, restore } = spec;
  const volumes = BUCKET_FIELDS.flatMap((field) => {
    const use = USES[field];
    const s3 = spec[field]?.s3;
    return s3 === undefined ? [] : [...secretVolumes(use, s3), ...tokenVolumes(use, s3)];
  });
  const mounts = volumes.map(({ name }) => ({ name, mountPath: folderOf(name), readOnly: true }));
  const { periodSeconds, failureThreshold: usual } = probes.startup;
  const failureThreshold = Math.max(usual, Math.ceil(RESTORE_SECONDS_MAX / periodSeconds));
  return {
    ...spec,
    pod: {
      ...pod,
      volumes: [...volumes, ...pod.volumes],
      volumeMounts: [...mounts, ...pod.volumeMounts],
    },
    ...(restore && { probes: { ...probes, startup: { ...probes.startup, failureThreshold } } }),
  };
}

/** The Secret volumes of a bucket. They are optional, so that brokers can run without the Secrets. */
function secretVolumes(use: Use, s3: S3Spec) {
  const secrets = given({ [`${use}-keys`]: s3.secretName, [`${use}-ca`]: s3.caSecretName });
  return Object.entries(secrets).map(([name, secretName]) => ({
    name,
    secret: { secretName, optional: true },
  }));
}

/** The volume with a service account token, which the kubelet renews. */
function tokenVolumes(use: Use, s3: S3Spec) {
  const kind = s3.webIdentity === undefined ? 'podIdentity' : 'webIdentity';
  const identity = s3[kind];
  if (identity === undefined) return [];
  const audience = identity.audience ?? AUDIENCES[kind];
  const serviceAccountToken = { audience, expirationSeconds: 3600, path: 'token' };
  return [{ name: `${use}-token`, projected: { sources: [{ serviceAccountToken }] } }];
}

function bucketProperties(use: Use, s3: S3Spec): Readonly<Record<string, Value>> {
  return {
    [`${use}Endpoint`]: s3.endpoint,
    [`${use}Bucket`]: s3.bucket,
    [`${use}Prefix`]: s3.prefix,
    [`${use}Region`]: s3.region,
    [`${use}VirtualHost`]: s3.addressing && s3.addressing === 'VirtualHost',
    [`${use}CredentialsPath`]: s3.secretName && folderOf(`${use}-keys`),
    [`${use}StsEndpoint`]: s3.webIdentity?.endpoint,
    [`${use}RoleArn`]: s3.webIdentity?.roleArn,
    [`${use}PodIdentityEndpoint`]: s3.podIdentity?.endpoint,
    [`${use}TokenPath`]: (s3.webIdentity ?? s3.podIdentity) && `${folderOf(`${use}-token`)}/token`,
    [`${use}TrustCertPath`]: s3.caSecretName && `${folderOf(`${use}-ca`)}/ca.crt`,
  };
}

function folderOf(volume: string): string {
  return `/etc/gantry-${volume}`;
}

type Value = string | number | boolean | undefined;

function given(values: Readonly<Record<string, Value>>): Properties {
  return Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, String(value)]],
    ),
  );
}

// The options that follow from `backup` and `restore` of a BrokerSet.

const RESTORE_KEY = /^restore[A-Z]/;

/** `id` keeps these backups apart from the backups of other clusters with the same name. */
export function backupProperties({ backup }: BackupSpecs, id: string): Properties {
  if (backup === undefined) return {};
  return given({
    ...bucketProperties('backup', backup.s3),
    backupId: id,
    backupSchedule: backup.schedule,
    backupRetentionDays: backup.retentionDays,
    backupPruning: backup.prune,
    backupSuspended: backup.suspend,
    backupRequestedAt: backup.requestedAt,
  });
}

/**
 * The restore options of group `index`. They apply until the group's first broker has started. `named` has
 * the indexes of the groups that are restored, or left out on purpose.
 */
export function restoreProperties(
  spec: BackupSpecs,
  index: number,
  named: readonly number[],
): Properties {
  const { restore } = spec;
  if (restore === undefined) return {};
  return given({
    ...bucketProperties('restore', restore.s3),
    restoreCluster: restore.cluster,
    restoreId: restore.id,
    restoreGroup: backedUpName(restore, index),
    restoreUntil: restore.until,
    restoreSetGroups: named.map((one) => backedUpName(restore, one)).join(';'),
  });
}

export function backedUpName(restore: NonNullable<BackupSpecs['restore']>, index: number): string {
  return `${restore.groupPrefix ?? restore.cluster}-${index}`;
}

export function isRestoring(properties: Properties): boolean {
  return properties['restoreEndpoint'] !== undefined;
}

/** Drops the restore options. A broker needs them only once, so their removal must not restart it. */
export function withoutRestore(properties: Properties): Properties {
  return Object.fromEntries(Object.entries(properties).filter(([key]) => !RESTORE_KEY.test(key)));
}

// The options that follow from `tiering` of a BrokerSet.

const EVERY_HOUR = Array.from({ length: 24 }, (_, hour) => hour).join(';');

export interface GroupTier {
  /** Keeps the group's objects apart from the objects of other groups with the same name. */
  readonly id: string;
  /** Whether the group's messages in the bucket are deleted, whatever the spec says. */
  readonly isDiscarded: boolean;
  /** Whether all brokers of the group run with tiering. Only then is local retention shortened. */
  readonly isRunning: boolean;
}

/** These properties override the ones from `brokerProperties`. */
export function tierProperties(spec: BrokerSetSpec, group: GroupTier): Properties {
  const { config, retentionHours, tiering } = spec;
  if (tiering === undefined) return {};
  const { cacheSize, discard, diskHours = DISK_HOURS, s3 } = tiering;
  const isOff = discard === true || group.isDiscarded;
  return given({
    ...bucketProperties('tier', s3),
    tierId: group.id,
    tierRetentionHours: isOff ? 0 : retentionHours,
    tierCacheBytes: cacheSize && Math.ceil(requireBytes(cacheSize)),
    fileReservedTime:
      group.isRunning && !isOff ? Math.min(diskHours, retentionHours) : retentionHours,
    deleteWhen: config['deleteWhen'] ?? EVERY_HOUR,
  });
}
