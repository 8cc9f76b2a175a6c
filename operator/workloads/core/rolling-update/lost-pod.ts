/**
 * Handles pods on deleted nodes. Kubernetes reuses a pod's name only after the node has confirmed that
 * the pod stopped, and a deleted node never confirms. A pod is force-deleted only when its node is
 * certainly gone, never after a timeout: two brokers on one volume would be worse than none. Pure.
 */
import type { NodeState } from '../node-state.ts';
import type { PodFacts } from '../pod-facts.ts';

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
