# Everything that can be set, with its default. values.schema.json checks what you set.

image:
  # Repository of the operator's image, also used by clusters without an `image`.
  repository: gantry
  # The chart's own version when empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets in the operator's namespace.
  pullSecrets: []

# One of them acts. When it or its node fails, another takes over within 15 seconds. They run on
# different nodes where they can, unless you set `affinity` or `topologySpreadConstraints`.
replicas: 2

watch:
  # Namespaces of its clusters and of their teams; empty: its own. It gets a Role in each.
  namespaces: []
  # All namespaces instead. It gets a ClusterRole.
  allNamespaces: false
  # Only manifests with these labels, such as `team=orders`; empty: all. For several operators that
  # share a namespace.
  selector: ""

crds:
  # Installs and upgrades the CustomResourceDefinitions with this release. They and all clusters
  # stay when the release is uninstalled. With several releases, turn it off in all but one.
  create: true
  # The version in which Kubernetes stores objects: v1alpha1 or v1. Both are always served. Set it
  # to the version that you gave to `kubectl gantry storage-version`.
  storageVersion: v1alpha1

rbac:
  # If false, an administrator must grant the rules of files/rbac.yaml.
  create: true
  # Lets an operator without `watch.allNamespaces` read namespaces, nodes, volumes and storage
  # classes, through a ClusterRole. Without this it knows no zones, and cannot tell a lost node from a
  # slow one, replace a lost volume, or check in advance whether a volume can grow.
  readClusterObjects: false

serviceAccount:
  create: true
  # The release's full name when empty.
  name: ""
  annotations: {}

# More options as `gantry operator` takes them: docs/reference/operator-options.md.
options: {}

resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 384Mi

# Port of /metrics, /livez and /readyz in the pod.
managementPort: 8090

# Monitoring of the operator itself. Each cluster has `spec.monitoring` of its own.
monitoring:
  # A PodMonitor: Enabled, Disabled, or Auto. Auto creates one if its CRD exists when the chart is
  # installed.
  podMonitor: Auto
  # A PrometheusRule with alert rules, likewise.
  prometheusRule: Auto
  # Changes single alerts of the operator, by name: docs/guides/alerts.md. For example:
  #   GantryCertificateExpiring: { threshold: 30, for: 1h, severity: critical }
  #   GantryOperatorBlocked: { enabled: false }
  alerts: {}
  # ConfigMaps with Grafana dashboards, of the operator and of all clusters on one page, for a Grafana
  # with the usual sidecar.
  dashboards: false
  # Labels that your Prometheus picks PodMonitors and rules by.
  labels: {}
  # Label that your Grafana's sidecar picks dashboards by.
  dashboardLabels:
    grafana_dashboard: "1"
  # Annotations of the dashboards, such as the sidecar's folder.
  dashboardAnnotations: {}
  interval: 30s

# Merged over the restricted one. Without `runAsUser`, the operator runs as the user that the platform
# assigns, or as that of the image.
podSecurityContext: {}

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
terminationGracePeriodSeconds: 30

nameOverride: ""
fullnameOverride: ""
