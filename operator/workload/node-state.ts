/** Finds out, for a pod that does not serve, whether its node still exists and can run it. */
import { type Context, KubeError, type KubeObject, resources } from '../kube/mod.ts';
import type { PodFacts } from './pod-facts.ts';

/**
 * Pods may be force-deleted only when their node is `Gone` or `OutOfService`, because then it
 * certainly runs nothing. An `Unreachable` node may still run its pods, and ends those that were
 * deleted meanwhile when it is back.
 */
export type NodeState = 'Present' | 'Unreachable' | 'Gone' | 'OutOfService' | 'Unknown';

interface Node extends KubeObject {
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
    const node = await client.find<Node>(resources.nodes, { name });
    const state = node === undefined ? 'Gone' : stateOf(node);
    return state === 'Present' && isCutOff ? 'Unreachable' : state;
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) {
      // With only namespaced Roles, nodes cannot be read, so the status of the pod is used.
      return isCutOff ? 'Unreachable' : 'Unknown';
    }
    throw error;
  }
}

function stateOf({ spec }: Node): NodeState {
  const taints = spec?.taints?.map(({ key }) => key) ?? [];
  if (taints.includes(OUT_OF_SERVICE)) return 'OutOfService';
  return taints.includes(UNREACHABLE) ? 'Unreachable' : 'Present';
}
