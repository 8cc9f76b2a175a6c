/**
 * The progress of timed delivery. It is settled when the delivered copies are on disk and below the
 * confirm offset, so that no election can remove them. After a failure some messages are delivered
 * again, and none is lost.
 */
import { type Delivered, limitTo, type SafelyDelivered } from './timer-check.ts';

/** The log offsets that decide what is settled. */
export interface SafeEnds {
  readonly flushedEnd: number;
  readonly confirmOffset: number;
}

export class TimerProgress {
  #now: SafelyDelivered;
  /** Becomes `settled` when the log is safe up to its end. */
  #settling: SafelyDelivered | undefined;
  #settled: SafelyDelivered;
  /** On a slave: the master's newest progress, while an earlier progress is settling. */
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

  /** What the master has delivered, while this log is not safe up to there. */
  get adopted(): SafelyDelivered | undefined {
    return this.#adopted;
  }

  /** Whether `now` is certain. */
  get isSettled(): boolean {
    return this.#now === this.#settled && this.#settling === undefined;
  }

  move(delivered: SafelyDelivered): void {
    this.#now = delivered;
  }

  /** This broker delivers no more. If it is elected again with the same log, it goes on from here. */
  stop(): void {
    if (this.#now === this.#settled) return;
    this.#settling = this.#now;
    this.#adopted ??= this.#now;
  }

  /**
   * Takes over what the master has delivered, as soon as this log has it too. Until then nothing
   * changes, because the master may be gone by then.
   */
  adopt(delivered: SafelyDelivered): void {
    this.#adopted = delivered;
  }

  /** The log ends at `logEnd`, and will not get the rest of the former master's log. */
  forgetAdopted(logEnd: number): void {
    if ((this.#adopted?.logEnd ?? 0) > logEnd) this.#adopted = undefined;
    if ((this.#settling?.logEnd ?? 0) > logEnd) this.#settling = undefined;
  }

  /**
   * The timer topic has lost its messages from `queueEnd` on, and other messages will get these
   * offsets. After a promotion, the loss can include settled messages. Returns whether it does.
   */
  forgetMessagesFrom(queueEnd: number): boolean {
    const limited = limitTo(this.#settled, queueEnd);
    if (limited === this.#settled) return false;
    this.#settled = limited;
    this.goBack();
    return true;
  }

  /** Returns to the settled progress. What was adopted still counts when the log is safe. */
  goBack(): void {
    this.#now = this.#settled;
    this.#settling = undefined;
  }

  /** `isMaster`: this broker delivers. A slave knows only the settled progress. */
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
