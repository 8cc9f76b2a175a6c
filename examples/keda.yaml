# Scales the Deployment `billing` by the lag of the consumer group of kubernetes.yaml. It needs KEDA,
# and a Prometheus with the PodMonitor and the rules of the cluster: see docs/guides/autoscaling.md.
#
#   kubectl apply -n mq -f examples/keda.yaml
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing
spec:
  scaleTargetRef:
    name: billing
  minReplicaCount: 1
  maxReplicaCount: 16 # The queues of the topic: 8 on each of 2 broker groups.
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        # `namespace` is that of the cluster. Messages that are tried again wait in %RETRY% topics.
        query: >-
          sum(gantry:consumer_lag_messages:sum{namespace="mq", gantry_cluster="orders",
          consumer_group="GID_billing", topic=~"order_events|%RETRY%.+"})
        threshold: "1000" # One consumer for this many waiting messages.
        ignoreNullValues: "false" # No data is an error, not a lag of zero.
