/**
 * A broker set that is deleted while its cluster stays is drained first: its groups are removed
 * one after another, each when all of its messages are read. A finalizer keeps the set until then.
 *
 * A set is deleted at once when it is the last of a cluster without a RocketMQCluster, when its
 * RocketMQCluster or namespace is deleted too, or when an annotation allows it. The same holds
 * where a drain is impossible: with foreground deletion the garbage collector deletes the pods at
 * once, and with `--cascade=orphan` they are to stay.
 *
 * Even then, brokers first delete the tiered messages that nobody could read without their claims.
 */
import { annotations, type BrokerSet, finalizers, type GroupStatus } from '../../manifest/mod.ts';
import { type Context, controllerOf, type KubeObject, resources } from '../kube/mod.ts';
import { hasFinalizer, isTerminating, setFinalizer } from '../workload/deletion.ts';
import { report } from '../workload/events.ts';
import { type LiveBrokerSet, otherSetsOf } from './other-sets.ts';
import { hasTieredObjects, keptObjectsEvents, whyObjectsStay } from './tiering/objects.ts';

const { name } = finalizers.drain;
const finalizer = { resource: resources.brokerSets, name };

/** Adds the finalizer to a set that has to be drained before it is deleted, or has a bucket. */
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

/** `brokerSet` is undefined when its spec is invalid: such a set cannot be drained. */
export async function mayDeleteAtOnce(
  object: LiveBrokerSet,
  brokerSet: BrokerSet | undefined,
  context: Context,
): Promise<boolean> {
  const { metadata } = object;
  if (metadata.annotations?.[annotations.deleteWithoutDrain.name] === 'true') return true;
  return !hasCluster(object, brokerSet, context) || (await losesBrokers(object, context));
}

/** Whether the brokers of a set that `mayDeleteAtOnce` still have tiered messages to delete. */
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

/** Reports the tiered objects that stay when a set is deleted at once. */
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
/** After this time, a deletion waits only for groups that can delete their objects. */
const DISCARD_MS = 10 * 60_000;

/** Whether the set loses its pods, by deletion or by orphaning, whatever the operator does. */
async function losesBrokers({ metadata }: LiveBrokerSet, context: Context): Promise<boolean> {
  if (metadata.finalizers?.some((one) => GARBAGE_COLLECTOR_FINALIZERS.includes(one)) === true) {
    return true;
  }
  // The ConfigMap of a group is deleted last: without a ConfigMap, either nothing was created or
  // everything is deleted.
  if (context.caches.of(resources.configMaps).ownedBy(metadata).length === 0) return true;
  return isTerminating(metadata.namespace ?? '', context);
}

/** Finalizers of the garbage collector, for foreground deletion and `--cascade=orphan`. */
const GARBAGE_COLLECTOR_FINALIZERS: readonly string[] = ['foregroundDeletion', 'orphan'];

/** The set scaled to zero groups; claims are treated as `whenDeleted` says. */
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
