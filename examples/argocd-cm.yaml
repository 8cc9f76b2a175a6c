# How Argo CD sees whether clusters, tenants, topics, groups and users are well. Merge it into its settings:
#
#   kubectl patch configmap argocd-cm -n argocd --patch-file examples/argocd-cm.yaml
#
# `resource.customizations` may have entries of yours already: then add this one to them.
data:
  resource.customizations: |
    gantrymq.io/*:
      health.lua: |
        local status = obj.status or {}
        local conditions = {}
        for _, condition in ipairs(status.conditions or {}) do
          conditions[condition.type] = condition
        end
        local function found(type, health)
          local condition = conditions[type]
          if condition ~= nil and condition.status == "True" then
            return { status = health, message = condition.message }
          end
        end

        if status.observedGeneration ~= obj.metadata.generation then
          return found("ChangeHeld", "Degraded")
            or { status = "Progressing", message = "the operator has not seen it yet" }
        end

        local ready = conditions.Ready or {}
        local function suspended()
          if ready.reason == "Unmanaged" or status.phase == "Suspended" then
            return { status = "Suspended", message = ready.message }
          end
        end
        return found("Stalled", "Degraded")
          or found("NeedsAction", "Degraded")
          or suspended()
          or found("Reconciling", "Progressing")
          or found("Ready", "Healthy")
          or { status = "Progressing", message = ready.message }
