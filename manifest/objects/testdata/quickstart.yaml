apiVersion: v1
kind: ServiceAccount
metadata:
  name: quickstart-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quickstart-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
data:
  namesrv.conf: |
    kvConfigPath=/var/lib/gantry/kvConfig.json
    serverUserPath=/etc/gantry-server-user
    signAsRole=true
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-nameserver-headless
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9876
      targetPort: remoting
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
  annotations: {}
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 9876
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quickstart-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nameserver
      app.kubernetes.io/instance: quickstart
      app.kubernetes.io/name: gantry
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quickstart-nameserver
  namespace: default
  labels:
    app.kubernetes.io/component: nameserver
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
spec:
  replicas: 1
  serviceName: quickstart-nameserver-headless
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: nameserver
      app.kubernetes.io/instance: quickstart
      app.kubernetes.io/name: gantry
  template:
    metadata:
      labels:
        app.kubernetes.io/component: nameserver
        app.kubernetes.io/instance: quickstart
        app.kubernetes.io/name: gantry
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: quickstart
      annotations:
        gantrymq.io/restart-hash: bf203b8ce7fd74cd
    spec:
      serviceAccountName: quickstart-nameserver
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
                    app.kubernetes.io/instance: quickstart
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: nameserver
                    app.kubernetes.io/instance: quickstart
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nameserver
              app.kubernetes.io/instance: quickstart
              app.kubernetes.io/name: gantry
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nameserver
              app.kubernetes.io/instance: quickstart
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
            name: quickstart-nameserver
        - name: server-user
          secret:
            secretName: quickstart-server-user
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: nameserver
          app.kubernetes.io/instance: quickstart
          app.kubernetes.io/name: gantry
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: quickstart
        annotations:
          gantrymq.io/owner: NameServer/default/quickstart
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
  name: quickstart-broker-broker
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: quickstart-broker
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
    gantrymq.io/broker-set: quickstart-broker
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quickstart-broker-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: quickstart-broker
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: quickstart-broker-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
    gantrymq.io/broker-set: quickstart-broker
data:
  broker.conf: |
    authenticationEnabled=false
    autoCreateTopicEnable=true
    brokerClusterName=quickstart
    brokerName=quickstart-broker-0
    diskMaxUsedSpaceRatio=75
    diskSpaceCleanForciblyRatio=85
    diskSpaceWarningLevelRatio=90
    fileReservedTime=72
    flushDiskType=SYNC_FLUSH
    namesrvAddr=quickstart-nameserver-0.quickstart-nameserver-headless.default.svc\:9876
    serverUserPath=/etc/gantry-server-user
    signAsRole=true
    storePathRootDir=/var/lib/gantry/store
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-broker-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: quickstart-broker
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: quickstart-broker-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
    gantrymq.io/broker-set: quickstart-broker
spec:
  type: ClusterIP
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: quickstart-broker
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: quickstart-broker-0
  ports:
    - name: remoting
      port: 10911
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quickstart-broker-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: quickstart-broker
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: quickstart-broker-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
    gantrymq.io/broker-set: quickstart-broker
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: quickstart-broker
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: quickstart-broker-0
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quickstart-broker-0
  namespace: default
  labels:
    app.kubernetes.io/component: broker
    app.kubernetes.io/instance: quickstart-broker
    app.kubernetes.io/name: gantry
    gantrymq.io/broker-group: quickstart-broker-0
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
    gantrymq.io/broker-set: quickstart-broker
spec:
  replicas: 1
  serviceName: quickstart-broker-0
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: broker
      app.kubernetes.io/instance: quickstart-broker
      app.kubernetes.io/name: gantry
      gantrymq.io/broker-group: quickstart-broker-0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: broker
        app.kubernetes.io/instance: quickstart-broker
        app.kubernetes.io/name: gantry
        gantrymq.io/broker-group: quickstart-broker-0
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: quickstart
        gantrymq.io/broker-set: quickstart-broker
      annotations:
        gantrymq.io/restart-hash: 96f7a8a0c5ff0310
    spec:
      serviceAccountName: quickstart-broker-broker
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
                    app.kubernetes.io/instance: quickstart-broker
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: quickstart-broker-0
            - weight: 1
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: quickstart-broker
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: quickstart-broker
                    app.kubernetes.io/name: gantry
                    gantrymq.io/broker-group: quickstart-broker-0
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: broker
                    app.kubernetes.io/instance: quickstart-broker
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: quickstart-broker
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: quickstart-broker-0
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: broker
              app.kubernetes.io/instance: quickstart-broker
              app.kubernetes.io/name: gantry
              gantrymq.io/broker-group: quickstart-broker-0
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
            - brokerIP1=$(POD_NAME).quickstart-broker-0.default.svc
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
            name: quickstart-broker-0
        - name: server-user
          secret:
            secretName: quickstart-server-user
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: broker
          app.kubernetes.io/instance: quickstart-broker
          app.kubernetes.io/name: gantry
          gantrymq.io/broker-group: quickstart-broker-0
          app.kubernetes.io/managed-by: gantry-operator
          gantrymq.io/cluster: quickstart
        annotations:
          gantrymq.io/owner: BrokerSet/default/quickstart-broker/quickstart-broker-0/quickstart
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
  name: quickstart-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quickstart-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
data:
  rmq-proxy.json: >
    {
      "httpEnabled": "true",
      "namesrvAddr": "quickstart-nameserver-0.quickstart-nameserver-headless.default.svc:9876",
      "remotingAccessAddr": "quickstart-proxy-remoting.default.svc",
      "remotingAccessPort": "8080",
      "rocketMQClusterName": "quickstart",
      "tls.server.mode": "permissive"
    }
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
  annotations: {}
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
  ports:
    - name: grpc
      port: 8081
      targetPort: grpc
---
apiVersion: v1
kind: Service
metadata:
  name: quickstart-proxy-remoting
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
  annotations: {}
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
  ports:
    - name: remoting
      port: 8080
      targetPort: remoting
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quickstart-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: quickstart
      app.kubernetes.io/name: gantry
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quickstart-proxy
  namespace: default
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/name: gantry
    app.kubernetes.io/managed-by: gantry-operator
    app.kubernetes.io/part-of: gantry
    app.kubernetes.io/version: 1.2.3
    gantrymq.io/cluster: quickstart
  annotations:
    gantrymq.io/template-hash: e8767c19cfbb4bb0
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: quickstart
      app.kubernetes.io/name: gantry
  template:
    metadata:
      labels:
        app.kubernetes.io/component: proxy
        app.kubernetes.io/instance: quickstart
        app.kubernetes.io/name: gantry
        app.kubernetes.io/managed-by: gantry-operator
        app.kubernetes.io/part-of: gantry
        app.kubernetes.io/version: 1.2.3
        gantrymq.io/cluster: quickstart
      annotations:
        gantrymq.io/restart-hash: 82fd7a3cca870702
    spec:
      serviceAccountName: quickstart-proxy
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
                    app.kubernetes.io/instance: quickstart
                    app.kubernetes.io/name: gantry
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: proxy
                    app.kubernetes.io/instance: quickstart
                    app.kubernetes.io/name: gantry
      topologySpreadConstraints:
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: proxy
              app.kubernetes.io/instance: quickstart
              app.kubernetes.io/name: gantry
        - maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: proxy
              app.kubernetes.io/instance: quickstart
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
            name: quickstart-proxy
        - name: tmp
          emptyDir: {}
