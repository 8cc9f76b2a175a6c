/**
 * The progress of timed delivery. It is settled when the delivered copies are on disk and below the
 * confirm offset, so that no election can remove them. After a failure some messages are delivered
 * again, and none is lost.
 */
import { type Delivered, limitTo, type SafelyDelivered } from './timer-check.ts';

export interface SafeEnds {
  readonly flushedEnd: number;
  readonly confirmOffset: number;
}

export class TimerProgress {
  #now: SafelyDelivered;
  /** The progress that becomes `settled` when the log is safe up to its `logEnd`. */
  #settling: SafelyDelivered | undefined;
  #settled: SafelyDelivered;
  /** On a slave: the newest progress received from the master, until it is settled. */
  #adopted: SafelyDelivered | undefined;

  constructor(delivered: Delivered) {
    this.#now = this.#settled = { ...delivered, logEnd: 0 };
  }

  /** The present progress, including copies that may still be lost. */
  get now(): SafelyDelivered {
    return this.#now;
  }

  get settled(): SafelyDelivered {
    return this.#settled;
  }

  /** The progress received from the master; undefined once it is settled. */
  get adopted(): SafelyDelivered | undefined {
    return this.#adopted;
  }

  get isSettled(): boolean {
    return this.#now === this.#settled && this.#settling === undefined;
  }

  move(delivered: SafelyDelivered): void {
    this.#now = delivered;
  }

  /** Called when delivery stops. A broker that is re-elected with the same log resumes from `now`. */
  stop(): void {
    if (this.#now === this.#settled) return;
    this.#settling = this.#now;
    this.#adopted ??= this.#now;
  }

  /**
   * Notes the master's progress. The progress takes effect only when this log has the delivered copies,
   * because the master may fail before it has sent them.
   */
  adopt(delivered: SafelyDelivered): void {
    this.#adopted = delivered;
  }

  /** Drops adopted progress beyond `logEnd`: the rest of the former master's log will not come. */
  forgetAdopted(logEnd: number): void {
    if ((this.#adopted?.logEnd ?? 0) > logEnd) this.#adopted = undefined;
    if ((this.#settling?.logEnd ?? 0) > logEnd) this.#settling = undefined;
  }

  /**
   * Call this when the timer topic has lost its messages from `queueEnd` on, whose offsets will be
   * reused. Returns whether the loss includes settled messages, which can happen after a promotion.
   */
  forgetMessagesFrom(queueEnd: number): boolean {
    const limited = limitTo(this.#settled, queueEnd);
    if (limited === this.#settled) return false;
    this.#settled = limited;
    this.goBack();
    return true;
  }

  /** Returns to the settled progress. Adopted progress still takes effect when the log is safe. */
  goBack(): void {
    this.#now = this.#settled;
    this.#settling = undefined;
  }

  /** Settles the progress that has become safe. A slave's `now` advances only here. */
  settle({ confirmOffset, flushedEnd }: SafeEnds, isMaster: boolean): void {
    const safeEnd = Math.min(confirmOffset, flushedEnd);
    const newest = isMaster ? this.#now : this.#adopted;
    const safe = [newest, this.#settling].find((one) => one !== undefined && one.logEnd <= safeEnd);
    if (safe !== undefined) {
      this.#settled = safe;
      this.#settling = undefined;
      if (!isMaster) this.#now = safe;
      if (safe === this.#adopted) this.#adopted = undefined;
    }
    if (newest !== undefined && newest !== safe) this.#settling ??= newest;
  }
}
