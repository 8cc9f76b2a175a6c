/**
 * How far timed messages are delivered, as far as that is certain: the delivered copies must be on
 * disk, and no election may take them back. So after a failure some messages come again, and none is
 * lost.
 */
import type { Delivered } from './timer-check.ts';

export interface SafelyDelivered extends Delivered {
  /** End of the log that has all delivered copies. */
  readonly logEnd: number;
}

/** The ends of the log that decide what is certain. */
export interface SafeEnds {
  readonly flushedEnd: number;
  readonly confirmOffset: number;
}

export class TimerProgress {
  #now: SafelyDelivered;
  /** Becomes `settled` when the log is safe up to its end. */
  #settling: SafelyDelivered | undefined;
  #settled: SafelyDelivered;

  constructor(delivered: Delivered) {
    this.#now = this.#settled = { ...delivered, logEnd: 0 };
  }

  /** With what may still be lost. */
  get now(): SafelyDelivered {
    return this.#now;
  }

  get settled(): SafelyDelivered {
    return this.#settled;
  }

  /** Whether `now` is certain. */
  get isSettled(): boolean {
    return this.#now === this.#settled && this.#settling === undefined;
  }

  move(delivered: SafelyDelivered): void {
    this.#now = delivered;
  }

  /** This broker delivers no more. */
  stop(): void {
    if (this.#now !== this.#settled) this.#settling = this.#now;
  }

  /**
   * Takes over what the master has delivered, as soon as this log has it too. Until then nothing
   * changes, because the master may be gone by then.
   */
  adopt(delivered: SafelyDelivered): void {
    this.#settling ??= delivered;
  }

  /** Continues where it is certain. */
  goBack(): void {
    this.#now = this.#settled;
    this.#settling = undefined;
  }

  /** `isMaster`: this broker delivers. A slave knows only what is certain. */
  settle({ confirmOffset, flushedEnd }: SafeEnds, isMaster: boolean): void {
    const safeEnd = Math.min(confirmOffset, flushedEnd);
    const newest = isMaster ? this.#now : undefined;
    const safe = [newest, this.#settling].find((one) => one !== undefined && one.logEnd <= safeEnd);
    if (safe !== undefined) {
      this.#settled = safe;
      this.#settling = undefined;
      if (!isMaster) this.#now = safe;
    }
    if (newest !== undefined && newest !== safe) this.#settling ??= newest;
  }
}
