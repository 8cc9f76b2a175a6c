{{- if .Values.crds.create }}
{{- range $path, $_ := .Files.Glob "files/{crds,people}/*.yaml" }}
{{- $object := $.Files.Get $path | fromYaml }}
{{- $_ := set $object.metadata "annotations" (merge (dict "helm.sh/resource-policy" "keep") ($object.metadata.annotations | default dict)) }}
{{- /* `helm upgrade --reuse-values` from an older chart has no storageVersion. */}}
{{- range ($object.spec | default dict).versions }}
{{- $_ := set . "storage" (eq .name ($.Values.crds.storageVersion | default "v1alpha1")) }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
