/** All groups of rules and all dashboards, for clusters and for the operator. */
import { backupAlerts, clusterAlerts } from './cluster-alerts.ts';
import { clusterDashboard } from './cluster-dashboard.ts';
import type { Dashboard } from './dashboard.ts';
import { conditionAlerts, operatorAlerts } from './operator-alerts.ts';
import { operatorDashboard } from './operator-dashboard.ts';
import { recordingRules } from './recording-rules.ts';
import { replicationRules, type WantedGroups } from './replication.ts';
import type { RuleGroup } from './rule.ts';
import { type MonitoredCluster, seriesOf } from './series.ts';
import { tenantAlerts } from './tenants.ts';
import { tieringAlerts } from './tiering.ts';

const ANY_GROUPS: readonly WantedGroups[] = [{ names: '.+' }];

/** The rule groups of one cluster. Their names need not be unique across clusters. */
export function clusterRules(
  cluster: MonitoredCluster,
  wanted = ANY_GROUPS,
  histories: readonly string[] = [],
): RuleGroup[] {
  const selector = seriesOf(cluster);
  // Groups that only serve old messages are read-only, and have fewer brokers than the spec says.
  const closed = histories.length === 0 ? undefined : histories.join('|');
  const all = closed === undefined ? wanted : [{ names: closed }, ...wanted];
  return [
    {
      name: 'gantry-recorded',
      rules: [...recordingRules(selector), ...replicationRules(selector, all)],
    },
    { name: 'gantry-cluster', rules: clusterAlerts(selector, closed) },
    { name: 'gantry-backups', rules: backupAlerts(selector) },
    { name: 'gantry-tiering', rules: tieringAlerts(selector) },
    { name: 'gantry-tenants', rules: tenantAlerts(selector) },
  ];
}

export const operatorRules: readonly RuleGroup[] = [
  { name: 'gantry-operator', rules: [...conditionAlerts, ...operatorAlerts] },
];

export const dashboards: readonly Dashboard[] = [clusterDashboard, operatorDashboard];
