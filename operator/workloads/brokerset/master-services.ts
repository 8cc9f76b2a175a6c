/**
 * A Service that selects only the master's pod must be updated after each election. If a reconcile does
 * not apply the Service (e.g. the set is paused), the Service is reset to select all brokers.
 */
import { POD_NAME_LABEL } from '../../../manifest/mod.ts';
import { type Context, type KubeObject, resources } from '../../kube/mod.ts';

interface LiveService extends KubeObject {
  readonly spec?: { readonly selector?: Readonly<Record<string, string>> };
}

/** Makes the set's Services select all brokers, except those that this reconcile has `applied`. */
export async function widenOtherServices(
  set: KubeObject,
  applied: ReadonlySet<string>,
  { caches, client }: Context,
): Promise<void> {
  const services = caches.of<LiveService>(resources.services).ownedBy(set.metadata);
  for (const { metadata, spec } of services) {
    const { name, namespace, uid } = metadata;
    if (spec?.selector?.[POD_NAME_LABEL] === undefined || applied.has(name)) continue;
    const patch = { spec: { selector: { [POD_NAME_LABEL]: null } } };
    await client.patch(resources.services, { name, namespace }, patch, { uid });
  }
}
