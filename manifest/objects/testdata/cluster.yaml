apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
data:
  namesrv.conf: |
    kvConfigPath=/var/lib/gantry/kvConfig.json
    serverUserPath=/etc/gantry-server-user
    signAsRole=true
---
apiVersion: v1
kind: Service
metadata:
  name: shop-nameserver-headless
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9876
      targetPort: remoting
---
apiVersion: v1
kind: Service
metadata:
  name: shop-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
  annotations: {}
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9876
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nameserver
      app.kubernetes.io/instance: shop
      app.kubernetes.io/name: gantry
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  replicas: 2
  serviceName: shop-nameserver-headless
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: nameserver
      app.kubernetes.io/instance: shop
      app.kubernetes.io/name: gantry
  template:
    metadata:
      labels:
        app.kubernetes.io/component: nameserver
        app.kubernetes.io/instance: shop
        app.kubernetes.io/name: gantry
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: shop
      annotations:
        gantrymq.io/restart-hash: bf203b8ce7fd74cd
    spec:
      serviceAccountName: shop-nameserver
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
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: nameserver
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nameserver
              app.kubernetes.io/instance: shop
              app.kubernetes.io/name: gantry
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nameserver
              app.kubernetes.io/instance: shop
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
            - name: server-user
              mountPath: /etc/gantry-server-user
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: shop-nameserver
        - name: server-user
          secret:
            secretName: shop-server-user
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: nameserver
          app.kubernetes.io/instance: shop
          app.kubernetes.io/name: gantry
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: shop
        annotations:
          gantrymq.io/owner: NameServer/default/shop
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-controller
  namespace: default
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-controller
  namespace: default
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
data:
  controller.conf: |
    controllerDLegerGroup=shop
    controllerDLegerPeers=n0-shop-controller-0.shop-controller.default.svc\:9878;n1-shop-controller-1.shop-controller.default.svc\:9878;n2-shop-controller-2.shop-controller.default.svc\:9878
    controllerStorePath=/var/lib/gantry/controller
    electionMs=500
    serverUserPath=/etc/gantry-server-user
    signAsRole=true
---
apiVersion: v1
kind: Service
metadata:
  name: shop-controller
  namespace: default
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9878
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-controller
  namespace: default
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: controller
      app.kubernetes.io/instance: shop
      app.kubernetes.io/name: gantry
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop-controller
  namespace: default
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  replicas: 3
  serviceName: shop-controller
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: controller
      app.kubernetes.io/instance: shop
      app.kubernetes.io/name: gantry
  template:
    metadata:
      labels:
        app.kubernetes.io/component: controller
        app.kubernetes.io/instance: shop
        app.kubernetes.io/name: gantry
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: shop
      annotations:
        gantrymq.io/restart-hash: ddfaefbb2fa23507
    spec:
      serviceAccountName: shop-controller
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
                    app.kubernetes.io/component: controller
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: controller
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: controller
              app.kubernetes.io/instance: shop
              app.kubernetes.io/name: gantry
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: controller
              app.kubernetes.io/instance: shop
              app.kubernetes.io/name: gantry
      containers:
        - name: controller
          image: gantry:1.2.3
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - controller
            - -c
            - /etc/gantry/controller.conf
            - controllerDLegerSelfId=n$(POD_INDEX)
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
          ports:
            - name: remoting
              containerPort: 9878
            - name: management
              containerPort: 8090
          resources:
            requests:
              cpu: 100m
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
            - name: server-user
              mountPath: /etc/gantry-server-user
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: shop-controller
        - name: server-user
          secret:
            secretName: shop-server-user
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: controller
          app.kubernetes.io/instance: shop
          app.kubernetes.io/name: gantry
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: shop
        annotations:
          gantrymq.io/owner: Controller/default/shop
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 5Gi
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-main-broker
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-main-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
data:
  broker.conf: |
    allAckInSyncStateSet=true
    authenticationEnabled=false
    autoCreateTopicEnable=false
    brokerClusterName=shop
    brokerName=shop-main-0
    controllerAddr=shop-controller-0.shop-controller.default.svc\:9878;shop-controller-1.shop-controller.default.svc\:9878;shop-controller-2.shop-controller.default.svc\:9878
    diskMaxUsedSpaceRatio=75
    diskSpaceCleanForciblyRatio=85
    diskSpaceWarningLevelRatio=90
    enableControllerMode=true
    fileReservedTime=72
    flushDiskType=ASYNC_FLUSH
    groupAddress=shop-main-0-master.default.svc\:10913
    groupListenPort=10913
    minInSyncReplicas=2
    namesrvAddr=shop-nameserver-0.shop-nameserver-headless.default.svc\:9876;shop-nameserver-1.shop-nameserver-headless.default.svc\:9876
    serverUserPath=/etc/gantry-server-user
    signAsRole=true
    storePathRootDir=/var/lib/gantry/store
    totalReplicas=3
---
apiVersion: v1
kind: Service
metadata:
  name: shop-main-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
  ports:
    - name: remoting
      port: 10911
      targetPort: remoting
---
apiVersion: v1
kind: Service
metadata:
  name: shop-main-0-master
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
  ports:
    - name: master
      port: 10913
      targetPort: 10913
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-main-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  minAvailable: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: shop-main
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: shop-main-0
      gantrymq.io/in-sync: "true"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop-main-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  replicas: 3
  serviceName: shop-main-0
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: shop-main
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: shop-main-0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: broker
        app.kubernetes.io/instance: shop-main
        app.kubernetes.io/name: gantry
        gantrymq.io/broker-group: shop-main-0
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: shop
        gantrymq.io/broker-set: shop-main
      annotations:
        gantrymq.io/restart-hash: db77efb42c23607e
    spec:
      serviceAccountName: shop-main-broker
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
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
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: shop-main-0
            - weight: 1
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: shop-main-0
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: shop-main
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: shop-main-0
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: shop-main
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: shop-main-0
      containers:
        - name: broker
          image: gantry:1.2.3
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - broker
            - -c
            - /etc/gantry/broker.conf
            - brokerIP1=$(POD_NAME).shop-main-0.default.svc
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
              containerPort: 10911
            - name: management
              containerPort: 8090
          resources:
            requests:
              cpu: 200m
              memory: 256Mi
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
            - name: server-user
              mountPath: /etc/gantry-server-user
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: shop-main-0
        - name: server-user
          secret:
            secretName: shop-server-user
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: broker
          app.kubernetes.io/instance: shop-main
          app.kubernetes.io/name: gantry
          gantrymq.io/broker-group: shop-main-0
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: shop
        annotations:
          gantrymq.io/owner: BrokerSet/default/shop-main/shop-main-0/shop
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 20Gi
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-main-1
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
data:
  broker.conf: |
    allAckInSyncStateSet=true
    authenticationEnabled=false
    autoCreateTopicEnable=false
    brokerClusterName=shop
    brokerName=shop-main-1
    controllerAddr=shop-controller-0.shop-controller.default.svc\:9878;shop-controller-1.shop-controller.default.svc\:9878;shop-controller-2.shop-controller.default.svc\:9878
    diskMaxUsedSpaceRatio=75
    diskSpaceCleanForciblyRatio=85
    diskSpaceWarningLevelRatio=90
    enableControllerMode=true
    fileReservedTime=72
    flushDiskType=ASYNC_FLUSH
    groupAddress=shop-main-1-master.default.svc\:10913
    groupListenPort=10913
    minInSyncReplicas=2
    namesrvAddr=shop-nameserver-0.shop-nameserver-headless.default.svc\:9876;shop-nameserver-1.shop-nameserver-headless.default.svc\:9876
    serverUserPath=/etc/gantry-server-user
    signAsRole=true
    storePathRootDir=/var/lib/gantry/store
    totalReplicas=3
---
apiVersion: v1
kind: Service
metadata:
  name: shop-main-1
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
  ports:
    - name: remoting
      port: 10911
      targetPort: remoting
---
apiVersion: v1
kind: Service
metadata:
  name: shop-main-1-master
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
  ports:
    - name: master
      port: 10913
      targetPort: 10913
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-main-1
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  minAvailable: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: shop-main
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: shop-main-1
      gantrymq.io/in-sync: "true"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop-main-1
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: shop-main
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: shop-main-1
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
    gantrymq.io/broker-set: shop-main
spec:
  replicas: 3
  serviceName: shop-main-1
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: shop-main
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: shop-main-1
  template:
    metadata:
      labels:
        app.kubernetes.io/component: broker
        app.kubernetes.io/instance: shop-main
        app.kubernetes.io/name: gantry
        gantrymq.io/broker-group: shop-main-1
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: shop
        gantrymq.io/broker-set: shop-main
      annotations:
        gantrymq.io/restart-hash: 0e7824811f4c88f7
    spec:
      serviceAccountName: shop-main-broker
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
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
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: shop-main-1
            - weight: 1
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: shop-main-1
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: shop-main
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: shop-main
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: shop-main-1
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: shop-main
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: shop-main-1
      containers:
        - name: broker
          image: gantry:1.2.3
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - broker
            - -c
            - /etc/gantry/broker.conf
            - brokerIP1=$(POD_NAME).shop-main-1.default.svc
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
              containerPort: 10911
            - name: management
              containerPort: 8090
          resources:
            requests:
              cpu: 200m
              memory: 256Mi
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
            - name: server-user
              mountPath: /etc/gantry-server-user
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: shop-main-1
        - name: server-user
          secret:
            secretName: shop-server-user
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: broker
          app.kubernetes.io/instance: shop-main
          app.kubernetes.io/name: gantry
          gantrymq.io/broker-group: shop-main-1
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: shop
        annotations:
          gantrymq.io/owner: BrokerSet/default/shop-main/shop-main-1/shop
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 20Gi
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
data:
  rmq-proxy.json: >
    {
      "namesrvAddr": "shop-nameserver-0.shop-nameserver-headless.default.svc:9876;shop-nameserver-1.shop-nameserver-headless.default.svc:9876",
      "remotingAccessAddr": "shop-proxy-remoting.default.svc",
      "remotingAccessPort": "8080",
      "rocketMQClusterName": "shop",
      "tls.server.mode": "permissive"
    }
---
apiVersion: v1
kind: Service
metadata:
  name: shop-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
  annotations: {}
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
  ports:
    - name: grpc
      port: 8081
      targetPort: grpc
---
apiVersion: v1
kind: Service
metadata:
  name: shop-proxy-remoting
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
  annotations: {}
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 8080
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: shop
      app.kubernetes.io/name: gantry
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: shop
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: shop
  annotations:
    gantrymq.io/template-hash: 5e5f2fa199d16c25
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: shop
      app.kubernetes.io/name: gantry
  template:
    metadata:
      labels:
        app.kubernetes.io/component: proxy
        app.kubernetes.io/instance: shop
        app.kubernetes.io/name: gantry
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: shop
      annotations:
        gantrymq.io/restart-hash: 20f92b323d7fa74a
    spec:
      serviceAccountName: shop-proxy
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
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
                    app.kubernetes.io/component: proxy
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: proxy
                    app.kubernetes.io/instance: shop
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: proxy
              app.kubernetes.io/instance: shop
              app.kubernetes.io/name: gantry
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: proxy
              app.kubernetes.io/instance: shop
              app.kubernetes.io/name: gantry
      containers:
        - name: proxy
          image: gantry:1.2.3
          imagePullPolicy: IfNotPresent
          command:
            - gantry
          args:
            - proxy
            - -c
            - /etc/gantry/rmq-proxy.json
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
              containerPort: 8080
            - name: management
              containerPort: 8090
            - name: grpc
              containerPort: 8081
          resources:
            requests:
              cpu: 100m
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
          lifecycle:
            preStop:
              exec:
                command:
                  - node
                  - -e
                  - setTimeout(() => {}, 10000)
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
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: shop-proxy
        - name: tmp
          emptyDir: {}
