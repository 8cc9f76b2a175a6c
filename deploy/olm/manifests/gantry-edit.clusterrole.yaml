# Made by `npm run generate`: see tools/charts/olm.ts.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gantry-edit
  labels:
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
    verbs:
      - create
      - update
      - patch
      - delete
      - deletecollection
  - apiGroups:
      - gantrymq.io
    resources:
      - brokersets/scale
      - nameservers/scale
      - proxies/scale
    verbs:
      - update
      - patch
