/** Whether the cluster accepts the tokens and certificates that a `User` names. Pure. */
import {
  findTokenSubject,
  issuerNames,
  type RocketMQCluster,
  readObject,
  type User,
} from '../../manifest/mod.ts';
import { type Caches, resources, type Stall } from '../kube/mod.ts';
import type { ClusterView } from '../topics-and-groups/cluster-view.ts';

export function whyNoSignIn(
  user: User,
  { clusterName: name, namespace }: ClusterView,
  caches: Caches,
): Stall | undefined {
  const read = readObject(
    'RocketMQCluster',
    caches.of(resources.rocketMQClusters).find({ namespace, name }),
  );
  const message =
    'manifest' in read
      ? (whyNoToken(user, read.manifest) ?? whyNoCertificate(user, read.manifest))
      : undefined;
  return message === undefined ? undefined : { reason: 'SignInDisabled', message };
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
