/**
 * Lets requests gather between two turns of the event loop. At moderate load nearly every request
 * has a turn of its own, and the wake-up and the write of the log cost more than the request.
 *
 * Clients that wait for each answer before they send again would only be slowed down. So the rate of
 * requests is compared with and without pauses, and gathering stops if it has fallen.
 */
import type { Clock } from '../runtime/mod.ts';

/** Rates are measured over this time. */
const WINDOW_MS = 20;
/** Gathering starts if it would join at least this many turns into one. */
const TURNS_JOINED_MIN = 2;
/** With more requests than this, a turn's own cost hardly counts. */
const TURN_REQUESTS_MAX = 8;
/** Gathering stops if the rate falls below this share of the rate without it. */
const RATE_SHARE_MIN = 0.85;
/** After this many windows the rate without pauses is measured again. */
const WINDOWS_MAX = 50;
/** The number of windows between two attempts doubles up to this while they fail. */
const BACKOFF_WINDOWS_MAX = 256;

export class Gathering {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'block'>;
  readonly #periodMs: () => number;
  #turnStartMs = 0;
  #windowStartMs = 0;
  #turns = 0;
  /** Requests a millisecond without pauses. */
  #plainRate = 0;
  /** Windows that are left with pauses; 0 if gathering is off. */
  #gatheringWindows = 0;
  /** Windows that are left until the next attempt. */
  #waitingWindows = 0;
  #backoffWindows = 0;
  /** Requests in this window; the server counts them. */
  requests = 0;

  /** `periodMs`: the shortest time from one turn to the next while requests gather; 0 for never. */
  constructor(clock: Pick<Clock, 'monotonicMs' | 'block'>, periodMs: () => number) {
    this.#clock = clock;
    this.#periodMs = periodMs;
  }

  /** Call this when the answers of a turn have left. It may block for the rest of the period. */
  endTurn(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#turns++;
    if (nowMs - this.#windowStartMs >= WINDOW_MS) this.#endWindow(nowMs);
    if (this.#gatheringWindows === 0) return;
    const restMs = this.#turnStartMs + this.#periodMs() - nowMs;
    if (restMs > 0) this.#clock.block?.(restMs);
    this.#turnStartMs = this.#clock.monotonicMs();
  }

  #endWindow(nowMs: number): void {
    const elapsedMs = nowMs - this.#windowStartMs;
    const rate = this.requests / elapsedMs;
    if (this.#gatheringWindows > 0) this.#checkRate(rate);
    else if (this.#waitingWindows > 0) this.#waitingWindows--;
    else if (this.#wouldSave(elapsedMs)) {
      this.#plainRate = rate;
      this.#gatheringWindows = WINDOWS_MAX;
    }
    this.#windowStartMs = nowMs;
    this.#turns = this.requests = 0;
  }

  #wouldSave(elapsedMs: number): boolean {
    const areFrequent = (this.#turns / elapsedMs) * this.#periodMs() >= TURNS_JOINED_MIN;
    return areFrequent && this.requests <= TURN_REQUESTS_MAX * this.#turns;
  }

  #checkRate(rate: number): void {
    if (rate >= RATE_SHARE_MIN * this.#plainRate) {
      this.#gatheringWindows--;
      this.#backoffWindows >>= 1;
      return;
    }
    this.#gatheringWindows = 0;
    this.#waitingWindows = this.#backoffWindows;
    this.#backoffWindows = Math.min(BACKOFF_WINDOWS_MAX, 4 * this.#backoffWindows + 1);
  }
}
