# Made by `npm run generate`: see tools/charts/olm.ts.
apiVersion: operators.coreos.com/v1alpha1
kind: ClusterServiceVersion
metadata:
  name: gantry-operator.v0.4.0
  labels:
    operatorframework.io/arch.amd64: supported
    operatorframework.io/arch.arm64: supported
  annotations:
    alm-examples: |-
      [
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "RocketMQCluster",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "nameServer": {
              "replicas": 2
            },
            "brokerSets": [
              {
                "name": "main",
                "groups": 2
              }
            ]
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "NameServer",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "replicas": 2
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "Controller",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "replicas": 3
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "BrokerSet",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "nameServers": {
              "ref": {
                "name": "example"
              }
            },
            "groups": 2
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "Proxy",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "nameServers": {
              "ref": {
                "name": "example"
              }
            }
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "Topic",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            },
            "queues": {
              "read": 8,
              "write": 8
            }
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "ConsumerGroup",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            }
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "Tenant",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            },
            "namespaces": [
              "team"
            ]
          }
        },
        {
          "apiVersion": "gantrymq.io/v1",
          "kind": "User",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            },
            "policies": [
              {
                "resource": "Topic:example",
                "actions": [
                  "Pub"
                ]
              }
            ]
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "RocketMQCluster",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "nameServer": {
              "replicas": 2
            },
            "brokerSets": [
              {
                "name": "main",
                "groups": 2
              }
            ]
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "NameServer",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "replicas": 2
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "Controller",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "replicas": 3
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "BrokerSet",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "nameServers": {
              "ref": {
                "name": "example"
              }
            },
            "groups": 2
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "Proxy",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "nameServers": {
              "ref": {
                "name": "example"
              }
            }
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "Topic",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            },
            "queues": {
              "read": 8,
              "write": 8
            }
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "ConsumerGroup",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            }
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "Tenant",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            },
            "namespaces": [
              "team"
            ]
          }
        },
        {
          "apiVersion": "gantrymq.io/v1alpha1",
          "kind": "User",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "clusterRef": {
              "name": "example"
            },
            "policies": [
              {
                "resource": "Topic:example",
                "actions": [
                  "Pub"
                ]
              }
            ]
          }
        }
      ]
    capabilities: Seamless Upgrades
    categories: Streaming & Messaging
    containerImage: gantry:0.4.0
    description: Runs messaging clusters that speak Apache RocketMQ 5's protocols, and keeps them as declared.
    olm.skipRange: ">=0.3.0 <0.4.0"
    operatorframework.io/suggested-namespace: gantry-system
spec:
  displayName: Gantry
  description: Runs messaging clusters that speak Apache RocketMQ 5's protocols, and keeps them as declared. Unmodified RocketMQ clients and tools work against it.
  version: 0.4.0
  replaces: gantry-operator.v0.3.0
  maturity: alpha
  minKubeVersion: 1.30.0
  keywords:
    - rocketmq
    - messaging
    - operator
  provider:
    name: Gantry
  installModes:
    - type: OwnNamespace
      supported: true
    - type: SingleNamespace
      supported: true
    - type: MultiNamespace
      supported: true
    - type: AllNamespaces
      supported: true
  customresourcedefinitions:
    owned:
      - name: rocketmqclusters.gantrymq.io
        version: v1
        kind: RocketMQCluster
        displayName: RocketMQCluster
        description: "A whole cluster: name servers, broker sets, and what belongs to them."
      - name: nameservers.gantrymq.io
        version: v1
        kind: NameServer
        displayName: NameServer
        description: "Name servers: where clients learn which broker has which topic."
      - name: controllers.gantrymq.io
        version: v1
        kind: Controller
        displayName: Controller
        description: The quorum that elects the master of each broker group.
      - name: brokersets.gantrymq.io
        version: v1
        kind: BrokerSet
        displayName: BrokerSet
        description: Broker groups that are alike; a group is one broker name, the unit of scaling.
      - name: proxies.gantrymq.io
        version: v1
        kind: Proxy
        displayName: Proxy
        description: "Proxies: where gRPC clients and clients outside of Kubernetes connect."
      - name: topics.gantrymq.io
        version: v1
        kind: Topic
        displayName: Topic
        description: A topic of a cluster.
      - name: consumergroups.gantrymq.io
        version: v1
        kind: ConsumerGroup
        displayName: ConsumerGroup
        description: A group of consumers of a cluster.
      - name: users.gantrymq.io
        version: v1
        kind: User
        displayName: User
        description: A user of a cluster, with its password and its access rules.
      - name: tenants.gantrymq.io
        version: v1
        kind: Tenant
        displayName: Tenant
        description: "A team on a shared cluster: its names, its namespaces and its limits."
      - name: rocketmqclusters.gantrymq.io
        version: v1alpha1
        kind: RocketMQCluster
        displayName: RocketMQCluster
        description: "A whole cluster: name servers, broker sets, and what belongs to them."
      - name: nameservers.gantrymq.io
        version: v1alpha1
        kind: NameServer
        displayName: NameServer
        description: "Name servers: where clients learn which broker has which topic."
      - name: controllers.gantrymq.io
        version: v1alpha1
        kind: Controller
        displayName: Controller
        description: The quorum that elects the master of each broker group.
      - name: brokersets.gantrymq.io
        version: v1alpha1
        kind: BrokerSet
        displayName: BrokerSet
        description: Broker groups that are alike; a group is one broker name, the unit of scaling.
      - name: proxies.gantrymq.io
        version: v1alpha1
        kind: Proxy
        displayName: Proxy
        description: "Proxies: where gRPC clients and clients outside of Kubernetes connect."
      - name: topics.gantrymq.io
        version: v1alpha1
        kind: Topic
        displayName: Topic
        description: A topic of a cluster.
      - name: consumergroups.gantrymq.io
        version: v1alpha1
        kind: ConsumerGroup
        displayName: ConsumerGroup
        description: A group of consumers of a cluster.
      - name: users.gantrymq.io
        version: v1alpha1
        kind: User
        displayName: User
        description: A user of a cluster, with its password and its access rules.
      - name: tenants.gantrymq.io
        version: v1alpha1
        kind: Tenant
        displayName: Tenant
        description: "A team on a shared cluster: its names, its namespaces and its limits."
  install:
    strategy: deployment
    spec:
      permissions:
        - serviceAccountName: gantry-operator
          rules:
            - apiGroups:
                - coordination.k8s.io
              resources:
                - leases
              verbs:
                - get
                - create
                - patch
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
      clusterPermissions:
        - serviceAccountName: gantry-operator
          rules:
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
      deployments:
        - name: gantry-operator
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
                      - managementPort=8090
                      - namespaces=$(NAMESPACES)
                    env:
                      - name: POD_NAME
                        valueFrom:
                          fieldRef:
                            fieldPath: metadata.name
                      - name: POD_NAMESPACE
                        valueFrom:
                          fieldRef:
                            fieldPath: metadata.namespace
                      - name: NAMESPACES
                        valueFrom:
                          fieldRef:
                            fieldPath: metadata.annotations['olm.targetNamespaces']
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
