/**
 * Adds and removes brokers of a group. Pure.
 *
 * Empty brokers may join a group only after its controllers know which broker has all messages;
 * otherwise an empty one could become the master. So a broker that ran without controllers is first
 * restarted with them, and the others are added once it has registered.
 *
 * Brokers are removed one at a time, the highest ordinal first, and only while enough others are in
 * sync. One with lost messages stays. A master hands over first.
 * Brokers that are gone, such as those whose volume was lost, are removed from the controllers' state,
 * where they would look like replicas that may come back.
 */
import { type BrokerSetSpec, isDledger } from '../../../../manifest/mod.ts';
import type { Replica } from '../../../admin/mod.ts';
import { holdsMessages } from '../../backup/groups.ts';
import type { KeptData } from '../../core/volumes/last-copies.ts';
import { type HandOver, handOverOf } from '../masters.ts';
import {
  brokerCount,
  type ObservedBroker,
  type ObservedGroup,
  type ReplicaSpec,
  specOf,
} from '../observed.ts';
import { inSyncMin } from '../replication.ts';

/** Removes a broker by applying the group's StatefulSet with one pod fewer. */
export interface RemoveBroker {
  readonly kind: 'RemoveBroker';
  readonly group: string;
  readonly pod: string;
}

export interface ForgetBrokers {
  readonly kind: 'ForgetBrokers';
  readonly group: string;
  readonly ids: readonly number[];
}

export interface ReplicaPlan {
  /** By group name, the number of pods of each group that may hold messages. */
  readonly pods: ReadonlyMap<string, number>;
  readonly disruptive: HandOver | RemoveBroker | undefined;
  readonly forget: readonly ForgetBrokers[];
  /**
   * New groups that must not be created yet, because the controllers still know a removed group of the
   * same name. The new brokers would wait for the brokers of that removed group.
   */
  readonly notYet: ReadonlySet<string>;
  /** A message for each unwanted broker that stays until a person decides about its lost messages. */
  readonly blocked: readonly string[];
  readonly waiting: readonly string[];
}

type Kept = ReadonlyMap<string, KeptData>;

export function planReplicas(
  groups: readonly ObservedGroup[],
  spec: ReplicaSpec & Pick<BrokerSetSpec, 'suspend'>,
  kept: Kept = new Map(),
): ReplicaPlan {
  const wanted = groups.filter((group) => holdsMessages(group) && group.foreign === undefined);
  // The brokers of a DLedger group never change, and start together.
  const plan = (group: ObservedGroup): GroupPlan =>
    isDledger(spec)
      ? { group, pods: spec.replicas }
      : planGroup(group, specOf(group, spec).replicas, kept);
  const plans = spec.suspend ? [] : wanted.map(plan);
  const notYet = plans
    .filter(({ group }) => isNew(group) && staleReplicas(group) !== undefined)
    .map(({ group }) => group.name);
  return {
    pods: new Map(plans.map(({ group, pods }) => [group.name, pods])),
    disruptive: plans.find(({ step }) => step !== undefined)?.step,
    forget: plans.flatMap(({ group }) => staleReplicas(group) ?? []),
    notYet: new Set(notYet),
    blocked: plans.flatMap(({ blocked = [] }) => blocked),
    waiting: [
      ...notYet.map((name) => `${name} starts once the controllers have forgotten its namesake`),
      ...plans.flatMap(({ waiting = [] }) => waiting),
      ...wanted.flatMap(({ brokers }) => brokers.flatMap((broker) => whyThere(broker) ?? [])),
    ],
  };
}

function whyThere({ isWanted, pod }: ObservedBroker): string | undefined {
  return isWanted || pod?.isDeleting !== true ? undefined : `pod ${pod.name} is stopping`;
}

interface GroupPlan {
  readonly group: ObservedGroup;
  readonly pods: number;
  readonly step?: HandOver | RemoveBroker;
  readonly waiting?: string;
  readonly blocked?: string;
}

function planGroup(group: ObservedGroup, replicas: number, kept: Kept): GroupPlan {
  if (group.bucket?.restore === 'Restoring') {
    return { group, pods: 1, waiting: `${group.name} is being restored` };
  }
  const pods = podsOf(group);
  if (pods === undefined || pods === replicas) return { group, pods: replicas };
  // After a suspension, start all former brokers. Any of them may be the only one with all messages.
  const former = isNew(group) ? 0 : (brokerCount(group) ?? 0);
  if (pods === 0 && (former > replicas || hasAllClaims(group, former))) {
    return { group, pods: former };
  }
  return pods < replicas ? grow(group, pods, replicas) : shrink(group, pods, kept);
}

/**
 * Whether the first `count` brokers have claims. If not, the group may have been restored, and its
 * first broker starts alone.
 */
function hasAllClaims({ brokers }: ObservedGroup, count: number): boolean {
  return count > 0 && brokers.slice(0, count).every(({ claims }) => claims[0]?.owner !== undefined);
}

function ordinalOf({ name, group }: ObservedBroker): number {
  return Number(name.slice(group.length + 1));
}

/** The group's current number of pods; undefined for a new group, whose brokers all start at once. */
function podsOf(group: ObservedGroup): number | undefined {
  const { set, brokers } = group;
  if (isWithoutData(group)) return undefined;
  if (set !== undefined) return set.replicas;
  // A pod may be missing while the StatefulSet is recreated.
  const counts = brokers.filter(({ pod }) => pod !== undefined).map((one) => ordinalOf(one) + 1);
  return counts.length === 0 ? 0 : Math.max(brokerCount(group) ?? 0, ...counts);
}

function isWithoutData(group: ObservedGroup): boolean {
  return isNew(group) && group.claims.length === 0;
}

/** True if no broker has run on the group's claims. Any existing claims come from a backup. */
function isNew(group: ObservedGroup): boolean {
  const { set, brokers, claims } = group;
  return (
    (set === undefined || (set.replicas === 0 && claims.length === 0 && hasLostNothing(group))) &&
    claims.every(({ owner }) => owner === undefined) &&
    brokers.every(({ pod }) => pod === undefined)
  );
}

/** Whether the group is expected to have no claims, because it was drained or created suspended. */
function hasLostNothing({ was }: ObservedGroup): boolean {
  return was?.drain?.step === 'Stopping' || (was?.brokers ?? was?.volumes) === undefined;
}

function grow(group: ObservedGroup, pods: number, replicas: number): GroupPlan {
  const isKnown = group.replicas?.replicas.some(({ isInSync }) => isInSync) === true;
  // A restored group does not count as known: the controllers' state describes its former brokers.
  if (isKnown && !isNew(group)) return { group, pods: replicas };
  const waiting = `${group.name} gets more brokers once the controllers know its first one`;
  return { group, pods: Math.max(pods, 1), waiting };
}

function keepsCopy({ claims, membership, pod }: ObservedBroker): boolean {
  const isGoing = pod?.isDeleting === true || claims.some(({ isDeleting }) => isDeleting);
  return membership?.isInSync === true && !isGoing;
}

function findShrinkBlock(group: ObservedGroup, pods: number): string | undefined {
  const { brokers, name } = group;
  const removed = brokers.find((one) => ordinalOf(one) >= pods && one.pod !== undefined);
  if (removed !== undefined) return `${removed.name} is being removed`;
  const others = brokers.filter((broker) => ordinalOf(broker) < pods - 1);
  const lost = others.find(({ isWanted, volumeLoss }) => isWanted && volumeLoss !== undefined);
  const needed = inSyncMin(group);
  const keeps = `${name} keeps its brokers until`;
  if (group.answers !== true) return `${keeps} it has a master`;
  if (lost !== undefined) return `${keeps} ${lost.name} has a volume`;
  if (others.filter(keepsCopy).length >= needed) return undefined;
  return `${keeps} ${needed} of those that stay are in sync`;
}

function shrink(group: ObservedGroup, pods: number, kept: Kept): GroupPlan {
  const block = findShrinkBlock(group, pods);
  if (block !== undefined) return { group, pods, waiting: block };
  const name = `${group.name}-${pods - 1}`;
  const data = kept.get(name);
  if (data !== undefined) {
    const waiting = `${group.name} keeps its brokers: ${data.why}. ${data.advice}`;
    return { group, pods, waiting, ...(data.isKnown && { blocked: waiting }) };
  }
  const leaving = group.brokers.find((broker) => broker.name === name);
  const isMaster = leaving?.membership?.isLeader === true;
  const waiting = `${name} is being removed`;
  if (leaving !== undefined && isMaster) {
    const step = handOverOf(leaving, 'it is being removed');
    return { group, pods, waiting, ...(step !== undefined && { step }) };
  }
  return { group, pods, waiting, step: { kind: 'RemoveBroker', group: group.name, pod: name } };
}

/**
 * Finds the replicas to remove from the controllers' state. Dead replicas are removed only while all
 * brokers of the group are present, because a missing broker may come back with its id. For a new
 * group, all known replicas are removed. They belong to a removed group of the same name, and the new
 * brokers would wait for them.
 */
function staleReplicas(group: ObservedGroup): ForgetBrokers | undefined {
  const { brokers, name, replicas } = group;
  const known = replicas?.replicas ?? [];
  const isComplete = brokers.every(({ replica }) => replica?.isAlive === true);
  const dead = known.filter(({ isAlive }) => isComplete && !isAlive);
  const gone = isNew(group) ? known : dead.filter((replica) => isOfNoUse(replica, group));
  if (gone.length === 0) return undefined;
  return { kind: 'ForgetBrokers', group: name, ids: gone.map(({ id }) => id) };
}

/**
 * Whether the controllers should forget a dead replica. Controllers wait for a dead broker that may
 * have more messages. They keep waiting even if that broker has come back with a new volume and a new
 * address. If no running broker has all messages, dead replicas are kept, because they show what an
 * election would lose.
 */
function isOfNoUse({ isInSync }: Replica, { replicas, preview }: ObservedGroup): boolean {
  return replicas?.masterId === undefined ? preview?.hasCompleteBroker === true : !isInSync;
}
