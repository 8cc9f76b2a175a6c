# Made by `npm run generate`: see tools/charts.ts.
GantryClusterNeedsAction: {}
GantryObjectNeedsAction: {}
GantryOperatorDown: {}
GantryOperatorNotLeading: {}
GantryReconcileFailing:
  expr: >-
    sum by (namespace, job, name)
    (rate(gantry_operator_reconciles_total{result="error"}[10m]))

    / sum by (namespace, job, name)
    (rate(gantry_operator_reconciles_total[10m])) > $threshold / 100
  highest: 100
GantryReconcileStuck: {}
GantryCertificateExpiring:
  expr: min by (namespace, job, cluster_namespace, cluster)
    (gantry_operator_certificate_expiry_timestamp_seconds) - time() < $threshold
    * 86400
GantryBackupCheckFailed: {}
GantryOperatorBehind:
  expr: max by (namespace, job, name) (workqueue_depth{component="operator"}) >
    $threshold
GantryOperatorBlocked:
  expr: nodejs_eventloop_lag_p99_seconds{component="operator"} > $threshold / 1000
GantryOperatorBlind:
  expr: max by (namespace, job, resource) (gantry_operator_watch_silence_seconds)
    > $threshold
GantryOperatorForbidden: {}
