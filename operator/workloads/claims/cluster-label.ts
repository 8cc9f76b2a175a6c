/**
 * Gives the cluster's label to claims that lack it. Kubernetes cannot change the claim templates of a
 * StatefulSet, and kept claims may have no StatefulSet at all.
 */
import { CLUSTER_LABEL, labels } from '../../../manifest/mod.ts';
import { type Context, type Follow, type KubeObject, keyOf, resources } from '../../kube/mod.ts';
import { findDataOwner } from './undrained.ts';

export const FOLLOW_CLAIMS: Follow = {
  resource: resources.claims,
  matter: ({ metadata }) => [metadata.labels, metadata.annotations, metadata.deletionTimestamp],
  keysOf: (claim) => {
    const name = findClusterOf(claim);
    return name === undefined ? [] : [{ namespace: claim.metadata.namespace, name }];
  },
};

export async function labelClaims(
  { metadata: { name, namespace } }: KubeObject,
  { caches, client }: Pick<Context, 'caches' | 'client'>,
): Promise<void> {
  for (const claim of caches.of(resources.claims).all(namespace)) {
    const { deletionTimestamp, labels: own, uid } = claim.metadata;
    if (own?.[CLUSTER_LABEL] || deletionTimestamp || findClusterOf(claim) !== name) continue;
    const patch = { metadata: { labels: { [CLUSTER_LABEL]: name } } };
    await client.patch(resources.claims, keyOf(claim), patch, { uid });
  }
}

/** Name servers and controllers have the name of their cluster. */
function findClusterOf(claim: KubeObject): string | undefined {
  const own = claim.metadata.labels ?? {};
  return own[labels.component.name] === 'broker'
    ? findDataOwner(claim)?.clusterName
    : own[labels.instance.name];
}
