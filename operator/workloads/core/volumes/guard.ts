/** Annotates the claims of a workload so that Argo CD never deletes them: see `leftByArgoCd`. */
import { leftByArgoCd } from '../../../../manifest/mod.ts';
import { type Context, type KubeObject, resources } from '../../../kube/mod.ts';
import type { ClaimFacts } from '../claim-facts.ts';

export interface GuardClaim {
  readonly kind: 'GuardClaim';
  readonly claim: string;
  readonly uid: string;
}

interface Claims {
  readonly claims: readonly ClaimFacts[];
  /** The expected value of the owner annotation on the claims. */
  readonly dataOwner: string;
}

export function claimsToGuard(owners: readonly Claims[]): GuardClaim[] {
  return owners.flatMap(({ claims, dataOwner }) =>
    claims
      .filter(
        ({ isDeleting, isGuarded, owner }) => !isDeleting && !isGuarded && owner === dataOwner,
      )
      .map(({ name, uid }) => ({ kind: 'GuardClaim', claim: name, uid })),
  );
}

export async function guardClaim(
  { client }: Pick<Context, 'client'>,
  owner: KubeObject,
  { claim, uid }: GuardClaim,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace, name: claim };
  await client.patch(resources.claims, key, { metadata: { annotations: leftByArgoCd } }, { uid });
}
