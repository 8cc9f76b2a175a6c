/**
 * Measures how long senders wait for their answers, in milliseconds from the turn in which the message
 * arrived. Admin tools see the last full minute, as in RocketMQ.
 *
 * Memory: two tables of 40 KB. All messages that came in one turn are added at once.
 */
const MINUTE_MS = 60_000;
const TIME_MS_MAX = 10_000;

export class SendTimes {
  /** The longest wait since the broker started. */
  slowestMs = 0;
  /** Number of messages for each wait time in milliseconds. */
  #current = new Uint32Array(TIME_MS_MAX + 1);
  #last = new Uint32Array(TIME_MS_MAX + 1);
  #endMs = 0;

  add(messages: number, sinceMs: number, nowMs: number): void {
    if (nowMs >= this.#endMs) this.#turnOver(nowMs);
    const durationMs = nowMs - sinceMs;
    if (durationMs > this.slowestMs) this.slowestMs = durationMs;
    const slot = Math.min(Math.floor(durationMs), TIME_MS_MAX);
    this.#current[slot] = (this.#current[slot] ?? 0) + messages;
  }

  /** Message counts of the last full minute by wait time in ms. The last entry includes longer waits. */
  lastMinute(nowMs: number): Uint32Array {
    if (nowMs >= this.#endMs) this.#turnOver(nowMs);
    return this.#last;
  }

  #turnOver(nowMs: number): void {
    const isRecent = nowMs < this.#endMs + MINUTE_MS;
    [this.#last, this.#current] = [this.#current, this.#last];
    this.#current.fill(0);
    // If nothing was sent for more than a minute, the last minute is empty too.
    if (!isRecent) this.#last.fill(0);
    this.#endMs = isRecent ? this.#endMs + MINUTE_MS : nowMs + MINUTE_MS;
  }
}
