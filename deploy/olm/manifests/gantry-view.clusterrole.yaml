# Made by `npm run generate`: see tools/charts/olm.ts.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gantry-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups:
      - gantrymq.io
    resources:
      - brokersets
      - consumergroups
      - controllers
      - nameservers
      - proxies
      - rocketmqclusters
      - tenants
      - topics
      - users
      - brokersets/scale
      - nameservers/scale
      - proxies/scale
    verbs:
      - get
      - list
      - watch
