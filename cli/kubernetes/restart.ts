/** `kubectl gantry restart`: the operator replaces all pods of a cluster, one after another. */
import { annotations, labels } from '../../manifest/mod.ts';
import { print } from '../output.ts';
import { annotate, warnWithoutOperator } from './changes.ts';
import { findCondition, shownName, workOf } from './cluster-view.ts';
import type { Kubectl } from './kubectl.ts';
import {
  type KubeObject,
  type LiveCluster,
  listObjects,
  requireCluster,
  typedName,
} from './objects.ts';
import { type WaitOptions, type WorkProgress, waitUntilDone } from './waiting.ts';
import { containerOf, podsOf } from './workloads.ts';

const RESTARTED_AT = annotations.restartedAt.name;

export async function restart(kubectl: Kubectl, name: string, options: WaitOptions): Promise<void> {
  const live = await requireCluster(kubectl, name);
  const now = new Date().toISOString();
  await annotate(kubectl, [typedName(live.cluster)], [`${RESTARTED_AT}=${now}`]);
  const isPaused = live.cluster.metadata.annotations?.[annotations.paused.name] === 'true';
  const when = isPaused
    ? `once \`${kubectl.hint(`resume ${name}`)}\` ends its pause`
    : 'one after another';
  print(`The pods of ${name} are restarted, ${when}`);
  await warnWithoutOperator(kubectl, live);
  if (options.wait === true) await waitUntilDone(() => fetchProgress(kubectl, name), options);
}

async function fetchProgress(kubectl: Kubectl, name: string): Promise<WorkProgress> {
  const live = await requireCluster(kubectl, name);
  const kinds = `statefulsets,pods${live.cluster.spec.proxy === undefined ? '' : ',deployments'}`;
  const workloads = await listObjects<KubeObject>(kubectl, [kinds, podsOf(name)]);
  return restartProgress(live, workloads as readonly Workload[]);
}

interface Workload extends KubeObject {
  readonly spec?: { readonly replicas?: number };
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

/**
 * A pod is restarted when it has the newest value that the cluster was given. The status alone does
 * not say so: it may be older than the annotation.
 */
export function restartProgress(
  { cluster, components }: LiveCluster,
  labelled: readonly Workload[],
): WorkProgress {
  // A Proxy that only refers to the cluster has its label too, but is not restarted with it.
  // The dashboard is restarted too, but nothing waits for it.
  const ownProxy = components.find(({ kind }) => kind === 'Proxy')?.metadata.name;
  const workloads = labelled
    .filter((one) => containerOf(one) !== 'dashboard')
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
      one.kind === 'Pod' &&
      one.metadata.annotations?.[RESTARTED_AT] === value &&
      one.metadata.deletionTimestamp === undefined &&
      one.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'),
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
