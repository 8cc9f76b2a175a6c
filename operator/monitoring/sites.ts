/** The alerts and the dashboard row of a cluster with two sites. Both sites get all of them. */
import type { Dashboard } from './dashboard.ts';
import { type AlertRule, THRESHOLD } from './rule.ts';

const CLUSTER = 'namespace, gantry_cluster';
const GROUP = `${CLUSTER}, broker_group`;
const GUIDE = '../guides/second-site.md';

export const siteAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryStandbyBehind',
    severity: 'warning',
    // Fires unless the lag is known to be small, so it also fires if the lag is unknown.
    expr: `${groupsIn('.+', selector)} unless on (${GROUP}) gantry_standby_lag_seconds{${selector}} < ${THRESHOLD}`,
    for: '3m',
    threshold: { value: 60, unit: 'seconds', of: 'the age of the copy' },
    summary: 'The standby of {{ $labels.broker_group }} is not current.',
    description:
      'Its copy is too old, or it has none, or no elected broker. A disaster now would lose what it lacks.',
    action: `\`gantry admin site status\` at each site says why. If the other site does not answer, check its brokers and controllers, the network and the certificates. If the bytes behind fall, wait. If they grow, the link or \`site.bytesPerSecond\` is slower than the producers. If the primary is lost, see [After a disaster](${GUIDE}#after-a-disaster).`,
  },
  {
    alert: 'GantryPrimaryWaiting',
    severity: 'critical',
    expr: groupsIn('waiting', selector),
    for: '1m',
    summary: 'Broker group {{ $labels.broker_group }} waits for its other site.',
    description:
      'It takes no messages here. The primary has restarted and does not reach its standby, or a switchover is not finished.',
    action:
      '`gantry admin site status` says why. Bring back the other site or the link, or repeat the switchover. If you are sure that the other site was not promoted, `gantry admin site promote` lets this one go on.',
  },
  {
    alert: 'GantryTwoPrimaries',
    severity: 'critical',
    expr: groupsIn('conflict', selector),
    for: '1m',
    summary: 'Both sites take messages for {{ $labels.broker_group }}.',
    description: 'Neither copies the other, and consumers get the messages of only one.',
    action:
      'Both began as the primary. Keep producers away from one, let consumers read what it has, and create it again as a standby with empty volumes. Sites that do not reach each other cannot notice this: they raise [GantryStandbyBehind](#gantrystandbybehind).',
  },
];

/** Drops `series` at a standby site, so that only the primary site raises consumer alerts. */
export function unlessStandby(series: string, selector: string): string {
  const standby = `${groupsIn('standby', selector)} unless on (${CLUSTER}) ${groupsIn('primary', selector)}`;
  return `${series} unless on (${CLUSTER}) (${standby})`;
}

export function siteRow(selector: string): Dashboard['rows'][number] {
  const shape = { kind: 'lines', columns: 12 } as const;
  const lag = `max by (${GROUP}) (gantry_standby_lag_seconds{${selector}})`;
  const states = `sum by (${CLUSTER}, state) (gantry_site_state{${selector}, state!="replica"})`;
  return {
    title: 'Second site',
    panels: [
      {
        ...shape,
        title: 'Age of the standby',
        description: 'A disaster now may lose the messages of this time.',
        unit: 's',
        queries: [{ expr: lag, legend: '{{broker_group}}' }],
      },
      {
        ...shape,
        title: 'Role of this site',
        description: 'The number of broker groups in each state.',
        unit: 'short',
        queries: [{ expr: states, legend: '{{state}}' }],
      },
    ],
  };
}

function groupsIn(states: string, selector: string): string {
  return `max by (${GROUP}) (gantry_site_state{${selector}, state=~"${states}"})`;
}
