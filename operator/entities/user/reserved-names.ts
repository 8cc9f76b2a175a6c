/** The users that the Secrets of a cluster define. Brokers let no request change or delete them. */
import type { Context, Stall } from '../../kube/mod.ts';
import { findSecret } from '../../security/secret.ts';
import type { ClusterView } from '../core/cluster-view.ts';

export async function findReservation(
  name: string,
  { namespace, security }: ClusterView,
  context: Context,
): Promise<Stall | undefined> {
  if (security?.auth.enabled !== true) return undefined;
  const { adminSecretName, serverSecretName } = security.auth;
  // Each kind of server signs in as `user@role`.
  const candidates = [
    [adminSecretName, name],
    [serverSecretName, name.split('@')[0]],
  ];
  for (const [secretName, username] of candidates) {
    if (secretName === undefined) continue;
    const secret = await findSecret(context, { namespace, name: secretName });
    if (secret?.data['username']?.trim() !== username) continue;
    const message = `the user "${name}" belongs to the cluster, whose Secret "${secretName}" defines it: delete this User, and make one with another name`;
    return { reason: 'Conflict', message };
  }
  return undefined;
}
