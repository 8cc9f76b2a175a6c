/** The options that follow from `backup` and `restore` of a BrokerSet. Pure. */
import type { BackupSpecs } from '../fields/backup.ts';
import { bucketProperties, given } from './buckets.ts';
import type { Properties } from './key-table.ts';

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
