/**
 * The confirm offset: the log offset up to which consumers may read in a group with elections. Every
 * broker that can be elected has the log up to there, so no election removes a message that a
 * consumer has seen.
 *
 * - On the master, it is the shortest log among the SyncStateSet and the replicas that are about to
 *   join it. It stands still while the set is too small. Without `allAckInSyncStateSet`, only the
 *   successor in a hand-over limits it.
 * - A slave uses the master's confirm offset, which comes with each frame of the log.
 * - A broker that has no role yet confirms nothing new.
 *
 * This class computes the limit. The store applies it and keeps the result as `confirmOffset`, which
 * is never beyond the written log and does not go back when the limit does.
 */
import type { BrokerConfig } from '../config.ts';
import type { SyncStateSet } from './sync-state-set.ts';

export interface ConfirmOffsetParts {
  readonly config: Pick<BrokerConfig, 'allAckInSyncStateSet' | 'minInSyncReplicas'>;
  readonly syncStateSet: SyncStateSet;
  /** The log offset up to which all these brokers have the log. */
  readonly heldByAll: (ids: readonly number[]) => number;
}

export class ConfirmOffset {
  successors: readonly number[] = [];
  readonly #parts: ConfirmOffsetParts;
  /** True from the start, so that nothing is confirmed before this broker has a role. */
  #isFollowing = true;
  #confirmedByMaster = 0;

  constructor(parts: ConfirmOffsetParts) {
    this.#parts = parts;
  }

  /** The log offset up to which the store may confirm; infinite if no other broker limits it. */
  get limit(): number {
    if (this.#isFollowing) return this.#confirmedByMaster;
    const { config, heldByAll, syncStateSet } = this.#parts;
    if (!config.allAckInSyncStateSet) return heldByAll(this.successors);
    const { awaited, hasEligibleReplicas, members } = syncStateSet;
    const isEnough = members.length >= config.minInSyncReplicas && !hasEligibleReplicas;
    return isEnough ? heldByAll(awaited) : 0;
  }

  /** This broker becomes a slave. It confirms nothing new until its master sends an offset. */
  startFollowing(): void {
    this.#isFollowing = true;
    this.#confirmedByMaster = 0;
  }

  stopFollowing(): void {
    this.#isFollowing = false;
  }

  onMasterConfirmed(offset: number): void {
    this.#confirmedByMaster = offset;
  }
}
