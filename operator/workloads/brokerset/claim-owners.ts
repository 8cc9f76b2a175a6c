/** Annotates the claims of a broker set with the owner of their data. Pure. */
import { clusterName, dataOwner, selectorOf } from '../../../manifest/mod.ts';
import { type Observed, servesHistory } from './observed.ts';
import type { ReplicaPlan } from './scaling/replicas.ts';
import { isReturning } from './scaling/witnesses.ts';

/** Annotates a claim with the owner of its data, and removes the `drainedAt` annotation. */
export interface MarkClaim {
  readonly kind: 'MarkClaim';
  readonly claim: string;
  readonly uid: string;
  readonly owner: string;
  /** The labels that a StatefulSet gives to the claims that it makes. */
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Plans the annotations of claims. A claim without an owner, such as a restored one, is adopted just
 * before our pod uses it. It must be adopted because only claims with our label are watched. A claim
 * stays marked as drained until its group is open again.
 */
export function claimMarks(
  observed: Observed,
  { notYet }: Pick<ReplicaPlan, 'notYet'>,
): MarkClaim[] {
  return observed.groups.flatMap((group) => {
    const owner = brokerDataOwner(observed.brokerSet, group.name, observed.version);
    const stays = group.isWanted || servesHistory(group);
    if (!stays || group.foreign !== undefined || notYet.has(group.name)) return [];
    const { metadata } = observed.brokerSet;
    const labels = selectorOf({
      component: 'broker',
      metadata,
      version: observed.version,
      group: group.name,
    });
    const isInUse = group.set !== undefined && !isReturning(group);
    return group.claims
      .filter((claim) => !claim.isDeleting)
      .filter((claim) => claim.owner === undefined || (isInUse && claim.drainedAt !== undefined))
      .filter((claim) => claim.owner === undefined || claim.owner === owner)
      .map(({ name, uid }) => ({ kind: 'MarkClaim', claim: name, uid, owner, labels }) as const);
  });
}

export function brokerDataOwner(
  brokerSet: Observed['brokerSet'],
  group: string,
  version: string,
): string {
  const { metadata } = brokerSet;
  const cluster = clusterName(brokerSet);
  return dataOwner({ component: 'broker', metadata, version, group, clusterName: cluster });
}
