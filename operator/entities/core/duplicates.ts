/** Finds objects that describe the same topic or group, and objects of the same cluster. Pure. */

import type { ClusterStatus, GroupStatus } from '../../../manifest/mod.ts';
import { ownsName } from '../../../network/access/mod.ts';
import {
  type Caches,
  controllerOf,
  type Follow,
  type Key,
  type KubeObject,
  keyOf,
  keyText,
  type Resource,
  resources,
} from '../../kube/mod.ts';
import { isServingGroup } from './cluster-view.ts';
import { followTenants, tenantsOf, tenantsWith } from './tenancy.ts';

/** The fields that are read from a Topic or ConsumerGroup, even if the rest of its spec is invalid. */
export interface EntityObject extends KubeObject {
  readonly spec: {
    readonly clusterRef: { readonly name: string; readonly namespace?: string };
    readonly topicName?: string;
    readonly groupName?: string;
    readonly userName?: string;
    readonly tenantName?: string;
  };
  readonly status?: { readonly userName?: string; readonly tenant?: string };
}

interface LiveCluster extends KubeObject {
  readonly spec: { readonly allowedNamespaces?: readonly string[] };
}

export function clusterKeyOf({ metadata, spec }: EntityObject): Key {
  return { namespace: spec.clusterRef.namespace ?? metadata.namespace, name: spec.clusterRef.name };
}

export function nameForClients({ metadata, spec }: EntityObject): string {
  return spec.topicName ?? spec.groupName ?? spec.userName ?? spec.tenantName ?? metadata.name;
}

function isSame(one: EntityObject, other: EntityObject): boolean {
  return (
    nameForClients(one) === nameForClients(other) &&
    keyText(clusterKeyOf(one)) === keyText(clusterKeyOf(other))
  );
}

/** `namespace/name` of another object for the same topic or group that takes precedence. */
export function findOlderDuplicate(
  caches: Caches,
  resource: Resource,
  object: EntityObject,
): string | undefined {
  const mayManage = managersOf(caches, clusterKeyOf(object));
  const olderDuplicate = caches
    .of<EntityObject>(resource)
    .all()
    .filter((other) => other.metadata.uid !== object.metadata.uid && isSame(other, object))
    .filter((other) => mayManage(other) && (isOlder(other, object) || !mayManage(object)))
    .toSorted((left, right) => (isOlder(left, right) ? -1 : 1))[0];
  return olderDuplicate === undefined ? undefined : keyText(keyOf(olderDuplicate));
}

/** The objects of a cluster, by the name that clients use. Of duplicates, only the winner is listed. */
export function entitiesOf(
  caches: Caches,
  resource: Resource,
  cluster: Key,
): Map<string, EntityObject> {
  const mayManage = managersOf(caches, cluster);
  const byName = new Map<string, EntityObject>();
  for (const object of caches.of<EntityObject>(resource).all()) {
    const { namespace, name } = clusterKeyOf(object);
    if (name !== cluster.name || namespace !== cluster.namespace) continue;
    const other = byName.get(nameForClients(object));
    const counts = mayManage(object) && (other === undefined || isOlder(object, other));
    if (counts) byName.set(nameForClients(object), object);
  }
  return byName;
}

/**
 * Whether `left` takes precedence. The older object wins, and the name breaks ties. Exception: an
 * object that has created a tenant's user beats an object that has created no user. A tenant's user may
 * have any name.
 */
function isOlder(left: EntityObject, right: EntityObject): boolean {
  if (left.status?.tenant && !right.status?.userName) return true;
  if (right.status?.tenant && !left.status?.userName) return false;
  const one = left.metadata;
  const other = right.metadata;
  if (one.creationTimestamp !== other.creationTimestamp) {
    return Date.parse(one.creationTimestamp) < Date.parse(other.creationTimestamp);
  }
  return `${one.namespace}/${one.name}` < `${other.namespace}/${other.name}`;
}

/** Returns a filter for objects that may manage the name in their spec. Others are no duplicates. */
function managersOf(caches: Caches, key: Key): (object: EntityObject) => boolean {
  const cluster = caches.of<LiveCluster>(resources.rocketMQClusters).find(key);
  const allowed = cluster?.spec.allowedNamespaces ?? [];
  const tenants = tenantsOf(caches, key);
  return (object) => {
    const { namespace = '' } = object.metadata;
    if (key.namespace === namespace) return true;
    const own = tenantsWith(tenants, namespace);
    if (own.length === 0 && !allowed.includes(namespace)) return false;
    const { tenant, userName } = object.status ?? {};
    if (tenant !== undefined) return own.some(({ name }) => name === tenant);
    // A user that was created before the tenants existed keeps its name.
    if (userName !== undefined) return true;
    const owners = tenants.filter((one) => ownsName(one, nameForClients(object)));
    return own.length === 0 ? owners.length === 0 : own.some((one) => owners.includes(one));
  };
}

/** Selects each group's pods and whether the group serves. Other status fields change too often. */
function placesOf({ metadata, status }: KubeObject): unknown {
  const { groupStatus = [] } = (status ?? {}) as { readonly groupStatus?: readonly GroupStatus[] };
  const groups = groupStatus.map((group) => {
    const { name, master, members } = group;
    const pods = members.map(({ pod, ready }) => [pod, ready]);
    return [name, isServingGroup(group), master?.pod, pods, group.siteRole];
  });
  const { ownerReferences, deletionTimestamp } = metadata;
  return { groups, ownerReferences, deletionTimestamp };
}

/** Omits the counters about the two sites, because they change all the time. */
function withoutSiteFigures({ metadata, spec, status }: KubeObject): unknown {
  const { site, conditions, ...rest } = (status ?? {}) as ClusterStatus;
  const others = conditions?.filter(({ type }) => type !== 'StandbyReady');
  const { annotations, deletionTimestamp, uid } = metadata;
  return { annotations, deletionTimestamp, uid, spec, rest, others, role: site?.role };
}

/** Reconciles an object of `resource` when its cluster, broker sets, tenants or duplicates change. */
export function followsOf(resource: Resource): Follow[] {
  const keysWhere = (caches: Caches, holds: (object: EntityObject) => boolean): Key[] =>
    caches.of<EntityObject>(resource).all().filter(holds).map(keyOf);
  const ofCluster = (caches: Caches, key: Key): Key[] => {
    const shown = keyText(key);
    return keysWhere(caches, (object) => keyText(clusterKeyOf(object)) === shown);
  };
  return [
    {
      resource: resources.rocketMQClusters,
      matter: withoutSiteFigures,
      keysOf: (cluster, caches) => ofCluster(caches, keyOf(cluster)),
    },
    {
      resource: resources.brokerSets,
      matter: placesOf,
      keysOf: (set, caches) => {
        const owner = controllerOf(set);
        if (owner === undefined) return [];
        return ofCluster(caches, { namespace: set.metadata.namespace, name: owner.name });
      },
    },
    {
      resource,
      keysOf: (changed, caches) => {
        const { uid } = changed.metadata;
        const double = changed as EntityObject;
        return keysWhere(caches, (one) => one.metadata.uid !== uid && isSame(one, double));
      },
    },
    followTenants((cluster, caches) => ofCluster(caches, cluster)),
  ];
}
