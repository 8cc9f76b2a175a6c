/**
 * Changes claims and recreates StatefulSets. Refusals of the API server are returned for the status.
 */
import {
  type Context,
  controllerReference,
  type Key,
  KubeError,
  type KubeObject,
  type OwnerReference,
  resources,
} from '../../../kube/mod.ts';
import { report } from '../events.ts';
import type { PodFacts } from '../pod-facts.ts';
import { isQuota } from '../refusals.ts';
import type { ChangeClaim, OrphanStatefulSet, VolumeProblem } from './plan.ts';

export async function changeClaim(
  context: Pick<Context, 'client' | 'events'>,
  owner: KubeObject,
  { kind, claim, uid, spec, message }: ChangeClaim,
): Promise<readonly VolumeProblem[]> {
  const key = { namespace: owner.metadata.namespace, name: claim };
  try {
    await context.client.patch(resources.claims, key, { spec }, { uid });
    report(context, owner, { reason: 'VolumeExpanding', action: kind, message });
    return [];
  } catch (error) {
    if (!(error instanceof KubeError) || ![403, 422].includes(error.status)) throw error;
    const why = error.serverMessage;
    report(context, owner, { reason: 'VolumeExpansionFailed', action: kind, message: why });
    return [{ reason: reasonOf(why), message: why }];
  }
}

/** Classifies a refusal. "can be resized" appears in the message for a class that forbids resizing. */
function reasonOf(message: string): VolumeProblem['reason'] {
  if (isQuota(message)) return 'QuotaExceeded';
  return message.includes('can be resized') ? 'NotExpandable' : 'ExpansionFailed';
}

export async function recreateSet(
  context: Pick<Context, 'client' | 'events'>,
  owner: KubeObject,
  { kind, set: name, uid, pods }: OrphanStatefulSet & { readonly pods: readonly PodFacts[] },
): Promise<void> {
  const key = { namespace: owner.metadata.namespace, name };
  await orphanStatefulSet(context, owner, { key, uid, pods });
  const message = `StatefulSet ${name} is recreated, because its claims cannot be changed`;
  report(context, owner, { reason: 'StatefulSetRecreated', action: kind, message });
}

export interface SetToDelete {
  readonly key: Key;
  readonly uid: string;
  readonly pods: readonly PodFacts[];
}

/**
 * Deletes a StatefulSet but keeps its pods. Until the new StatefulSet exists, `owner` also owns the
 * pods, so that the pods are deleted if `owner` is deleted meanwhile.
 */
export async function orphanStatefulSet(
  { client }: Pick<Context, 'client'>,
  owner: KubeObject,
  { key, uid, pods }: SetToDelete,
): Promise<void> {
  const {
    controller: _controller,
    blockOwnerDeletion: _block,
    ...plain
  } = controllerReference(owner);
  for (const pod of pods) {
    if (pod.isDeleting || pod.owners.some((one) => one.uid === plain.uid)) continue;
    const ownerReferences: OwnerReference[] = [...pod.owners, plain];
    const place = { ...key, name: pod.name };
    await client.patch(resources.pods, place, { metadata: { ownerReferences } }, { uid: pod.uid });
  }
  await client.remove(resources.statefulSets, key, { uid, propagation: 'Orphan' });
}
