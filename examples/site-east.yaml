# The primary of a cluster with two sites; site-west.yaml is its standby. On one machine:
#
#   bin/gantry up -f examples/site-east.yaml
#   bin/gantry up -f examples/site-west.yaml --nameserver 127.0.0.1:9877
#   bin/gantry admin site switchover --name orders-west
apiVersion: gantrymq.io/v1
kind: RocketMQCluster
metadata:
  name: orders # The same at both sites.
  namespace: east
spec:
  site:
    name: east
    primary: east
    other:
      name: west
      namespace: west
    secretName: orders-sites # `gantry up` generates both Secrets.
  tls:
    mode: Enforcing
  auth:
    enabled: true
    adminSecretName: orders-administrator
  nameServer:
    replicas: 1
  controller:
    replicas: 1
  brokerSets:
    - name: main
  proxy:
    replicas: 1
  dashboard: {}
