/**
 * Batches requests by pausing between two turns of the event loop, so that more requests gather. At
 * moderate load nearly every request has a turn of its own, and the wake-up and the write of the
 * log cost more than the request. The pauses cost latency, so they are off by default (ADR 55).
 *
 * Pauses would only slow down clients that wait for each answer before they send again. So the
 * request rate is compared with and without pauses, in total and for each busy client, and
 * gathering stops if one of these rates has fallen.
 */
import type { Clock } from '../../runtime/mod.ts';

/** Rates are measured in windows of this many periods (`periodMs`). */
const WINDOW_PERIODS = 50;
const WINDOW_MS_MIN = 20;
/** Gathering starts if it would join at least this many turns into one. */
const TURNS_JOINED_MIN = 2;
/** Gathering would save little if clients already send more than this many requests each per turn. */
const TURN_REQUESTS_MAX = 8;
/** Gathering stops if the request rate falls below this share of the rate without pauses. */
const RATE_SHARE_MIN = 0.85;
/** Like `RATE_SHARE_MIN`, for a single client, whose rate varies more. */
const CLIENT_SHARE_MIN = 0.7;
/**
 * A client counts as busy from this many requests per window. Other clients need no rate check, because
 * pauses slow them by less than a third.
 */
const BUSY_REQUESTS = 20;
/** After this many windows the rate without pauses is measured again. */
const WINDOWS_MAX = 50;
/** After each failed gathering attempt, the wait grows about fourfold, up to this many windows. */
const BACKOFF_WINDOWS_MAX = 256;

/** Counts a client's requests in one measurement: without pauses, or in one gathering attempt. */
export class ClientRequests {
  span = 0;
  count = 0;
  turn = -1;
  /**
   * Number of upcoming requests to leave out of the count: one for each pull that waited for messages.
   * Pauses reduce the number of such pulls, although the consumer gets the same messages.
   */
  ahead = 0;
  /** Requests per millisecond without pauses; only for busy clients. */
  plainRate = 0;
}

export class Gathering {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'block'>;
  readonly #periodMs: () => number;
  #turnStartMs = 0;
  #windowStartMs = 0;
  /** The number of the current turn, and the count of turns in this window. */
  #turn = 0;
  #turns = 0;
  /** The number of active clients per turn, summed over this window. */
  #visits = 0;
  /** Requests per millisecond without pauses. */
  #plainRate = 0;
  /** Remaining windows of the current gathering attempt; 0 if gathering is off. */
  #gatheringWindows = 0;
  #waitingWindows = 0;
  #backoffWindows = 0;
  #requests = 0;
  #span = 0;
  #spanStartMs = 0;
  readonly #busy: ClientRequests[] = [];

  /** `periodMs` returns the minimum time between turns while gathering; 0 turns it off. */
  constructor(clock: Pick<Clock, 'monotonicMs' | 'block'>, periodMs: () => number) {
    this.#clock = clock;
    this.#periodMs = periodMs;
  }

  count(client: ClientRequests): void {
    if (client.turn !== this.#turn) this.#visits++;
    client.turn = this.#turn;
    if (client.ahead > 0) {
      client.ahead--;
      return;
    }
    this.#requests++;
    if (client.span !== this.#span) {
      client.span = this.#span;
      client.count = 0;
    }
    if (++client.count === BUSY_REQUESTS && this.#gatheringWindows === 0) this.#busy.push(client);
  }

  /** Call this when the answers of a turn have been sent. It may block for the rest of the period. */
  endTurn(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#turn++;
    this.#turns++;
    const windowMs = Math.max(WINDOW_MS_MIN, WINDOW_PERIODS * this.#periodMs());
    if (nowMs - this.#windowStartMs >= windowMs) this.#endWindow(nowMs);
    if (this.#gatheringWindows === 0) return;
    const restMs = this.#turnStartMs + this.#periodMs() - nowMs;
    if (restMs > 0) this.#clock.block?.(restMs);
    this.#turnStartMs = this.#clock.monotonicMs();
  }

  #endWindow(nowMs: number): void {
    const elapsedMs = nowMs - this.#windowStartMs;
    const rate = this.#requests / elapsedMs;
    if (this.#gatheringWindows > 0) this.#checkRates(rate, nowMs);
    else if (this.#waitingWindows > 0) this.#waitingWindows--;
    else if (this.#wouldSave(elapsedMs)) {
      this.#plainRate = rate;
      this.#gatheringWindows = WINDOWS_MAX;
      this.#span++;
      this.#spanStartMs = nowMs;
      for (const client of this.#busy) {
        client.plainRate = client.count / elapsedMs;
        client.count = 0;
      }
    }
    if (this.#gatheringWindows === 0) {
      this.#span++;
      this.#busy.length = 0;
    }
    this.#windowStartMs = nowMs;
    this.#turns = this.#visits = this.#requests = 0;
  }

  #wouldSave(elapsedMs: number): boolean {
    const areFrequent = (this.#turns / elapsedMs) * this.#periodMs() >= TURNS_JOINED_MIN;
    return areFrequent && this.#requests <= TURN_REQUESTS_MAX * this.#visits;
  }

  #checkRates(rate: number, nowMs: number): void {
    const spanMs = nowMs - this.#spanStartMs;
    const isSlowed = ({ count, plainRate }: ClientRequests): boolean =>
      count / spanMs < CLIENT_SHARE_MIN * plainRate;
    if (rate >= RATE_SHARE_MIN * this.#plainRate && !this.#busy.some(isSlowed)) {
      this.#gatheringWindows--;
      this.#backoffWindows >>= 1;
      return;
    }
    this.#gatheringWindows = 0;
    this.#waitingWindows = this.#backoffWindows;
    this.#backoffWindows = Math.min(BACKOFF_WINDOWS_MAX, 4 * this.#backoffWindows + 1);
  }
}
