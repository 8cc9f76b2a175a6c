/** Reads the commands that earlier releases have left in a Raft log. */
import { type BrokerGroup, byProgress, type Command } from './commands.ts';

/**
 * Returns the master that a command names. Today's commands have one candidate at most. Those of 0.1
 * list all live brokers, so this function chooses as that release did. It prefers members of the
 * SyncStateSet, and may keep the current master.
 */
export function masterNamedBy(
  command: Command<'elect-master'>,
  group: BrokerGroup,
): number | undefined {
  const { brokerId, candidates, hasRestarted = false, isDesignated, mayBeUnclean } = command;
  const { masterId, syncStateSet } = group;
  const isNew = group.masterEpoch === 0;
  const all = [...group.replicas.keys()];
  const alive = candidates.toSorted(byProgress).map((candidate) => candidate.brokerId);
  const only = (wanted: number | undefined): number[] => alive.filter((id) => id === wanted);
  const others = alive.filter((id) => id !== masterId);
  const ranked = hasRestarted ? [...others, masterId] : [...only(masterId), ...others];
  const firstIn = (pool: readonly (number | undefined)[]): number | undefined =>
    (isDesignated ? only(brokerId) : ranked).find((id) => pool.includes(id));
  // The first broker of a group asks for an election before its first heartbeat has arrived.
  const asker = all.find((id) => isNew && id === brokerId);
  return firstIn(syncStateSet) ?? firstIn(isNew || mayBeUnclean ? all : []) ?? asker;
}
