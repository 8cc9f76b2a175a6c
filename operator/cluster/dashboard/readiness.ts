/** Judges a dashboard by its Deployment and its pods. */
import { dashboardNames, type Metadata } from '../../../manifest/mod.ts';
import { type Context, type KubeObject, resources } from '../../kube/mod.ts';
import { podsOfComponent } from '../../workloads/core/observe.ts';
import { withWarning } from '../../workloads/core/pod-events.ts';
import { podFacts } from '../../workloads/core/pod-facts.ts';

interface LiveDeployment extends KubeObject {
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly readyReplicas?: number;
    readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
  };
}

export async function whyNotReady(cluster: Metadata, context: Context): Promise<string[]> {
  const key = { namespace: cluster.namespace, name: dashboardNames(cluster).name };
  const { metadata, status = {} } =
    context.caches.of<LiveDeployment>(resources.deployments).find(key) ?? {};
  const isOne = [status.replicas, status.updatedReplicas, status.readyReplicas].every(
    (count) => count === 1,
  );
  if (isOne && status.observedGeneration === metadata?.generation) return [];
  const refusal = status.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message;
  if (refusal !== undefined) return [refusal];
  const starting = podsOfComponent('dashboard', cluster, context)
    .filter((pod) => pod.status?.phase !== 'Failed')
    .map(podFacts)
    .find(({ isReady, isDeleting }) => !isReady && !isDeleting);
  const pod = starting && (await withWarning(context, cluster.namespace, starting));
  return [
    pod?.trouble === undefined ? 'its pod is starting' : `${pod.name}: ${pod.trouble.message}`,
  ];
}
