/** Which labels the series of pods have, and how queries choose among them. */
import { labels } from '../../manifest/mod.ts';

// Labels that every series of a pod has besides `namespace` and `pod`, which Prometheus adds
// itself. PodMonitors add them; rules and dashboards rely on them.

/** Maps each label of a series to the pod label that provides its value. */
export const TARGET_LABELS = {
  component: labels.component.name,
  gantry_cluster: labels.cluster.name,
} as const;

export function relabelings(): object[] {
  return Object.entries(TARGET_LABELS).map(([target, label]) => ({
    sourceLabels: [`__meta_kubernetes_pod_label_${label.replaceAll(/[^\w]/g, '_')}`],
    targetLabel: target,
  }));
}

export interface MonitoredCluster {
  readonly namespace: string;
  readonly name: string;
}

/** Selects one cluster's series. Every rule must use it, as Prometheus may serve several clusters. */
export function seriesOf({ namespace, name }: MonitoredCluster): string {
  return `namespace="${namespace}", gantry_cluster="${name}"`;
}

// Queries that count each broker group once. A slave reports its own copy of offsets and transactions,
// but does not know the members of consumer groups or the messages that POP has in flight.
//
// The queries exclude slaves instead of selecting masters, so that older brokers without
// `gantry_broker_master` still count.

const POD = 'namespace, gantry_cluster, pod';

/** The labels that identify a broker group in every series. `node_id` is the group's name. */
const NODE = 'namespace, gantry_cluster, node_id';

export function withoutSlaves(series: string, selector: string): string {
  return `${series} unless on (${POD}) gantry_broker_master{${selector}} == 0`;
}

/**
 * Selects the master's value of `series`, for each broker group and each value of `labels`. During a
 * failover, Prometheus may see no master or two masters. The query then takes the highest value of the
 * slaves or of the two masters, so that each group still counts exactly once.
 */
export function onceForEachGroup(series: string, selector: string, labels: string): string {
  const role = `gantry_broker_master{${selector}}`;
  const slavesWithMaster = `${role} == 0 and on (${NODE}) ${role} == 1`;
  return `max by (${NODE}, ${labels}) (${series} unless on (${POD}) (${slavesWithMaster}))`;
}
