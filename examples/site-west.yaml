# The standby of site-east.yaml, which has the commands.
apiVersion: gantrymq.io/v1
kind: RocketMQCluster
metadata:
  name: orders # The same at both sites.
  namespace: west
spec:
  site:
    name: west
    primary: east
    other:
      name: east
      namespace: east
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
