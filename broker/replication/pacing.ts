/**
 * Decides when one replica gets the new bytes of the log. A write and its report cost both brokers as
 * much as many messages do. So a replica that the quorum does not need gets larger and rarer batches.
 *
 * Nothing here knows the quorum rule: a replica is surplus if its last report came when other replicas
 * had already made those bytes safe. It is needed again as soon as the other replicas are late.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';

export interface Pace {
  /** The time between two batches of a surplus replica. */
  readonly periodMs: number;
  /** How often the other replicas are checked. If they stop, a sender loses at most twice this time. */
  readonly checkMs: number;
}

export const REPLICA_PACE: Pace = { periodMs: 10, checkMs: 2 };
/** No sender ever needs a standby, so nothing is checked between its batches. */
export const STANDBY_PACE: Pace = { periodMs: 25, checkMs: 25 };
/** Nothing is held back before the log has grown for this long without a pause: it would save little. */
export const STEADY_MS = 50;

export interface LogProgress {
  readonly pace: Pace;
  /** How much of the log replicas may get. */
  sendableEnd(): number;
  /** How much of the log needs no further copy; 0 if every replica must get the log at once. */
  quorumEnd(): number;
}

export class Pacing {
  readonly #clock: Clock;
  readonly #progress: LogProgress;
  readonly #send: () => void;
  #isSurplus = false;
  #sentMs = Number.NEGATIVE_INFINITY;
  #steadyFromMs = Number.POSITIVE_INFINITY;
  /** Runs while bytes are held back. */
  #timer: Timer | undefined;
  /** What the other replicas must have at the next check. */
  #awaitedEnd = 0;

  /** After `holdsBack` has returned true, `send` is called to ask again. */
  constructor(clock: Clock, progress: LogProgress, send: () => void) {
    this.#clock = clock;
    this.#progress = progress;
    this.#send = send;
  }

  /** The replica has more than before. Call this before the report counts for the quorum. */
  noteReport(logEnd: number): void {
    this.#isSurplus = logEnd > 0 && logEnd <= this.#progress.quorumEnd();
  }

  noteSent(): void {
    const nowMs = this.#clock.monotonicMs();
    const { periodMs } = this.#progress.pace;
    if (nowMs - this.#sentMs > 2 * periodMs) this.#steadyFromMs = nowMs + STEADY_MS;
    this.#sentMs = nowMs;
  }

  /** Whether new bytes should wait for more. */
  holdsBack(): boolean {
    if (!this.#isSurplus || this.#sentMs < this.#steadyFromMs) return false;
    const { checkMs, periodMs } = this.#progress.pace;
    if (this.#clock.monotonicMs() - this.#sentMs >= periodMs) return false;
    if (this.#timer === undefined) {
      this.#awaitedEnd = this.#progress.sendableEnd();
      this.#timer = this.#clock.after(checkMs, this.#checkAfterInput);
    }
    return true;
  }

  /** After a long turn, the reports of other replicas may have come and still be unread. */
  readonly #checkAfterInput = (): void => this.#clock.endOfTurn(this.#check);

  readonly #check = (): void => {
    this.#timer = undefined;
    if (this.#progress.quorumEnd() < this.#awaitedEnd) this.#isSurplus = false;
    this.#send();
  };
}
