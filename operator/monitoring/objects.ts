/**
 * The Kubernetes objects that monitor one cluster. They have its name, namespace and labels, so
 * that a Prometheus can select them by label. Pure.
 */
import {
  labels,
  labelsOfChildren,
  MANAGED_BY,
  type RocketMQCluster,
  securityNames,
} from '../../manifest/mod.ts';
import { dashboardOf } from './cluster-dashboard.ts';
import { formatDashboard } from './dashboard.ts';
import type { WantedGroups } from './replication.ts';
import { formatGroups } from './rule.ts';
import { relabelings } from './series.ts';
import { clusterRules } from './tables.ts';
import { tuneGroups } from './tuning.ts';

/** Name of the port that serves `/metrics`, in the pods of all components. */
const PORT = 'management';

/** The label by which Grafana's usual sidecar finds dashboards. */
const DASHBOARD_LABEL = 'grafana_dashboard';

const PROMETHEUS = 'monitoring.coreos.com/v1';

type Cluster = Pick<RocketMQCluster, 'metadata'> & Partial<Pick<RocketMQCluster, 'spec'>>;

interface Head<Kind extends string> {
  readonly apiVersion: string;
  readonly kind: Kind;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly labels: Readonly<Record<string, string>>;
  };
}

interface PodMonitor extends Head<'PodMonitor'> {
  readonly spec: {
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
    readonly podMetricsEndpoints: readonly { readonly port: string }[];
  };
}

export function podMonitor(cluster: Cluster): PodMonitor {
  const matchLabels = {
    [labels.name.name]: 'gantry',
    [labels.managedBy.name]: MANAGED_BY,
    [labels.cluster.name]: cluster.metadata.name,
  };
  const { caBundle: name, serverName } = securityNames(cluster.metadata);
  const https = {
    scheme: 'https',
    tlsConfig: { ca: { configMap: { name, key: 'ca.crt' } }, serverName },
  };
  // Use HTTPS only if `tls` is enforced. While it is Permissive, some pods may lack a certificate.
  const isEnforced = cluster.spec?.tls?.mode === 'Enforcing';
  const endpoint = { port: PORT, relabelings: relabelings(), ...(isEnforced && https) };
  return {
    ...headOf(cluster, PROMETHEUS, 'PodMonitor'),
    spec: { selector: { matchLabels }, podMetricsEndpoints: [endpoint] },
  };
}

interface PrometheusRule extends Head<'PrometheusRule'> {
  readonly spec: { readonly groups: readonly object[] };
}

export interface RuleFacts {
  /** The read-only broker groups that only serve their old messages. */
  readonly histories?: readonly string[];
  readonly runbookUrl?: string | undefined;
}

export function prometheusRule(
  cluster: Cluster,
  { histories, runbookUrl }: RuleFacts = {},
): PrometheusRule {
  const usual = clusterRules(cluster.metadata, wantedGroups(cluster), histories);
  const groups = formatGroups(tuneGroups(usual, cluster.spec?.monitoring.alerts), runbookUrl);
  return { ...headOf(cluster, PROMETHEUS, 'PrometheusRule'), spec: { groups } };
}

function wantedGroups({ metadata, spec }: Cluster): WantedGroups[] | undefined {
  return spec?.brokerSets.map(({ name, groupPrefix, replicas, suspend }) => ({
    names: `${groupPrefix ?? `${metadata.name}-${name}`}-[0-9]+`,
    replicas: suspend === true ? 0 : replicas,
  }));
}

interface DashboardMap extends Head<'ConfigMap'> {
  readonly data: Readonly<Record<string, string>>;
}

export function dashboardMap(cluster: Cluster): DashboardMap {
  const { metadata, ...kind } = headOf(cluster, 'v1', 'ConfigMap');
  const dashboard = dashboardOf(cluster.metadata);
  return {
    ...kind,
    metadata: {
      ...metadata,
      name: `${metadata.name}-dashboard`,
      labels: { ...metadata.labels, [DASHBOARD_LABEL]: '1' },
    },
    data: { [`${dashboard.uid}.json`]: JSON.stringify(formatDashboard(dashboard)) },
  };
}

function headOf<Kind extends string>(
  { metadata }: Cluster,
  apiVersion: string,
  kind: Kind,
): Head<Kind> {
  return {
    apiVersion,
    kind,
    metadata: {
      name: metadata.name,
      namespace: metadata.namespace,
      labels: {
        ...labelsOfChildren(metadata),
        [labels.name.name]: 'gantry',
        [labels.instance.name]: metadata.name,
        [labels.managedBy.name]: MANAGED_BY,
        [labels.partOf.name]: 'gantry',
      },
    },
  };
}
