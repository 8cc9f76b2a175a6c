/**
 * Finds the claim of a `User` object: the user that it has created, and that user's tenant. Pure.
 *
 * Invariant: a claim depends only on what teams cannot change: status, `clusterRef` and Tenants.
 */
import { type Caches, resources } from '../../kube/mod.ts';
import { type ClusterView, clusterView } from '../core/cluster-view.ts';
import { clusterKeyOf, entitiesOf } from '../core/duplicates.ts';
import type { LiveEntity } from '../core/kind.ts';
import { hasAuth } from '../core/scope.ts';
import { type DeclaredTenant, tenantsOf, tenantsWith } from '../core/tenancy.ts';

export interface Claim {
  readonly name: string;
  readonly namespace: string;
  /** The cluster with its brokers, even if the namespace is not allowed. */
  readonly cluster: ClusterView;
  readonly isAllowed: boolean;
  /** True if no Tenant governs the namespace. A revocation then removes only access to tenants. */
  readonly isOnlyNarrowed: boolean;
  /** The first tenant of the namespace, whether or not the user could join that tenant. */
  readonly tenant: string | undefined;
  readonly tenants: readonly DeclaredTenant[];
}

export function findClaim(object: LiveEntity, caches: Caches): Claim | undefined {
  const { metadata, spec, status } = object;
  if (status?.userName === undefined) return undefined;
  const { namespace = '' } = metadata;
  const key = clusterKeyOf(object);
  const tenants = tenantsOf(caches, key);
  const isAllowed = clusterView(caches, namespace, spec.clusterRef).state === 'there';
  const hasTenants = tenants.length > 0 || 'tenant' in spec;
  const isOnlyNarrowed = status.tenant === undefined && !(isAllowed && hasTenants);
  const cluster = clusterView(caches, key.namespace ?? '', spec.clusterRef);
  const claim = { name: status.userName, namespace, cluster, isAllowed, isOnlyNarrowed, tenants };
  const tenant = status.tenant ?? findListing(claim);
  return canLoseRights(claim) ? { ...claim, tenant } : undefined;
}

function canLoseRights({ cluster, isOnlyNarrowed, namespace }: Omit<Claim, 'tenant'>): boolean {
  if (cluster.state !== 'there') return false;
  return !isOnlyNarrowed || (namespace !== cluster.namespace && hasAuth(cluster));
}

function findListing(claim: Omit<Claim, 'tenant'>): string | undefined {
  const { cluster, namespace, tenants } = claim;
  const [first, second] = namespace === cluster.namespace ? [] : tenantsWith(tenants, namespace);
  return first?.isValid && second === undefined ? first.name : undefined;
}

/**
 * Whether the namespace may keep its user. A namespace that has left its tenant keeps the user only if
 * it is in `allowedNamespaces` and the tenant has `keepExistingRules`.
 */
export function namespaceState(claim: Claim): 'kept' | 'takenBack' | 'unknown' {
  const { cluster, isAllowed, namespace, tenant, tenants } = claim;
  if (tenant === undefined || namespace === cluster.namespace) return 'kept';
  const own = tenants.filter(({ name }) => name === tenant);
  if (own.some(({ isValid }) => !isValid)) return 'unknown';
  const now = tenantsWith(tenants, namespace);
  const isKept =
    now.length > 0 ? now.some((one) => own.includes(one)) : isAllowed && own[0]?.keepsRules;
  return isKept ? 'kept' : 'takenBack';
}

/** Whether another object manages the user now. Merely naming the user in a spec is not enough. */
export function isTakenOver(object: LiveEntity, { name }: Claim, caches: Caches): boolean {
  const other = entitiesOf(caches, resources.users, clusterKeyOf(object)).get(name);
  return other?.status?.userName !== undefined && other.metadata.uid !== object.metadata.uid;
}
