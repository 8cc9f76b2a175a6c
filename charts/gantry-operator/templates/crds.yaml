{{- if .Values.crds.create }}
{{- if not (.Files.Glob "files/crds/*.yaml") }}
{{- fail "files/crds has no CRDs: it is a symbolic link to crds/ of the repository, which this copy of the chart has lost. Use the packaged chart, or apply deploy/crds.yaml and set crds.create=false" }}
{{- end }}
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
