/** Finalizers of an object, and the check whether its namespace is being deleted. */
import type { FinalizerName } from '../../../manifest/mod.ts';
import {
  type Context,
  KubeError,
  type KubeObject,
  keyOf,
  type Resource,
  resources,
} from '../../kube/mod.ts';

/**
 * Whether the namespace is being deleted. If the operator may not read the namespace, it creates an
 * object there as a dry run. The API server refuses that while the namespace is being deleted.
 */
export async function isTerminating(
  namespace: string,
  { client }: Pick<Context, 'client'>,
): Promise<boolean> {
  try {
    const found = await client.find(resources.namespaces, { name: namespace });
    return found?.metadata.deletionTimestamp !== undefined;
  } catch (error) {
    if (!(error instanceof KubeError) || error.status !== 403) throw error;
  }
  try {
    const probe = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'gantry', namespace } };
    await client.apply(resources.configMaps, probe, { dryRun: true });
    return false;
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) {
      return error.message.includes('being terminated');
    }
    throw error;
  }
}

export function hasFinalizer({ metadata }: KubeObject, name: FinalizerName): boolean {
  return metadata.finalizers?.includes(name) === true;
}

/**
 * Sets or removes the finalizer `name`, if needed. A merge patch replaces the whole list of finalizers,
 * so the patch includes the resource version that was read. If another controller has added a finalizer
 * meanwhile, the patch conflicts and is retried, and that finalizer is not lost.
 */
export async function setFinalizer(
  { client }: Pick<Context, 'client'>,
  object: KubeObject,
  {
    resource,
    name,
    present,
  }: {
    readonly resource: Resource;
    readonly name: FinalizerName;
    readonly present: boolean;
  },
): Promise<void> {
  if (hasFinalizer(object, name) === present) return;
  const { uid, resourceVersion, finalizers = [] } = object.metadata;
  const next = present ? [...finalizers, name] : finalizers.filter((one) => one !== name);
  const patch = { metadata: { finalizers: next } };
  await client.patch(resource, keyOf(object), patch, { uid, resourceVersion });
}
