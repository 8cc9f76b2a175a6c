/** Which user a `User` may manage, and its tenant and rules. Pure. */
import type { WholeUser } from '../../../client/mod.ts';
import { hasPassword, type User, userName } from '../../../manifest/mod.ts';
import type { Caches, Stall } from '../../kube/mod.ts';
import type { LiveEntity } from '../core/kind.ts';
import type { Seen } from '../core/observe.ts';
import { outside, type Scope } from '../core/scope.ts';
import { firstOf } from '../core/status.ts';
import { type BoundedRules, boundedRules } from './bounded-rules.ts';
import { whyNoSignIn } from './subjects.ts';

export interface Membership extends Omit<BoundedRules, 'problems'> {
  /** Why nothing may be changed. */
  readonly refusal?: Stall | undefined;
  /** Why a part of the spec is ignored. An existing user can still be disabled or get a password. */
  readonly problem?: Stall | undefined;
}

export function membershipOf(
  object: LiveEntity,
  user: User,
  seen: Seen<WholeUser>,
  caches: Caches,
): Membership {
  const { observed, scope } = seen;
  if (observed.brokers.every(({ found }) => found === undefined)) {
    // If a duplicate's name is also forbidden, report that, because the author can fix the name.
    const isSecond = observed.olderDuplicate && scope.answers.length > 0 && !scope.awaited;
    const refusal = isSecond ? whyForeignUser(object, user, scope, []) : undefined;
    return { entries: [], tenant: undefined, refusal };
  }
  const present = usersOn(seen);
  const { problems, ...rules } = boundedRules(user.spec.policies, scope, present);
  const lacksTenant = user.spec.type === 'TenantAdmin' && scope.own === undefined;
  const all = [
    ...(lacksTenant ? ['spec.type: only a user of a tenant can be its TenantAdmin'] : []),
    ...problems,
  ];
  const problem = all.length === 0 ? undefined : outside(firstOf(all));
  const foreign = whyForeignUser(object, user, scope, present);
  const isNew = !observed.isClaimed && present.length === 0;
  return {
    ...rules,
    problem: problem ?? whyNoSignIn(user, seen.cluster, caches),
    refusal: foreign ?? (isNew ? problem : undefined),
  };
}

export function usersOn({ observed }: Seen<WholeUser>): WholeUser[] {
  return observed.brokers.flatMap(({ found }) => (typeof found === 'object' ? found : []));
}

function whyForeignUser(
  { status }: LiveEntity,
  user: User,
  { isTrusted, own, tenants }: Scope,
  present: readonly WholeUser[],
): Stall | undefined {
  if (isTrusted) return undefined;
  const isClaimed = status?.userName !== undefined;
  const name = userName(user);
  // Matching settings prove that the user is ours only if they include a password or service account.
  const mayProve =
    own === undefined && (hasPassword(user) || user.spec.serviceAccountName !== undefined);
  const isOurs = ({ tenant }: WholeUser) =>
    tenant ? tenant === (own?.name ?? status?.tenant) : isClaimed || mayProve;
  if (!present.every(isOurs)) {
    return outside(`the user "${name}" belongs to another team: use another name`);
  }
  if (isClaimed || present.length > 0) return undefined;
  const hasPrefix = ({ prefixes }: { readonly prefixes: readonly string[] }) =>
    prefixes.some((one) => name.startsWith(one));
  if (own !== undefined) {
    const expected = `expected a spec.userName that starts with ${own.prefixes.join(' or ')}`;
    return hasPrefix(own)
      ? undefined
      : outside(`"${name}" is outside of tenant ${own.name}: ${expected}`);
  }
  const owner = tenants.find(hasPrefix);
  return owner && outside(`"${name}" belongs to tenant ${owner.name}, and this namespace does not`);
}
