/**
 * Tracks which brokers have every confirmed record: the SyncStateSet and the eligible brokers. The
 * master may announce that up to `laggingMax` of them are behind (`fencing.ts`).
 *
 * A master confirms nothing while its SyncStateSet is smaller than `requiredCopies`. So when the set
 * shrinks below that size, by a change or by an election, the brokers that drop out still have every
 * confirmed record. They are *eligible*: the controllers may elect them. The master confirms again only
 * after it has learned that no eligible broker is left.
 */
import { Failure } from '../protocol/mod.ts';
import type { BrokerGroup, Command, Safety } from './commands.ts';

/** If the group has no valid `safety`, returns values that give RocketMQ's behaviour. */
export function safetyOf(group: BrokerGroup): Safety {
  const { masterEpoch, safety, syncStateSetEpoch } = group;
  if (safety?.syncStateSetEpoch === syncStateSetEpoch) return safety;
  return { eligible: [], requiredCopies: 0, lossEpoch: masterEpoch, isBlank: masterEpoch === 0 };
}

export function laggingMaxOf(group: BrokerGroup): number {
  return safetyOf(group).laggingMax ?? 0;
}

export function withConfirmOffset(group: BrokerGroup, confirmOffset = 0): BrokerGroup {
  const { safety } = group;
  return safety && laggingMaxOf(group) > 0
    ? { ...group, safety: { ...safety, confirmOffset } }
    : group;
}

/** The brokers that had every confirmed record when they last ran. Up to `laggingMax` may lag. */
export function completeReplicas(group: BrokerGroup): number[] {
  return [...group.syncStateSet, ...safetyOf(group).eligible].filter((id) =>
    group.replicas.has(id),
  );
}

/** Applies a SyncStateSet change. It checks in RocketMQ's order, to return the same error codes. */
export function alterSyncStateSet(group: BrokerGroup, command: Command<'alter-sync-state-set'>) {
  const { syncStateSet: next, alive, masterId, requiredCopies } = command;
  const { syncStateSet: present, brokerName, replicas } = group;
  const shown = next.join(', ');
  const isSame = next.length === present.length && next.every((id) => present.includes(id));
  // An unchanged set is allowed from a Gantry master, which uses it to announce `requiredCopies`.
  if (isSame && requiredCopies === undefined) {
    return new Failure('AlterSyncStateSetFailed', `The replicas in sync are ${shown} already`);
  }
  for (const [key, failure, name] of FENCES) {
    if (group[key] === command[key]) continue;
    return new Failure(failure, `${name} is ${group[key] ?? 'not elected'}, not ${command[key]}`);
  }
  if (next.some((id) => !replicas.has(id))) {
    return new Failure('InvalidReplicas', `Not all of ${shown} are replicas of "${brokerName}"`);
  }
  if (next.some((id) => !alive.includes(id))) {
    return new Failure('BrokerNotAlive', `Not all of ${shown} are alive`);
  }
  if (!next.includes(masterId)) {
    return new Failure('AlterSyncStateSetFailed', `The master is missing from ${shown}`);
  }
  // An unchanged set keeps its epoch. Controllers of all versions must agree on that.
  const syncStateSetEpoch = group.syncStateSetEpoch + Number(!isSame);
  const after = safetyAfterChange(group, next, requiredCopies);
  // Keep the old `laggingMax` while brokers are eligible: the new value covers only the set's members.
  const { laggingMax } = after.eligible.length > 0 ? after : command;
  const safety = { ...after, laggingMax, syncStateSetEpoch };
  return { ...group, syncStateSet: next, syncStateSetEpoch, safety };
}

const FENCES = [
  ['masterId', 'InvalidMaster', 'The master'],
  ['masterEpoch', 'FencedMasterEpoch', 'The master epoch'],
  ['syncStateSetEpoch', 'FencedSyncStateSetEpoch', 'The epoch of the set'],
] as const;

export function safetyAfterChange(group: BrokerGroup, set: readonly number[], requiredCopies = 0) {
  const before = safetyOf(group);
  const isTooSmall = set.length < requiredCopies;
  // If the master did not wait for its replicas, no replica is known to be complete.
  const complete = isTooSmall && before.requiredCopies > 0 ? completeReplicas(group) : [];
  const eligible = complete.filter((id) => !set.includes(id));
  return { ...before, requiredCopies, eligible, isBlank: before.isBlank && isTooSmall };
}

/** The header fields in which brokers learn the state of their group. */
export function masterFieldsOf(group: BrokerGroup) {
  const { masterEpoch, masterId: masterBrokerId, replicas, syncStateSetEpoch } = group;
  const masterAddress = replicas.get(masterBrokerId ?? Number.NaN)?.address;
  const {
    eligible,
    isBlank,
    laggingMax = 0,
    lossEpoch,
    masterStartId,
    mayLackTail,
    requiredCopies,
  } = safetyOf(group);
  const master = { masterBrokerId, masterAddress, masterEpoch, masterStartId, syncStateSetEpoch };
  const hasEligibleReplicas = eligible.length > 0;
  const copies = { requiredCopies, reachedSize: reachedSizeOf(group), laggingMax };
  return { ...master, ...copies, isBlank, lossEpoch, mayLackTail, hasEligibleReplicas };
}

/** Counts addresses, not ids, because a broker gets a second id after its disk is replaced. */
export function countAddresses({ replicas }: BrokerGroup): number {
  return new Set(Array.from(replicas.values(), (it) => it.address)).size;
}

/**
 * The size that the group is known to have reached. A broker that has never seen all others in sync
 * learns it from here: a master that needs several copies has a group of which they are a majority.
 */
function reachedSizeOf(group: BrokerGroup): number {
  const { requiredCopies } = safetyOf(group);
  const ofMajority = requiredCopies > 1 ? Math.max(3, 2 * requiredCopies - 2) : 0;
  return Math.min(countAddresses(group), Math.max(completeReplicas(group).length, ofMajority));
}
