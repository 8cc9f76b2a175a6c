/**
 * Alerts, recording rules and dashboards for clusters and the operator: as tables, and in the
 * formats of Prometheus and Grafana.
 */
export { formatDashboard } from './dashboard.ts';
export { dashboardMap, podMonitor, prometheusRule, type RuleFacts } from './objects.ts';
export {
  ALERTS_PAGE,
  type AlertRule,
  alertsIn,
  formatGroups,
  LOCAL_RUNBOOK_URL,
  type RuleGroup,
} from './rule.ts';
export { relabelings } from './series.ts';
export { clusterRules, dashboards, operatorRules } from './tables.ts';
export { highestValueOf, unusedTunings } from './tuning.ts';
