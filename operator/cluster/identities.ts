/**
 * A server that runs without the servers' identity gets it together with version 0.4.0. So its pods
 * restart only once, and a replica whose log has passwords can start. Until then the others only log
 * its calls (`security-steps.ts`). A server that has the identity keeps it with every version. Pure.
 */
import { type RocketMQCluster, serversSignIn } from '../../manifest/mod.ts';
import { isOldRelease, type Release } from '../workloads/core/release.ts';
import type { LiveChild } from './components.ts';

export interface Identities {
  readonly manifest: RocketMQCluster;
  readonly children: readonly LiveChild[];
  /** Pods with the identity could not start. */
  readonly lacksServerSecret?: boolean | undefined;
}

export function isUnsigned({ kind, security }: LiveChild): boolean {
  return kind !== 'Proxy' && security.auth?.serverSecretName === undefined;
}

/** `spec` is about to be applied to `now`. A new server follows the running ones. */
export function waitsForIdentity(
  spec: Release & Pick<LiveChild['security'], 'auth'>,
  now: LiveChild | undefined,
  { manifest, children, lacksServerSecret = false }: Identities,
): boolean {
  if (spec.auth?.serversSignIn !== true || !serversSignIn(manifest)) return false;
  return (now ? [now] : children).some(isUnsigned) && (lacksServerSecret || isOldRelease(spec));
}
