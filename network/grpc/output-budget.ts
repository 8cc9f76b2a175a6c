/** The memory for the unsent responses of all connections, and the streams and writers that hold it. */
import { type Clock } from '../../runtime/mod.ts';
import type { Budget } from './byte-queue.ts';

export interface Holder {
  /** Must free the holder's memory and call `forget`. */
  evict(): void;
}

/** A holder that has sent nothing for this long is evicted if another holder needs memory. */
const STALL_MS = 1000;

export class OutputBudget implements Budget {
  freeBytes: number;
  readonly #clock: Clock;
  readonly #totalBytes: number;
  /** When each holder last made progress, the earliest first. */
  readonly #progressMs = new Map<Holder, number>();

  constructor(clock: Clock, freeBytes: number) {
    this.#clock = clock;
    this.freeBytes = freeBytes;
    this.#totalBytes = freeBytes;
  }

  noteProgress(holder: Holder): void {
    this.#progressMs.delete(holder);
    this.#progressMs.set(holder, this.#clock.monotonicMs());
  }

  forget(holder: Holder): void {
    this.#progressMs.delete(holder);
  }

  /**
   * Evicts stalled holders until a response of this size may be queued. Returns false if memory is
   * still short. The larger a response is, the more memory must stay free. This keeps a slow reader of
   * a large response from delaying small responses.
   */
  makeRoom(bytes: number): boolean {
    const neededBytes = Math.min(this.#totalBytes / 8 + 4 * bytes, this.#totalBytes / 2);
    while (this.freeBytes < neededBytes) if (!this.evictStalled()) return false;
    return true;
  }

  /** Evicts the holder that has stalled longest, other than `needy`. Returns false if there is none. */
  evictStalled(needy?: Holder): boolean {
    const [holder, progressMs = 0] =
      this.#progressMs.entries().find(([one]) => one !== needy) ?? [];
    if (holder === undefined || this.#clock.monotonicMs() - progressMs < STALL_MS) return false;
    holder.evict();
    return true;
  }
}
