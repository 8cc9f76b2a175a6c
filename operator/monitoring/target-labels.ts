/**
 * Labels that every series of a pod has besides `namespace` and `pod`, which Prometheus adds
 * itself. PodMonitors add them; rules and dashboards rely on them.
 */
import { labels } from '../../manifest/mod.ts';

/** Label of the series, and the label of the pod that it is taken from. */
export const TARGET_LABELS = {
  component: labels.component.name,
  gantry_cluster: labels.cluster.name,
} as const;

/** In the format of a PodMonitor. */
export function relabelings(): object[] {
  return Object.entries(TARGET_LABELS).map(([target, label]) => ({
    sourceLabels: [`__meta_kubernetes_pod_label_${label.replaceAll(/[^\w]/g, '_')}`],
    targetLabel: target,
  }));
}

/** A `RocketMQCluster`. */
export interface MonitoredCluster {
  readonly namespace: string;
  readonly name: string;
}

/**
 * Selects the series of one cluster. Every selector in its rules has it, because one Prometheus may
 * evaluate the rules of several clusters.
 */
export function seriesOf({ namespace, name }: MonitoredCluster): string {
  return `namespace="${namespace}", gantry_cluster="${name}"`;
}
