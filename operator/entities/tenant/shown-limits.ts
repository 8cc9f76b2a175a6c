/**
 * Shows a tenant's limits and use in a ConfigMap in each of its namespaces, because its team may not
 * read the Tenant. An owner cannot be in another namespace, so a ConfigMap is found by its label and name.
 */
import {
  DEFAULT_USERS_MAX,
  TENANT_LIMIT_NAMES,
  type TenantInfo,
  type TenantLimit,
} from '../../../client/mod.ts';
import { labels, MANAGED_BY } from '../../../manifest/mod.ts';
import { type Context, findDrift, KubeError, keyOf, resources } from '../../kube/mod.ts';
import type { LiveEntity } from '../core/kind.ts';
import { tenantsOf, whyContested } from '../core/tenancy.ts';

/** What the brokers have said about a tenant. A part is absent if they did not answer. */
export interface TenantReport {
  readonly found?: TenantInfo | undefined;
  readonly use?: Readonly<Record<TenantLimit, number>> | undefined;
}

const UNKNOWN = 'unknown';

/** Failures delay nothing else. The next reconcile tries again. */
export async function showLimits(
  object: LiveEntity,
  name: string,
  report: TenantReport,
  context: Context,
): Promise<void> {
  const wanted = namespacesOf(object, context);
  await hideLimits(object, name, context, wanted);
  const cache = context.caches.of(resources.configMaps);
  for (const namespace of wanted.filter((one) => cache.watches(one))) {
    const map = limitsMap(object, { name, namespace }, report);
    if (findDrift(map, cache.find(keyOf(map))) === undefined) continue;
    await reporting(object, context, () => context.client.apply(resources.configMaps, map));
  }
}

export async function hideLimitsOfDeleted(
  object: LiveEntity,
  name: string,
  context: Context,
): Promise<void> {
  if (object.metadata.deletionTimestamp !== undefined) await hideLimits(object, name, context, []);
}

/** Removes the tenant's ConfigMaps, except in the namespaces of `kept`. */
async function hideLimits(
  object: LiveEntity,
  name: string,
  context: Context,
  kept: readonly string[],
): Promise<void> {
  for (const map of context.caches.of(resources.configMaps).labelled(labels.tenant.name, name)) {
    const { name: mapName, namespace = '', uid } = map.metadata;
    if (mapName !== mapNameOf(object) || kept.includes(namespace)) continue;
    await reporting(object, context, () =>
      context.client.remove(resources.configMaps, keyOf(map), { uid }),
    );
  }
}

/** Leaves out a namespace that two Tenants list, because it may belong to the other team. */
function namespacesOf({ metadata, spec }: LiveEntity, { caches }: Context): string[] {
  const tenants = tenantsOf(caches, { namespace: metadata.namespace, name: spec.clusterRef.name });
  const { namespaces = [] } = tenants.find(({ objectName }) => objectName === metadata.name) ?? {};
  return namespaces.filter((one) => whyContested(tenants, one) === undefined);
}

/** A namespace has no dot, so each Tenant of all clusters gets its own name. */
function mapNameOf({ metadata }: LiveEntity): string {
  return `gantry-limits.${metadata.namespace}.${metadata.name}`;
}

function limitsMap(
  object: LiveEntity,
  { name, namespace }: { readonly name: string; readonly namespace: string },
  { found, use }: TenantReport,
) {
  const limitOf = (limit: TenantLimit) =>
    found?.limits.get(limit) ?? (limit === 'users' ? DEFAULT_USERS_MAX : 'not set');
  const rows = TENANT_LIMIT_NAMES.map((limit) =>
    tableRow(limit, use?.[limit] ?? UNKNOWN, found === undefined ? UNKNOWN : limitOf(limit)),
  );
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: mapNameOf(object),
      namespace,
      labels: { [labels.managedBy.name]: MANAGED_BY, [labels.tenant.name]: name },
    },
    data: {
      cluster: `${object.metadata.namespace}/${object.spec.clusterRef.name}`,
      prefixes: found?.prefixes.join(',') ?? UNKNOWN,
      limits: [tableRow('WHAT', 'USE', 'LIMIT'), ...rows].join(''),
    },
  };
}

function tableRow(what: string, use: string | number, limit: string | number): string {
  return `${what.padEnd(16)} ${String(use).padEnd(16)} ${limit}\n`;
}

async function reporting(
  object: LiveEntity,
  { events }: Context,
  write: () => Promise<unknown>,
): Promise<void> {
  try {
    await write();
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    // A Tenant may list a namespace that is created later.
    if (error.status === 404) return;
    const { message } = error;
    events.record(object, { type: 'Warning', reason: 'LimitsNotShown', action: 'Apply', message });
  }
}
