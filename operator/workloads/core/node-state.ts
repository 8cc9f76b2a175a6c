/** Reads the node of a pod: its zone, and whether the node still exists and can run the pod. */
import { ZONE_LABEL } from '../../../manifest/mod.ts';
import { type Context, KubeError, type KubeObject, resources } from '../../kube/mod.ts';
import type { LivePod, PodFacts } from './pod-facts.ts';

/**
 * Pods may be force-deleted only if their node is `Gone` or `OutOfService`, because only then have they
 * certainly stopped. An `Unreachable` node may still run its pods. When that node reconnects, it stops
 * the pods that were deleted meanwhile.
 */
export type NodeState = 'Present' | 'Unreachable' | 'Gone' | 'OutOfService' | 'Unknown';

export interface LiveNode extends KubeObject {
  readonly spec?: { readonly taints?: readonly { readonly key: string }[] };
}

const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';
const UNREACHABLE = 'node.kubernetes.io/unreachable';

export async function nodeState(
  { client }: Pick<Context, 'client'>,
  { isReady, isCutOff, node: name }: PodFacts,
): Promise<NodeState> {
  if (isReady || name === undefined) return 'Unknown';
  try {
    const node = await client.find<LiveNode>(resources.nodes, { name });
    const state = node === undefined ? 'Gone' : stateOfNode(node);
    return state === 'Present' && isCutOff ? 'Unreachable' : state;
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) {
      // Namespaced Roles do not allow reading nodes, so use the status of the pod.
      return isCutOff ? 'Unreachable' : 'Unknown';
    }
    throw error;
  }
}

export function stateOfNode({ spec }: LiveNode): NodeState {
  const taints = spec?.taints?.map(({ key }) => key) ?? [];
  if (taints.includes(OUT_OF_SERVICE)) return 'OutOfService';
  return taints.includes(UNREACHABLE) ? 'Unreachable' : 'Present';
}

/** Keyed by the cached pod object, so that the node is read once for each change of the pod. */
const zones = new WeakMap<LivePod, string | undefined>();

/** Undefined if the pod has no node, the node has no zone, or the operator may not read nodes. */
export async function findZone(
  { client }: Pick<Context, 'client'>,
  pod: LivePod | undefined,
): Promise<string | undefined> {
  const name = pod?.spec?.nodeName;
  if (pod === undefined || name === undefined) return undefined;
  // Newer versions of Kubernetes copy the label to the pod.
  if (zones.has(pod) || zoneOf(pod) !== undefined) return zoneOf(pod) ?? zones.get(pod);
  try {
    const node = await client.find(resources.nodes, { name });
    zones.set(pod, zoneOf(node));
  } catch (error) {
    if (!(error instanceof KubeError && error.status === 403)) throw error;
  }
  return zones.get(pod);
}

function zoneOf(object: KubeObject | undefined): string | undefined {
  return object?.metadata.labels?.[ZONE_LABEL];
}
