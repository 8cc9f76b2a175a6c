{{- /* Fails if `monitoring.alerts` has a setting that cannot be used. */}}
{{- define "gantry-operator.checkAlerts" -}}
{{- $known := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- range $name, $tuning := .Values.monitoring.alerts }}
{{- if not (hasKey $known $name) }}
{{- fail (printf "monitoring.alerts.%s: the operator has no such alert, only %s. Set the alerts of a cluster in its spec.monitoring.alerts" $name (keys $known | sortAlpha | join ", ")) }}
{{- end }}
{{- $alert := get $known $name }}
{{- if hasKey $tuning "threshold" }}
{{- if not $alert.expr }}
{{- fail (printf "monitoring.alerts.%s.threshold: this alert has no threshold" $name) }}
{{- end }}
{{- if and $alert.highest (gt (int $tuning.threshold) (int $alert.highest)) }}
{{- fail (printf "monitoring.alerts.%s.threshold: it is %d, limit is %d" $name (int $tuning.threshold) (int $alert.highest)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The groups of files/rules.yaml, changed by `monitoring.alerts` and `options.runbookUrl`. */}}
{{- define "gantry-operator.ruleGroups" -}}
{{- $known := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- $groups := list }}
{{- range $group := (.Files.Get "files/rules.yaml" | fromYaml).groups }}
{{- $rules := list }}
{{- range $rule := $group.rules }}
{{- $tuning := get ($.Values.monitoring.alerts | default dict) $rule.alert | default dict }}
{{- if hasKey $tuning "threshold" }}
{{- $_ := set $rule "expr" (replace "$threshold" (int $tuning.threshold | toString) (get $known $rule.alert).expr) }}
{{- end }}
{{- $_ := set $rule "for" ($tuning.for | default $rule.for) }}
{{- $_ := set $rule.labels "severity" ($tuning.severity | default $rule.labels.severity) }}
{{- with $.Values.options.runbookUrl }}
{{- $_ := set $rule.annotations "runbook_url" (printf "%s#%s" . (lower $rule.alert)) }}
{{- end }}
{{- if dig "enabled" true $tuning }}
{{- $rules = append $rules $rule }}
{{- end }}
{{- end }}
{{- if $rules }}
{{- $groups = append $groups (set $group "rules" $rules) }}
{{- end }}
{{- end }}
{{- toYaml $groups }}
{{- end }}
