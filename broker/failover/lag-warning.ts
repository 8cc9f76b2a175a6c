/**
 * Controllers that were rolled back or restored do not know that a replica in sync may lack confirmed
 * records. So each broker remembers this itself, and warns the controllers in its heartbeats.
 */
import type { Timer } from '../../runtime/mod.ts';
import type { Replication } from '../replication/replication.ts';

/** Within this time, the master has heard from the same controllers, and waits for all members. */
const MASTER_LEARNS_MS = 2000;

interface Told {
  readonly laggingMax?: number | undefined;
  readonly syncStateSetEpoch: number;
}

export class LagWarning {
  readonly #replication: Replication;
  /** The epoch of the last set whose members could lag, while this broker may still be behind. */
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
    // The master has checked the members of a newer set.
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
