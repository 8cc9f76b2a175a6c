/** Finds objects that describe the same topic or group, and objects of the same cluster. Pure. */
import type { GroupStatus } from '../../manifest/mod.ts';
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
} from '../kube/mod.ts';
import { isServingGroup } from './cluster-view.ts';

/** The fields that are read of a Topic or ConsumerGroup whose spec may otherwise be invalid. */
export interface EntityObject extends KubeObject {
  readonly spec: {
    readonly clusterRef: { readonly name: string; readonly namespace?: string };
    readonly topicName?: string;
    readonly groupName?: string;
    readonly userName?: string;
  };
}

interface LiveCluster extends KubeObject {
  readonly spec: { readonly allowedNamespaces?: readonly string[] };
}

export function clusterKeyOf({ metadata, spec }: EntityObject): Key {
  return { namespace: spec.clusterRef.namespace ?? metadata.namespace, name: spec.clusterRef.name };
}

export function nameForClients({ metadata, spec }: EntityObject): string {
  return spec.topicName ?? spec.groupName ?? spec.userName ?? metadata.name;
}

/** Whether both objects describe the same topic or group. */
function isSame(one: EntityObject, other: EntityObject): boolean {
  return (
    nameForClients(one) === nameForClients(other) &&
    keyText(clusterKeyOf(one)) === keyText(clusterKeyOf(other))
  );
}

/** `namespace/name` of an older object for the same topic or group. */
export function findOlderDuplicate(
  caches: Caches,
  resource: Resource,
  object: EntityObject,
): string | undefined {
  const olderDuplicate = caches
    .of<EntityObject>(resource)
    .all()
    .filter((other) => other.metadata.uid !== object.metadata.uid && isSame(other, object))
    .filter((other) => mayPoint(caches, other) && isOlder(other, object))
    .toSorted((left, right) => (isOlder(left, right) ? -1 : 1))[0];
  return olderDuplicate === undefined ? undefined : keyText(keyOf(olderDuplicate));
}

/** The objects of a cluster by their names for clients; of duplicates, the one that counts. */
export function entitiesOf(
  caches: Caches,
  resource: Resource,
  cluster: Key,
): Map<string, EntityObject> {
  const byName = new Map<string, EntityObject>();
  for (const object of caches.of<EntityObject>(resource).all()) {
    const { namespace, name } = clusterKeyOf(object);
    if (name !== cluster.name || namespace !== cluster.namespace) continue;
    const other = byName.get(nameForClients(object));
    const counts = mayPoint(caches, object) && (other === undefined || isOlder(object, other));
    if (counts) byName.set(nameForClients(object), object);
  }
  return byName;
}

/** Older first; objects of the same second are ordered by name. */
function isOlder({ metadata: one }: EntityObject, { metadata: other }: EntityObject): boolean {
  if (one.creationTimestamp !== other.creationTimestamp) {
    return Date.parse(one.creationTimestamp) < Date.parse(other.creationTimestamp);
  }
  return `${one.namespace}/${one.name}` < `${other.namespace}/${other.name}`;
}

function mayPoint(caches: Caches, object: EntityObject): boolean {
  const key = clusterKeyOf(object);
  const { namespace = '' } = object.metadata;
  if (key.namespace === namespace) return true;
  const cluster = caches.of<LiveCluster>(resources.rocketMQClusters).find(key);
  return cluster?.spec.allowedNamespaces?.includes(namespace) === true;
}

/**
 * Only where its groups are and which of them serve: the rest of the status changes often and does
 * not matter here.
 */
function placesOf({ metadata, status }: KubeObject): unknown {
  const { groupStatus = [] } = (status ?? {}) as { readonly groupStatus?: readonly GroupStatus[] };
  const groups = groupStatus.map((group) => {
    const { name, master, members } = group;
    const pods = members.map(({ pod, ready }) => [pod, ready]);
    return [name, isServingGroup(group), master?.pod, pods];
  });
  const { ownerReferences, deletionTimestamp } = metadata;
  return { groups, ownerReferences, deletionTimestamp };
}

/**
 * The objects whose changes matter to those of `resource`: their cluster, its broker sets, and
 * duplicates.
 */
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
        // It is of the same resource, so it has the same type.
        const double = changed as EntityObject;
        return keysWhere(caches, (one) => one.metadata.uid !== uid && isSame(one, double));
      },
    },
  ];
}
