/**
 * Alerts about disks, and about messages that were removed unread. The thresholds follow the level at
 * which each broker refuses sends: 90 % by default, and more on a large disk.
 */
import { DISK_MARGINS, REMOVAL_SHOWN_MS, USUAL_REFUSE_RATIO } from '../../admin/mod.ts';
import { type AlertRule, type RecordingRule, THRESHOLD } from './rule.ts';
import { withoutSlaves } from './series.ts';

const POD = 'namespace, gantry_cluster, component, pod';
const FORECAST_HOURS = 12;

export function diskRecordings(selector: string): RecordingRule[] {
  const used = `gantry:disk_used:ratio{${selector}}`;
  return [
    {
      record: 'gantry:disk_used:ratio',
      expr: `max by (${POD}) (1 - gantry_disk_free_bytes{${selector}} / gantry_disk_total_bytes{${selector}})`,
    },
    {
      record: 'gantry:disk_refuse:ratio',
      expr: `max by (${POD}) (gantry_disk_refuse_ratio{${selector}}) or 0 * ${used} + ${USUAL_REFUSE_RATIO}`,
    },
  ];
}

export function diskAlerts(selector: string): AlertRule[] {
  return [
    ...spaceAlerts(selector),
    forecastAlert(selector),
    ...removalAlerts(selector),
    ...writingAlerts(selector),
  ];
}

const spaceAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryDiskBlocked',
    severity: 'warning',
    expr: withoutSlaves(`(${blockerOfFillingDisk(selector)})`, selector),
    for: '10m',
    summary: '{{ $labels.pod }} will refuse sends: its disk fills, and old messages must stay.',
    description: `The disk is nearly full, or will be within ${FORECAST_HOURS} hours. The labels \`holder\`, \`consumer_group\` and \`topic\` say who keeps the oldest messages.`,
    action:
      '`gantry admin doctor` names who keeps the oldest messages. For a group, start its consumers, or remove it with `gantry admin group delete NAME` if nobody needs it. Otherwise raise `storage.size`, or lower `retentionHours`.',
  },
  {
    alert: 'GantryDiskFilling',
    severity: 'warning',
    expr: nearRefusal(selector, `${THRESHOLD} / 100`),
    for: '10m',
    threshold: {
      value: DISK_MARGINS.filling * 100,
      unit: 'percent',
      of: 'the part of the disk that is left until sends are refused',
    },
    summary: 'The disk of {{ $labels.pod }} is {{ $value | humanizePercentage }} full.',
    description:
      'A broker frees only what all groups have read. If that is not enough, it refuses sends. Raise `storage.size` or lower `retentionHours`.',
    action:
      'Raise `storage.size` of the broker set, if its storage class lets volumes grow, or lower `retentionHours`. With `tiering`, lower `tiering.diskHours` instead, and see whether [GantryTierUploadOverdue](#gantrytieruploadoverdue) fires too.',
  },
  {
    alert: 'GantryDiskAlmostFull',
    severity: 'critical',
    expr: nearRefusal(selector, `${THRESHOLD} / 100`),
    for: '2m',
    threshold: {
      value: DISK_MARGINS.almostFull * 100,
      unit: 'percent',
      of: 'the part of the disk that is left until sends are refused',
    },
    summary: 'The disk of {{ $labels.pod }} is {{ $value | humanizePercentage }} full.',
    description: 'The broker will soon refuse sends. Raise `storage.size` now.',
    action:
      'Raise `storage.size` now, or follow [GantryDiskBlocked](#gantrydiskblocked). A lower `retentionHours`, or with `tiering` a lower `diskHours`, takes effect within ten seconds. It also removes older messages that are unread.',
  },
  {
    alert: 'GantryDiskFull',
    severity: 'critical',
    expr: nearRefusal(selector, 0),
    for: '0m',
    summary:
      'The disk of {{ $labels.pod }} is {{ $value | humanizePercentage }} full: too full for sends.',
    description:
      'A master refuses sends, and a replica stops copying when its reserve is used. Raise `storage.size` now.',
    action:
      'As for [GantryDiskAlmostFull](#gantrydiskalmostfull). Consumers still get their messages (with POP or gRPC, while the reserve lasts), and producers send to the other groups.',
  },
];

/** A burst on an empty disk would give a short time too, so the disk must be half full. */
const forecastAlert = (selector: string): AlertRule => ({
  alert: 'GantryDiskFullSoon',
  severity: 'critical',
  expr: `max by (${POD}) (gantry_disk_full_in_seconds{${selector}}) < ${THRESHOLD} * 3600 and gantry:disk_used:ratio{${selector}} > 0.5`,
  for: '10m',
  threshold: { value: 6, unit: 'hours', of: 'the time until sends are refused' },
  summary: '{{ $labels.pod }} will refuse sends in {{ $value | humanizeDuration }}.',
  description:
    'Its disk fills with messages that must stay, and the retention will not free it in time.',
  action:
    'Raise `storage.size`, or [let volumes grow by themselves](../guides/disk-space.md). With `storage.autoGrow`, the conditions `VolumesCanGrow` and `VolumesReady` say why they have not. If [GantryConsumerLag](#gantryconsumerlag) fires too, let that group catch up.',
});

const removalAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryMessagesRemoved',
    severity: 'critical',
    expr: `time() - max by (namespace, gantry_cluster, consumer_group, topic, cause) (gantry_removed_unread_timestamp_seconds{${selector}}) < ${REMOVAL_SHOWN_MS / 1000}`,
    for: '0m',
    summary: '{{ $labels.consumer_group }} has lost messages of {{ $labels.topic }}.',
    description:
      'They were removed while the group waited for them. The cause is `{{ $labels.cause }}`. This alert ends a day after the last removal.',
    action:
      '`gantry admin doctor` says how many were removed, and why. Send them again from their source. If nobody needs the group, remove it with `gantry admin group delete NAME`.',
  },
  {
    alert: 'GantryRetentionShortened',
    severity: 'warning',
    expr: withoutSlaves(
      `sum by (namespace, gantry_cluster, pod) (increase(gantry_store_early_removals_total{${selector}}[1h])) > 0`,
      selector,
    ),
    for: '0m',
    summary: '{{ $labels.pod }} removes messages before their retention ends.',
    description:
      'Its disk is too small for the retention. A new group, or one that is reset, finds less history than you expect.',
    action: 'Raise `storage.size`, or lower `retentionHours` to what the disk holds.',
  },
];

const writingAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryCleaningFails',
    severity: 'warning',
    expr: `sum by (namespace, gantry_cluster, pod) (increase(gantry_store_clean_failures_total{${selector}}[15m])) > 0`,
    for: '5m',
    summary: '{{ $labels.pod }} cannot remove messages that have expired.',
    description:
      'Its disk refuses it, so it will fill up. The log of the pod has the file and the error.',
    action:
      'The log of the pod has the file and the error of the disk. A volume that has become read-only has to be repaired or replaced; with several brokers in a group, delete the claim and the pod, and the new one copies everything.',
  },
  {
    alert: 'GantryFlushBehind',
    severity: 'warning',
    expr: `rocketmq_storage_flush_behind_bytes{${selector}} > ${THRESHOLD} * 1024 * 1024`,
    for: '5m',
    threshold: { value: 256, unit: 'MiB', of: 'the data that is not on the disk' },
    summary: '{{ $value | humanize1024 }}B of {{ $labels.pod }} are not on its disk.',
    description: 'A power cut would lose them: the disk is slower than the producers.',
    action:
      'Compare the throughput of the volume with that of the producers, and choose a faster storage class or more groups. Where no acknowledged message may be lost, set `flushDiskType: SYNC_FLUSH`: then producers wait for the disk.',
  },
];

function nearRefusal(selector: string, margin: number | string): string {
  const level = `gantry:disk_refuse:ratio{${selector}}${margin === 0 ? '' : ` - ${margin}`}`;
  return `gantry:disk_used:ratio{${selector}} > ${level}`;
}

/**
 * Somebody usually keeps the oldest file, also on an empty disk. So the blocker counts only if the disk
 * is near the refusal, or is half full and will get there soon.
 */
function blockerOfFillingDisk(selector: string): string {
  const used = `gantry:disk_used:ratio{${selector}}`;
  const forecast = `predict_linear(${used}[1h], ${FORECAST_HOURS * 3600})`;
  const isSoon = `${used} > 0.5 and ${forecast} > gantry:disk_refuse:ratio{${selector}}`;
  const isFilling = `(${nearRefusal(selector, DISK_MARGINS.filling)}) or (${isSoon})`;
  return `gantry_retention_blocked{${selector}} and on (${POD}) (${isFilling})`;
}
