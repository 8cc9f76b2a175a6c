{{- /* Without this policy, the operator holds the deletion of a protected cluster with its finalizer. */}}
{{- if .Values.crds.create }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: deletion-protection.gantrymq.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [gantrymq.io]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [rocketmqclusters]
  variables:
    # The operator may not have accepted the edit that removes the field.
    - name: isProtected
      expression: >-
        oldObject.spec.?deletionProtection.orValue(false)
        || oldObject.?status.?accepted.?spec.orValue('').contains('"deletionProtection":true')
  validations:
    # A namespace that is being deleted loses its volumes anyway, and would only hang.
    - expression: >-
        !variables.isProtected || has(oldObject.metadata.deletionTimestamp)
        || has(namespaceObject.metadata.deletionTimestamp)
      message: the cluster has deletionProtection; turn that field off first, and approve the edit
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: deletion-protection.gantrymq.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: deletion-protection.gantrymq.io
  validationActions: [Deny]
{{- end }}
