/**
 * Controllers that were rolled back or restored do not know that an in-sync replica may lack confirmed
 * records. So each broker remembers this fact itself, and warns the controllers in its heartbeats.
 */
import type { Timer } from '../../runtime/mod.ts';
import type { Replication } from '../replication/replication.ts';

/** Within this time, the master also learns of the rollback, and begins to wait for all members. */
const MASTER_LEARNS_MS = 2000;

interface Told {
  readonly laggingMax?: number | undefined;
  readonly syncStateSetEpoch: number;
}

export class LagWarning {
  readonly #replication: Replication;
  /** Set while this broker may be behind: the epoch of the last SyncStateSet that allowed lag. */
  #setEpoch: number | undefined;
  #timer: Timer | undefined;

  constructor(replication: Replication) {
    this.#replication = replication;
  }

  get isRaised(): boolean {
    return this.#setEpoch !== undefined && !this.#replication.isLeading;
  }

  follow({ laggingMax, syncStateSetEpoch }: Told): void {
    if ((laggingMax ?? 0) > 0) this.#set(syncStateSetEpoch);
    else if (this.#setEpoch === undefined) return;
    // A newer set without lag means that the master has checked that its members are complete.
    else if (laggingMax === 0 && syncStateSetEpoch > this.#setEpoch) this.#set(undefined);
    else this.#timer ??= this.#replication.runtime.clock.after(MASTER_LEARNS_MS, () => this.#end());
  }

  #end(): void {
    const { follower, isStopped } = this.#replication;
    if (this.isRaised && !isStopped()) void follower.catchUpAgain();
    this.#set(undefined);
  }

  #set(setEpoch: number | undefined): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#setEpoch = setEpoch;
  }
}
