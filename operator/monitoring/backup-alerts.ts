/** Alerts about the scheduled backups of a cluster, and about its keys. */
import { type AlertRule, THRESHOLD } from './rule.ts';

export const backupAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryBackupOverdue',
    severity: 'warning',
    expr: `max by (namespace, gantry_cluster, node_id) (gantry_backup_overdue_seconds{${selector}}) > ${THRESHOLD}`,
    for: '1m',
    threshold: { value: 1800, unit: 'seconds', of: 'the time since a backup was due' },
    summary: 'The last good backup of {{ $labels.node_id }} is too old.',
    description:
      'The next one is overdue. Newer messages cannot be restored, and the brokers keep them until their disks fill up.',
    action:
      'The condition `BackedUp` in `kubectl describe rocketmqcluster` says why backups fail: correct the Secret, the bucket or the network. If the folder belongs to another cluster, choose another prefix. Brokers try again every half minute. If nothing fails and `gantry_backup_written_bytes_total` grows, a large backup is still being copied. `gantry_backup_age_seconds` has the age of the last good one. See [backups](../guides/backup.md).',
  },
  {
    alert: 'GantryEncryptionKeyMissing',
    severity: 'warning',
    expr: `max by (namespace, gantry_cluster, pod, data) (gantry_encryption_key_missing{${selector}}) > 0`,
    for: '5m',
    summary: '{{ $labels.pod }} lacks an encryption key for {{ $labels.data }}.',
    description:
      'It refuses the passwords that need the key, or cannot restore some backups or read some tiered messages.',
    action:
      'The log of the broker names the key. Add it to the Secret of `encryption`, or give it up with the line `lost ID`. See [a missing key](../guides/encryption.md#a-missing-or-wrong-key).',
  },
];
