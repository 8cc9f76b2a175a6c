/** The metrics of backups. */
import { counter, gauge } from '../../../runtime/metrics/mod.ts';

export const backupMetrics = {
  gantry_backup_age_seconds: gauge('Age of the last good backup of the group, if it has one.'),
  gantry_backup_overdue_seconds: gauge('For how long the next backup of the group has been due.'),
  gantry_backup_failures_total: counter('Failed attempts to read the bucket or to take a backup.'),
  gantry_backup_written_bytes_total: counter('Bytes of the log that were copied to the bucket.'),
};
