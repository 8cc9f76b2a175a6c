# A cluster that follows its load: volumes grow before they are full, and an autoscaler adds and removes
# broker groups. It needs the metrics-server of Kubernetes: see docs/guides/autoscaling-brokers.md.
#
#   kubectl apply -n mq -f examples/autoscaling.yaml
apiVersion: gantrymq.io/v1
kind: RocketMQCluster
metadata:
  name: orders
spec:
  auth: { enabled: true }
  brokerSets:
    - name: main # It has no `groups`, because the autoscaler sets that number.
      replicas: 3
      storage:
        size: 20Gi
        autoGrow: { maxSize: 200Gi }
        retention: { whenScaled: Delete } # A group goes only after its messages are read.
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: orders-main
spec:
  scaleTargetRef: { apiVersion: gantrymq.io/v1, kind: BrokerSet, name: orders-main }
  minReplicas: 1 # These two numbers count broker groups.
  maxReplicas: 3
  metrics:
    - type: Resource
      resource:
        name: cpu
        # The average of the masters. A broker does most of its work on one core.
        target: { type: AverageValue, averageValue: 600m }
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 120 # Producers need some time to find a new group.
    scaleDown:
      stabilizationWindowSeconds: 3600 # Removing a group is slow, so wait for a lasting fall.
