/** The Tenant objects of a cluster, and which of them a namespace belongs to. Pure. */
import { readObject, tenantPrefixes } from '../../../manifest/mod.ts';
import { type Caches, type Follow, type Key, type KubeObject, resources } from '../../kube/mod.ts';

export interface LiveTenant extends KubeObject {
  readonly spec: {
    readonly clusterRef: { readonly name: string; readonly namespace?: string };
    readonly tenantName?: string;
    readonly namespaces?: readonly string[];
    readonly keepExistingRules?: boolean;
  };
  readonly status?: {
    readonly tenantName?: string;
    readonly prefixes?: readonly string[];
    readonly granted?: readonly string[];
    readonly otherUsers?: readonly string[];
  };
}

export interface DeclaredTenant {
  readonly name: string;
  readonly objectName: string;
  /** The prefixes that the brokers have accepted; until then, the prefixes of the spec. */
  readonly prefixes: readonly string[];
  /** The tenant's namespaces. The list is empty while the Tenant is being deleted. */
  readonly namespaces: readonly string[];
  /** Whether this object manages the tenant of that name. */
  readonly isClaimed: boolean;
  readonly keepsRules: boolean;
  /** False if this operator cannot use the spec. Objects in the tenant's namespaces then wait. */
  readonly isValid: boolean;
}

/** The cluster's tenants. Only Tenants in the cluster's namespace count, so teams cannot add any. */
export function tenantsOf(caches: Caches, cluster: Key): DeclaredTenant[] {
  return tenantsAmong(
    caches.of<LiveTenant>(resources.tenants).all(cluster.namespace),
    cluster.name,
  );
}

export function tenantsAmong(objects: readonly LiveTenant[], cluster: string): DeclaredTenant[] {
  return objects.flatMap((object) => {
    const { metadata, spec, status } = object;
    if (spec.clusterRef.name !== cluster || spec.clusterRef.namespace !== undefined) return [];
    const read = readObject('Tenant', object);
    const { tenantName = metadata.name, namespaces = [], keepExistingRules = false } = spec;
    return {
      name: tenantName,
      objectName: metadata.name,
      prefixes: status?.prefixes ?? ('manifest' in read ? tenantPrefixes(read.manifest) : []),
      namespaces: metadata.deletionTimestamp === undefined ? namespaces : [],
      isClaimed: status?.tenantName !== undefined,
      keepsRules: keepExistingRules,
      isValid: 'manifest' in read,
    };
  });
}

export function whyUnknown(tenant: string): string {
  return `the spec of tenant ${tenant} cannot be used; the status of its Tenant says why`;
}

export function tenantsWith(
  tenants: readonly DeclaredTenant[],
  namespace: string,
): DeclaredTenant[] {
  return tenants.filter(({ namespaces }) => namespaces.includes(namespace));
}

export function whyContested(
  tenants: readonly DeclaredTenant[],
  namespace: string,
): string | undefined {
  const [first, second] = tenantsWith(tenants, namespace)
    .map((one) => one.objectName)
    .sort();
  return (
    second &&
    `the Tenants ${first} and ${second} both list namespace ${namespace}: remove it from one`
  );
}

/** Watches Tenants but ignores their usage counters, which change all the time. */
export function followTenants(keysOf: (cluster: Key, caches: Caches) => readonly Key[]): Follow {
  return {
    resource: resources.tenants,
    matter: (object) => {
      const { metadata, spec, status } = object as LiveTenant;
      const { tenantName: name, prefixes } = status ?? {};
      return { spec, name, prefixes, deleted: metadata.deletionTimestamp };
    },
    keysOf: (object, caches) => {
      const { metadata, spec } = object as LiveTenant;
      return keysOf({ namespace: metadata.namespace, name: spec.clusterRef.name }, caches);
    },
  };
}
