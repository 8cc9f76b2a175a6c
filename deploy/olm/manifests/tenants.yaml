# Made by `npm run generate` from manifest/kinds: change that.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenants.gantrymq.io
spec:
  group: gantrymq.io
  scope: Namespaced
  names:
    kind: Tenant
    listKind: TenantList
    plural: tenants
    singular: tenant
    shortNames:
      - rmqtn
    categories:
      - rocketmq
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Prefixes
          type: string
          jsonPath: .status.prefixes
        - name: Topics
          type: integer
          jsonPath: .status.use.topics
        - name: Users
          type: integer
          jsonPath: .status.use.users
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          priority: 1
        - name: Namespaces
          type: string
          jsonPath: .spec.namespaces
          priority: 1
        - name: Other users
          type: string
          jsonPath: .status.otherUsers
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
                tenantName:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  maxLength: 63
                prefixes:
                  type: array
                  default: []
                  maxItems: 32
                  items:
                    type: string
                    pattern: ^[a-zA-Z0-9][%|a-zA-Z0-9_-]*$
                    maxLength: 127
                  x-kubernetes-list-type: set
                namespaces:
                  type: array
                  default: []
                  maxItems: 100
                  items:
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    maxLength: 63
                  x-kubernetes-list-type: set
                limits:
                  type: object
                  properties:
                    topics:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    queues:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    groups:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    liteTopics:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    users:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    connections:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    locks:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    timers:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    storedBytes:
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    sendMessages:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    sendBytes:
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    receiveMessages:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    receiveBytes:
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                weight:
                  type: integer
                  default: 1
                  minimum: 1
                  maximum: 100
                grants:
                  type: array
                  default: []
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - topic
                  items:
                    type: object
                    properties:
                      topic:
                        type: string
                        pattern: ^[%|a-zA-Z0-9_-]+$
                        maxLength: 127
                      actions:
                        type: array
                        minItems: 1
                        maxItems: 3
                        items:
                          type: string
                          enum:
                            - Pub
                            - Sub
                            - Get
                        x-kubernetes-list-type: set
                    required:
                      - topic
                      - actions
                keepExistingRules:
                  type: boolean
                  default: false
                otherUsers:
                  type: string
                  enum:
                    - Keep
                    - Disable
                deletionPolicy:
                  type: string
                  default: Retain
                  enum:
                    - Retain
                    - Delete
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: "!has(self.clusterRef.__namespace__)"
                  message: a Tenant must be in the namespace of its cluster; leave `namespace` out
                  reason: FieldValueForbidden
                  fieldPath: .clusterRef
                - rule: self.clusterRef.name == oldSelf.clusterRef.name && has(self.clusterRef.__namespace__) == has(oldSelf.clusterRef.__namespace__) && (!has(self.clusterRef.__namespace__) || self.clusterRef.__namespace__ == oldSelf.clusterRef.__namespace__)
                  message: "it cannot change: the other cluster would keep what is there"
                  reason: FieldValueForbidden
                  fieldPath: .clusterRef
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
                brokers:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                syncedAt:
                  type: string
                  format: date-time
                  maxLength: 40
                wasStandby:
                  type: boolean
                tenantName:
                  type: string
                  maxLength: 253
                prefixes:
                  type: array
                  maxItems: 500
                  items:
                    type: string
                    maxLength: 253
                  x-kubernetes-list-type: atomic
                granted:
                  type: array
                  maxItems: 500
                  items:
                    type: string
                    maxLength: 253
                  x-kubernetes-list-type: atomic
                otherUsers:
                  type: array
                  maxItems: 500
                  items:
                    type: string
                    maxLength: 253
                  x-kubernetes-list-type: atomic
                use:
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: integer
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
          x-kubernetes-validations:
            - rule: "has(self.spec.tenantName) ? (has(oldSelf.spec.tenantName) ? self.spec.tenantName == oldSelf.spec.tenantName : self.spec.tenantName == self.metadata.name) : (!has(oldSelf.spec.tenantName) || oldSelf.spec.tenantName == self.metadata.name)"
              message: it cannot change
              reason: FieldValueForbidden
              fieldPath: .spec.tenantName
          description: "A team on a shared cluster: its names, its namespaces and its limits. The fields are those of gantrymq.io/v1, which describes them."
    - name: v1
      served: true
      storage: false
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Prefixes
          type: string
          jsonPath: .status.prefixes
        - name: Topics
          type: integer
          jsonPath: .status.use.topics
        - name: Users
          type: integer
          jsonPath: .status.use.users
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          priority: 1
        - name: Namespaces
          type: string
          jsonPath: .spec.namespaces
          priority: 1
        - name: Other users
          type: string
          jsonPath: .status.otherUsers
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: "A team on a shared cluster: its names, its namespaces and its limits."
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
                tenantName:
                  type: string
                  description: Name on the brokers; `metadata.name` when left out.
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  maxLength: 63
                prefixes:
                  type: array
                  description: How the names of its topics, groups and new users begin. When empty, its name and %, which is a namespace of RocketMQ's clients.
                  default: []
                  maxItems: 32
                  items:
                    type: string
                    pattern: ^[a-zA-Z0-9][%|a-zA-Z0-9_-]*$
                    maxLength: 127
                  x-kubernetes-list-type: set
                namespaces:
                  type: array
                  description: Kubernetes namespaces whose Topics, ConsumerGroups and Users belong to it.
                  default: []
                  maxItems: 100
                  items:
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    maxLength: 63
                  x-kubernetes-list-type: set
                limits:
                  type: object
                  description: What it may use of the whole cluster.
                  properties:
                    topics:
                      type: integer
                      description: Topics.
                      minimum: 1
                      maximum: 1000000000
                    queues:
                      type: integer
                      description: Queues of its topics, on each broker group.
                      minimum: 1
                      maximum: 1000000000
                    groups:
                      type: integer
                      description: Consumer groups.
                      minimum: 1
                      maximum: 1000000000
                    liteTopics:
                      type: integer
                      description: Lite topics and other light queues.
                      minimum: 1
                      maximum: 1000000000
                    users:
                      type: integer
                      description: Users; 100 when left out.
                      minimum: 1
                      maximum: 1000000000
                    connections:
                      type: integer
                      description: Connections of its users, to each broker and each proxy.
                      minimum: 1
                      maximum: 1000000000
                    locks:
                      type: integer
                      description: Locks of queues, on each broker group.
                      minimum: 1
                      maximum: 1000000000
                    timers:
                      type: integer
                      description: Messages that wait for their time.
                      minimum: 1
                      maximum: 1000000000
                    storedBytes:
                      type: string
                      description: Size of its stored messages, such as 100Gi.
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    sendMessages:
                      type: integer
                      description: Messages that may be sent in a second.
                      minimum: 1
                      maximum: 1000000000
                    sendBytes:
                      type: string
                      description: Bytes of bodies that may be sent in a second, such as 10Mi.
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    receiveMessages:
                      type: integer
                      description: Messages that may be received in a second.
                      minimum: 1
                      maximum: 1000000000
                    receiveBytes:
                      type: string
                      description: Bytes of messages that may be received in a second.
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                weight:
                  type: integer
                  description: Its share of a busy broker, relative to other tenants.
                  default: 1
                  minimum: 1
                  maximum: 100
                grants:
                  type: array
                  description: Topics of no tenant that it may use, such as RMQ_SYS_TRACE_TOPIC.
                  default: []
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - topic
                  items:
                    type: object
                    properties:
                      topic:
                        type: string
                        description: Its name among clients.
                        pattern: ^[%|a-zA-Z0-9_-]+$
                        maxLength: 127
                      actions:
                        type: array
                        description: What the rules of the tenant's users may allow on the topic.
                        minItems: 1
                        maxItems: 3
                        items:
                          type: string
                          enum:
                            - Pub
                            - Sub
                            - Get
                        x-kubernetes-list-type: set
                    required:
                      - topic
                      - actions
                keepExistingRules:
                  type: boolean
                  description: "For moving running applications in: Users keep the rules that they have, also those that lead into or out of this tenant. Their status names these rules. No grant of its topics is removed."
                  default: false
                otherUsers:
                  type: string
                  description: What happens to its users that have no User resource, such as those that its administrator has created. Left out, they are disabled when the Tenant is deleted. Disable does that now. Keep never does, and enables nobody again.
                  enum:
                    - Keep
                    - Disable
                deletionPolicy:
                  type: string
                  description: Whether the brokers forget it when this object is deleted, so that its prefixes are free. Its topics and groups always stay.
                  default: Retain
                  enum:
                    - Retain
                    - Delete
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: "!has(self.clusterRef.__namespace__)"
                  message: a Tenant must be in the namespace of its cluster; leave `namespace` out
                  reason: FieldValueForbidden
                  fieldPath: .clusterRef
                - rule: self.clusterRef.name == oldSelf.clusterRef.name && has(self.clusterRef.__namespace__) == has(oldSelf.clusterRef.__namespace__) && (!has(self.clusterRef.__namespace__) || self.clusterRef.__namespace__ == oldSelf.clusterRef.__namespace__)
                  message: "it cannot change: the other cluster would keep what is there"
                  reason: FieldValueForbidden
                  fieldPath: .clusterRef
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
                brokers:
                  type: integer
                  description: Broker groups that have it as the spec says.
                  minimum: 0
                  maximum: 2147483647
                syncedAt:
                  type: string
                  description: When all brokers were last seen to have it.
                  format: date-time
                  maxLength: 40
                wasStandby:
                  type: boolean
                  description: When its site takes over, it adopts what the brokers have.
                tenantName:
                  type: string
                  description: Name on the brokers.
                  maxLength: 253
                prefixes:
                  type: array
                  description: The prefixes that the brokers have accepted.
                  maxItems: 500
                  items:
                    type: string
                    maxLength: 253
                  x-kubernetes-list-type: atomic
                granted:
                  type: array
                  description: What it may do on the topics of others; the first 500.
                  maxItems: 500
                  items:
                    type: string
                    maxLength: 253
                  x-kubernetes-list-type: atomic
                otherUsers:
                  type: array
                  description: Its enabled users that have no User resource; the first 500.
                  maxItems: 500
                  items:
                    type: string
                    maxLength: 253
                  x-kubernetes-list-type: atomic
                use:
                  type: object
                  description: What it uses, by the names in `limits`. Read every 30 seconds, while all broker groups answer.
                  maxProperties: 64
                  additionalProperties:
                    type: integer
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
          x-kubernetes-validations:
            - rule: "has(self.spec.tenantName) ? (has(oldSelf.spec.tenantName) ? self.spec.tenantName == oldSelf.spec.tenantName : self.spec.tenantName == self.metadata.name) : (!has(oldSelf.spec.tenantName) || oldSelf.spec.tenantName == self.metadata.name)"
              message: it cannot change
              reason: FieldValueForbidden
              fieldPath: .spec.tenantName
