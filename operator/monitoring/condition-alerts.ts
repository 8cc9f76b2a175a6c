/**
 * Alerts about the conditions of objects. They belong to the operator's rules, because a cluster that
 * needs a person may have no rules of its own.
 */
import type { AlertRule } from './rule.ts';

export const conditionAlerts: readonly AlertRule[] = [
  {
    alert: 'GantryClusterNeedsAction',
    severity: 'warning',
    expr: shownByLeader(
      'gantry_operator_cluster_condition{type="NeedsAction", status="True"}',
      'cluster_namespace, cluster',
    ),
    for: '15m',
    summary: 'Cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }} needs a person.',
    description:
      'An edit waits for an approval, or the operator cannot solve a problem. The cluster may be serving meanwhile.',
    action:
      'The condition `NeedsAction` in `kubectl describe rmq NAME -n NAMESPACE` says what to do. See [edits that wait](../guides/editing.md) and [troubleshooting](../guides/kubernetes-troubles.md).',
  },
  {
    alert: 'GantryObjectNeedsAction',
    severity: 'warning',
    expr: shownByLeader('gantry_operator_object_needs_action', 'kind, object_namespace, name'),
    for: '15m',
    summary: '{{ $labels.kind }} {{ $labels.object_namespace }}/{{ $labels.name }} needs a person.',
    description:
      'It is stalled, its edit waits for an approval, or it has another problem that the operator cannot solve. Components of a RocketMQCluster do not cause this alert.',
    action:
      'Read the conditions in `kubectl describe KIND.gantrymq.io NAME -n NAMESPACE`. Only 20 objects of a kind in a namespace get an alert; `gantry_operator_stalled_objects` counts all stalled ones.',
  },
];

/** Looks back, and drops the pod and the reason, so that an alert lasts when the leader or reason changes. */
function shownByLeader(series: string, labels: string): string {
  return `max by (namespace, job, ${labels}) (max_over_time(${series}[3m]))`;
}
