/**
 * Alerts about the operator. None is critical, because clusters keep serving while the operator is
 * down. During that time, clusters are not repaired, changed or created.
 */
import { type AlertRule, THRESHOLD } from './rule.ts';

// Alerts about the conditions of objects. They belong to the operator's rules, because a cluster that
// needs a person may have no rules of its own.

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

export const operatorAlerts: readonly AlertRule[] = [
  {
    alert: 'GantryOperatorDown',
    severity: 'warning',
    expr: 'sum by (namespace, job) (up{component="operator"}) == 0',
    for: '5m',
    summary: 'No operator answers in {{ $labels.namespace }}.',
    description:
      'Clusters serve on; nothing is repaired and no change is carried out. Look at its Deployment.',
    action:
      '`kubectl describe deployment` and the log of the pod say why. Until it is back, do not delete pods or nodes of clusters.',
  },
  {
    alert: 'GantryOperatorNotLeading',
    severity: 'warning',
    expr: 'max by (namespace, job) (gantry_operator_leading) == 0',
    for: '5m',
    summary: 'No operator leads in {{ $labels.namespace }}.',
    description:
      'They run and wait for the lease: somebody else holds it, or they may not write it. Their log says which.',
    action:
      '`kubectl get lease` shows who holds the lease. A holder that is gone loses it after 15 seconds; an operator that may not write it says so in its log: compare its Role with that of the chart.',
  },
  {
    alert: 'GantryReconcileFailing',
    severity: 'warning',
    expr: [
      'sum by (namespace, job, name) (rate(gantry_operator_reconciles_total{result="error"}[10m]))',
      `/ sum by (namespace, job, name) (rate(gantry_operator_reconciles_total[10m])) > ${THRESHOLD} / 100`,
    ].join('\n'),
    for: '15m',
    threshold: { value: 20, unit: 'percent', of: 'the reconciles that fail' },
    summary: '{{ $value | humanizePercentage }} of the reconciles of {{ $labels.name }} fail.',
    description:
      'Each is retried with growing delays. The events of the objects and the log of the operator say why.',
    action:
      '`kubectl get events` and the log of the operator name the object and the error. Errors of the API server end when it recovers. Any other lasting error is a bug: `kubectl gantry report` collects what a maintainer needs.',
  },
  {
    alert: 'GantryReconcileStuck',
    severity: 'warning',
    expr: 'max by (namespace, job, name) (workqueue_longest_running_processor_seconds{component="operator"}) > 180',
    // Keep `for` short: a stuck process is restarted after five minutes, which resets the series.
    for: '1m',
    summary: 'A reconcile of {{ $labels.name }} does not end.',
    description: 'Its deadline is two minutes. The log has the object; a restart is harmless.',
    action: 'The log has the object. Restart the operator: it goes on where it was.',
  },
  {
    alert: 'GantryCertificateExpiring',
    severity: 'warning',
    expr: `min by (namespace, job, cluster_namespace, cluster) (gantry_operator_certificate_expiry_timestamp_seconds) - time() < ${THRESHOLD} * 86400`,
    for: '15m',
    threshold: { value: 14, unit: 'days', of: 'the time until it expires' },
    summary:
      'The certificate of cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }} expires in {{ $value | humanizeDuration }}.',
    description:
      'After that time its servers cannot call each other, and clients that verify them cannot connect.',
    action:
      '`kubectl describe rmq` says why no new certificate is in use. Renew the Secret that `tls.issuer` names, or look at the Certificate of cert-manager. A paused cluster gets no new certificate.',
  },
  {
    alert: 'GantryBackupCheckFailed',
    severity: 'warning',
    expr: 'max by (namespace, job, cluster_namespace, cluster, group, result) (gantry_operator_backup_check_timestamp_seconds{result!="Passed"}) > 0',
    // A check that could not run is repeated once before the alert fires.
    for: '30m',
    summary:
      'The backup of {{ $labels.cluster_namespace }}/{{ $labels.group }} has not passed its check: {{ $labels.result }}.',
    description:
      'With `Damaged`, the newest backup of the group cannot be restored. With `NotRun`, nobody knows whether it can.',
    action:
      'The condition `BackupChecked` in `kubectl describe rmq` names the damaged object, or says why the check could not run. See [check the backups](../guides/backup.md#check-them).',
  },
  {
    alert: 'GantryOperatorBehind',
    severity: 'warning',
    expr: `max by (namespace, job, name) (workqueue_depth{component="operator"}) > ${THRESHOLD}`,
    for: '15m',
    threshold: { value: 50, unit: 'count', of: 'waiting objects of one kind' },
    summary: '{{ $value }} objects of {{ $labels.name }} wait for the operator.',
    description: 'It does more than it can: raise `concurrency` and its processor, or split it.',
    action:
      'Raise `concurrency` and the processor of the operator, or give it fewer namespaces and start another one for the rest.',
  },
  {
    alert: 'GantryOperatorBlocked',
    severity: 'warning',
    expr: `nodejs_eventloop_lag_p99_seconds{component="operator"} > ${THRESHOLD} / 1000`,
    for: '10m',
    threshold: { value: 500, unit: 'milliseconds', of: 'the delay of the event loop' },
    summary: '{{ $labels.pod }} stalls for {{ $value | humanizeDuration }}.',
    description: 'It lacks processor or memory: raise the requests and limits of `resources`.',
    action: 'Raise the requests and limits of `resources` in the values of its chart.',
  },
  {
    alert: 'GantryOperatorBlind',
    severity: 'warning',
    expr: `max by (namespace, job, resource) (gantry_operator_watch_silence_seconds) > ${THRESHOLD}`,
    for: '5m',
    threshold: { value: 600, unit: 'seconds', of: 'the silence of the API server' },
    summary: 'The operator has heard nothing of {{ $labels.resource }} for too long.',
    description: 'It lists them every five minutes at least: the API server does not answer it.',
    action:
      'Look at the API server, and at network policies between the two. A restart of the operator opens new connections.',
  },
  {
    // Ignore reads, because namespaced Roles refuse some by design. Watches have their own alert.
    alert: 'GantryOperatorForbidden',
    severity: 'warning',
    expr: 'sum by (namespace, job, method) (rate(gantry_operator_api_request_duration_seconds_count{method!="GET", code=~"401|403"}[10m])) > 0',
    for: '15m',
    summary: 'The API server refuses {{ $labels.method }} requests of the operator.',
    description:
      'It lacks a right: compare its Roles with those of this version’s chart. Its log names the resource.',
    action:
      'Upgrade the chart together with the operator: its Roles belong to one version. The log names the resource and the verb.',
  },
];
