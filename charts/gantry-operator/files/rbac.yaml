# Made by `npm run generate`: see tools/charts.ts.
own:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - create
      - patch
watched:
  - apiGroups:
      - gantrymq.io
    resources:
      - rocketmqclusters
    verbs:
      - get
      - list
      - watch
      - patch
      - delete
  - apiGroups:
      - gantrymq.io
    resources:
      - brokersets/status
      - consumergroups/status
      - controllers/status
      - nameservers/status
      - proxies/status
      - rocketmqclusters/status
      - tenants/status
      - topics/status
      - users/status
    verbs:
      - get
      - patch
  - apiGroups:
      - gantrymq.io
    resources:
      - brokersets/finalizers
      - controllers/finalizers
      - nameservers/finalizers
      - proxies/finalizers
      - rocketmqclusters/finalizers
      - users/finalizers
    verbs:
      - update
  - apiGroups:
      - gantrymq.io
    resources:
      - brokersets
      - controllers
      - nameservers
      - proxies
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - gantrymq.io
    resources:
      - consumergroups
      - tenants
      - topics
      - users
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - apps
    resources:
      - deployments
      - statefulsets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - configmaps
      - pods
      - serviceaccounts
      - services
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - watch
      - patch
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - monitoring.coreos.com
    resources:
      - podmonitors
      - prometheusrules
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingresses
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - grpcroutes
      - httproutes
      - tcproutes
      - tlsroutes
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - cert-manager.io
    resources:
      - certificates
    verbs:
      - get
      - create
      - patch
  - apiGroups:
      - cert-manager.io
    resources:
      - certificaterequests
    verbs:
      - get
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - list
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - create
      - patch
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
cluster:
  - apiGroups:
      - ""
    resources:
      - namespaces
      - persistentvolumes
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
      - list
  - apiGroups:
      - storage.k8s.io
    resources:
      - storageclasses
    verbs:
      - get
