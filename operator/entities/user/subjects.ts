/** Whether the cluster accepts the tokens and certificates that a `User` names. Pure. */
import type { WholeUser } from '../../../client/mod.ts';
import {
  findTokenSubject,
  hasPassword,
  issuerNames,
  type RocketMQCluster,
  readObject,
  type User,
} from '../../../manifest/mod.ts';
import { type Caches, resources, type Stall } from '../../kube/mod.ts';
import type { ClusterView } from '../core/cluster-view.ts';
import type { Seen } from '../core/observe.ts';

/**
 * Keeps the password enabled until the cluster accepts the user's new sign-in method. If the spec
 * disables the password explicitly, it is not kept.
 */
export function keepingPassword(
  user: User,
  { cluster, observed }: Seen<WholeUser>,
  caches: Caches,
): User {
  const { spec } = user;
  if (hasPassword(user) || spec.password.enabled === false || !observed.isClaimed) return user;
  const hasOne = observed.brokers.some(
    ({ found }) => typeof found === 'object' && found.hasPassword !== false,
  );
  const isAccepted =
    'manifest' in readCluster(cluster, caches) && !whyNoSignIn(user, cluster, caches);
  if (!hasOne || isAccepted) return user;
  return { ...user, spec: { ...spec, password: { ...spec.password, enabled: true } } };
}

export function whyNoSignIn(user: User, cluster: ClusterView, caches: Caches): Stall | undefined {
  const read = readCluster(cluster, caches);
  const message =
    'manifest' in read
      ? (whyNoToken(user, read.manifest) ?? whyNoCertificate(user, read.manifest))
      : undefined;
  return message === undefined ? undefined : { reason: 'SignInDisabled', message };
}

function readCluster({ clusterName: name, namespace }: ClusterView, caches: Caches) {
  return readObject(
    'RocketMQCluster',
    caches.of(resources.rocketMQClusters).find({ namespace, name }),
  );
}

function whyNoToken(user: User, cluster: RocketMQCluster): string | undefined {
  const issuer = findTokenSubject(user)?.issuer;
  if (issuer === undefined || issuerNames(cluster).includes(issuer)) return undefined;
  return user.spec.oidc
    ? `spec.oidc.issuer: the cluster has no "${issuer}" in \`auth.issuers\``
    : 'spec.serviceAccountName: set `auth.serviceAccounts.enabled` of the cluster';
}

function whyNoCertificate(user: User, { spec }: RocketMQCluster): string | undefined {
  const asks = [spec.tls, spec.proxy?.tls].some((tls) => (tls?.clientAuth ?? 'None') !== 'None');
  if (asks || user.spec.certificateSubject === undefined) return undefined;
  return 'spec.certificateSubject: set `tls.clientAuth` of the cluster to Optional or Required';
}
