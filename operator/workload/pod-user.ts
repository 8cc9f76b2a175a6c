/** Lets the platform choose the user and group ids of pods, if it assigns them and would refuse ours. */
import type { PodOptions } from '../../manifest/mod.ts';
import type { Context } from '../kube/mod.ts';

const NO_IDS = { runAsUser: null, runAsGroup: null, fsGroup: null };

/** Ids that the spec names stay. */
export async function withPodUser<T extends { readonly spec: { readonly pod: PodOptions } }>(
  manifest: T,
  { platform, signal }: Context,
): Promise<T> {
  if (!(await platform.assignsUsers(signal))) return manifest;
  const { spec } = manifest;
  const securityContext = { ...NO_IDS, ...spec.pod.securityContext };
  return { ...manifest, spec: { ...spec, pod: { ...spec.pod, securityContext } } };
}
