/**
 * Warns the controllers, in heartbeats, that this replica may lack confirmed records although it is in
 * sync. That happens if the master allows in-sync replicas to lag. After a restore, the
 * controllers no longer know about the lag, and could elect this replica.
 */
import type { Timer } from '../../../runtime/mod.ts';
import type { ElectionParts } from '../driver.ts';

/** The time that the master needs to notice a restore and to wait for all members again. */
const MASTER_LEARNS_MS = 2000;

interface Told {
  readonly laggingMax?: number | undefined;
  readonly syncStateSetEpoch: number;
}

export class LagWarning {
  readonly #parts: ElectionParts;
  /** Set while this broker may be behind: the epoch of the last SyncStateSet that allowed lag. */
  #setEpoch: number | undefined;
  #timer: Timer | undefined;

  constructor(parts: ElectionParts) {
    this.#parts = parts;
  }

  get isRaised(): boolean {
    return this.#setEpoch !== undefined && !this.#parts.driver.isLeading;
  }

  follow({ laggingMax, syncStateSetEpoch }: Told): void {
    if ((laggingMax ?? 0) > 0) this.#set(syncStateSetEpoch);
    else if (this.#setEpoch === undefined) return;
    // A newer SyncStateSet allows no lag. So the master has checked that all members have caught up.
    else if (laggingMax === 0 && syncStateSetEpoch > this.#setEpoch) this.#set(undefined);
    else this.#timer ??= this.#parts.runtime.clock.after(MASTER_LEARNS_MS, () => this.#end());
  }

  #end(): void {
    const { follower, lifetime } = this.#parts;
    if (this.isRaised && !lifetime.isStopped) void follower.catchUpAgain();
    this.#set(undefined);
  }

  #set(setEpoch: number | undefined): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#setEpoch = setEpoch;
  }
}
