/**
 * Creates and removes what `spec.monitoring` asks for: a PodMonitor, a PrometheusRule and a
 * dashboard, owned by the cluster. Failures do not hold up the cluster: they are reported in a
 * condition of their own, and the next reconcile tries again.
 */
import {
  type BrokerSetStatus,
  dashboardNames,
  type ReasonOf,
  type RocketMQCluster,
  type StatedCondition,
  securityNames,
} from '../../manifest/mod.ts';
import {
  type Context,
  type Desired,
  KubeError,
  type KubeObject,
  type Resource,
  resources,
  sweep,
} from '../kube/mod.ts';
import {
  dashboardMap,
  podMonitor,
  prometheusRule,
  type RuleFacts,
  unusedTunings,
} from '../monitoring/mod.ts';
import type { ServedKinds } from '../workloads/core/add-ons.ts';
import { applyAll } from '../workloads/core/stages.ts';

export type MonitoringCondition = StatedCondition & { readonly type: 'MonitoringApplied' };

interface MonitoringPlan {
  readonly wanted: readonly Desired[];
  /** Kinds of which no object should exist. */
  readonly unwanted: readonly Resource[];
  /** Fields of the spec that need a kind that is not installed in this Kubernetes cluster. */
  readonly missing: readonly { readonly field: string; readonly kind: string }[];
  /** Settings of single alerts that cannot be used. */
  readonly unused: readonly string[];
}

/** The kinds that exist only if the Prometheus operator is installed. */
const addOns = [
  { field: 'podMonitor', resource: resources.podMonitors, render: podMonitor },
  { field: 'prometheusRule', resource: resources.prometheusRules, render: prometheusRule },
] as const;

function planMonitoring(
  cluster: RocketMQCluster,
  served: readonly Resource[],
  facts: RuleFacts,
): MonitoringPlan {
  const { monitoring } = cluster.spec;
  const wanted: Desired[] = [];
  const unwanted: Resource[] = [];
  const missing: { readonly field: string; readonly kind: string }[] = [];
  for (const { field, resource, render } of addOns) {
    const mode = monitoring[field];
    if (served.includes(resource)) {
      if (mode === 'Disabled') unwanted.push(resource);
      else wanted.push(render(cluster, facts));
    } else if (mode === 'Enabled') {
      missing.push({ field: `spec.monitoring.${field}`, kind: resource.kind });
    }
  }
  if (monitoring.dashboards) wanted.push(dashboardMap(cluster));
  else unwanted.push(resources.configMaps);
  return { wanted, unwanted, missing, unused: unusedTunings(monitoring.alerts) };
}

export async function applyMonitoring(
  object: KubeObject,
  cluster: RocketMQCluster,
  { served, runbookUrl }: { readonly served: ServedKinds; readonly runbookUrl: string | undefined },
  context: Context,
): Promise<MonitoringCondition> {
  try {
    const known: Resource[] = [];
    for (const { resource } of addOns) {
      if (await served.has(resource, context)) known.push(resource);
    }
    const histories = historyGroups(object, context);
    const plan = planMonitoring(cluster, known, { histories, runbookUrl });
    const { configMap, managedMap } = dashboardNames(cluster.metadata);
    const kept = [securityNames(cluster.metadata).caBundle, configMap, managedMap];
    for (const resource of plan.unwanted) await sweep(context, object, resource, kept);
    const failures: Error[] = [];
    const { problems } = await applyAll({ context, object, failures }, plan.wanted);
    return conditionOf(plan, problems, failures);
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return monitoringCondition('Unknown', 'Unknown', error.message);
  }
}

function historyGroups({ metadata }: KubeObject, { caches }: Context): string[] {
  return caches
    .of(resources.brokerSets)
    .ownedBy(metadata)
    .flatMap(({ status }) => (status as BrokerSetStatus | undefined)?.groupStatus ?? [])
    .flatMap(({ drain, name }) => (drain?.step === 'History' ? name : []))
    .toSorted();
}

function conditionOf(
  { wanted, missing, unused }: MonitoringPlan,
  problems: readonly { readonly message: string }[],
  failures: readonly Error[],
): MonitoringCondition {
  if (problems.length > 0) return monitoringCondition('False', 'Refused', sentences(problems));
  if (failures.length > 0) return monitoringCondition('Unknown', 'Unknown', sentences(failures));
  if (missing.length > 0) {
    const each = missing.map(
      ({ field, kind }) =>
        `${field} is Enabled, but Kubernetes does not know the kind ${kind}: install the Prometheus operator, or say Auto`,
    );
    return monitoringCondition('False', 'KindMissing', each.join('\n'));
  }
  if (unused.length > 0) return monitoringCondition('False', 'InvalidAlert', unused.join('\n'));
  if (wanted.length === 0) {
    return monitoringCondition('True', 'NothingWanted', 'nothing is asked for');
  }
  const names = wanted.map(({ kind, metadata }) => `${kind}/${metadata.name}`);
  return monitoringCondition('True', 'Applied', names.join(', '));
}

function sentences(all: readonly { readonly message: string }[]): string {
  return all.map(({ message }) => message).join('\n');
}

export const NOT_CHECKED: MonitoringCondition = monitoringCondition(
  'Unknown',
  'Unknown',
  'it was not checked yet',
);

function monitoringCondition(
  status: MonitoringCondition['status'],
  reason: ReasonOf<'MonitoringApplied'>,
  message: string,
): MonitoringCondition {
  return { type: 'MonitoringApplied', status, reason, message };
}
