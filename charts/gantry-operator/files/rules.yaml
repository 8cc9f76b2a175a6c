# Made by `npm run generate`: see tools/charts.ts.
groups:
  - name: gantry-operator
    rules:
      - alert: GantryClusterNeedsAction
        expr: max by (namespace, job, cluster_namespace, cluster)
          (max_over_time(gantry_operator_cluster_condition{type="NeedsAction",
          status="True"}[3m]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }} needs a
            person.
          description: An edit waits for an approval, or the operator cannot solve a
            problem. The cluster may be serving meanwhile.
          runbook: docs/reference/alerts.md#gantryclusterneedsaction
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryclusterneedsaction
      - alert: GantryObjectNeedsAction
        expr: max by (namespace, job, kind, object_namespace, name)
          (max_over_time(gantry_operator_object_needs_action[3m]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.object_namespace }}/{{ $labels.name }}
            needs a person."
          description: It is stalled, its edit waits for an approval, or it has another
            problem that the operator cannot solve. Components of a
            RocketMQCluster do not cause this alert.
          runbook: docs/reference/alerts.md#gantryobjectneedsaction
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryobjectneedsaction
      - alert: GantryOperatorDown
        expr: sum by (namespace, job) (up{component="operator"}) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No operator answers in {{ $labels.namespace }}.
          description: Clusters serve on; nothing is repaired and no change is carried
            out. Look at its Deployment.
          runbook: docs/reference/alerts.md#gantryoperatordown
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryoperatordown
      - alert: GantryOperatorNotLeading
        expr: max by (namespace, job) (gantry_operator_leading) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No operator leads in {{ $labels.namespace }}.
          description: "They run and wait for the lease: somebody else holds it, or they
            may not write it. Their log says which."
          runbook: docs/reference/alerts.md#gantryoperatornotleading
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryoperatornotleading
      - alert: GantryReconcileFailing
        expr: >-
          sum by (namespace, job, name)
          (rate(gantry_operator_reconciles_total{result="error"}[10m]))

          / sum by (namespace, job, name)
          (rate(gantry_operator_reconciles_total[10m])) > 20 / 100
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the reconciles of {{ $labels.name
            }} fail."
          description: Each is retried with growing delays. The events of the objects and
            the log of the operator say why.
          runbook: docs/reference/alerts.md#gantryreconcilefailing
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryreconcilefailing
      - alert: GantryReconcileStuck
        expr: max by (namespace, job, name)
          (workqueue_longest_running_processor_seconds{component="operator"}) >
          180
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A reconcile of {{ $labels.name }} does not end.
          description: Its deadline is two minutes. The log has the object; a restart is
            harmless.
          runbook: docs/reference/alerts.md#gantryreconcilestuck
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryreconcilestuck
      - alert: GantryCertificateExpiring
        expr: min by (namespace, job, cluster_namespace, cluster)
          (gantry_operator_certificate_expiry_timestamp_seconds) - time() < 14 *
          86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The certificate of cluster {{ $labels.cluster_namespace }}/{{
            $labels.cluster }} expires in {{ $value | humanizeDuration }}.
          description: After that time its servers cannot call each other, and clients
            that verify them cannot connect.
          runbook: docs/reference/alerts.md#gantrycertificateexpiring
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantrycertificateexpiring
      - alert: GantryBackupCheckFailed
        expr: max by (namespace, job, cluster_namespace, cluster, group, result)
          (gantry_operator_backup_check_timestamp_seconds{result!="Passed"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The backup of {{ $labels.cluster_namespace }}/{{ $labels.group }} has
            not passed its check: {{ $labels.result }}."
          description: With `Damaged`, the newest backup of the group cannot be restored.
            With `NotRun`, nobody knows whether it can.
          runbook: docs/reference/alerts.md#gantrybackupcheckfailed
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantrybackupcheckfailed
      - alert: GantryOperatorBehind
        expr: max by (namespace, job, name) (workqueue_depth{component="operator"}) > 50
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} objects of {{ $labels.name }} wait for the operator."
          description: "It does more than it can: raise `concurrency` and its processor,
            or split it."
          runbook: docs/reference/alerts.md#gantryoperatorbehind
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryoperatorbehind
      - alert: GantryOperatorBlocked
        expr: nodejs_eventloop_lag_p99_seconds{component="operator"} > 500 / 1000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} stalls for {{ $value | humanizeDuration }}."
          description: "It lacks processor or memory: raise the requests and limits of
            `resources`."
          runbook: docs/reference/alerts.md#gantryoperatorblocked
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryoperatorblocked
      - alert: GantryOperatorBlind
        expr: max by (namespace, job, resource) (gantry_operator_watch_silence_seconds)
          > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The operator has heard nothing of {{ $labels.resource }} for too long.
          description: "It lists them every five minutes at least: the API server does not
            answer it."
          runbook: docs/reference/alerts.md#gantryoperatorblind
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryoperatorblind
      - alert: GantryOperatorForbidden
        expr: sum by (namespace, job, method)
          (rate(gantry_operator_api_request_duration_seconds_count{method!="GET",
          code=~"401|403"}[10m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The API server refuses {{ $labels.method }} requests of the operator.
          description: "It lacks a right: compare its Roles with those of this version’s
            chart. Its log names the resource."
          runbook: docs/reference/alerts.md#gantryoperatorforbidden
          runbook_url: http://127.0.0.1:4173/docs/reference/alerts.html#gantryoperatorforbidden
