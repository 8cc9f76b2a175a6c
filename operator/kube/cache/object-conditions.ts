/** The conditions of objects as series of metrics, so that an alert can name an object. Pure. */
import { findPatienceMs } from '../../../manifest/mod.ts';
import type { Condition } from '../objects/conditions.ts';
import type { KubeObject } from '../objects/object.ts';
import { resources } from '../objects/resources.ts';

/** A team can create many objects that are refused. The first ones by name get a series. */
const NAMED_IN_NAMESPACE_MAX = 20;

export function clusterConditions(clusters: readonly KubeObject[]) {
  return clusters.flatMap((object) => {
    const { name: cluster, namespace = '' } = object.metadata;
    return conditionsOf(object).map(({ type, status, reason }) => ({
      labels: { cluster_namespace: namespace, cluster, type, status, reason },
      value: 1,
    }));
  });
}

/** Leaves out clusters and their components, because the conditions of a cluster cover both. */
export function objectsNeedingAction(objects: readonly KubeObject[], nowMs: number) {
  const series = objects
    .filter((object) => !isPartOfCluster(object))
    .flatMap((object) => {
      const { name, namespace = '' } = object.metadata;
      const cause = conditionsOf(object).find((one) => needsPerson(one, nowMs));
      if (cause === undefined) return [];
      const labels = { kind: object.kind, object_namespace: namespace, name, reason: cause.reason };
      return [{ labels, value: 1 }];
    })
    .toSorted((left, right) => (left.labels.name < right.labels.name ? -1 : 1));
  const byNamespace = Map.groupBy(series, ({ labels }) => labels.object_namespace);
  return [...byNamespace.values()].flatMap((some) => some.slice(0, NAMED_IN_NAMESPACE_MAX));
}

function needsPerson({ type, reason, lastTransitionTime }: Condition, nowMs: number): boolean {
  const patienceMs = findPatienceMs(type, reason);
  if (patienceMs === undefined) return false;
  return patienceMs === 0 || Date.parse(lastTransitionTime) + patienceMs <= nowMs;
}

function conditionsOf({ status }: KubeObject): readonly Condition[] {
  return (status as { readonly conditions?: readonly Condition[] } | undefined)?.conditions ?? [];
}

function isPartOfCluster({ kind, metadata: { ownerReferences = [] } }: KubeObject): boolean {
  const cluster = resources.rocketMQClusters.kind;
  return kind === cluster || ownerReferences.some((one) => one.controller && one.kind === cluster);
}
