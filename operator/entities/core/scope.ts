/**
 * Decides which topics, groups and users an object may manage (ADR 64). An object in the cluster's
 * namespace may manage all. In a tenant's namespace, it may manage what that tenant owns. In one of the
 * `allowedNamespaces`, it may manage what no tenant owns.
 *
 * Prefixes and grants are read from the brokers, because brokers know a tenant even if its Tenant
 * object is missing or not cached. While no broker answers, nothing is changed or deleted.
 */

import type { TenantInfo } from '../../../client/mod.ts';
import { describeBounds, ownsName, withinTenant } from '../../../network/access/mod.ts';
import type { Context, Stall } from '../../kube/mod.ts';
import type { ClusterView, GroupPlace } from './cluster-view.ts';
import {
  type DeclaredTenant,
  tenantsOf,
  tenantsWith,
  whyContested,
  whyUnknown,
} from './tenancy.ts';

export type KnownTenant = Pick<DeclaredTenant, 'name' | 'prefixes' | 'keepsRules'>;

export interface Scope {
  /** Whether the object is in the namespace of its cluster. */
  readonly isTrusted: boolean;
  /** The tenant that the object belongs to. */
  readonly own?: TenantInfo;
  readonly tenants: readonly KnownTenant[];
  /** The tenants of each broker group that has answered. */
  readonly answers: readonly TenantsOfGroup[];
  readonly isUnknown?: boolean;
  /** Why the object has to wait for its tenant. */
  readonly awaited?: string;
  readonly refusal?: Stall;
}

export interface TenantsOfGroup extends GroupPlace {
  readonly address: string;
  readonly tenants: readonly TenantInfo[];
}

export const NO_SCOPE: Scope = { isTrusted: false, tenants: [], answers: [] };

export const NO_AUTH: Stall = {
  reason: 'AuthDisabled',
  message:
    'its cluster checks no passwords: set `auth.enabled` there, at first with `auth.logOnly`',
};

interface Asking {
  readonly namespace: string;
  readonly tenant?: string | undefined;
}

export async function observeScope(
  cluster: ClusterView,
  asking: Asking,
  context: Context,
): Promise<Scope> {
  const key = { namespace: cluster.namespace, name: cluster.clusterName };
  const isTrusted = asking.namespace === cluster.namespace;
  const before = tenantsOf(context.caches, key);
  const isNeeded = !isTrusted || before.length > 0 || asking.tenant !== undefined;
  if (!isNeeded || cluster.groups.length === 0) return { ...NO_SCOPE, isTrusted };
  const answers = await askTenants(cluster, context);
  // Read the Tenants again, because one may have been created or deleted during the query.
  const declared = [...before, ...tenantsOf(context.caches, key)];
  const tenants = knownTenants(declared, answers);
  const scope = { isTrusted, tenants, answers, isUnknown: answers.length === 0 };
  const [ofNamespace] = isTrusted ? [] : tenantsWith(before, asking.namespace);
  const name = isTrusted ? asking.tenant : ofNamespace?.name;
  const refusal = isTrusted ? undefined : whyRefused(before, asking, name);
  if (refusal !== undefined) return { ...scope, refusal };
  if (name === undefined) return scope;
  return hasAuth(cluster) ? withOwn(scope, name, ofNamespace) : { ...scope, refusal: NO_AUTH };
}

/** Why the object may not manage a topic or group of this name. */
export function whyForeign({ isTrusted, own, tenants }: Scope, name: string): Stall | undefined {
  if (isTrusted) return undefined;
  if (own !== undefined) {
    const expected = `expected a name that starts with ${own.prefixes.join(' or ')}`;
    return ownsName(own, name)
      ? undefined
      : outside(`"${name}" is outside of tenant ${own.name}: ${expected}`);
  }
  const owner = tenants.find((one) => ownsName(one, name));
  return owner && outside(`"${name}" belongs to tenant ${owner.name}, and this namespace does not`);
}

/** Why the field of the object may not refer to this topic. */
export function whyUnreadable(scope: Scope, field: string, topic: string): Stall | undefined {
  const { own } = scope;
  const foreign = whyForeign(scope, topic);
  if (foreign === undefined) return undefined;
  if (own === undefined) return outside(`${field}: ${foreign.message}`);
  if (withinTenant(own, { type: 'Topic', name: topic, actions: ['sub'] })) return undefined;
  return outside(
    `${field}: Sub on "${topic}" is outside of tenant ${own.name}: ${describeBounds(own)}`,
  );
}

export function hasAuth({ security }: ClusterView): boolean {
  return security?.auth.enabled === true;
}

export function outside(message: string): Stall {
  return { reason: 'OutsideTenant', message };
}

async function askTenants(
  { groups }: ClusterView,
  { access, signal }: Context,
): Promise<TenantsOfGroup[]> {
  // Prefer serving groups, because a group that does not serve yet may not know the tenants.
  const serving = groups.filter(({ isServing }) => isServing);
  const answers = await Promise.all(
    (serving.length > 0 ? serving : groups).map(async ({ address, ...place }) => {
      if (address === undefined) return [];
      const tenants = await access.tenants(address, signal);
      return tenants === undefined ? [] : [{ ...place, address, tenants }];
    }),
  );
  return answers.flat();
}

function knownTenants(
  declared: readonly DeclaredTenant[],
  answers: readonly TenantsOfGroup[],
): KnownTenant[] {
  const all = [...declared, ...answers.flatMap(({ tenants }) => tenants)];
  const keeping = new Set(declared.flatMap(({ name, keepsRules }) => (keepsRules ? name : [])));
  return Array.from(
    Map.groupBy(all, ({ name }) => name),
    ([name, same]) => ({
      name,
      prefixes: [...new Set(same.flatMap(({ prefixes }) => prefixes))],
      keepsRules: keeping.has(name),
    }),
  ).sort((one, other) => (one.name < other.name ? -1 : 1));
}

function whyRefused(
  declared: readonly DeclaredTenant[],
  { namespace, tenant }: Asking,
  name: string | undefined,
): Stall | undefined {
  const message = whyContested(declared, namespace);
  if (message !== undefined) return { reason: 'NamespaceConflict', message };
  if (tenant === undefined || tenant === name) return undefined;
  return outside(
    `spec.tenant: namespace ${namespace} does not belong to tenant ${tenant}; leave the field out`,
  );
}

/** Sets `own` only when all broker groups know the tenant, and so can confine the tenant's users. */
function withOwn(scope: Scope, name: string, declared: DeclaredTenant | undefined): Scope {
  if (declared?.isValid === false) return { ...scope, awaited: whyUnknown(name) };
  if (scope.isUnknown) return scope;
  const found = scope.answers.map(({ tenants }) => tenants.find((one) => one.name === name));
  const [own] = found;
  if (own && !found.includes(undefined) && declared?.isClaimed !== false) return { ...scope, own };
  const awaited = `tenant ${name} is not on all broker groups yet; the status of its Tenant says why`;
  return { ...scope, awaited };
}
