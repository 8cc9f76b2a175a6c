/**
 * Which brokers of a group have every confirmed record.
 *
 * A master confirms nothing while its SyncStateSet is smaller than `requiredCopies`. So the brokers
 * that leave such a set, or that an election leaves out of it, stay complete. They are eligible: the
 * controllers may elect them. The master confirms again only after it has learned that none is left.
 */
import type { BrokerGroup, Safety } from './commands.ts';

/** Without a record of its own, the group is treated as RocketMQ treats it. */
export function safetyOf(group: BrokerGroup): Safety {
  const { masterEpoch, safety, syncStateSetEpoch } = group;
  if (safety?.syncStateSetEpoch === syncStateSetEpoch) return safety;
  return { eligible: [], requiredCopies: 0, lossEpoch: masterEpoch, isBlank: masterEpoch === 0 };
}

/** The brokers that had every confirmed record when they last ran. */
export function completeReplicas(group: BrokerGroup): number[] {
  return [...group.syncStateSet, ...safetyOf(group).eligible].filter((id) =>
    group.replicas.has(id),
  );
}

/** The master has changed the set to `members`, or has announced another number of copies. */
export function safetyAfterChange(
  group: BrokerGroup,
  members: readonly number[],
  requiredCopies: number,
): Safety {
  const before = safetyOf(group);
  const isTooSmall = members.length < requiredCopies;
  // A master that did not wait for its replicas has left none of them complete.
  const complete = isTooSmall && before.requiredCopies > 0 ? completeReplicas(group) : [];
  return {
    ...before,
    requiredCopies,
    eligible: complete.filter((id) => !members.includes(id)),
    isBlank: before.isBlank && isTooSmall,
  };
}

/** The header fields in which brokers learn the state of their group. */
export function masterFieldsOf(group: BrokerGroup) {
  const { masterEpoch, masterId: masterBrokerId, replicas, syncStateSetEpoch } = group;
  const masterAddress = replicas.get(masterBrokerId ?? Number.NaN)?.address;
  const { eligible, lossEpoch, masterStartId, requiredCopies } = safetyOf(group);
  const master = { masterBrokerId, masterAddress, masterEpoch, masterStartId, syncStateSetEpoch };
  return { ...master, requiredCopies, lossEpoch, hasEligibleReplicas: eligible.length > 0 };
}
