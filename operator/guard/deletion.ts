/**
 * `deletionProtection`, where no admission policy has refused the deletion. The cluster's finalizer then
 * stays, and the reconcilers do not see that the cluster is deleted.
 *
 * Kubernetes cannot take a deletion back. So to undo it, the object goes without what it owns, and the
 * same manifest adopts the components again.
 */
import { finalizers } from '../../manifest/mod.ts';
import { type Context, type KubeObject, keyOf, resources } from '../kube/mod.ts';
import { hasFinalizer, isTerminating, setFinalizer } from '../workloads/core/deletion.ts';
import { approvalCommand, isApproved } from '../workloads/core/gates.ts';

const { name } = finalizers.teardown;
const resource = resources.rocketMQClusters;

/** For a protected cluster that is deleted. */
export function withHeldDeletion<T extends KubeObject>(object: T): T {
  const { deletionTimestamp: _hidden, ...metadata } = object.metadata;
  if (!hasFinalizer(object, name)) return object;
  const keep = approvalCommand(keepStep(object), metadata, object.kind);
  const message = [
    `the cluster was deleted, but has deletionProtection, and runs on. To delete it, turn that field off. To keep it, run ${keep}, wait until the object is gone, and apply its manifest again`,
    ...(object.held === undefined ? [] : [object.held.message]),
  ].join('\n');
  const { spec = object.spec, generation = metadata.generation ?? 0 } = object.held ?? {};
  return { ...object, metadata, held: { spec, generation, reason: 'Protected', message } };
}

/** Returns whether the object is gone. Its components stay, unless their namespace goes. */
export async function releaseIfAllowed(object: KubeObject, context: Context): Promise<boolean> {
  const { metadata } = object;
  if (!(await leavesComponents(object, context))) return false;
  const { client } = context;
  await client.remove(resource, keyOf(object), { uid: metadata.uid, propagation: 'Orphan' });
  const now = await client.find(resource, keyOf(object));
  if (now?.metadata.uid !== metadata.uid) return true;
  await setFinalizer(context, now, { resource, name, present: false });
  return true;
}

async function leavesComponents(object: KubeObject, context: Context): Promise<boolean> {
  const { held, metadata } = object;
  if (!hasFinalizer(object, name)) return false;
  // `kubectl delete --cascade=orphan` adds this finalizer.
  const isOrphaning = metadata.finalizers?.includes('orphan') === true;
  if (held?.reason !== 'Protected') return isOrphaning && metadata.deletionTimestamp !== undefined;
  if (isOrphaning) return true;
  if (isApproved(keepStep(object), metadata)) return true;
  return await isTerminating(metadata.namespace ?? '', context);
}

function keepStep({ metadata }: KubeObject): string {
  return `keep-${metadata.uid.slice(0, 8)}`;
}
