/** Applies the grants that a `Topic` lists. They end with the object, even if the topic stays. */

import type { Grant } from '../../../client/mod.ts';
import { type Topic, topicName } from '../../../manifest/mod.ts';
import { ownsName } from '../../../network/access/mod.ts';
import type { Context } from '../../kube/mod.ts';
import type { EntityPlan } from '../core/actions.ts';
import { type GrantResults, NO_GRANTS, syncGrants } from '../core/grants.ts';
import type { Observed, Seen } from '../core/observe.ts';
import { awaitingEnd, isEnding } from '../core/removal.ts';

type Grants = NonNullable<Topic['spec']['grants']>;

const NO_OWNER = 'no Tenant owns this topic; grant it in `spec.grants` of the Tenant that needs it';

export async function keepGrants(
  topic: Topic,
  { observed, scope }: Seen<unknown>,
  { actions }: EntityPlan<unknown>,
  context: Context,
): Promise<GrantResults> {
  const claims = actions.some(({ kind }) => kind === 'Claim');
  const isDeleted = observed.deletedForMs !== undefined;
  const isOurs = isDeleted ? isLeaving(observed) : observed.isClaimed || claims;
  if (!isOurs || observed.brokers.length === 0 || scope.isUnknown) return NO_GRANTS;
  const name = topicName(topic);
  const listed = topic.spec.grants ?? [];
  const grants = isDeleted ? grantsOfDeleted(listed, observed) : listed;
  const owner = scope.tenants.find((one) => ownsName(one, name));
  if (owner === undefined) {
    return grants.length === 0 ? NO_GRANTS : { refusals: [NO_OWNER], isChanged: false };
  }
  const wanted = grants.map((one) => ({ actions: one.actions, tenant: one.tenant, topic: name }));
  // With `keepsRules`, keep unlisted grants. They may date from before this tenant owned the topic.
  const keepsOthers = owner.keepsRules && (!isDeleted || observed.isRetained === true);
  const isCovered = (one: Grant) =>
    one.topic === name && (!keepsOthers || listed.some(({ tenant }) => tenant === one.tenant));
  return await syncGrants(scope, { wanted, isCovered }, context);
}

function isLeaving(observed: Observed<unknown>): boolean {
  return isEnding(observed) || observed.kept !== undefined;
}

/** While a deleted Topic waits, other tenants may read the rest, but add nothing to it. */
function grantsOfDeleted(grants: Grants, observed: Observed<unknown>): Grants {
  if (isEnding(observed)) return [];
  return grants
    .map((one) => ({ ...one, actions: one.actions.filter((action) => action !== 'Pub') }))
    .filter(({ actions }) => actions.length > 0);
}

/** A deleted Topic whose topic stays is released only when no broker has its grants. */
export function afterGrants<Plan extends EntityPlan<unknown>>(
  plan: Plan,
  { observed }: Seen<unknown>,
  { isChanged, refusals }: GrantResults,
): Plan {
  const isLeft =
    observed.isRetained === true && isEnding(observed) && (isChanged || refusals.length > 0);
  return isLeft
    ? { ...plan, ...awaitingEnd(plan, observed, 'its grants are being removed') }
    : plan;
}
