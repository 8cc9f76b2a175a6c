/**
 * What the brokers know counts for more than what the controllers have stored. An outdated state is
 * treated like a lost one, and a group without a history confirms nothing while a better log may come.
 */
import { hasAny } from '../runtime/mod.ts';
import type { AlterSyncStateSet, BrokerGroup } from './commands.ts';
import type { Heartbeat } from './live-brokers.ts';
import { completeReplicas, safetyOf } from './safety.ts';

/** Whether the group has gone on after this state, which is then from an old copy. */
export function isOutdated(group: BrokerGroup, alive: readonly Heartbeat[]): boolean {
  const { masterEpoch, masterId, replicas, syncStateSetEpoch } = group;
  const { isBlank, requiredCopies } = safetyOf(group);
  // RocketMQ's brokers would not ask for their ids again.
  if (isBlank || hasAny(replicas.values(), (it) => !it.startId && !it.isReplaced)) return false;
  const master = alive.find((it) => it.brokerId === masterId);
  const leads = master?.isMaster === true && master.masterEpoch === masterEpoch;
  if (leads && (master.setEpoch ?? 0) > syncStateSetEpoch) return true;
  const later = alive.filter(
    (it) =>
      (it === master ? it.masterEpoch : it.epoch) > masterEpoch ||
      (it.seenSetEpoch ?? 0) > syncStateSetEpoch,
  );
  // A store from elsewhere may have any epoch. It counts for nothing against a working group.
  const agreeing = alive.filter(
    (it) => it.logState === 'complete' && it.masterEpoch <= masterEpoch && !later.includes(it),
  );
  if (agreeing.length >= Math.max(1, requiredCopies)) return false;
  const isMajority = requiredCopies > 1 && later.length >= requiredCopies;
  // Such a store gets no role. So without one, a single broker is believed only if none disagrees.
  const believed = later.filter(
    (it) => agreeing.length === 0 || it.isMaster || it.logState === 'complete',
  );
  return isMajority || believed.some(({ brokerId }) => completeReplicas(group).includes(brokerId));
}

/**
 * A master that was chosen among too few logs may lack confirmed records. A broker that has them does
 * not follow it, so it gets a set that can confirm only when all brokers follow. The stores say how
 * many those are. A backup does not, and needs nobody else: a person has chosen it.
 */
export function findReasonToWait(
  group: BrokerGroup,
  { syncStateSet, requiredCopies = 0 }: Omit<AlterSyncStateSet, 'kind'>,
): string | undefined {
  const sizes = Array.from(group.replicas.values(), (it) => it.earlierLog?.groupSize ?? 0);
  // A group with this majority has no more brokers, even if the store is from a larger one.
  const size = Math.min(Math.max(0, ...sizes), 2 * requiredCopies - 1);
  if (!safetyOf(group).isBlank || syncStateSet.length >= size) return undefined;
  return `The controllers have no history of this group, and a missing broker may have more messages: start all ${size} brokers, or see \`gantry admin broker force-election\``;
}
