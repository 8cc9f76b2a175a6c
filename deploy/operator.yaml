# The operator for all namespaces: kubectl apply --server-side -f deploy/crds.yaml -f deploy/operator.yaml
# Made by `npm run generate` from charts/gantry-operator: change that.
# chart 15326122804dcfb2
# text 7ac1df7e223cb4f1
---
apiVersion: v1
kind: Namespace
metadata:
  name: gantry-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gantry-operator
  namespace: gantry-system
  labels:
    app.kubernetes.io/name: gantry-operator
    app.kubernetes.io/instance: gantry-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 0.4.0
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gantry-operator
  labels:
    app.kubernetes.io/name: gantry-operator
    app.kubernetes.io/instance: gantry-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 0.4.0
rules:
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gantry-operator
  labels:
    app.kubernetes.io/name: gantry-operator
    app.kubernetes.io/instance: gantry-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gantry-operator
subjects:
  - kind: ServiceAccount
    name: gantry-operator
    namespace: gantry-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gantry-operator-leader
  namespace: gantry-system
  labels:
    app.kubernetes.io/name: gantry-operator
    app.kubernetes.io/instance: gantry-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 0.4.0
rules:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gantry-operator-leader
  namespace: gantry-system
  labels:
    app.kubernetes.io/name: gantry-operator
    app.kubernetes.io/instance: gantry-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gantry-operator-leader
subjects:
  - kind: ServiceAccount
    name: gantry-operator
    namespace: gantry-system
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gantry-operator
  namespace: gantry-system
  labels:
    app.kubernetes.io/name: gantry-operator
    app.kubernetes.io/instance: gantry-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 0.4.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-operator
      app.kubernetes.io/instance: gantry-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: gantry-operator
        app.kubernetes.io/instance: gantry-operator
        app.kubernetes.io/component: operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 0.4.0
    spec:
      serviceAccountName: gantry-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: gantry:0.4.0
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - operator
            - imageRepository=gantry
            - leaseName=gantry-operator
            - leaseNamespace=gantry-system
            - managementPort=8090
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: management
              containerPort: 8090
          startupProbe:
            httpGet:
              path: /livez
              port: management
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: management
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: management
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            limits:
              memory: 384Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: gantry-operator
              app.kubernetes.io/instance: gantry-operator
