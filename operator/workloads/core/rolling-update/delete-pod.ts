/** Deletes a pod, so that its StatefulSet makes another one, and records an event. */
import { type Context, type Key, type KubeObject, resources } from '../../../kube/mod.ts';
import { report } from '../events.ts';
import type { NodeState } from '../node-state.ts';
import { type LivePod, type PodFacts, podFacts } from '../pod-facts.ts';
import type { DeletePod } from './plan.ts';

type Part = Pick<Context, 'client' | 'events'>;

export async function deletePod(
  context: Part,
  owner: KubeObject,
  { kind, pod: name, uid, reason: why, message, claim }: DeletePod,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace, name };
  const isReady = why === 'Outdated';
  if (!(await removePod(context, { key, uid, isReady, claim }))) return;
  const replaced = isReady ? 'PodReplaced' : 'PodRepaired';
  const reason = claim === undefined ? replaced : 'VolumeReplaced';
  report(context, owner, { reason, action: kind, message });
}

export async function forceDeletePod(
  context: Part,
  owner: KubeObject,
  { kind, pod: name, uid, message }: ForceDeletePod,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace, name };
  await context.client.remove(resources.pods, key, { uid, graceSeconds: 0 });
  report(context, owner, { reason: 'PodForceDeleted', action: kind, message });
}

export interface PodToDelete {
  readonly key: Key;
  readonly uid: string;
  /** Whether the pod was ready in the plan. A pod that has become ready since then is not deleted. */
  readonly isReady: boolean;
  /**
   * A claim to delete first. Kubernetes keeps it until the pod is gone, and then creates a new claim.
   */
  readonly claim?: DeletePod['claim'] | undefined;
}

/**
 * Deletes a pod, and returns whether it did. It reads the pod from the API server, and deletes it only
 * if it has the UID that the plan saw. So neither a stale cache nor a second operator can cause the
 * deletion of a pod that has just started.
 */
export async function removePod(
  { client }: Pick<Context, 'client'>,
  { key, uid, isReady, claim }: PodToDelete,
): Promise<boolean> {
  const live = await client.find<LivePod>(resources.pods, key);
  if (live?.metadata.uid !== uid) return false;
  const facts = podFacts(live);
  if (facts.isDeleting || facts.isReady !== isReady) return false;
  if (claim !== undefined) {
    await client.remove(resources.claims, { ...key, name: claim.name }, { uid: claim.uid });
  }
  await client.remove(resources.pods, key, { uid });
  return true;
}

// Handles pods on deleted nodes. Kubernetes reuses a pod's name only after the node has confirmed that
// the pod stopped, and a deleted node never confirms. A pod is force-deleted only when its node is
// certainly gone, never after a timeout: two brokers on one volume would be worse than none.

export interface ForceDeletePod {
  readonly kind: 'ForceDeletePod';
  readonly unit: string;
  readonly pod: string;
  readonly uid: string;
  readonly message: string;
}

export interface PlacedUnit {
  readonly name: string;
  readonly pod: PodFacts | undefined;
  readonly node: NodeState;
}

export function findLostPod(units: readonly PlacedUnit[]): ForceDeletePod | undefined {
  for (const { name, pod, node } of units) {
    if (pod?.node === undefined || pod.isReady) continue;
    if (node !== 'Gone' && node !== 'OutOfService') continue;
    const why = node === 'Gone' ? 'does not exist any more' : 'is marked as out of service';
    const message = `pod ${pod.name} is force-deleted: its node ${pod.node} ${why}`;
    return { kind: 'ForceDeletePod', unit: name, pod: pod.name, uid: pod.uid, message };
  }
  return undefined;
}
