# Made by `npm run generate` from manifest/kinds: change that.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: proxies.gantrymq.io
spec:
  group: gantrymq.io
  scope: Namespaced
  names:
    kind: Proxy
    listKind: ProxyList
    plural: proxies
    singular: proxy
    shortNames:
      - rmqpx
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
        - name: Endpoint
          type: string
          jsonPath: .status.endpoints[0].internal
        - name: External
          type: string
          jsonPath: .status.endpoints[0].external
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
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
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
                  default: 2
                  minimum: 0
                  maximum: 1000
                listeners:
                  type: object
                  default: {}
                  properties:
                    grpc:
                      type: object
                      default: {}
                      properties:
                        port:
                          type: integer
                          default: 8081
                          minimum: 1
                          maximum: 65535
                        nodePort:
                          type: integer
                          minimum: 1
                          maximum: 65535
                        service:
                          type: object
                          default: {}
                          properties:
                            type:
                              type: string
                              default: ClusterIP
                              enum:
                                - ClusterIP
                                - NodePort
                                - LoadBalancer
                            annotations:
                              type: object
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                        allowUnauthenticated:
                          type: boolean
                        advertised:
                          type: string
                          pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                          maxLength: 1024
                        route:
                          type: object
                          properties:
                            gateway:
                              type: object
                              properties:
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                                namespace:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  maxLength: 63
                                sectionName:
                                  type: string
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                              required:
                                - name
                            annotations:
                              type: object
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                            kind:
                              type: string
                              enum:
                                - TLSRoute
                                - TCPRoute
                                - GRPCRoute
                            host:
                              type: string
                              pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                              maxLength: 253
                          required:
                            - gateway
                            - kind
                    remoting:
                      type: object
                      default: {}
                      properties:
                        enabled:
                          type: boolean
                          default: true
                        port:
                          type: integer
                          default: 8080
                          minimum: 1
                          maximum: 65535
                        nodePort:
                          type: integer
                          minimum: 1
                          maximum: 65535
                        service:
                          type: object
                          default: {}
                          properties:
                            type:
                              type: string
                              default: ClusterIP
                              enum:
                                - ClusterIP
                                - NodePort
                                - LoadBalancer
                            annotations:
                              type: object
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                        allowUnauthenticated:
                          type: boolean
                        advertised:
                          type: string
                          pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                          maxLength: 1024
                        route:
                          type: object
                          properties:
                            gateway:
                              type: object
                              properties:
                                name:
                                  type: string
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                                namespace:
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  maxLength: 63
                                sectionName:
                                  type: string
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                              required:
                                - name
                            annotations:
                              type: object
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                          required:
                            - gateway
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
                    - rule: "!has(self.namesrvAddr)"
                      message: "leave it out: use `clusterRef` or `nameServers`"
                      reason: FieldValueForbidden
                      fieldPath: .namesrvAddr
                    - rule: "!has(self.proxyMode)"
                      message: "leave it out: brokers are a component of their own"
                      reason: FieldValueForbidden
                      fieldPath: .proxyMode
                    - rule: "!has(self.grpcServerPort)"
                      message: "leave it out: use `listeners.grpc.port`"
                      reason: FieldValueForbidden
                      fieldPath: .grpcServerPort
                    - rule: "!has(self.remotingListenPort)"
                      message: "leave it out: use `listeners.remoting.port`"
                      reason: FieldValueForbidden
                      fieldPath: .remotingListenPort
                    - rule: "!has(self.remotingAccessAddr)"
                      message: "leave it out: use `listeners.remoting.advertised`"
                      reason: FieldValueForbidden
                      fieldPath: .remotingAccessAddr
                    - rule: "!has(self.remotingAccessPort)"
                      message: "leave it out: use `listeners.remoting.advertised`"
                      reason: FieldValueForbidden
                      fieldPath: .remotingAccessPort
                    - rule: "!has(self.tlsTestModeEnable)"
                      message: "leave it out: use `tls`"
                      reason: FieldValueForbidden
                      fieldPath: .tlsTestModeEnable
                    - rule: "!has(self.tlsCertPath)"
                      message: "leave it out: use `tls`"
                      reason: FieldValueForbidden
                      fieldPath: .tlsCertPath
                    - rule: "!has(self.tlsKeyPath)"
                      message: "leave it out: use `tls`"
                      reason: FieldValueForbidden
                      fieldPath: .tlsKeyPath
                tls:
                  type: object
                  default: {}
                  properties:
                    mode:
                      type: string
                      default: Permissive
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
                brokerTls:
                  type: object
                  properties:
                    mode:
                      type: string
                      default: Enforcing
                      enum:
                        - Permissive
                        - Enforcing
                    secretName:
                      type: string
                    serverName:
                      type: string
                      pattern: ^(\*\.)?[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                  required:
                    - secretName
                    - serverName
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
                    tracePercent:
                      type: integer
                      minimum: 0
                      maximum: 100
                    clientMetrics:
                      type: boolean
                  required:
                    - endpoint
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
                      default: 60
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
                clusterRef:
                  type: object
                  properties:
                    name:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 40
                    namespace:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                  required:
                    - name
                nameServers:
                  type: object
                  properties:
                    ref:
                      type: object
                      properties:
                        name:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 63
                      required:
                        - name
                    addresses:
                      type: array
                      minItems: 1
                      items:
                        type: string
                        pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                      x-kubernetes-list-type: atomic
                controllers:
                  type: object
                  properties:
                    ref:
                      type: object
                      properties:
                        name:
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 63
                      required:
                        - name
                    addresses:
                      type: array
                      minItems: 1
                      items:
                        type: string
                        pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                      x-kubernetes-list-type: atomic
              x-kubernetes-validations:
                - rule: has(self.clusterRef) != has(self.nameServers)
                  message: exactly one of `clusterRef` and `nameServers` says where the brokers are
                  reason: FieldValueForbidden
                  fieldPath: .clusterRef
                - rule: "!has(self.nameServers) || has(self.nameServers.ref) != has(self.nameServers.addresses)"
                  message: exactly one of `ref` and `addresses` says where the name servers are
                  reason: FieldValueForbidden
                  fieldPath: .nameServers
                - rule: "!has(self.listeners.grpc.nodePort) || self.listeners.grpc.service.type != 'ClusterIP'"
                  message: a node port needs `service.type` NodePort or LoadBalancer
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.nodePort
                - rule: "!has(self.listeners.remoting.nodePort) || self.listeners.remoting.service.type != 'ClusterIP'"
                  message: a node port needs `service.type` NodePort or LoadBalancer
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting.nodePort
                - rule: has(self.listeners.remoting.advertised) || self.listeners.remoting.service.type == 'ClusterIP'
                  message: "remoting clients outside of Kubernetes need `advertised`: the host:port at which they reach the Service"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting
                - rule: "!has(self.listeners.remoting.route) || self.listeners.remoting.enabled && has(self.listeners.remoting.advertised)"
                  message: "a route needs an enabled listener with `advertised`: the host:port of the Gateway"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting.route
                - rule: "!has(self.listeners.grpc.route) || has(self.listeners.grpc.route.host) != (self.listeners.grpc.route.kind == 'TCPRoute')"
                  message: a TLSRoute or GRPCRoute needs a `host`, and a TCPRoute cannot have one
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.route.host
                - rule: "!has(self.listeners.grpc.route) || self.listeners.grpc.route.kind != 'GRPCRoute' || self.tls.mode != 'Enforcing'"
                  message: "with `tls.mode: Enforcing` the proxy refuses the connections of a GRPCRoute: choose another kind, or the mode Permissive"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.route.kind
                - rule: "!has(self.listeners.grpc.route) || self.listeners.grpc.route.kind != 'TLSRoute' || self.tls.mode != 'Disabled'"
                  message: "with `tls.mode: Disabled` the proxy refuses the connections of a TLSRoute: choose another kind, or the mode Permissive"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.route.kind
                - rule: (self.tls.issuer.type == 'Secret') == has(self.tls.issuer.secretName)
                  message: "expected both `type: Secret` and `secretName`, or neither"
                  reason: FieldValueForbidden
                  fieldPath: .tls.issuer
                - rule: self.tls.clientAuth == 'None' || has(self.tls.issuer.secretName)
                  message: certificates of clients are checked against the `ca.crt` of a Secret; set `issuer.secretName`
                  reason: FieldValueForbidden
                  fieldPath: .tls.clientAuth
                - rule: self.tls.clientAuth != 'Required' || self.tls.mode == 'Enforcing'
                  message: "`clientAuth: Required` needs the mode Enforcing, or clients could connect without TLS"
                  reason: FieldValueForbidden
                  fieldPath: .tls.mode
                - rule: "!(has(self.auth.enabled) && self.auth.enabled || has(self.auth.serversSignIn) && self.auth.serversSignIn) || has(self.auth.serverSecretName)"
                  message: "only a RocketMQCluster gets passwords generated: set `auth` there, or set `serverSecretName`"
                  reason: FieldValueForbidden
                  fieldPath: .auth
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
                - rule: "[oldSelf.orValue(self), self].map(s, (!((s.?listeners.?grpc.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?grpc.?route.hasValue())||s.?listeners.?grpc.?allowUnauthenticated.orValue(false)||(((s.?auth.?enabled.orValue(false)&&!s.?auth.?logOnly.orValue(false))&&(s.?config.?accessLogOnly.orValue('') in ['','false']))||(s.?tls.?clientAuth.orValue('') in ['Required'])))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody outside could send, read and delete everything: set `auth.enabled` without `logOnly`, or `tls.clientAuth: Required`, or `listeners.grpc.allowUnauthenticated`"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc
                - rule: "[oldSelf.orValue(self), self].map(s, (!((s.?listeners.?grpc.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?grpc.?route.hasValue())||s.?listeners.?grpc.?allowUnauthenticated.orValue(false)||!s.?auth.?enabled.orValue(false)||(s.?tls.?mode.orValue('') in ['Permissive','Enforcing']))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody on the way could record a signed request and send it again: set `tls.mode` to Enforcing, or to Permissive if TLS ends before the pods"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc
                - rule: "[oldSelf.orValue(self), self].map(s, (!(((s.?listeners.?remoting.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?remoting.?route.hasValue())&&s.?listeners.?remoting.?enabled.orValue(true))||s.?listeners.?remoting.?allowUnauthenticated.orValue(false)||(((s.?auth.?enabled.orValue(false)&&!s.?auth.?logOnly.orValue(false))&&(s.?config.?accessLogOnly.orValue('') in ['','false']))||(s.?tls.?clientAuth.orValue('') in ['Required'])))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody outside could send, read and delete everything: set `auth.enabled` without `logOnly`, or `tls.clientAuth: Required`, or `listeners.remoting.allowUnauthenticated`"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting
                - rule: "[oldSelf.orValue(self), self].map(s, (!(((s.?listeners.?remoting.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?remoting.?route.hasValue())&&s.?listeners.?remoting.?enabled.orValue(true))||s.?listeners.?remoting.?allowUnauthenticated.orValue(false)||!s.?auth.?enabled.orValue(false)||(s.?tls.?mode.orValue('') in ['Permissive','Enforcing']))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody on the way could record a signed request and send it again: set `tls.mode` to Enforcing, or to Permissive if TLS ends before the pods"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting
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
                endpoints:
                  type: array
                  maxItems: 4
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 64
                      internal:
                        type: string
                        maxLength: 1024
                      external:
                        type: string
                        maxLength: 1024
                    required:
                      - name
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
          description: "Proxies: where gRPC clients and clients outside of Kubernetes connect. The fields are those of gantrymq.io/v1, which describes them."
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
        - name: Endpoint
          type: string
          jsonPath: .status.endpoints[0].internal
        - name: External
          type: string
          jsonPath: .status.endpoints[0].external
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
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      schema:
        openAPIV3Schema:
          type: object
          description: "Proxies: where gRPC clients and clients outside of Kubernetes connect."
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
                  description: Number of proxies.
                  default: 2
                  minimum: 0
                  maximum: 1000
                listeners:
                  type: object
                  description: Where clients connect.
                  default: {}
                  properties:
                    grpc:
                      type: object
                      description: For clients of the gRPC protocol.
                      default: {}
                      properties:
                        port:
                          type: integer
                          description: Port of the Service.
                          default: 8081
                          minimum: 1
                          maximum: 65535
                        nodePort:
                          type: integer
                          description: Port on every node; by default Kubernetes chooses one.
                          minimum: 1
                          maximum: 65535
                        service:
                          type: object
                          description: The Service that clients use.
                          default: {}
                          properties:
                            type:
                              type: string
                              description: Type of the Service.
                              default: ClusterIP
                              enum:
                                - ClusterIP
                                - NodePort
                                - LoadBalancer
                            annotations:
                              type: object
                              description: Annotations of the Service.
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                        allowUnauthenticated:
                          type: boolean
                          description: "Publishes it even if strangers are not refused, or without TLS: whoever reaches it may send, read and delete everything."
                        advertised:
                          type: string
                          description: "The external host:port, shown in the status. Routes do not need it: they name the address that the client has dialled."
                          pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                          maxLength: 1024
                        route:
                          type: object
                          description: A route of the Gateway API. Left out, there is none.
                          properties:
                            gateway:
                              type: object
                              description: The Gateway that serves the route.
                              properties:
                                name:
                                  type: string
                                  description: Name of the Gateway.
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                                namespace:
                                  type: string
                                  description: By default that of the route.
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  maxLength: 63
                                sectionName:
                                  type: string
                                  description: One of its listeners; by default all that fit.
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                              required:
                                - name
                            annotations:
                              type: object
                              description: Annotations of the route.
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                            kind:
                              type: string
                              description: TLSRoute and TCPRoute pass connections through. With GRPCRoute, the Gateway ends TLS and passes calls on.
                              enum:
                                - TLSRoute
                                - TCPRoute
                                - GRPCRoute
                            host:
                              type: string
                              description: The host name that clients dial. A TCPRoute has none.
                              pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                              maxLength: 253
                          required:
                            - gateway
                            - kind
                    remoting:
                      type: object
                      description: For clients of the remoting protocol.
                      default: {}
                      properties:
                        enabled:
                          type: boolean
                          description: Whether it has a Service.
                          default: true
                        port:
                          type: integer
                          description: Port of the Service.
                          default: 8080
                          minimum: 1
                          maximum: 65535
                        nodePort:
                          type: integer
                          description: Port on every node; by default Kubernetes chooses one.
                          minimum: 1
                          maximum: 65535
                        service:
                          type: object
                          description: The Service that clients use.
                          default: {}
                          properties:
                            type:
                              type: string
                              description: Type of the Service.
                              default: ClusterIP
                              enum:
                                - ClusterIP
                                - NodePort
                                - LoadBalancer
                            annotations:
                              type: object
                              description: Annotations of the Service.
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                        allowUnauthenticated:
                          type: boolean
                          description: "Publishes it even if strangers are not refused, or without TLS: whoever reaches it may send, read and delete everything."
                        advertised:
                          type: string
                          description: The host:port in the routes of clients; by default that of the Service. Required with NodePort, LoadBalancer and `route`.
                          pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                          maxLength: 1024
                        route:
                          type: object
                          description: A TCPRoute of the Gateway API. Left out, there is none.
                          properties:
                            gateway:
                              type: object
                              description: The Gateway that serves the route.
                              properties:
                                name:
                                  type: string
                                  description: Name of the Gateway.
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                                namespace:
                                  type: string
                                  description: By default that of the route.
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  maxLength: 63
                                sectionName:
                                  type: string
                                  description: One of its listeners; by default all that fit.
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  maxLength: 253
                              required:
                                - name
                            annotations:
                              type: object
                              description: Annotations of the route.
                              default: {}
                              maxProperties: 256
                              additionalProperties:
                                type: string
                                maxLength: 4096
                          required:
                            - gateway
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
                    - rule: "!has(self.namesrvAddr)"
                      message: "leave it out: use `clusterRef` or `nameServers`"
                      reason: FieldValueForbidden
                      fieldPath: .namesrvAddr
                    - rule: "!has(self.proxyMode)"
                      message: "leave it out: brokers are a component of their own"
                      reason: FieldValueForbidden
                      fieldPath: .proxyMode
                    - rule: "!has(self.grpcServerPort)"
                      message: "leave it out: use `listeners.grpc.port`"
                      reason: FieldValueForbidden
                      fieldPath: .grpcServerPort
                    - rule: "!has(self.remotingListenPort)"
                      message: "leave it out: use `listeners.remoting.port`"
                      reason: FieldValueForbidden
                      fieldPath: .remotingListenPort
                    - rule: "!has(self.remotingAccessAddr)"
                      message: "leave it out: use `listeners.remoting.advertised`"
                      reason: FieldValueForbidden
                      fieldPath: .remotingAccessAddr
                    - rule: "!has(self.remotingAccessPort)"
                      message: "leave it out: use `listeners.remoting.advertised`"
                      reason: FieldValueForbidden
                      fieldPath: .remotingAccessPort
                    - rule: "!has(self.tlsTestModeEnable)"
                      message: "leave it out: use `tls`"
                      reason: FieldValueForbidden
                      fieldPath: .tlsTestModeEnable
                    - rule: "!has(self.tlsCertPath)"
                      message: "leave it out: use `tls`"
                      reason: FieldValueForbidden
                      fieldPath: .tlsCertPath
                    - rule: "!has(self.tlsKeyPath)"
                      message: "leave it out: use `tls`"
                      reason: FieldValueForbidden
                      fieldPath: .tlsKeyPath
                tls:
                  type: object
                  description: Transport encryption.
                  default: {}
                  properties:
                    mode:
                      type: string
                      description: Whether clients may, or must, use TLS. With Disabled, all servers but proxies still accept it, with a self-signed certificate.
                      default: Permissive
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
                brokerTls:
                  type: object
                  description: Encryption of its calls of name servers and brokers.
                  properties:
                    mode:
                      type: string
                      description: "Permissive: servers without TLS are called without it."
                      default: Enforcing
                      enum:
                        - Permissive
                        - Enforcing
                    secretName:
                      type: string
                      description: A Secret with `ca.crt`, and with `tls.crt` and `tls.key` to show to servers.
                    serverName:
                      type: string
                      description: A name in the certificates of all servers. They check it when they call each other.
                      pattern: ^(\*\.)?[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      maxLength: 253
                  required:
                    - secretName
                    - serverName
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
                    tracePercent:
                      type: integer
                      description: The share of the sampled traces to which spans are added; 100 when left out.
                      minimum: 0
                      maximum: 100
                    clientMetrics:
                      type: boolean
                      description: Whether proxies pass the metrics of gRPC clients on to it; false when left out.
                  required:
                    - endpoint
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
                      default: 60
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
                clusterRef:
                  type: object
                  description: The cluster that it belongs to.
                  properties:
                    name:
                      type: string
                      description: Name of the RocketMQCluster.
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 40
                    namespace:
                      type: string
                      description: Its namespace, when it is another one; ours must be in its `allowedNamespaces` or in one of its Tenants.
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                  required:
                    - name
                nameServers:
                  type: object
                  description: "The NameServer: one of `ref` and `addresses`."
                  properties:
                    ref:
                      type: object
                      description: A NameServer of the same namespace.
                      properties:
                        name:
                          type: string
                          description: Name of the NameServer.
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 63
                      required:
                        - name
                    addresses:
                      type: array
                      description: Addresses as host:port.
                      minItems: 1
                      items:
                        type: string
                        pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                      x-kubernetes-list-type: atomic
                controllers:
                  type: object
                  description: "The Controller: one of `ref` and `addresses`."
                  properties:
                    ref:
                      type: object
                      description: A Controller of the same namespace.
                      properties:
                        name:
                          type: string
                          description: Name of the Controller.
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 63
                      required:
                        - name
                    addresses:
                      type: array
                      description: Addresses as host:port.
                      minItems: 1
                      items:
                        type: string
                        pattern: ^([^:\s;]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$
                      x-kubernetes-list-type: atomic
              x-kubernetes-validations:
                - rule: has(self.clusterRef) != has(self.nameServers)
                  message: exactly one of `clusterRef` and `nameServers` says where the brokers are
                  reason: FieldValueForbidden
                  fieldPath: .clusterRef
                - rule: "!has(self.nameServers) || has(self.nameServers.ref) != has(self.nameServers.addresses)"
                  message: exactly one of `ref` and `addresses` says where the name servers are
                  reason: FieldValueForbidden
                  fieldPath: .nameServers
                - rule: "!has(self.listeners.grpc.nodePort) || self.listeners.grpc.service.type != 'ClusterIP'"
                  message: a node port needs `service.type` NodePort or LoadBalancer
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.nodePort
                - rule: "!has(self.listeners.remoting.nodePort) || self.listeners.remoting.service.type != 'ClusterIP'"
                  message: a node port needs `service.type` NodePort or LoadBalancer
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting.nodePort
                - rule: has(self.listeners.remoting.advertised) || self.listeners.remoting.service.type == 'ClusterIP'
                  message: "remoting clients outside of Kubernetes need `advertised`: the host:port at which they reach the Service"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting
                - rule: "!has(self.listeners.remoting.route) || self.listeners.remoting.enabled && has(self.listeners.remoting.advertised)"
                  message: "a route needs an enabled listener with `advertised`: the host:port of the Gateway"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting.route
                - rule: "!has(self.listeners.grpc.route) || has(self.listeners.grpc.route.host) != (self.listeners.grpc.route.kind == 'TCPRoute')"
                  message: a TLSRoute or GRPCRoute needs a `host`, and a TCPRoute cannot have one
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.route.host
                - rule: "!has(self.listeners.grpc.route) || self.listeners.grpc.route.kind != 'GRPCRoute' || self.tls.mode != 'Enforcing'"
                  message: "with `tls.mode: Enforcing` the proxy refuses the connections of a GRPCRoute: choose another kind, or the mode Permissive"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.route.kind
                - rule: "!has(self.listeners.grpc.route) || self.listeners.grpc.route.kind != 'TLSRoute' || self.tls.mode != 'Disabled'"
                  message: "with `tls.mode: Disabled` the proxy refuses the connections of a TLSRoute: choose another kind, or the mode Permissive"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc.route.kind
                - rule: (self.tls.issuer.type == 'Secret') == has(self.tls.issuer.secretName)
                  message: "expected both `type: Secret` and `secretName`, or neither"
                  reason: FieldValueForbidden
                  fieldPath: .tls.issuer
                - rule: self.tls.clientAuth == 'None' || has(self.tls.issuer.secretName)
                  message: certificates of clients are checked against the `ca.crt` of a Secret; set `issuer.secretName`
                  reason: FieldValueForbidden
                  fieldPath: .tls.clientAuth
                - rule: self.tls.clientAuth != 'Required' || self.tls.mode == 'Enforcing'
                  message: "`clientAuth: Required` needs the mode Enforcing, or clients could connect without TLS"
                  reason: FieldValueForbidden
                  fieldPath: .tls.mode
                - rule: "!(has(self.auth.enabled) && self.auth.enabled || has(self.auth.serversSignIn) && self.auth.serversSignIn) || has(self.auth.serverSecretName)"
                  message: "only a RocketMQCluster gets passwords generated: set `auth` there, or set `serverSecretName`"
                  reason: FieldValueForbidden
                  fieldPath: .auth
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
                - rule: "[oldSelf.orValue(self), self].map(s, (!((s.?listeners.?grpc.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?grpc.?route.hasValue())||s.?listeners.?grpc.?allowUnauthenticated.orValue(false)||(((s.?auth.?enabled.orValue(false)&&!s.?auth.?logOnly.orValue(false))&&(s.?config.?accessLogOnly.orValue('') in ['','false']))||(s.?tls.?clientAuth.orValue('') in ['Required'])))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody outside could send, read and delete everything: set `auth.enabled` without `logOnly`, or `tls.clientAuth: Required`, or `listeners.grpc.allowUnauthenticated`"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc
                - rule: "[oldSelf.orValue(self), self].map(s, (!((s.?listeners.?grpc.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?grpc.?route.hasValue())||s.?listeners.?grpc.?allowUnauthenticated.orValue(false)||!s.?auth.?enabled.orValue(false)||(s.?tls.?mode.orValue('') in ['Permissive','Enforcing']))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody on the way could record a signed request and send it again: set `tls.mode` to Enforcing, or to Permissive if TLS ends before the pods"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.grpc
                - rule: "[oldSelf.orValue(self), self].map(s, (!(((s.?listeners.?remoting.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?remoting.?route.hasValue())&&s.?listeners.?remoting.?enabled.orValue(true))||s.?listeners.?remoting.?allowUnauthenticated.orValue(false)||(((s.?auth.?enabled.orValue(false)&&!s.?auth.?logOnly.orValue(false))&&(s.?config.?accessLogOnly.orValue('') in ['','false']))||(s.?tls.?clientAuth.orValue('') in ['Required'])))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody outside could send, read and delete everything: set `auth.enabled` without `logOnly`, or `tls.clientAuth: Required`, or `listeners.remoting.allowUnauthenticated`"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting
                - rule: "[oldSelf.orValue(self), self].map(s, (!(((s.?listeners.?remoting.?service.?type.orValue('') in ['NodePort','LoadBalancer'])||s.?listeners.?remoting.?route.hasValue())&&s.?listeners.?remoting.?enabled.orValue(true))||s.?listeners.?remoting.?allowUnauthenticated.orValue(false)||!s.?auth.?enabled.orValue(false)||(s.?tls.?mode.orValue('') in ['Permissive','Enforcing']))) != [oldSelf.hasValue(), false]"
                  optionalOldSelf: true
                  message: "anybody on the way could record a signed request and send it again: set `tls.mode` to Enforcing, or to Permissive if TLS ends before the pods"
                  reason: FieldValueForbidden
                  fieldPath: .listeners.remoting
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
                endpoints:
                  type: array
                  description: Where clients connect.
                  maxItems: 4
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Which listener.
                        maxLength: 64
                      internal:
                        type: string
                        description: Address inside of the cluster.
                        maxLength: 1024
                      external:
                        type: string
                        description: Address outside of it.
                        maxLength: 1024
                    required:
                      - name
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
