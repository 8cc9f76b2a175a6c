/** Alerts about the scheduled backups of a cluster. Brokers without backups show no such series. */
import type { AlertRule } from './rule.ts';

export const backupAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryBackupOverdue',
    severity: 'warning',
    expr: `max by (namespace, gantry_cluster, node_id) (gantry_backup_overdue_seconds{${selector}}) > 1800`,
    for: '1m',
    summary: 'The last good backup of {{ $labels.node_id }} is too old.',
    description:
      'The next one has been due for more than half an hour. Newer messages cannot be restored, and the brokers keep them until their disks fill up.',
    action:
      'The condition `BackedUp` in `kubectl describe rocketmqcluster` says why backups fail: correct the Secret, the bucket or the network. Brokers try again every half minute. If nothing fails and `gantry_backup_written_bytes_total` grows, a large backup is still being copied. `gantry_backup_age_seconds` has the age of the last good one. See [backups](../guides/backup.md).',
  },
];
