/** How many pods of a cluster the operator has replaced since a restart was requested. */

import { annotations, BACKUP_CHECK, labels } from '../../manifest/mod.ts';
import { findCondition, shownName, type WorkProgress, workOf } from './cluster-view.ts';
import type { Kubectl } from './kubectl.ts';
import {
  containerOf,
  isReady,
  type LiveCluster,
  listObjects,
  type PodObject,
  podsOf,
  requireCluster,
} from './objects.ts';

const RESTARTED_AT = annotations.restartedAt.name;

export async function fetchRestartProgress(kubectl: Kubectl, name: string): Promise<WorkProgress> {
  const live = await requireCluster(kubectl, name);
  const kinds = `statefulsets,pods${live.cluster.spec.proxy === undefined ? '' : ',deployments'}`;
  return restartProgress(live, await listObjects<Workload>(kubectl, [kinds, podsOf(name)]));
}

interface Workload extends PodObject {
  readonly spec?: { readonly replicas?: number };
}

/**
 * A pod counts as restarted when it has the cluster's newest restart annotation. The status alone is
 * not enough, because it may be older than the annotation.
 */
export function restartProgress(
  { cluster, components }: LiveCluster,
  labelled: readonly Workload[],
): WorkProgress {
  // Skip a Proxy that only refers to the cluster: it has the cluster's label, but is not restarted.
  // Skip the dashboard too: it is restarted, but nothing waits for it. The check of a backup is no server.
  const ownProxy = components.find(({ kind }) => kind === 'Proxy')?.metadata.name;
  const workloads = labelled
    .filter((one) => !['dashboard', BACKUP_CHECK].includes(containerOf(one)))
    .filter(
      (one) =>
        containerOf(one) !== 'proxy' || one.metadata.labels?.[labels.instance.name] === ownProxy,
    );
  const value = cluster.metadata.annotations?.[RESTARTED_AT];
  const wanted = workloads
    .filter(({ kind }) => kind !== 'Pod')
    .reduce((sum, { spec }) => sum + (spec?.replicas ?? 0), 0);
  const restarted = workloads.filter(
    (one) =>
      one.kind === 'Pod' && one.metadata.annotations?.[RESTARTED_AT] === value && isReady(one),
  ).length;
  const work = components.flatMap(workOf).map(({ component, message }) => {
    return `  ${component}: ${message}`;
  });
  const stuck = components.flatMap(({ status, ...component }) => {
    const stalled = findCondition(status?.conditions, 'Stalled');
    return stalled === undefined
      ? []
      : [`  ${shownName(component)} needs a person: ${stalled.message}`];
  });
  const isBusy = components.some(({ status }) =>
    ['Reconciling', 'Stalled'].some((type) => status?.conditions?.some((one) => one.type === type)),
  );
  const isDone = restarted >= wanted && !isBusy;
  const count = `${restarted} of ${wanted} pods are restarted and ready`;
  return { isDone, text: [count, ...work, ...stuck].join('\n') };
}
