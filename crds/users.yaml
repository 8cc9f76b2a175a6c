# Made by `npm run generate` from manifest/kinds: change that.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: users.gantrymq.io
spec:
  group: gantrymq.io
  scope: Namespaced
  names:
    kind: User
    listKind: UserList
    plural: users
    singular: user
    shortNames:
      - rmqu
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
        - name: User
          type: string
          jsonPath: .status.userName
        - name: Type
          type: string
          jsonPath: .spec.type
        - name: Secret
          type: string
          jsonPath: .status.secretName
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
        - name: Tenant
          type: string
          jsonPath: .status.tenant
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
                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                  maxLength: 253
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
                userName:
                  type: string
                  pattern: ^[A-Za-z0-9_.@%|+=-]+$
                  maxLength: 128
                type:
                  type: string
                  default: Normal
                  enum:
                    - Normal
                    - Super
                    - TenantAdmin
                tenant:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  maxLength: 63
                enabled:
                  type: boolean
                  default: true
                serviceAccountName:
                  type: string
                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                  maxLength: 253
                oidc:
                  type: object
                  properties:
                    issuer:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                    subject:
                      type: string
                      pattern: ^\S(.*\S)?$
                      maxLength: 255
                  required:
                    - issuer
                    - subject
                certificateSubject:
                  type: string
                  pattern: ^\S(.*\S)?$
                  maxLength: 255
                password:
                  type: object
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                    secretName:
                      type: string
                    overlap:
                      type: string
                      default: 24h
                      pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                      maxLength: 32
                policies:
                  type: array
                  default: []
                  maxItems: 500
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - resource
                  items:
                    type: object
                    properties:
                      resource:
                        type: string
                        pattern: ^(\*|(Cluster|Namespace|Topic|Group):([^*\s]+\*?|\*))$
                        maxLength: 300
                      actions:
                        type: array
                        minItems: 1
                        maxItems: 8
                        items:
                          type: string
                          enum:
                            - All
                            - Pub
                            - Sub
                            - Create
                            - Update
                            - Delete
                            - Get
                            - List
                        x-kubernetes-list-type: atomic
                      decision:
                        type: string
                        default: Allow
                        enum:
                          - Allow
                          - Deny
                      sourceIps:
                        type: array
                        default: []
                        maxItems: 100
                        items:
                          type: string
                          maxLength: 64
                        x-kubernetes-list-type: atomic
                    required:
                      - resource
                      - actions
                quota:
                  type: object
                  properties:
                    sendMessages:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    sendBytes:
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    receiveMessages:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                    receiveBytes:
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    connections:
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                deletionPolicy:
                  type: string
                  default: Delete
                  enum:
                    - Retain
                    - Delete
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: "!has(self.oidc) || !has(self.serviceAccountName) && self.oidc.issuer != 'kubernetes'"
                  message: for a service account, set only `serviceAccountName`
                  reason: FieldValueForbidden
                  fieldPath: .oidc
                - rule: self.type != 'Super' || !has(self.clusterRef.__namespace__)
                  message: a Super user must be in the namespace of its cluster; leave `clusterRef.namespace` out
                  reason: FieldValueForbidden
                  fieldPath: .type
                - rule: "!has(self.tenant) || self.type != 'Super'"
                  message: "a user of a tenant cannot be Super; use `type: TenantAdmin`"
                  reason: FieldValueForbidden
                  fieldPath: .tenant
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
                userName:
                  type: string
                  maxLength: 253
                tenant:
                  type: string
                  maxLength: 253
                secretName:
                  type: string
                  maxLength: 253
                configMapName:
                  type: string
                  maxLength: 253
                rotation:
                  type: object
                  properties:
                    step:
                      type: string
                      enum:
                        - Announcing
                        - Retiring
                    until:
                      type: string
                      format: date-time
                      maxLength: 40
                  required:
                    - step
                    - until
                passwordRequest:
                  type: object
                  properties:
                    hash:
                      type: string
                      maxLength: 64
                    pendingSince:
                      type: string
                      format: date-time
                      maxLength: 40
                  required:
                    - hash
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
            - rule: size(self.metadata.name) <= 128
              message: expected at most 128 characters
              reason: FieldValueForbidden
              fieldPath: .metadata.name
            - rule: "has(self.spec.userName) ? (has(oldSelf.spec.userName) ? self.spec.userName == oldSelf.spec.userName : self.spec.userName == self.metadata.name) : (!has(oldSelf.spec.userName) || oldSelf.spec.userName == self.metadata.name)"
              message: it cannot change
              reason: FieldValueForbidden
              fieldPath: .spec.userName
          description: A user of a cluster, with its password and its access rules. The fields are those of gantrymq.io/v1, which describes them.
    - name: v1
      served: true
      storage: false
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: User
          type: string
          jsonPath: .status.userName
        - name: Type
          type: string
          jsonPath: .spec.type
        - name: Secret
          type: string
          jsonPath: .status.secretName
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
        - name: Tenant
          type: string
          jsonPath: .status.tenant
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: A user of a cluster, with its password and its access rules.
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
                  description: Name of the object.
                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                  maxLength: 253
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
                userName:
                  type: string
                  description: The access key of its clients; `metadata.name` when left out.
                  pattern: ^[A-Za-z0-9_.@%|+=-]+$
                  maxLength: 128
                type:
                  type: string
                  description: A Super user may do everything. A TenantAdmin may do everything within its tenant, and manages the users there.
                  default: Normal
                  enum:
                    - Normal
                    - Super
                    - TenantAdmin
                tenant:
                  type: string
                  description: Its tenant, for a User in the namespace of the cluster. Elsewhere the namespace decides.
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  maxLength: 63
                enabled:
                  type: boolean
                  description: Whether it may sign in.
                  default: true
                serviceAccountName:
                  type: string
                  description: A service account of this namespace, whose tokens sign it in.
                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                  maxLength: 253
                oidc:
                  type: object
                  description: The OIDC tokens that sign it in.
                  properties:
                    issuer:
                      type: string
                      description: One of `auth.issuers` of the cluster.
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                    subject:
                      type: string
                      description: The claim `sub`, or the `subjectClaim` of the issuer.
                      pattern: ^\S(.*\S)?$
                      maxLength: 255
                  required:
                    - issuer
                    - subject
                certificateSubject:
                  type: string
                  description: "The client certificates that sign it in: CN=shop,O=acme, URI:spiffe://…, DNS:… or email:…."
                  pattern: ^\S(.*\S)?$
                  maxLength: 255
                password:
                  type: object
                  description: The secret key of its clients.
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      description: "Whether the user has a password. When left out: true, but false for a user that has a token or certificate and no `secretName`."
                    secretName:
                      type: string
                      description: Your own Secret with `password`, and perhaps a second valid one in `otherPassword`. When left out, the operator makes the Secret name-credentials.
                    overlap:
                      type: string
                      description: How long a generated password stays valid after it was replaced.
                      default: 24h
                      pattern: ^(0|([0-9]+(ms|s|m|h))+)$
                      maxLength: 32
                policies:
                  type: array
                  description: Its access rules, one for each resource.
                  default: []
                  maxItems: 500
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - resource
                  items:
                    type: object
                    properties:
                      resource:
                        type: string
                        description: What the rule is about. A star at the end stands for any text.
                        pattern: ^(\*|(Cluster|Namespace|Topic|Group):([^*\s]+\*?|\*))$
                        maxLength: 300
                      actions:
                        type: array
                        description: Sending needs Pub on the topic; consuming needs Sub on the topic and the group.
                        minItems: 1
                        maxItems: 8
                        items:
                          type: string
                          enum:
                            - All
                            - Pub
                            - Sub
                            - Create
                            - Update
                            - Delete
                            - Get
                            - List
                        x-kubernetes-list-type: atomic
                      decision:
                        type: string
                        description: The rule with the most exact resource decides. Without one, a request is refused.
                        default: Allow
                        enum:
                          - Allow
                          - Deny
                      sourceIps:
                        type: array
                        description: Addresses or CIDR ranges of the clients to which it applies; all when empty.
                        default: []
                        maxItems: 100
                        items:
                          type: string
                          maxLength: 64
                        x-kubernetes-list-type: atomic
                    required:
                      - resource
                      - actions
                quota:
                  type: object
                  description: Limits for all its clients together, on each broker group.
                  properties:
                    sendMessages:
                      type: integer
                      description: Messages that may be sent in a second.
                      minimum: 1
                      maximum: 1000000000
                    sendBytes:
                      type: string
                      description: Bytes of bodies that may be sent in a second, such as 10Mi.
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    receiveMessages:
                      type: integer
                      description: Messages that may be received in a second.
                      minimum: 1
                      maximum: 1000000000
                    receiveBytes:
                      type: string
                      description: Bytes of messages that may be received in a second.
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      maxLength: 32
                    connections:
                      type: integer
                      description: Connections to each broker and each proxy.
                      minimum: 1
                      maximum: 1000000000
                deletionPolicy:
                  type: string
                  description: Whether it is removed from the brokers when this object is deleted.
                  default: Delete
                  enum:
                    - Retain
                    - Delete
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: "!has(self.oidc) || !has(self.serviceAccountName) && self.oidc.issuer != 'kubernetes'"
                  message: for a service account, set only `serviceAccountName`
                  reason: FieldValueForbidden
                  fieldPath: .oidc
                - rule: self.type != 'Super' || !has(self.clusterRef.__namespace__)
                  message: a Super user must be in the namespace of its cluster; leave `clusterRef.namespace` out
                  reason: FieldValueForbidden
                  fieldPath: .type
                - rule: "!has(self.tenant) || self.type != 'Super'"
                  message: "a user of a tenant cannot be Super; use `type: TenantAdmin`"
                  reason: FieldValueForbidden
                  fieldPath: .tenant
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
                userName:
                  type: string
                  description: The access key of its clients.
                  maxLength: 253
                tenant:
                  type: string
                  description: Its tenant, also while the user cannot join it.
                  maxLength: 253
                secretName:
                  type: string
                  description: The Secret with its password.
                  maxLength: 253
                configMapName:
                  type: string
                  description: "Without a password: the ConfigMap with all that its clients need."
                  maxLength: 253
                rotation:
                  type: object
                  description: Its password is being replaced.
                  properties:
                    step:
                      type: string
                      description: "`Announcing`: the new one is accepted but not used yet. `Retiring`: the old one is still accepted."
                      enum:
                        - Announcing
                        - Retiring
                    until:
                      type: string
                      description: The earliest end of this step.
                      format: date-time
                      maxLength: 40
                  required:
                    - step
                    - until
                passwordRequest:
                  type: object
                  description: The request to replace the password that a standby has seen.
                  properties:
                    hash:
                      type: string
                      description: Of the value of the annotation.
                      maxLength: 64
                    pendingSince:
                      type: string
                      description: Present until the primary has had time to carry it out.
                      format: date-time
                      maxLength: 40
                  required:
                    - hash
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
            - rule: size(self.metadata.name) <= 128
              message: expected at most 128 characters
              reason: FieldValueForbidden
              fieldPath: .metadata.name
            - rule: "has(self.spec.userName) ? (has(oldSelf.spec.userName) ? self.spec.userName == oldSelf.spec.userName : self.spec.userName == self.metadata.name) : (!has(oldSelf.spec.userName) || oldSelf.spec.userName == self.metadata.name)"
              message: it cannot change
              reason: FieldValueForbidden
              fieldPath: .spec.userName
