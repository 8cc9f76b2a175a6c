apiVersion: v1
kind: ServiceAccount
metadata:
  name: routes-nameserver
  namespace: messaging
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: routes
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: routes-nameserver
  namespace: messaging
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: routes
data:
  namesrv.conf: |
    enableTopicList=false
    kvConfigPath=/var/lib/gantry/kvConfig.json
---
apiVersion: v1
kind: Service
metadata:
  name: routes-nameserver-headless
  namespace: messaging
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: routes
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9876
      targetPort: remoting
---
apiVersion: v1
kind: Service
metadata:
  name: routes-nameserver
  namespace: messaging
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: routes
  annotations:
    example.com/pool: blue
spec:
  type: LoadBalancer
  selector:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9876
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: routes-nameserver
  namespace: messaging
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: routes
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nameserver
      app.kubernetes.io/instance: routes
      app.kubernetes.io/name: gantry
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: routes-nameserver
  namespace: messaging
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: routes
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: routes
spec:
  replicas: 3
  serviceName: routes-nameserver-headless
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: nameserver
      app.kubernetes.io/instance: routes
      app.kubernetes.io/name: gantry
  template:
    metadata:
      labels:
        app.kubernetes.io/component: nameserver
        app.kubernetes.io/instance: routes
        app.kubernetes.io/name: gantry
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: routes
      annotations:
        gantrymq.io/restart-hash: ac4e90eb1ff8290b
    spec:
      serviceAccountName: routes-nameserver
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: nameserver
                    app.kubernetes.io/instance: routes
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: nameserver
                    app.kubernetes.io/instance: routes
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nameserver
              app.kubernetes.io/instance: routes
              app.kubernetes.io/name: gantry
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nameserver
              app.kubernetes.io/instance: routes
              app.kubernetes.io/name: gantry
      containers:
        - name: nameserver
          image: gantry:1.2.3
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - nameserver
            - -c
            - /etc/gantry/namesrv.conf
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: remoting
              containerPort: 9876
            - name: management
              containerPort: 8090
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
          startupProbe:
            httpGet:
              path: /readyz
              port: management
            initialDelaySeconds: 0
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 600
          readinessProbe:
            httpGet:
              path: /readyz
              port: management
            initialDelaySeconds: 0
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet:
              path: /livez
              port: management
            initialDelaySeconds: 0
            periodSeconds: 10
            timeoutSeconds: 2
            failureThreshold: 6
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/gantry
              readOnly: true
            - name: data
              mountPath: /var/lib/gantry
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: routes-nameserver
        - name: data
          emptyDir:
            sizeLimit: 100Mi
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates: []
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hot-broker
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders-hot-0
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
data:
  broker.conf: |
    autoCreateTopicEnable=false
    brokerClusterName=orders
    brokerName=orders-hot-0
    diskMaxUsedSpaceRatio=60
    diskSpaceCleanForciblyRatio=70
    diskSpaceWarningLevelRatio=80
    fileReservedTime=48
    flushDiskType=SYNC_FLUSH
    maxMessageSize=1048576
    namesrvAddr=routes-nameserver-0.routes-nameserver-headless.messaging.svc\:9876;routes-nameserver-1.routes-nameserver-headless.messaging.svc\:9876;routes-nameserver-2.routes-nameserver-headless.messaging.svc\:9876
    storePathRootDir=/var/lib/gantry/store
---
apiVersion: v1
kind: Service
metadata:
  name: orders-hot-0
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-0
  ports:
    - name: remoting
      port: 10911
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders-hot-0
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: hot
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: orders-hot-0
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-hot-0
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
spec:
  replicas: 1
  serviceName: orders-hot-0
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Delete
    whenDeleted: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: hot
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: orders-hot-0
  template:
    metadata:
      labels:
        team: orders
        app.kubernetes.io/name: gantry
        app.kubernetes.io/component: broker
        app.kubernetes.io/instance: hot
        gantrymq.io/broker-group: orders-hot-0
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: hot
        gantrymq.io/broker-set: hot
      annotations:
        gantrymq.io/restart-hash: 33cff94be38ecc1e
    spec:
      serviceAccountName: hot-broker
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 7
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: hot
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: orders-hot-0
            - weight: 1
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: hot
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: hot
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: orders-hot-0
      containers:
        - name: broker
          image: registry.example.com/gantry@sha256:1234
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - broker
            - -c
            - /etc/gantry/broker.conf
            - brokerIP1=$(POD_IP)
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: NODE_OPTIONS
              value: --max-old-space-size=2048
            - name: TZ
              value: UTC
          ports:
            - name: remoting
              containerPort: 10911
            - name: management
              containerPort: 8090
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 200m
          startupProbe:
            httpGet:
              path: /readyz
              port: management
            initialDelaySeconds: 0
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 600
          readinessProbe:
            httpGet:
              path: /readyz
              port: management
            initialDelaySeconds: 0
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet:
              path: /livez
              port: management
            initialDelaySeconds: 0
            periodSeconds: 10
            timeoutSeconds: 2
            failureThreshold: 6
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/gantry
              readOnly: true
            - name: data
              mountPath: /var/lib/gantry
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: orders-hot-0
        - name: tmp
          emptyDir: {}
      dnsPolicy: Default
      schedulerName: mine
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: broker
          app.kubernetes.io/instance: hot
          app.kubernetes.io/name: gantry
          gantrymq.io/broker-group: orders-hot-0
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: hot
        annotations:
          gantrymq.io/owner: BrokerSet/messaging/hot/orders-hot-0/orders
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 200Gi
        storageClassName: fast
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders-hot-1
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
data:
  broker.conf: |
    autoCreateTopicEnable=false
    brokerClusterName=orders
    brokerName=orders-hot-1
    diskMaxUsedSpaceRatio=60
    diskSpaceCleanForciblyRatio=70
    diskSpaceWarningLevelRatio=80
    fileReservedTime=48
    flushDiskType=SYNC_FLUSH
    maxMessageSize=1048576
    namesrvAddr=routes-nameserver-0.routes-nameserver-headless.messaging.svc\:9876;routes-nameserver-1.routes-nameserver-headless.messaging.svc\:9876;routes-nameserver-2.routes-nameserver-headless.messaging.svc\:9876
    storePathRootDir=/var/lib/gantry/store
---
apiVersion: v1
kind: Service
metadata:
  name: orders-hot-1
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-1
  ports:
    - name: remoting
      port: 10911
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders-hot-1
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: hot
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: orders-hot-1
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-hot-1
  namespace: messaging
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: hot
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: orders-hot-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: hot
    gantrymq.io/broker-set: hot
spec:
  replicas: 1
  serviceName: orders-hot-1
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Delete
    whenDeleted: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: hot
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: orders-hot-1
  template:
    metadata:
      labels:
        team: orders
        app.kubernetes.io/name: gantry
        app.kubernetes.io/component: broker
        app.kubernetes.io/instance: hot
        gantrymq.io/broker-group: orders-hot-1
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: hot
        gantrymq.io/broker-set: hot
      annotations:
        gantrymq.io/restart-hash: 8dc4f63a0c706304
    spec:
      serviceAccountName: hot-broker
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 7
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: hot
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: orders-hot-1
            - weight: 1
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: hot
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: hot
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: orders-hot-1
      containers:
        - name: broker
          image: registry.example.com/gantry@sha256:1234
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - broker
            - -c
            - /etc/gantry/broker.conf
            - brokerIP1=$(POD_IP)
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: NODE_OPTIONS
              value: --max-old-space-size=2048
            - name: TZ
              value: UTC
          ports:
            - name: remoting
              containerPort: 10911
            - name: management
              containerPort: 8090
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 200m
          startupProbe:
            httpGet:
              path: /readyz
              port: management
            initialDelaySeconds: 0
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 600
          readinessProbe:
            httpGet:
              path: /readyz
              port: management
            initialDelaySeconds: 0
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet:
              path: /livez
              port: management
            initialDelaySeconds: 0
            periodSeconds: 10
            timeoutSeconds: 2
            failureThreshold: 6
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/gantry
              readOnly: true
            - name: data
              mountPath: /var/lib/gantry
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: orders-hot-1
        - name: tmp
          emptyDir: {}
      dnsPolicy: Default
      schedulerName: mine
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: broker
          app.kubernetes.io/instance: hot
          app.kubernetes.io/name: gantry
          gantrymq.io/broker-group: orders-hot-1
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: hot
        annotations:
          gantrymq.io/owner: BrokerSet/messaging/hot/orders-hot-1/orders
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 200Gi
        storageClassName: fast
