{{- include "gantry-operator.checkAlerts" . }}
{{- if include "gantry-operator.monitored" (dict "mode" .Values.monitoring.prometheusRule "kind" "PrometheusRule" "context" .) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "gantry-operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-operator.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- include "gantry-operator.ruleGroups" . | nindent 4 }}
{{- end }}
