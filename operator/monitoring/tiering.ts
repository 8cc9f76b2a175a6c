/** The alerts and the dashboard row of tiered storage. */
import type { Dashboard, Panel } from './dashboard.ts';
import { type AlertRule, THRESHOLD } from './rule.ts';
import { withoutSlaves } from './series.ts';

const GUIDE = '../guides/tiered-storage.md#when-the-bucket-fails';
const POD = 'namespace, gantry_cluster, pod';

export const tieringAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryTierUploadOverdue',
    severity: 'warning',
    expr: withoutSlaves(`gantry_tier_overdue_seconds{${selector}} > ${THRESHOLD}`, selector),
    for: '1m',
    threshold: { value: 900, unit: 'seconds', of: 'the time that a file waits for its upload' },
    summary: '{{ $labels.pod }} is behind with its uploads to tiered storage.',
    description:
      'A file of its log has waited for {{ $value | humanizeDuration }}. The brokers keep what is not uploaded, and refuse messages when their disks are full.',
    action: `The condition \`Tiered\` in \`kubectl describe brokerset\` says why uploads fail: correct the Secret, the bucket or the network. If nothing fails and \`gantry_tier_waiting_bytes\` falls, the master is catching up, as after \`tiering\` was added. If it grows, the bucket is slower than the producers: add a group. Raise \`storage.size\` to gain time. See [tiered storage](${GUIDE}).`,
  },
  {
    alert: 'GantryTierFailing',
    severity: 'warning',
    expr: `sum by (${POD}) (increase(gantry_tier_failures_total{${selector}}[5m])) > 0`,
    for: '10m',
    summary: '{{ $labels.pod }} keeps failing to upload, read or remove tiered messages.',
    description:
      'Consumers of old messages may be waiting, or expired objects stay in the bucket. No message is skipped.',
    action: `The log of the pod has the reason under \`Tiered storage fails\`, and \`gantry admin doctor\` shows it too. If it names another cluster or log, give the later cluster a \`tierId\` of its own. Otherwise check the rights to get, put, list and delete, and that no lifecycle rule removes or archives objects. Bring back a missing object from a version or replica of the bucket. See [tiered storage](${GUIDE}).`,
  },
];

export function tieringRow(selector: string): Dashboard['rows'][number] {
  const ofMasters = (metric: string) => ({
    expr: withoutSlaves(`${metric}{${selector}}`, selector),
    legend: '{{pod}}',
  });
  const rateBy = (label: string, metric: string) => ({
    expr: `sum by (${label}) (rate(${metric}{${selector}}[5m]))`,
    legend: `{{${label}}}`,
  });
  const failures = `sum(rate(gantry_tier_failures_total{${selector}}[5m]))`;
  return {
    title: 'Tiered storage',
    panels: [
      lines('In the bucket', 'bytes', [ofMasters('gantry_tier_stored_bytes')]),
      lines('Not uploaded yet', 'bytes', [ofMasters('gantry_tier_waiting_bytes')]),
      {
        ...lines('Oldest message that is not uploaded', 's', [
          ofMasters('gantry_tier_waiting_age_seconds'),
        ]),
        description: 'Only full files of the log are uploaded, so it is old on a quiet broker.',
      },
      lines('Requests to the bucket', 'short', [
        rateBy('operation', 'gantry_tier_requests_total'),
        { expr: failures, legend: 'failures' },
      ]),
      lines('Bytes to and from the bucket', 'Bps', [
        rateBy('operation', 'gantry_tier_transferred_bytes_total'),
      ]),
      lines('Cache of tiered messages', 'short', [
        rateBy('result', 'gantry_tier_cache_lookups_total'),
      ]),
    ],
  };
}

function lines(title: string, unit: Panel['unit'], queries: Panel['queries']): Panel {
  return { title, kind: 'lines', unit, columns: 8, queries };
}
