/** All groups of rules and all dashboards, for clusters and for the operator. */
import { clusterAlerts } from './cluster-alerts.ts';
import { clusterDashboard } from './cluster-dashboard.ts';
import type { Dashboard } from './dashboard.ts';
import { operatorAlerts } from './operator-alerts.ts';
import { operatorDashboard } from './operator-dashboard.ts';
import { recordingRules } from './recording-rules.ts';
import type { RuleGroup } from './rule.ts';
import { type MonitoredCluster, seriesOf } from './target-labels.ts';

/** Names of groups need to be unique only within a rule file, and each cluster has its own. */
export function clusterRules(cluster: MonitoredCluster): RuleGroup[] {
  const selector = seriesOf(cluster);
  return [
    { name: 'gantry-recorded', rules: recordingRules(selector) },
    { name: 'gantry-cluster', rules: clusterAlerts(selector) },
  ];
}

export const operatorRules: readonly RuleGroup[] = [
  { name: 'gantry-operator', rules: operatorAlerts },
];

export const dashboards: readonly Dashboard[] = [clusterDashboard, operatorDashboard];
