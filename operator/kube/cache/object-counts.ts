/** Counts the objects of a kind by their status, for metrics. Pure. */
import { CLUSTER_LABEL, type GroupStatus } from '../../../manifest/mod.ts';
import type { Condition } from '../objects/conditions.ts';
import type { KubeObject } from '../objects/object.ts';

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
