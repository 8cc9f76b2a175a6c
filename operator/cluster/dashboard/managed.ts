/**
 * Keeps the list of a cluster's topics, groups and users in the ConfigMap that its dashboard mounts.
 *
 * Bounds: the list is written at most once in `PAUSE_MS`, because etcd keeps every version for
 * minutes. If it does not fit into a ConfigMap, it is left empty and marked as too large.
 */
import {
  type Dashboard,
  dashboardNames,
  MANAGED_FILE,
  type ManagedTables,
  managedMap,
  NOTHING_MANAGED,
} from '../../../manifest/mod.ts';
import {
  clusterKeyOf,
  type EntityObject,
  entitiesOf,
  nameForClients,
} from '../../entities/core/duplicates.ts';
import { tenantsOf } from '../../entities/core/tenancy.ts';
import {
  applyChild,
  type Context,
  type Follow,
  type KubeObject,
  keyOf,
  keyText,
  type Resource,
  resources,
} from '../../kube/mod.ts';
import type { LiveConfigMap } from '../../workloads/core/observe.ts';

const PAUSE_MS = 3000;
/** A ConfigMap holds 1 MiB. */
const FILE_BYTES_MAX = 1_000_000;

const TABLES = {
  topics: resources.topics,
  groups: resources.consumerGroups,
  users: resources.users,
} as const;

export interface KeptList {
  readonly isTooLarge: boolean;
  /** The delay until the next reconcile, if a write had to be postponed. */
  readonly requeueAfterMs: number;
}

/** Triggers a reconcile of a cluster with a dashboard, but only for changes that affect the list. */
export const managedFollows: readonly Follow[] = Object.values(TABLES).map((resource) => ({
  resource,
  matter: (object) => [nameForClients(object as EntityObject), isAccepted(object)],
  keysOf: (changed, caches) => {
    const key = clusterKeyOf(changed as EntityObject);
    const cluster = caches
      .of<KubeObject & { readonly spec: { readonly dashboard?: object } }>(
        resources.rocketMQClusters,
      )
      .find(key);
    return cluster?.spec.dashboard === undefined ? [] : [key];
  },
}));

export async function keepManagedList(
  object: KubeObject,
  dashboard: Dashboard,
  context: Context,
): Promise<KeptList> {
  const { metadata } = dashboard.cluster;
  const key = { namespace: metadata.namespace, name: dashboardNames(metadata).managedMap };
  const present = context.caches.of<LiveConfigMap>(resources.configMaps).find(key)?.data ?? {};
  const nowMs = context.clock.wallMs();
  const ageMs = nowMs - Date.parse(present['writtenAt'] ?? '');
  if (ageMs >= 0 && ageMs < PAUSE_MS) {
    return { isTooLarge: present['isTooLarge'] === 'true', requeueAfterMs: PAUSE_MS - ageMs };
  }
  const whole = managedMap(dashboard, tablesOf(object, context));
  const isTooLarge = (whole.data[MANAGED_FILE]?.length ?? 0) > FILE_BYTES_MAX;
  const map = isTooLarge ? managedMap(dashboard, NOTHING_MANAGED) : whole;
  const data = { ...map.data, isTooLarge: String(isTooLarge) };
  const isSame = Object.entries(data).every(([name, text]) => present[name] === text);
  const writtenAt = (isSame ? present['writtenAt'] : undefined) ?? new Date(nowMs).toISOString();
  const desired = { ...map, data: { ...data, writtenAt } };
  await applyChild(context, object, desired);
  return { isTooLarge, requeueAfterMs: Infinity };
}

/** Whether a broker has ever accepted the spec of this topic, group or user. */
function isAccepted({ status }: KubeObject): boolean {
  const { brokers = 0, syncedAt } = (status ?? {}) as { brokers?: number; syncedAt?: string };
  return brokers > 0 || syncedAt !== undefined;
}

/**
 * Builds sorted lists, so that equal lists give equal text. A tenant's objects are listed only after a
 * broker has accepted them, because a tenant can create any number of refused objects.
 */
function tablesOf(cluster: KubeObject, { caches }: Context): ManagedTables {
  const ofTenants = new Set(tenantsOf(caches, keyOf(cluster)).flatMap((one) => one.namespaces));
  const tableOf = (resource: Resource) =>
    Object.fromEntries(
      [...entitiesOf(caches, resource, keyOf(cluster))]
        .filter(
          ([, object]) => !ofTenants.has(object.metadata.namespace ?? '') || isAccepted(object),
        )
        .sort(([one], [other]) => (one < other ? -1 : 1))
        .map(([name, object]) => [name, keyText(keyOf(object))]),
    );
  return {
    topics: tableOf(TABLES.topics),
    groups: tableOf(TABLES.groups),
    users: tableOf(TABLES.users),
  };
}
