# The spec of one RocketMQCluster. Any of its fields may stand here, as values.schema.json and
# `kubectl explain rocketmqcluster.spec` list them; what is left out has its default there.

# Name of the cluster, also as its clients see it; the release's name when empty.
name: ""
# Labels and annotations of the RocketMQCluster.
labels: {}
annotations: {}

nameServer:
  replicas: 2

# A list: setting one of its entries sets all of them.
brokerSets:
  - name: broker
    # How many broker groups; each takes a part of the queues of each topic. Left out it is one, and
    # `kubectl scale` may change it; what is said here the operator writes back.
    # groups: 1
    # One copy of each message: losing the volume loses the messages. With `replicas: 3` and
    # `durability: Quorum` nothing is lost, and three controllers are added, which elect masters.
    replicas: 1
    durability: Async
    storage:
      size: 20Gi

# Proxies, for gRPC clients and for clients outside of Kubernetes. There is no authentication.
# proxy:
#   replicas: 2
#   listeners:
#     grpc:
#       service: { type: LoadBalancer }
