/** Omits our user and group ids from pods if the platform assigns its own ids and refuses others. */
import type { PodOptions } from '../../../manifest/mod.ts';
import type { Context } from '../../kube/mod.ts';

const NO_IDS = { runAsUser: null, runAsGroup: null, fsGroup: null };

/** Removes our default ids if the platform assigns its own. Ids that the spec sets are kept. */
export async function withPodUser<T extends { readonly spec: { readonly pod: PodOptions } }>(
  manifest: T,
  { platform, signal }: Context,
): Promise<T> {
  if (!(await platform.assignsUsers(signal))) return manifest;
  const { spec } = manifest;
  const securityContext = { ...NO_IDS, ...spec.pod.securityContext };
  return { ...manifest, spec: { ...spec, pod: { ...spec.pod, securityContext } } };
}
