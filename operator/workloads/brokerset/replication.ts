/** The brokers of a group as replicas: which one is the master, and which are in sync. Pure. */
import { type BrokerSetSpec, isDledger } from '../../../manifest/mod.ts';
import type { Replica, ReplicaSet } from '../../admin/mod.ts';
import { isServing, isSilent } from '../core/unit.ts';
import type { ObservedBroker, ObservedGroup } from './observed.ts';

export function withReplicas(
  brokers: readonly ObservedBroker[],
  known: ReplicaSet | undefined,
): ObservedBroker[] {
  const master = findMaster(brokers, known);
  return brokers.map((broker) => {
    const replica = replicaOf(broker, known);
    const isInSync = replica && replica.isAlive && replica.isInSync;
    const membership = { group: broker.group, isInSync, isLeader: broker === master };
    return { ...broker, replica, membership };
  });
}

/**
 * Finds the broker that reports being the master. If the controllers answer, they must agree, because
 * an isolated broker may still claim to be master after another broker was elected.
 */
function findMaster(
  brokers: readonly ObservedBroker[],
  known: ReplicaSet | undefined,
): ObservedBroker | undefined {
  const masters = brokers.filter(
    ({ answers, brokerId, site }) => answers && (brokerId === MASTER_ID || site !== undefined),
  );
  if (known === undefined) return masters[0];
  return masters.find((broker) => replicaOf(broker, known)?.id === known.masterId);
}

const MASTER_ID = 0;

/** Finds the broker's replica. Prefers a live id: the ids of former volumes have the same address. */
function replicaOf(
  { name, pod }: ObservedBroker,
  known: ReplicaSet | undefined,
): Replica | undefined {
  const own = (known?.replicas ?? []).filter(({ address }) => {
    const host = address.slice(0, address.lastIndexOf(':'));
    return host.startsWith(`${name}.`) || (pod?.ip !== undefined && hostOf(pod.ip) === host);
  });
  return own.find(({ isAlive }) => isAlive) ?? own.at(-1);
}

function hostOf(ip: string): string {
  return ip.includes(':') ? `[${ip}]` : ip;
}

/**
 * Whether the group may have a master although none answers. A group has no master only if the
 * controllers say so, or if no broker that could be the master has a ready pod.
 */
export function isMasterUnknown(group: ObservedGroup, spec: BrokerSetSpec): boolean {
  const { brokers, replicas } = group;
  if (isServing(group)) return false;
  // A DLedger broker that knows no master may itself be cut off from the silent ones.
  if (replicas === undefined || (replicas.masterId === undefined && isDledger(spec))) {
    return brokers.some(isSilent);
  }
  const elected = brokers.find(({ replica }) => replica && replica.id === replicas.masterId);
  return elected?.pod?.isReady === true;
}

export function inSyncOf({ brokers, replicas }: ObservedGroup): number | undefined {
  if (replicas === undefined) return undefined;
  return brokers.filter(({ membership }) => membership?.isInSync === true).length;
}

export function inSyncMin({ settings }: Pick<ObservedGroup, 'settings'>): number {
  return Number(settings?.['minInSyncReplicas']) || 1;
}

/**
 * Whether the master refuses messages although enough running brokers have its whole log. This happens
 * after the controllers lose their data: no replica counts as in sync until all former brokers are
 * back.
 */
export function isHeldByControllers(group: ObservedGroup): boolean {
  const { brokers } = group;
  if (group.facts?.awaitsBrokers === true) return true;
  const end = brokers.find(({ membership }) => membership?.isLeader)?.facts?.offsetMax ?? 0;
  const copies = brokers.filter(
    ({ replica, facts }) => replica?.isAlive === true && (facts?.offsetMax ?? 0) >= end,
  );
  return end > 0 && lacksReplicas(group) && copies.length >= inSyncMin(group);
}

export function lacksReplicas(group: ObservedGroup): boolean {
  if (group.facts?.awaitsBrokers === true) return true;
  return (inSyncOf(group) ?? Number.POSITIVE_INFINITY) < inSyncMin(group);
}

export function whyLacking(group: ObservedGroup): string {
  return group.facts?.awaitsBrokers === true
    ? 'the controllers have lost its history, and wait for all its brokers'
    : `${inSyncOf(group)} of ${inSyncMin(group)} brokers that it needs are in sync`;
}
