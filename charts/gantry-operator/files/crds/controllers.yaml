# Made by `npm run generate` from manifest/kinds: change that.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: controllers.gantrymq.io
spec:
  group: gantrymq.io
  scope: Namespaced
  names:
    kind: Controller
    listKind: ControllerList
    plural: controllers
    singular: controller
    shortNames:
      - rmqctl
    categories:
      - rocketmq
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Replicas
          type: integer
          jsonPath: .spec.replicas
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
        - name: Leader
          type: string
          jsonPath: .status.leader
        - name: Term
          type: integer
          jsonPath: .status.term
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
              properties:
                name:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  maxLength: 40
            spec:
              type: object
              properties:
                version:
                  type: string
                  pattern: ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$
                image:
                  type: string
                  minLength: 1
                imagePullPolicy:
                  type: string
                  default: IfNotPresent
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                imagePullSecrets:
                  type: array
                  default: []
                  items:
                    type: string
                    minLength: 1
                  x-kubernetes-list-type: atomic
                replicas:
                  type: integer
                  default: 3
                  enum:
                    - 1
                    - 3
                    - 5
                storage:
                  type: object
                  default: {}
                  properties:
                    size:
                      type: string
                      default: 5Gi
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    storageClassName:
                      type: string
                      maxLength: 253
                    migrate:
                      type: boolean
                      default: false
                    volumeAttributesClassName:
                      type: string
                    accessModes:
                      type: array
                      default:
                        - ReadWriteOnce
                      minItems: 1
                      maxItems: 3
                      items:
                        type: string
                        enum:
                          - ReadWriteOnce
                          - ReadWriteOncePod
                          - ReadWriteMany
                      x-kubernetes-list-type: atomic
                    retention:
                      type: object
                      default: {}
                      properties:
                        whenDeleted:
                          type: string
                          default: Retain
                          enum:
                            - Retain
                            - Delete
                        whenScaled:
                          type: string
                          default: Retain
                          enum:
                            - Retain
                            - Delete
                    ephemeral:
                      type: object
                      properties:
                        sizeLimit:
                          type: string
                          pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                          maxLength: 32
                electionTimeout:
                  type: string
                  default: 500ms
                  pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                  maxLength: 32
                heartbeatTimeout:
                  type: string
                  default: 1200ms
                  pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                  maxLength: 32
                profile:
                  type: string
                  default: Standard
                  enum:
                    - Standard
                    - Fast
                config:
                  type: object
                  default: {}
                  maxProperties: 100
                  additionalProperties:
                    type: string
                    maxLength: 4096
                  x-kubernetes-validations:
                    - rule: self.all(key, size(key) <= 100 && key.matches('^[a-zA-Z][a-zA-Z0-9]*$'))
                      message: each key must be the name of an option
                    - rule: "!has(self.bindAddress)"
                      message: "leave it out: the pod decides it"
                      reason: FieldValueForbidden
                      fieldPath: .bindAddress
                    - rule: "!has(self.managementPort)"
                      message: "leave it out: it is always 8090"
                      reason: FieldValueForbidden
                      fieldPath: .managementPort
                    - rule: "!has(self.controllerType)"
                      message: "leave it out: there is one kind of quorum"
                      reason: FieldValueForbidden
                      fieldPath: .controllerType
                    - rule: "!has(self.controllerDLegerGroup)"
                      message: "leave it out: the name of the object decides it"
                      reason: FieldValueForbidden
                      fieldPath: .controllerDLegerGroup
                    - rule: "!has(self.controllerDLegerPeers)"
                      message: "leave it out: use `replicas`"
                      reason: FieldValueForbidden
                      fieldPath: .controllerDLegerPeers
                    - rule: "!has(self.controllerDLegerSelfId)"
                      message: "leave it out: the pod decides it"
                      reason: FieldValueForbidden
                      fieldPath: .controllerDLegerSelfId
                    - rule: "!has(self.jraftGroupId)"
                      message: "leave it out: the name of the object decides it"
                      reason: FieldValueForbidden
                      fieldPath: .jraftGroupId
                    - rule: "!has(self.jraftServerId)"
                      message: "leave it out: the pod decides it"
                      reason: FieldValueForbidden
                      fieldPath: .jraftServerId
                    - rule: "!has(self.jraftInitConf)"
                      message: "leave it out: use `replicas`"
                      reason: FieldValueForbidden
                      fieldPath: .jraftInitConf
                    - rule: "!has(self.controllerStorePath)"
                      message: "leave it out: it is on the volume of the pod"
                      reason: FieldValueForbidden
                      fieldPath: .controllerStorePath
                    - rule: "!has(self.configStorePath)"
                      message: "leave it out: it is on the volume of the pod"
                      reason: FieldValueForbidden
                      fieldPath: .configStorePath
                    - rule: "!has(self.rocketmqHome)"
                      message: "leave it out: it is on the volume of the pod"
                      reason: FieldValueForbidden
                      fieldPath: .rocketmqHome
                    - rule: "!has(self.enableElectUncleanMaster)"
                      message: "leave it out: use `uncleanElection` of the BrokerSet"
                      reason: FieldValueForbidden
                      fieldPath: .enableElectUncleanMaster
                tls:
                  type: object
                  default: {}
                  properties:
                    mode:
                      type: string
                      default: Disabled
                      enum:
                        - Disabled
                        - Permissive
                        - Enforcing
                    issuer:
                      type: object
                      default: {}
                      properties:
                        type:
                          type: string
                          default: Operator
                          enum:
                            - Operator
                            - Secret
                            - CertManager
                        secretName:
                          type: string
                        issuerRef:
                          type: object
                          properties:
                            name:
                              type: string
                              minLength: 1
                            kind:
                              type: string
                              default: Issuer
                              pattern: ^[A-Za-z][A-Za-z0-9]*$
                              maxLength: 63
                            group:
                              type: string
                              pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                              maxLength: 253
                          required:
                            - name
                    clientAuth:
                      type: string
                      default: None
                      enum:
                        - None
                        - Optional
                        - Required
                    clientCaSecretName:
                      type: string
                    serverName:
                      type: string
                      pattern: ^(\*\.)?[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                auth:
                  type: object
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                    logOnly:
                      type: boolean
                      default: false
                    adminSecretName:
                      type: string
                    issuersSecretName:
                      type: string
                    serversSignIn:
                      type: boolean
                    serverSecretName:
                      type: string
                telemetry:
                  type: object
                  properties:
                    endpoint:
                      type: string
                      pattern: ^https?://([-a-zA-Z0-9_.]+|\[[0-9a-fA-F:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$
                      maxLength: 300
                    headersSecretName:
                      type: string
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                    caSecretName:
                      type: string
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                    metrics:
                      type: boolean
                  required:
                    - endpoint
                spread:
                  type: object
                  default: {}
                  properties:
                    zone:
                      type: string
                      default: Preferred
                      enum:
                        - Preferred
                        - Required
                        - Exclusive
                        - Disabled
                    host:
                      type: string
                      default: Preferred
                      enum:
                        - Preferred
                        - Required
                        - Exclusive
                        - Disabled
                recovery:
                  type: object
                  default: {}
                  properties:
                    replaceLostVolumes:
                      type: boolean
                      default: false
                    after:
                      type: string
                      default: 10m
                      pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                      maxLength: 32
                    forceDeletePodsOfDeletedNodes:
                      type: boolean
                      default: true
                probes:
                  type: object
                  default: {}
                  properties:
                    startup:
                      type: object
                      default: {}
                      properties:
                        initialDelaySeconds:
                          type: integer
                          default: 0
                          minimum: 0
                          maximum: 3600
                        periodSeconds:
                          type: integer
                          default: 1
                          minimum: 1
                          maximum: 3600
                        timeoutSeconds:
                          type: integer
                          default: 2
                          minimum: 1
                          maximum: 3600
                        failureThreshold:
                          type: integer
                          default: 600
                          minimum: 1
                          maximum: 3600
                    readiness:
                      type: object
                      default: {}
                      properties:
                        initialDelaySeconds:
                          type: integer
                          default: 0
                          minimum: 0
                          maximum: 3600
                        periodSeconds:
                          type: integer
                          default: 5
                          minimum: 1
                          maximum: 3600
                        timeoutSeconds:
                          type: integer
                          default: 2
                          minimum: 1
                          maximum: 3600
                        failureThreshold:
                          type: integer
                          default: 2
                          minimum: 1
                          maximum: 3600
                    liveness:
                      type: object
                      default: {}
                      properties:
                        initialDelaySeconds:
                          type: integer
                          default: 0
                          minimum: 0
                          maximum: 3600
                        periodSeconds:
                          type: integer
                          default: 10
                          minimum: 1
                          maximum: 3600
                        timeoutSeconds:
                          type: integer
                          default: 2
                          minimum: 1
                          maximum: 3600
                        failureThreshold:
                          type: integer
                          default: 6
                          minimum: 1
                          maximum: 3600
                pod:
                  type: object
                  default: {}
                  properties:
                    labels:
                      type: object
                      default: {}
                      maxProperties: 256
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    annotations:
                      type: object
                      default: {}
                      maxProperties: 256
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    resources:
                      type: object
                      default: {}
                      x-kubernetes-preserve-unknown-fields: true
                    env:
                      type: array
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    nodeSelector:
                      type: object
                      default: {}
                      maxProperties: 256
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    priorityClassName:
                      type: string
                    serviceAccountName:
                      type: string
                    terminationGracePeriodSeconds:
                      type: integer
                      default: 30
                      minimum: 1
                      maximum: 3600
                    runtimeClassName:
                      type: string
                    schedulerName:
                      type: string
                    affinity:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    tolerations:
                      type: array
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    topologySpreadConstraints:
                      type: array
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    volumes:
                      type: array
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    volumeMounts:
                      type: array
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    sidecars:
                      type: array
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    securityContext:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    containerSecurityContext:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                overrides:
                  type: object
                  default: {}
                  properties:
                    pod:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        metadata:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            labels:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                        spec:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            containers:
                              type: array
                              maxItems: 256
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              x-kubernetes-list-type: atomic
              x-kubernetes-validations:
                - rule: "!has(self.heartbeatTimeout) || duration(self.heartbeatTimeout) >= duration('400ms') && duration(self.heartbeatTimeout) <= duration('10m')"
                  message: expected a time from 400ms to 10m
                  reason: FieldValueForbidden
                  fieldPath: .heartbeatTimeout
                - rule: "!has(self.overrides) || !has(self.overrides.pod) || !has(self.overrides.pod.spec) || !has(self.overrides.pod.spec.containers)"
                  message: a merge patch replaces the whole list of containers; use `pod` and `pod.sidecars`
                  reason: FieldValueForbidden
                  fieldPath: .overrides.pod.spec.containers
                - rule: "!has(self.overrides) || !has(self.overrides.pod) || !has(self.overrides.pod.metadata) || !has(self.overrides.pod.metadata.labels)"
                  message: labels select the pods of a component; add more of them under `pod.labels`
                  reason: FieldValueForbidden
                  fieldPath: .overrides.pod.metadata.labels
                - rule: "!has(self.version) || !(self.version.startsWith('0.0.') || self.version.startsWith('0.1.') || self.version.startsWith('0.2.'))"
                  message: expected 0.3.0 or later
                  reason: FieldValueForbidden
                  fieldPath: .version
                - rule: self.tls.mode == 'Disabled' || self.tls.issuer.type == 'Secret' && has(self.tls.issuer.secretName) && has(self.tls.serverName)
                  message: "only a RocketMQCluster gets certificates issued: set `tls` there, or set `issuer.type: Secret`, `issuer.secretName` and `serverName`"
                  reason: FieldValueForbidden
                  fieldPath: .tls
                - rule: self.tls.clientAuth != 'Required' || self.tls.mode == 'Enforcing'
                  message: "`clientAuth: Required` needs the mode Enforcing, or clients could connect without TLS"
                  reason: FieldValueForbidden
                  fieldPath: .tls.mode
                - rule: "!(has(self.auth.enabled) && self.auth.enabled || has(self.auth.serversSignIn) && self.auth.serversSignIn) || has(self.auth.serverSecretName)"
                  message: "only a RocketMQCluster gets passwords generated: set `auth` there, or set `serverSecretName`"
                  reason: FieldValueForbidden
                  fieldPath: .auth
                - rule: has(self.storage.ephemeral) == has(oldSelf.storage.ephemeral)
                  message: a volume cannot become ephemeral, nor the other way round
                  reason: FieldValueForbidden
                  fieldPath: .storage.ephemeral
                - rule: has(self.storage.storageClassName) == has(oldSelf.storage.storageClassName) && (!has(self.storage.storageClassName) || self.storage.storageClassName == oldSelf.storage.storageClassName) || self.storage.migrate && has(self.storage.storageClassName)
                  message: "it cannot change without moving the data: name the new class and set `storage.migrate: true`"
                  reason: FieldValueForbidden
                  fieldPath: .storage.storageClassName
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  minimum: -1
                  maximum: 9007199254740991
                phase:
                  type: string
                  enum:
                    - Pending
                    - Creating
                    - Ready
                    - Updating
                    - Scaling
                    - Draining
                    - Degraded
                    - Suspended
                    - Failed
                    - Deleting
                conditions:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        maxLength: 64
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        maxLength: 64
                      message:
                        type: string
                        maxLength: 32768
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 40
                      observedGeneration:
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                gates:
                  type: array
                  maxItems: 16
                  items:
                    type: string
                    maxLength: 64
                  x-kubernetes-list-type: atomic
                selector:
                  type: string
                  maxLength: 1024
                replicas:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                readyReplicas:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                updatedReplicas:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                version:
                  type: string
                  maxLength: 253
                targetVersion:
                  type: string
                  maxLength: 253
                updateRevision:
                  type: string
                  maxLength: 253
                renderedBy:
                  type: object
                  properties:
                    operator:
                      type: string
                      maxLength: 253
                    inputs:
                      type: string
                      maxLength: 64
                    since:
                      type: string
                      format: date-time
                      maxLength: 40
                  required:
                    - operator
                    - inputs
                    - since
                volumeFloor:
                  type: string
                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                  maxLength: 32
                operation:
                  type: object
                  properties:
                    kind:
                      type: string
                      maxLength: 64
                    step:
                      type: string
                      maxLength: 64
                    pod:
                      type: string
                      maxLength: 253
                    podUid:
                      type: string
                      maxLength: 64
                    startedAt:
                      type: string
                      format: date-time
                      maxLength: 40
                    attempt:
                      type: integer
                      minimum: 1
                      maximum: 1000000
                  required:
                    - kind
                    - step
                    - startedAt
                pendingRecreate:
                  type: object
                  properties:
                    uid:
                      type: string
                      maxLength: 64
                  required:
                    - uid
                leader:
                  type: string
                  maxLength: 253
                term:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                members:
                  type: array
                  maxItems: 9
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - pod
                  items:
                    type: object
                    properties:
                      pod:
                        type: string
                        maxLength: 253
                      peerId:
                        type: string
                        maxLength: 253
                      voter:
                        type: boolean
                      matchIndexLagged:
                        type: boolean
                      ready:
                        type: boolean
                    required:
                      - pod
                      - ready
                accepted:
                  type: object
                  properties:
                    generation:
                      type: integer
                    spec:
                      type: string
                    owner:
                      type: string
                    applied:
                      type: string
                  required:
                    - generation
                    - spec
              default:
                observedGeneration: -1
          description: The quorum that elects the master of each broker group. The fields are those of gantrymq.io/v1, which describes them.
    - name: v1
      served: true
      storage: false
      additionalPrinterColumns:
        - name: Replicas
          type: integer
          jsonPath: .spec.replicas
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
        - name: Leader
          type: string
          jsonPath: .status.leader
        - name: Term
          type: integer
          jsonPath: .status.term
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: The quorum that elects the master of each broker group.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
              properties:
                name:
                  type: string
                  description: Name of the object, and part of the names of all rendered objects.
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  maxLength: 40
            spec:
              type: object
              properties:
                version:
                  type: string
                  description: Version of Gantry to run. If left out, the cluster or the operator sets it.
                  pattern: ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$
                image:
                  type: string
                  description: Full image reference; overrides `version`.
                  minLength: 1
                imagePullPolicy:
                  type: string
                  description: When the node pulls the image.
                  default: IfNotPresent
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                imagePullSecrets:
                  type: array
                  description: Names of Secrets with registry credentials.
                  default: []
                  items:
                    type: string
                    minLength: 1
                  x-kubernetes-list-type: atomic
                replicas:
                  type: integer
                  description: Members of the quorum.
                  default: 3
                  enum:
                    - 1
                    - 3
                    - 5
                storage:
                  type: object
                  description: The volume of each pod.
                  default: {}
                  properties:
                    size:
                      type: string
                      description: Least size of each volume. Larger ones stay.
                      default: 5Gi
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    storageClassName:
                      type: string
                      description: StorageClass; the cluster's default when left out.
                      maxLength: 253
                    migrate:
                      type: boolean
                      description: "Lets `storageClassName` change: one replica after another gets a new volume and copies the data of the others."
                      default: false
                    volumeAttributesClassName:
                      type: string
                      description: VolumeAttributesClass of the claims.
                    accessModes:
                      type: array
                      description: Access modes of the claims.
                      default:
                        - ReadWriteOnce
                      minItems: 1
                      maxItems: 3
                      items:
                        type: string
                        enum:
                          - ReadWriteOnce
                          - ReadWriteOncePod
                          - ReadWriteMany
                      x-kubernetes-list-type: atomic
                    retention:
                      type: object
                      description: What happens to claims that no pod uses any more.
                      default: {}
                      properties:
                        whenDeleted:
                          type: string
                          description: Claims of a deleted component.
                          default: Retain
                          enum:
                            - Retain
                            - Delete
                        whenScaled:
                          type: string
                          description: Claims of removed pods.
                          default: Retain
                          enum:
                            - Retain
                            - Delete
                    ephemeral:
                      type: object
                      description: "Instead of a volume, for experiments: the data is deleted with the pod."
                      properties:
                        sizeLimit:
                          type: string
                          description: Most it may hold.
                          pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                          maxLength: 32
                electionTimeout:
                  type: string
                  description: Silence of the leading controller before another one takes over.
                  default: 500ms
                  pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                  maxLength: 32
                heartbeatTimeout:
                  type: string
                  description: Silence of a master before another one is elected. For the BrokerSets that refer to these controllers by name, unless their `config` says otherwise.
                  default: 1200ms
                  pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                  maxLength: 32
                profile:
                  type: string
                  description: Fast halves both time-outs, for nodes and networks that never pause. A change restarts the brokers.
                  default: Standard
                  enum:
                    - Standard
                    - Fast
                config:
                  type: object
                  description: Options of the role's own file, by RocketMQ's names; values are text.
                  default: {}
                  maxProperties: 100
                  additionalProperties:
                    type: string
                    maxLength: 4096
                  x-kubernetes-validations:
                    - rule: self.all(key, size(key) <= 100 && key.matches('^[a-zA-Z][a-zA-Z0-9]*$'))
                      message: each key must be the name of an option
                    - rule: "!has(self.bindAddress)"
                      message: "leave it out: the pod decides it"
                      reason: FieldValueForbidden
                      fieldPath: .bindAddress
                    - rule: "!has(self.managementPort)"
                      message: "leave it out: it is always 8090"
                      reason: FieldValueForbidden
                      fieldPath: .managementPort
                    - rule: "!has(self.controllerType)"
                      message: "leave it out: there is one kind of quorum"
                      reason: FieldValueForbidden
                      fieldPath: .controllerType
                    - rule: "!has(self.controllerDLegerGroup)"
                      message: "leave it out: the name of the object decides it"
                      reason: FieldValueForbidden
                      fieldPath: .controllerDLegerGroup
                    - rule: "!has(self.controllerDLegerPeers)"
                      message: "leave it out: use `replicas`"
                      reason: FieldValueForbidden
                      fieldPath: .controllerDLegerPeers
                    - rule: "!has(self.controllerDLegerSelfId)"
                      message: "leave it out: the pod decides it"
                      reason: FieldValueForbidden
                      fieldPath: .controllerDLegerSelfId
                    - rule: "!has(self.jraftGroupId)"
                      message: "leave it out: the name of the object decides it"
                      reason: FieldValueForbidden
                      fieldPath: .jraftGroupId
                    - rule: "!has(self.jraftServerId)"
                      message: "leave it out: the pod decides it"
                      reason: FieldValueForbidden
                      fieldPath: .jraftServerId
                    - rule: "!has(self.jraftInitConf)"
                      message: "leave it out: use `replicas`"
                      reason: FieldValueForbidden
                      fieldPath: .jraftInitConf
                    - rule: "!has(self.controllerStorePath)"
                      message: "leave it out: it is on the volume of the pod"
                      reason: FieldValueForbidden
                      fieldPath: .controllerStorePath
                    - rule: "!has(self.configStorePath)"
                      message: "leave it out: it is on the volume of the pod"
                      reason: FieldValueForbidden
                      fieldPath: .configStorePath
                    - rule: "!has(self.rocketmqHome)"
                      message: "leave it out: it is on the volume of the pod"
                      reason: FieldValueForbidden
                      fieldPath: .rocketmqHome
                    - rule: "!has(self.enableElectUncleanMaster)"
                      message: "leave it out: use `uncleanElection` of the BrokerSet"
                      reason: FieldValueForbidden
                      fieldPath: .enableElectUncleanMaster
                tls:
                  type: object
                  description: Transport encryption.
                  default: {}
                  properties:
                    mode:
                      type: string
                      description: Whether clients may, or must, use TLS. With Disabled, all servers but proxies still accept it, with a self-signed certificate.
                      default: Disabled
                      enum:
                        - Disabled
                        - Permissive
                        - Enforcing
                    issuer:
                      type: object
                      description: Who signs.
                      default: {}
                      properties:
                        type:
                          type: string
                          description: Where certificates come from.
                          default: Operator
                          enum:
                            - Operator
                            - Secret
                            - CertManager
                        secretName:
                          type: string
                          description: "For type Secret: it has `tls.crt`, `tls.key` and `ca.crt`."
                        issuerRef:
                          type: object
                          description: For type CertManager.
                          properties:
                            name:
                              type: string
                              description: Name of the issuer.
                              minLength: 1
                            kind:
                              type: string
                              description: Issuer, ClusterIssuer, or a kind of `group`.
                              default: Issuer
                              pattern: ^[A-Za-z][A-Za-z0-9]*$
                              maxLength: 63
                            group:
                              type: string
                              description: API group of an external issuer.
                              pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                              maxLength: 253
                          required:
                            - name
                    clientAuth:
                      type: string
                      description: Whether clients show a certificate.
                      default: None
                      enum:
                        - None
                        - Optional
                        - Required
                    clientCaSecretName:
                      type: string
                      description: A Secret whose `ca.crt` has the authorities of the clients' certificates. A RocketMQCluster adds the authority of its servers; for any other kind, include it yourself.
                    serverName:
                      type: string
                      description: A name in the certificates of all servers. They check it when they call each other.
                      pattern: ^(\*\.)?[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                auth:
                  type: object
                  description: Authentication and authorization.
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      description: Whether clients must sign in, and may do only what their rules allow. Left out, brokers refuse a secured store.
                    logOnly:
                      type: boolean
                      description: Requests that would be refused are served, and only logged and counted.
                      default: false
                    adminSecretName:
                      type: string
                      description: A Secret with the `username` and `password` of the first administrator. A RocketMQCluster makes one when it is left out.
                    issuersSecretName:
                      type: string
                      description: "For brokers and proxies: a Secret with `issuers.json`, the file of the option `tokenIssuersPath`."
                    serversSignIn:
                      type: boolean
                      description: "Without `enabled`: only servers with `serverSecretName` may copy the log, vote or register, and clients stay unsigned. A RocketMQCluster sets it."
                    serverSecretName:
                      type: string
                      description: A Secret with the `username` and `password` with which servers call each other.
                telemetry:
                  type: object
                  description: Export to an OpenTelemetry collector. Left out, there is none.
                  properties:
                    endpoint:
                      type: string
                      description: Where the collector takes OTLP over gRPC.
                      pattern: ^https?://([-a-zA-Z0-9_.]+|\[[0-9a-fA-F:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$
                      maxLength: 300
                    headersSecretName:
                      type: string
                      description: "A Secret whose `headers` has one `name: value` in each line, such as a token."
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                    caSecretName:
                      type: string
                      description: A Secret whose `ca.crt` has the authority of an `https` collector; by default the system's.
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                    metrics:
                      type: boolean
                      description: Whether the servers send their metrics; true when left out.
                  required:
                    - endpoint
                spread:
                  type: object
                  description: How the controllers are spread.
                  default: {}
                  properties:
                    zone:
                      type: string
                      description: "Preferred: in different zones if possible. Required: evenly over the zones that the pods may use, or a pod waits. Exclusive: never two in one, or a pod waits."
                      default: Preferred
                      enum:
                        - Preferred
                        - Required
                        - Exclusive
                        - Disabled
                    host:
                      type: string
                      description: "Preferred: in different nodes if possible. Required: evenly over the nodes that the pods may use, or a pod waits. Exclusive: never two in one, or a pod waits."
                      default: Preferred
                      enum:
                        - Preferred
                        - Required
                        - Exclusive
                        - Disabled
                recovery:
                  type: object
                  description: What the operator repairs by itself.
                  default: {}
                  properties:
                    replaceLostVolumes:
                      type: boolean
                      description: Deletes a claim whose volume no node can reach, if another pod has its data. The operator must be allowed to read nodes and volumes.
                      default: false
                    after:
                      type: string
                      description: How long a pod waits for its volume before that.
                      default: 10m
                      pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                      maxLength: 32
                    forceDeletePodsOfDeletedNodes:
                      type: boolean
                      description: Force-deletes pods whose node does not exist any more.
                      default: true
                probes:
                  type: object
                  description: Probes of the container.
                  default: {}
                  properties:
                    startup:
                      type: object
                      description: The other probes start after it succeeds. Recovery of a large store takes time.
                      default: {}
                      properties:
                        initialDelaySeconds:
                          type: integer
                          description: Wait before the first.
                          default: 0
                          minimum: 0
                          maximum: 3600
                        periodSeconds:
                          type: integer
                          description: Time between two.
                          default: 1
                          minimum: 1
                          maximum: 3600
                        timeoutSeconds:
                          type: integer
                          description: Longest wait for an answer.
                          default: 2
                          minimum: 1
                          maximum: 3600
                        failureThreshold:
                          type: integer
                          description: Failures in a row that count.
                          default: 600
                          minimum: 1
                          maximum: 3600
                    readiness:
                      type: object
                      description: Whether it serves.
                      default: {}
                      properties:
                        initialDelaySeconds:
                          type: integer
                          description: Wait before the first.
                          default: 0
                          minimum: 0
                          maximum: 3600
                        periodSeconds:
                          type: integer
                          description: Time between two.
                          default: 5
                          minimum: 1
                          maximum: 3600
                        timeoutSeconds:
                          type: integer
                          description: Longest wait for an answer.
                          default: 2
                          minimum: 1
                          maximum: 3600
                        failureThreshold:
                          type: integer
                          description: Failures in a row that count.
                          default: 2
                          minimum: 1
                          maximum: 3600
                    liveness:
                      type: object
                      description: Whether it still runs.
                      default: {}
                      properties:
                        initialDelaySeconds:
                          type: integer
                          description: Wait before the first.
                          default: 0
                          minimum: 0
                          maximum: 3600
                        periodSeconds:
                          type: integer
                          description: Time between two.
                          default: 10
                          minimum: 1
                          maximum: 3600
                        timeoutSeconds:
                          type: integer
                          description: Longest wait for an answer.
                          default: 2
                          minimum: 1
                          maximum: 3600
                        failureThreshold:
                          type: integer
                          description: Failures in a row that count.
                          default: 6
                          minimum: 1
                          maximum: 3600
                pod:
                  type: object
                  description: Options of the pods.
                  default: {}
                  properties:
                    labels:
                      type: object
                      description: More labels of the pods.
                      default: {}
                      maxProperties: 256
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    annotations:
                      type: object
                      description: More annotations of the pods.
                      default: {}
                      maxProperties: 256
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    resources:
                      type: object
                      description: Requests and limits of the container. Without either, CPU and memory get a small request.
                      default: {}
                      x-kubernetes-preserve-unknown-fields: true
                    env:
                      type: array
                      description: More environment variables.
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    nodeSelector:
                      type: object
                      description: Labels a node must have.
                      default: {}
                      maxProperties: 256
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    priorityClassName:
                      type: string
                      description: Priority of the pods.
                    serviceAccountName:
                      type: string
                      description: Account of the pods; one without a token when left out.
                    terminationGracePeriodSeconds:
                      type: integer
                      description: How long a clean stop may take.
                      default: 30
                      minimum: 1
                      maximum: 3600
                    runtimeClassName:
                      type: string
                      description: Container runtime.
                    schedulerName:
                      type: string
                      description: Scheduler of the pods.
                    affinity:
                      type: object
                      description: As in a Pod.
                      x-kubernetes-preserve-unknown-fields: true
                    tolerations:
                      type: array
                      description: As in a Pod.
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    topologySpreadConstraints:
                      type: array
                      description: As in a Pod; replaces what `spread` renders, except for `Exclusive`.
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    volumes:
                      type: array
                      description: More volumes, as in a Pod.
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    volumeMounts:
                      type: array
                      description: More mounts, as in a container.
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    sidecars:
                      type: array
                      description: More containers, as in a Pod.
                      default: []
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    securityContext:
                      type: object
                      description: Of the pod; merged over the restricted one.
                      x-kubernetes-preserve-unknown-fields: true
                    containerSecurityContext:
                      type: object
                      description: Of the container; merged over the restricted one.
                      x-kubernetes-preserve-unknown-fields: true
                overrides:
                  type: object
                  description: Patches for everything that has no field.
                  default: {}
                  properties:
                    pod:
                      type: object
                      description: JSON merge patch of the pod template, applied last.
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        metadata:
                          type: object
                          description: Annotations.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            labels:
                              type: object
                              description: "Refused: use `pod.labels`."
                              x-kubernetes-preserve-unknown-fields: true
                        spec:
                          type: object
                          description: As in a Pod.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            containers:
                              type: array
                              description: "Refused: use `pod`."
                              maxItems: 256
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              x-kubernetes-list-type: atomic
              x-kubernetes-validations:
                - rule: "!has(self.heartbeatTimeout) || duration(self.heartbeatTimeout) >= duration('400ms') && duration(self.heartbeatTimeout) <= duration('10m')"
                  message: expected a time from 400ms to 10m
                  reason: FieldValueForbidden
                  fieldPath: .heartbeatTimeout
                - rule: "!has(self.overrides) || !has(self.overrides.pod) || !has(self.overrides.pod.spec) || !has(self.overrides.pod.spec.containers)"
                  message: a merge patch replaces the whole list of containers; use `pod` and `pod.sidecars`
                  reason: FieldValueForbidden
                  fieldPath: .overrides.pod.spec.containers
                - rule: "!has(self.overrides) || !has(self.overrides.pod) || !has(self.overrides.pod.metadata) || !has(self.overrides.pod.metadata.labels)"
                  message: labels select the pods of a component; add more of them under `pod.labels`
                  reason: FieldValueForbidden
                  fieldPath: .overrides.pod.metadata.labels
                - rule: "!has(self.version) || !(self.version.startsWith('0.0.') || self.version.startsWith('0.1.') || self.version.startsWith('0.2.'))"
                  message: expected 0.3.0 or later
                  reason: FieldValueForbidden
                  fieldPath: .version
                - rule: self.tls.mode == 'Disabled' || self.tls.issuer.type == 'Secret' && has(self.tls.issuer.secretName) && has(self.tls.serverName)
                  message: "only a RocketMQCluster gets certificates issued: set `tls` there, or set `issuer.type: Secret`, `issuer.secretName` and `serverName`"
                  reason: FieldValueForbidden
                  fieldPath: .tls
                - rule: self.tls.clientAuth != 'Required' || self.tls.mode == 'Enforcing'
                  message: "`clientAuth: Required` needs the mode Enforcing, or clients could connect without TLS"
                  reason: FieldValueForbidden
                  fieldPath: .tls.mode
                - rule: "!(has(self.auth.enabled) && self.auth.enabled || has(self.auth.serversSignIn) && self.auth.serversSignIn) || has(self.auth.serverSecretName)"
                  message: "only a RocketMQCluster gets passwords generated: set `auth` there, or set `serverSecretName`"
                  reason: FieldValueForbidden
                  fieldPath: .auth
                - rule: has(self.storage.ephemeral) == has(oldSelf.storage.ephemeral)
                  message: a volume cannot become ephemeral, nor the other way round
                  reason: FieldValueForbidden
                  fieldPath: .storage.ephemeral
                - rule: has(self.storage.storageClassName) == has(oldSelf.storage.storageClassName) && (!has(self.storage.storageClassName) || self.storage.storageClassName == oldSelf.storage.storageClassName) || self.storage.migrate && has(self.storage.storageClassName)
                  message: "it cannot change without moving the data: name the new class and set `storage.migrate: true`"
                  reason: FieldValueForbidden
                  fieldPath: .storage.storageClassName
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  description: Generation that this status is about; -1 before the operator has seen it.
                  minimum: -1
                  maximum: 9007199254740991
                phase:
                  type: string
                  description: Its state in one word, for people.
                  enum:
                    - Pending
                    - Creating
                    - Ready
                    - Updating
                    - Scaling
                    - Draining
                    - Degraded
                    - Suspended
                    - Failed
                    - Deleting
                conditions:
                  type: array
                  description: What is known of it.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: What it is about.
                        maxLength: 64
                      status:
                        type: string
                        description: Whether it is so.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: Why, in one word.
                        maxLength: 64
                      message:
                        type: string
                        description: Why, for a person.
                        maxLength: 32768
                      lastTransitionTime:
                        type: string
                        description: When `status` changed last.
                        format: date-time
                        maxLength: 40
                      observedGeneration:
                        type: integer
                        description: Generation that it was found for.
                        minimum: 0
                        maximum: 9007199254740991
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                gates:
                  type: array
                  description: Gates that hold the next step, by name; the condition says what they wait for.
                  maxItems: 16
                  items:
                    type: string
                    maxLength: 64
                  x-kubernetes-list-type: atomic
                selector:
                  type: string
                  description: Labels of the pods, for autoscalers.
                  maxLength: 1024
                replicas:
                  type: integer
                  description: Pods that there are.
                  minimum: 0
                  maximum: 2147483647
                readyReplicas:
                  type: integer
                  description: Pods that are ready.
                  minimum: 0
                  maximum: 2147483647
                updatedReplicas:
                  type: integer
                  description: Pods of the newest revision.
                  minimum: 0
                  maximum: 2147483647
                version:
                  type: string
                  description: Version that every pod runs.
                  maxLength: 253
                targetVersion:
                  type: string
                  description: Version that the pods are to run.
                  maxLength: 253
                updateRevision:
                  type: string
                  description: Revision that all pods are to have.
                  maxLength: 253
                renderedBy:
                  type: object
                  description: The operator whose pod templates all pods had last.
                  properties:
                    operator:
                      type: string
                      description: Version of that operator.
                      maxLength: 253
                    inputs:
                      type: string
                      description: Hash of what it rendered them from.
                      maxLength: 64
                    since:
                      type: string
                      description: Since when the pods are those of that operator.
                      format: date-time
                      maxLength: 40
                  required:
                    - operator
                    - inputs
                    - since
                volumeFloor:
                  type: string
                  description: Size of the smallest claim.
                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                  maxLength: 32
                operation:
                  type: object
                  description: Work under way.
                  properties:
                    kind:
                      type: string
                      description: What is being done.
                      maxLength: 64
                    step:
                      type: string
                      description: Which step of it.
                      maxLength: 64
                    pod:
                      type: string
                      description: Pod that it is about.
                      maxLength: 253
                    podUid:
                      type: string
                      description: Identity of that pod when the step began.
                      maxLength: 64
                    startedAt:
                      type: string
                      description: When the step began.
                      format: date-time
                      maxLength: 40
                    attempt:
                      type: integer
                      description: How often it was tried.
                      minimum: 1
                      maximum: 1000000
                  required:
                    - kind
                    - step
                    - startedAt
                pendingRecreate:
                  type: object
                  description: A StatefulSet that is to be recreated without touching its pods.
                  properties:
                    uid:
                      type: string
                      description: Identity of the one that goes.
                      maxLength: 64
                  required:
                    - uid
                leader:
                  type: string
                  description: Pod that leads.
                  maxLength: 253
                term:
                  type: integer
                  description: Term of the quorum.
                  minimum: 0
                  maximum: 2147483647
                members:
                  type: array
                  description: Members of the quorum.
                  maxItems: 9
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - pod
                  items:
                    type: object
                    properties:
                      pod:
                        type: string
                        description: Name of the pod.
                        maxLength: 253
                      peerId:
                        type: string
                        description: Its name in the quorum.
                        maxLength: 253
                      voter:
                        type: boolean
                        description: Whether it has a vote.
                      matchIndexLagged:
                        type: boolean
                        description: Whether it is behind.
                      ready:
                        type: boolean
                        description: Whether the pod is ready.
                    required:
                      - pod
                      - ready
                accepted:
                  type: object
                  description: What an edit is compared with, to find what it would lose.
                  properties:
                    generation:
                      type: integer
                      description: The generation that the operator acts on.
                    spec:
                      type: string
                      description: The last spec that was valid and not held, as JSON.
                    owner:
                      type: string
                      description: UID of the cluster that it belongs to.
                    applied:
                      type: string
                      description: Hash of what its cluster had applied.
                  required:
                    - generation
                    - spec
              default:
                observedGeneration: -1
