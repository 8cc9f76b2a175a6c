/** What a forced election gives up. Pure. */
import type { ForcedElection } from '../../protocol/bodies/mod.ts';

export interface ElectionLoss {
  /** Confirmed bytes that the next master lacks, as far as the controllers have heard. */
  readonly lostBytes: number;
  /** Brokers that had every confirmed record and are down. They may have confirmed more. */
  readonly unknown: readonly number[];
}

export function lossOfElection({ brokerId, replicas }: ForcedElection): ElectionLoss {
  const next = replicas.find((replica) => replica.brokerId === brokerId);
  // Beyond its confirm offset, the log of an earlier epoch may differ from the group's log.
  const isOlder = replicas.some(({ epoch = -1 }) => epoch > (next?.epoch ?? -1));
  const end = (isOlder ? next?.confirmOffset : next?.maxOffset) ?? 0;
  const confirmed = Math.max(0, ...replicas.map(({ confirmOffset = 0 }) => confirmOffset));
  const down = replicas.filter(({ isAlive, wasComplete }) => wasComplete && !isAlive);
  return { lostBytes: Math.max(0, confirmed - end), unknown: down.map((one) => one.brokerId) };
}
