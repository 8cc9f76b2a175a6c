/**
 * Which user a `User` may manage, its tenant and rules, and whether the cluster accepts the tokens
 * and certificates that it names. Pure.
 */
import type { WholeUser } from '../../../client/mod.ts';
import {
  findTokenSubject,
  hasPassword,
  issuerNames,
  type RocketMQCluster,
  readObject,
  type User,
  userName,
} from '../../../manifest/mod.ts';
import { type Caches, resources, type Stall } from '../../kube/mod.ts';
import type { ClusterView } from '../core/cluster-view.ts';
import type { LiveEntity } from '../core/kind.ts';
import type { Seen } from '../core/observe.ts';
import { outside, type Scope } from '../core/scope.ts';
import { firstOf } from '../core/status.ts';
import { type BoundedRules, boundedRules } from './bounded-rules.ts';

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

function whyNoSignIn(user: User, cluster: ClusterView, caches: Caches): Stall | undefined {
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
