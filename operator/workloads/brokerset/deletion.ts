/**
 * If a broker set is deleted while its cluster stays, the set is drained first. Its groups are removed
 * one at a time, each after all of its messages are read. A finalizer keeps the set until then.
 *
 * A set is deleted without a drain if:
 * - it is the last set of a cluster that has no RocketMQCluster;
 * - its RocketMQCluster or namespace is deleted too, or an annotation allows it;
 * - a drain is impossible: foreground deletion removes the pods at once, `--cascade=orphan` keeps them.
 *
 * Even then, brokers first delete the tiered messages that nobody could read without the claims.
 */
import {
  annotations,
  type BrokerSet,
  finalizers,
  type GroupStatus,
} from '../../../manifest/mod.ts';
import { type Context, controllerOf, type KubeObject, resources } from '../../kube/mod.ts';
import { hasFinalizer, isTerminating, setFinalizer } from '../core/deletion.ts';
import { report } from '../core/events.ts';
import { type LiveBrokerSet, otherSetsOf } from './other-sets.ts';
import { hasTieredObjects, keptObjectsEvents, whyObjectsStay } from './tiering/objects.ts';

const { name } = finalizers.drain;
const finalizer = { resource: resources.brokerSets, name };

export async function holdForDrain(
  object: LiveBrokerSet,
  brokerSet: BrokerSet,
  context: Context,
): Promise<void> {
  if (!hasCluster(object, brokerSet, context) && brokerSet.spec.tiering === undefined) return;
  await setFinalizer(context, object, { ...finalizer, present: true });
}

export function isHeldForDrain(object: KubeObject): boolean {
  return hasFinalizer(object, name);
}

export async function releaseFromDrain(object: KubeObject, context: Context): Promise<void> {
  await setFinalizer(context, object, { ...finalizer, present: false });
}

/** Whether to delete the set without a drain. `brokerSet` is undefined if the spec is invalid. */
export async function mayDeleteAtOnce(
  object: LiveBrokerSet,
  brokerSet: BrokerSet | undefined,
  context: Context,
): Promise<boolean> {
  const { metadata } = object;
  if (metadata.annotations?.[annotations.deleteWithoutDrain.name] === 'true') return true;
  return !hasCluster(object, brokerSet, context) || (await losesBrokers(object, context));
}

/** Whether a deletion without a drain must still wait until the tiered messages are deleted. */
export async function awaitsDiscard(
  object: LiveBrokerSet,
  brokerSet: BrokerSet | undefined,
  context: Context,
): Promise<boolean> {
  if (brokerSet === undefined || whyObjectsStay(brokerSet.spec, AT_ONCE) !== undefined) {
    return false;
  }
  const { conditions = [], groupStatus = [] } = object.status ?? {};
  const isLate =
    context.clock.wallMs() - Date.parse(object.metadata.deletionTimestamp ?? '') > DISCARD_MS;
  const isHeld = conditions.some(
    ({ type, status }) => (type === 'Stalled' || type === 'Paused') && status === 'True',
  );
  const mayEnd = ({ master, tiering }: GroupStatus): boolean =>
    !isLate || (!isHeld && master !== undefined && tiering?.isFailing === false);
  const isDue = groupStatus.some((group) => hasTieredObjects(group.tiering) && mayEnd(group));
  return isDue && !brokerSet.spec.suspend && !(await losesBrokers(object, context));
}

/** Reports the tiered objects that stay in the bucket when a set is deleted without a drain. */
export function reportKeptObjects(
  object: LiveBrokerSet,
  brokerSet: BrokerSet | undefined,
  context: Context,
): void {
  const why = brokerSet && whyObjectsStay(brokerSet.spec, AT_ONCE);
  const events = keptObjectsEvents(object.status?.groupStatus ?? [], why);
  for (const event of events) report(context, object, event);
}

const AT_ONCE = { isDeleting: true, skipsDrain: true };
/** After this time, a deletion stops waiting for groups that cannot delete their tiered objects. */
const DISCARD_MS = 10 * 60_000;

/** Whether Kubernetes deletes or orphans the set's pods, no matter what the operator does. */
async function losesBrokers({ metadata }: LiveBrokerSet, context: Context): Promise<boolean> {
  if (metadata.finalizers?.some((one) => GARBAGE_COLLECTOR_FINALIZERS.includes(one)) === true) {
    return true;
  }
  // A group's ConfigMap is created first and deleted last, so a set without one has no brokers.
  if (context.caches.of(resources.configMaps).ownedBy(metadata).length === 0) return true;
  return isTerminating(metadata.namespace ?? '', context);
}

/** Finalizers of the garbage collector, for foreground deletion and `--cascade=orphan`. */
const GARBAGE_COLLECTOR_FINALIZERS: readonly string[] = ['foregroundDeletion', 'orphan'];

/** Returns the set scaled to zero groups. `whenDeleted` decides what happens to the claims. */
export function withoutGroups(brokerSet: BrokerSet): BrokerSet {
  const { spec } = brokerSet;
  const { retention } = spec.storage;
  const storage = {
    ...spec.storage,
    retention: { ...retention, whenScaled: retention.whenDeleted },
  };
  return { ...brokerSet, spec: { ...spec, groups: 0, retire: [], storage } };
}

function hasCluster(
  object: LiveBrokerSet,
  brokerSet: BrokerSet | undefined,
  { caches }: Context,
): boolean {
  const owner = controllerOf(object);
  if (owner?.kind === resources.rocketMQClusters.kind) {
    const key = { namespace: object.metadata.namespace, name: owner.name };
    const cluster = caches.of(resources.rocketMQClusters).find(key);
    return cluster?.metadata.uid === owner.uid && cluster.metadata.deletionTimestamp === undefined;
  }
  return (
    brokerSet !== undefined &&
    otherSetsOf(object, brokerSet, caches).some(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
    )
  );
}
