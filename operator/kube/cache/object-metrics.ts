/** The metrics about watched objects. Pure. */
import { CLUSTER_LABEL, findPatienceMs, type GroupStatus } from '../../../manifest/mod.ts';
import type { Condition } from '../objects/conditions.ts';
import type { KubeObject } from '../objects/object.ts';
import { resources } from '../objects/resources.ts';

// Counts the objects of a kind by their status, for metrics.

interface Shown {
  readonly phase?: string;
  readonly tls?: { readonly expiresAt?: string };
  readonly groupStatus?: readonly GroupStatus[];
  readonly conditions?: readonly Condition[];
}

/** `None` counts the objects that were not reconciled yet, or whose kind has no phases. */
export function countPhases(objects: readonly KubeObject[]): ReadonlyMap<string, number> {
  return counts(objects.map((object) => statusOf(object).phase ?? 'None'));
}

export function countStalled(objects: readonly KubeObject[]): ReadonlyMap<string, number> {
  return counts(
    objects.flatMap((object) => {
      const { conditions = [] } = statusOf(object);
      return conditions
        .filter(({ type, status }) => type === 'Stalled' && status === 'True')
        .map(({ reason }) => reason);
    }),
  );
}

export function certificateExpiries(clusters: readonly KubeObject[]) {
  return clusters.flatMap((object) => {
    const { name: cluster, namespace = '' } = object.metadata;
    const expiresAt = statusOf(object).tls?.expiresAt;
    if (expiresAt === undefined) return [];
    return [
      { labels: { cluster_namespace: namespace, cluster }, value: Date.parse(expiresAt) / 1000 },
    ];
  });
}

export function backupChecks(sets: readonly KubeObject[]) {
  return sets.flatMap((set) => {
    const { name, namespace = '', labels } = set.metadata;
    const cluster = { cluster_namespace: namespace, cluster: labels?.[CLUSTER_LABEL] ?? name };
    return (statusOf(set).groupStatus ?? []).flatMap(({ name: group, backupCheck }) => {
      if (backupCheck === undefined) return [];
      const { at, result } = backupCheck;
      return [{ labels: { ...cluster, group, result }, value: Date.parse(at) / 1000 }];
    });
  });
}

function statusOf({ status }: KubeObject): Shown {
  return (status ?? {}) as Shown;
}

function counts(words: readonly string[]): ReadonlyMap<string, number> {
  const found = new Map<string, number>();
  for (const word of words) found.set(word, (found.get(word) ?? 0) + 1);
  return found;
}

// The conditions of objects as series of metrics, so that an alert can name an object.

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
