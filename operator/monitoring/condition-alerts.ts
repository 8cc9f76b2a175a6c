/**
 * Alerts about the conditions of objects. They belong to the operator's rules, because a cluster that
 * needs a person may have no rules of its own.
 */
import type { AlertRule } from './rule.ts';

const CLUSTER = '{{ $labels.cluster_namespace }}/{{ $labels.cluster }}';

export const conditionAlerts: readonly AlertRule[] = [
  {
    alert: 'GantryClusterNeedsAction',
    severity: 'warning',
    expr: clustersWith('type=~"NeedsAction|Stalled", status="True"'),
    for: '15m',
    summary: `Cluster ${CLUSTER} needs a person.`,
    description:
      'An edit waits for an approval, or the operator cannot solve a problem. The cluster may be serving meanwhile.',
    action:
      'Read the conditions `NeedsAction` and `Stalled` in `kubectl describe rmq NAME -n NAMESPACE`. Their messages say what to do. See [edits that wait](../guides/editing.md) and [troubleshooting](../guides/kubernetes-troubles.md).',
  },
  {
    alert: 'GantryObjectNeedsAction',
    severity: 'warning',
    expr: shownByLeader('gantry_operator_object_needs_action', 'kind, object_namespace, name'),
    for: '15m',
    summary: '{{ $labels.kind }} {{ $labels.object_namespace }}/{{ $labels.name }} needs a person.',
    description:
      'It is stalled, or its edit waits for an approval. Components of a RocketMQCluster do not cause this alert.',
    action:
      'Read the conditions `Stalled` and `ChangeHeld` in `kubectl describe KIND.gantrymq.io NAME -n NAMESPACE`. Only 20 objects of a kind in a namespace get an alert; `gantry_operator_stalled_objects` counts all stalled ones.',
  },
  {
    alert: 'GantryMonitoringIncomplete',
    severity: 'warning',
    expr: clustersWith('type="MonitoringApplied", status="False"'),
    for: '15m',
    summary: `Cluster ${CLUSTER} is not monitored as its spec says.`,
    description: 'Its alerts may be missing, or one of their settings cannot be used.',
    action:
      'The condition `MonitoringApplied` in `kubectl describe rmq NAME -n NAMESPACE` names the setting or the object. See [changing alerts](../guides/alerts.md).',
  },
];

function clustersWith(matchers: string): string {
  const series = `gantry_operator_cluster_condition{${matchers}}`;
  return shownByLeader(series, 'cluster_namespace, cluster');
}

/** Looks back, and drops the pod and the reason, so that an alert lasts when the leader or reason changes. */
function shownByLeader(series: string, labels: string): string {
  return `max by (namespace, job, ${labels}) (max_over_time(${series}[3m]))`;
}
