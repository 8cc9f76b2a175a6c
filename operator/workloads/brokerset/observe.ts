/** Observes a broker set without changing it: cached objects, and the answers of its servers. */

import {
  activeGroups,
  BROKER_FILE,
  type BrokerSet,
  brokerGroupName,
  clusterName,
  groupPrefix,
  isDledger,
  labels,
  readObject,
} from '../../../manifest/mod.ts';
import { type Context, controllerOf, type KubeObject, resources } from '../../kube/mod.ts';
import { holdsMessages, withBuckets } from '../backup/groups.ts';
import { listLeftOut, nextRestore } from '../backup/restored-groups.ts';
import {
  findBrokersToAdopt,
  findNotAdopted,
  type UndrainedGroup,
  undrainedOfSet,
} from '../claims/undrained.ts';
import type { ClaimFacts } from '../core/claim-facts.ts';
import {
  claimsOf,
  findGrowable,
  findNameServers,
  type LiveConfigMap,
  propertiesIn,
  withTroubles,
} from '../core/observe.ts';
import { findEviction } from '../core/pod-events.ts';
import { type LivePod, podFacts } from '../core/pod-facts.ts';
import { type LiveStatefulSet, setFacts } from '../core/stateful-set-facts.ts';
import { type Foreign, lastStatusOf } from '../core/unit.ts';
import { foreignClaim } from '../core/volumes/plan.ts';
import {
  findControllers,
  type QueriedSet,
  queryBroker,
  queryContents,
  queryControllers,
  queryDledgerGroup,
  queryElection,
  queryHistories,
  queryLeftoverUsers,
  queryNameServers,
  queryOtherGroups,
  routesTo,
} from './broker-queries.ts';
import { brokerDataOwner } from './claim-owners.ts';
import { type LostPodFacts, lostPodUid } from './lost-pods.ts';
import {
  type GroupObjects,
  groupOf,
  hasObjects,
  type Observed,
  type ObservedGroup,
  specOf,
} from './observed.ts';
import { hasStayingSet, type LiveBrokerSet, readOtherSets } from './other-sets.ts';
import { withReplicas } from './replication.ts';
import { inheritedGroups, observeSite, queryPeer, queryPeerSite } from './site.ts';
import { areControllersRolling } from './update-holds.ts';

export async function observe(
  object: LiveBrokerSet,
  brokerSet: BrokerSet,
  context: Context,
): Promise<Observed> {
  const queried = { object, brokerSet, context };
  const isDeleting = object.metadata.deletionTimestamp !== undefined;
  // A set that is being deleted starts no group. Its cluster reports the claims that it leaves.
  const undrained = isDeleting ? [] : undrainedOfSet(brokerSet, context.caches);
  const objects = await Promise.all(
    indexesOf(queried, undrained).map((index) => observeObjects(index, undrained, queried)),
  );
  const found = objects.filter((group) => group.isWanted || hasObjects(group));
  const silent = await withTroubles(
    found.flatMap(({ brokers }) => brokers),
    brokerSet.metadata.namespace,
    context,
  );
  const [answers, { leader, replicas }, brokers] = await Promise.all([
    queryNameServers(queried),
    queryControllers(
      found.map(({ name }) => name),
      queried,
    ),
    Promise.all(silent.map((broker) => queryBroker(broker, queried))),
  ]);
  const cluster = clusterName(brokerSet);
  const running = found.map(async (group) => {
    const own = brokers.filter((broker) => broker.group === group.name);
    const known = isDledger(brokerSet.spec)
      ? await queryDledgerGroup(group.name, own, queried)
      : replicas.get(group.name);
    const routes = routesTo(group.name, cluster, answers);
    const whole = groupOf({ ...group, routes }, withReplicas(own, known), known);
    const withElection = await queryElection(await queryPeer(whole, queried), leader, queried);
    return queryPeerSite(withElection, queried);
  });
  const { withOptions, restore, leftOut } = observeBuckets(await Promise.all(running), queried);
  const site = observeSite(withOptions, queried);
  const groups = site?.isFollowing
    ? withOptions
    : await queryHistories(await queryContents(withOptions, queried), queried);
  const otherGroups = site?.isFollowing ? [] : await queryOtherGroups(groups, queried);
  return {
    brokerSet,
    isDeleting,
    uid: (controllerOf(object) ?? object.metadata).uid,
    groups: await queryLeftoverUsers({ groups, otherGroups }, queried),
    otherGroups,
    hasOtherSet: hasStayingSet(object, brokerSet, context.caches),
    restore,
    leftOut,
    nowMs: context.clock.wallMs(),
    version: context.version,
    nameServers: findNameServers(brokerSet.spec.nameServers, brokerSet.metadata.namespace, context),
    ...findControllers(queried),
    site,
    inherited: inheritedGroups(queried),
    leader,
    areControllersRolling: areControllersRolling(brokerSet, context.caches),
    unusedClaims: findNotAdopted(undrained, found, brokerSet),
    isExpandable: await findGrowable(groups, brokerSet.spec.storage, context),
    conditions: object.status?.conditions ?? [],
  };
}

function observeBuckets(groups: readonly ObservedGroup[], queried: QueriedSet) {
  const { object, brokerSet, context } = queried;
  const { spec } = brokerSet;
  const read = readObject('BrokerSet', object);
  const written = 'manifest' in read ? read.manifest.spec : spec;
  const others = spec.restore ? readOtherSets(object, brokerSet, context.caches) : [];
  const restore = nextRestore({ spec: written, status: object.status }, groups, others);
  const withOptions = withBuckets(groups, object, { spec, written, others });
  return { withOptions, restore, leftOut: listLeftOut(restore, others) };
}

/** Indexes of the groups that are wanted, are in the status, have objects, or were never drained. */
function indexesOf(
  { object, brokerSet, context: { caches } }: QueriedSet,
  undrained: readonly UndrainedGroup[],
): number[] {
  const prefix = `${groupPrefix(brokerSet)}-`;
  const owned = [resources.statefulSets, resources.configMaps, resources.services]
    .flatMap((resource) => caches.of(resource).ownedBy(object.metadata))
    .map(({ metadata }) => metadata.name);
  const listed = (object.status?.groupStatus ?? []).map(({ name }) => name);
  const named = [...owned, ...listed, ...undrained.map(({ owner }) => owner.group)]
    .filter((name) => name.startsWith(prefix))
    .map((name) => name.slice(prefix.length))
    .filter((rest) => /^\d+$/.test(rest))
    .map(Number);
  return [...new Set([...activeGroups(brokerSet.spec), ...named])].sort((a, b) => a - b);
}

function withClaims(group: Parameters<typeof brokersOf>[0], isNew: boolean, queried: QueriedSet) {
  const { brokerSet, context } = queried;
  const { namespace } = brokerSet.metadata;
  const { storage, suspend } = brokerSet.spec;
  // Treat a resuming group like a new one, because a person may have restored its claims meanwhile.
  const isResuming = group.isWanted && !suspend && group.set?.replicas === 0;
  const options = { storage, isNew: isNew || isResuming };
  return Promise.all(
    brokersOf(group, queried).map(async (broker) => ({
      ...broker,
      claims: await claimsOf({ namespace, name: broker.name }, context, options),
    })),
  );
}

/** The last status of a group. One that has none yet gets its number of brokers from its claims. */
function findLastStatus(index: number, undrained: readonly UndrainedGroup[], queried: QueriedSet) {
  const { object, brokerSet, context } = queried;
  const name = brokerGroupName(brokerSet, index);
  const was = object.status?.groupStatus?.find((group) => group.index === index);
  const isWanted = activeGroups(brokerSet.spec).includes(index);
  const kept = undrained.find(({ owner }) => owner.group === name);
  const owner = brokerDataOwner(brokerSet, name, context.version);
  const brokers = kept && findBrokersToAdopt(kept, brokerSet, owner);
  if (isWanted || brokers === undefined || !holdsMessages({ isWanted, was })) {
    return { isWanted, was, mustRun: isWanted };
  }
  return { isWanted, was: { index, name, members: [], brokers, ...was }, mustRun: true };
}

async function observeObjects(
  index: number,
  undrained: readonly UndrainedGroup[],
  queried: QueriedSet,
) {
  const { object, brokerSet, context } = queried;
  const { caches } = context;
  const name = brokerGroupName(brokerSet, index);
  const key = { namespace: brokerSet.metadata.namespace, name };
  const { isWanted, mustRun, was } = findLastStatus(index, undrained, queried);
  const file = caches.of<LiveConfigMap>(resources.configMaps).find(key);
  const cached = caches.of<LiveStatefulSet>(resources.statefulSets).find(key);
  // Before creating a group, ask the API server, because the cache may not have the objects yet.
  const isNew = mustRun && cached === undefined;
  const live = isNew
    ? await context.client.find<LiveStatefulSet>(resources.statefulSets, key)
    : cached;
  const isForeign = foreignObject(object, live) ?? foreignObject(object, file);
  const set = live !== undefined && isForeign === undefined ? setFacts(live) : undefined;
  const own = await withClaims({ name, isWanted, set, was }, isNew, queried);
  const claims = own.flatMap((broker) => broker.claims);
  const dataOwner = brokerDataOwner(brokerSet, name, context.version);
  const foreign = isForeign ?? (isNew ? foreignData(claims, dataOwner) : undefined);
  const brokers = own.map((broker) => ({ ...broker, foreign }));
  return {
    index,
    name,
    isWanted,
    isAdopted: isNew && !isWanted,
    setName: name,
    set: foreign === undefined ? set : undefined,
    claims,
    file: foreign === undefined ? propertiesIn(file, BROKER_FILE) : undefined,
    foreign,
    eviction: await evictionOf({ brokers, was }, queried),
    routes: { asked: 0, answered: 0, leading: 0 },
    topics: undefined,
    inventory: undefined,
    contents: undefined,
    was,
    brokers,
  };
}

/**
 * Lists the wanted brokers by ordinal, then unwanted brokers whose pods still exist. Pods are found by
 * name: other pods may have the same labels, but only the StatefulSet creates these names.
 */
function brokersOf(
  { name: group, isWanted, set, was }: Pick<GroupObjects, 'name' | 'isWanted' | 'set' | 'was'>,
  { brokerSet, context: { caches } }: QueriedSet,
) {
  const { metadata, spec } = brokerSet;
  const pods = caches
    .of<LivePod>(resources.pods)
    .labelled(labels.brokerGroup.name, group)
    .filter((pod) => pod.metadata.namespace === metadata.namespace)
    .filter((pod) => pod.metadata.labels?.[labels.brokerSet.name] === metadata.name);
  const ordinals = pods
    .map((pod) => pod.metadata.name)
    .filter((name) => name.startsWith(`${group}-`) && /^\d+$/.test(name.slice(group.length + 1)))
    .map((name) => Number(name.slice(group.length + 1)));
  // A drain can take days, so a leaving group gets updates and new volumes until it stops.
  const isKept = holdsMessages({ isWanted, was });
  const count = specOf({ isWanted, set, was }, spec).replicas;
  const wanted = Array.from({ length: count }, (_, ordinal) => ordinal);
  return [...new Set([...wanted, ...ordinals])]
    .toSorted((one, other) => one - other)
    .map((ordinal) => {
      const name = `${group}-${ordinal}`;
      const pod = pods.find((one) => one.metadata.name === name);
      return {
        name,
        group,
        isWanted: isKept && ordinal < count,
        setName: group,
        set,
        pod: pod && podFacts(pod),
        answers: undefined,
        settings: undefined,
        brokerId: undefined,
        replica: undefined,
        facts: undefined,
        was: lastStatusOf(name, was),
      };
    });
}

/** If a node evicted a pod that the last status lists, returns the node's reason. */
async function evictionOf(
  group: LostPodFacts,
  { brokerSet, context }: QueriedSet,
): Promise<string | undefined> {
  const uid = lostPodUid(group);
  if (uid === undefined || uid === group.was?.losses?.podUid) return undefined;
  return findEviction(context, brokerSet.metadata.namespace, uid);
}

function foreignObject(owner: KubeObject, live: KubeObject | undefined): Foreign | undefined {
  if (live === undefined) return undefined;
  const controller = controllerOf(live);
  if (controller?.uid === owner.metadata.uid) return undefined;
  const { kind, metadata } = live;
  if (controller?.kind === owner.kind && controller.name === owner.metadata.name) {
    // A broker set of the same name was just deleted, and its objects are still being removed.
    throw new Error(
      `Cannot make ${kind} "${metadata.name}": the former one is still being removed`,
    );
  }
  const whose = controller === undefined ? 'nobody' : `${controller.kind} "${controller.name}"`;
  const message = `${kind} "${metadata.name}" exists and belongs to ${whose}: remove it, or set another groupPrefix`;
  return { reason: 'ForeignObject', message };
}

function foreignData(claims: readonly ClaimFacts[], wanted: string): Foreign | undefined {
  for (const { name, owner } of claims) {
    if (owner === undefined || owner === wanted) continue;
    return { reason: 'IdentityMismatch', message: foreignClaim(name, owner, wanted) };
  }
  return undefined;
}
