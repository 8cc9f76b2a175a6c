/**
 * Keeps the groups of a broker set when `groups` leaves the cluster's spec. The API server resets a
 * field that loses its last manager, and that would start a drain. So another manager takes it first.
 */
import { SCALE_FIELD_MANAGER } from '../../manifest/mod.ts';
import {
  BehindError,
  type Context,
  type Desired,
  isApplied,
  KubeError,
  type KubeObject,
  keyOf,
  resources,
} from '../kube/mod.ts';

/** Call this before `set` is applied. */
export async function keepScale(
  cluster: KubeObject,
  set: Desired,
  context: Context,
): Promise<void> {
  const live = context.caches.of(resources.brokerSets).find(keyOf(set));
  if (live === undefined || groupsIn(set) !== undefined) return;
  const groups = groupsIn(live.held ?? live) ?? 1;
  if (groups <= 1 || isApplied(cluster, live, set)) return;
  // The version makes sure that no newer number of an autoscaler is overwritten.
  const { name, namespace = '', resourceVersion } = live.metadata;
  const metadata = { name, namespace, resourceVersion };
  const part = { apiVersion: set.apiVersion, kind: set.kind, metadata, spec: { groups } };
  try {
    await context.client.apply(resources.brokerSets, part, { manager: SCALE_FIELD_MANAGER });
  } catch (error) {
    if (!(error instanceof KubeError && error.status === 409)) throw error;
    throw new BehindError(`BrokerSet "${name}" has changed meanwhile`);
  }
}

function groupsIn(set: object): number | undefined {
  return (set as { readonly spec: { readonly groups?: number } }).spec.groups;
}
