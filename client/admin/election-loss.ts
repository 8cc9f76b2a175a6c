/** Computes which data a forced election loses. */
import type { ForcedElection } from '../../protocol/bodies/mod.ts';

export interface ElectionLoss {
  /** Number of confirmed bytes that the new master lacks, as far as the controllers know. */
  readonly lostBytes: number;
  /** Ids of stopped brokers with a complete log. They may have confirmed records beyond `lostBytes`. */
  readonly unknown: readonly number[];
}

export function lossOfElection({ brokerId, replicas }: ForcedElection): ElectionLoss {
  const next = replicas.find((replica) => replica.brokerId === brokerId);
  // A log from an older epoch is trusted only up to its confirm offset, because the rest may differ.
  const isOlder = replicas.some(({ epoch = -1 }) => epoch > (next?.epoch ?? -1));
  const end = (isOlder ? next?.confirmOffset : next?.maxOffset) ?? 0;
  const confirmed = Math.max(0, ...replicas.map(({ confirmOffset = 0 }) => confirmOffset));
  const down = replicas.filter(({ isAlive, wasComplete }) => wasComplete && !isAlive);
  return { lostBytes: Math.max(0, confirmed - end), unknown: down.map((one) => one.brokerId) };
}
