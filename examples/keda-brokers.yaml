# Scales the broker groups of autoscaling.yaml by the messages that they get, instead of the autoscaler
# in that file. It needs KEDA, and a Prometheus with the PodMonitor and the rules of the cluster: see
# docs/guides/autoscaling-brokers.md.
#
#   kubectl apply -n mq -f examples/keda-brokers.yaml
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders-main
spec:
  scaleTargetRef: { apiVersion: gantrymq.io/v1, kind: BrokerSet, name: orders-main }
  minReplicaCount: 1
  maxReplicaCount: 3
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown: { stabilizationWindowSeconds: 3600 }
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        query: gantry:set_messages_in:rate2m{namespace="mq", broker_set="orders-main"}
        threshold: "10000" # One group for this many messages a second.
        ignoreNullValues: "false" # No data is an error, not a load of zero.
