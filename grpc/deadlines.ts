/**
 * Ends the calls of one connection whose `grpc-timeout` has passed. One timer serves all calls, so a
 * call that ends in time needs no timer of its own.
 */
import type { Clock, Timer } from '../runtime/mod.ts';
import { GRPC_STATUS } from './call.ts';
import type { Stream } from './stream.ts';

/** Minimum time between checks, which visit all open calls. A call may end late by this much. */
const CHECK_MS_MIN = 20;

export class Deadlines {
  readonly #clock: Clock;
  readonly #open: ReadonlyMap<number, Stream>;
  #timer: Timer | undefined;
  #checkMs = Infinity;

  constructor(clock: Clock, open: ReadonlyMap<number, Stream>) {
    this.#clock = clock;
    this.#open = open;
  }

  add(stream: Stream): void {
    if (stream.timeoutMs === Infinity) return;
    const nowMs = this.#clock.monotonicMs();
    stream.deadlineMs = nowMs + stream.timeoutMs;
    if (stream.deadlineMs + CHECK_MS_MIN < this.#checkMs) this.#checkAt(stream.deadlineMs, nowMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#checkMs = Infinity;
  }

  #checkAt(atMs: number, nowMs: number): void {
    this.stop();
    this.#checkMs = Math.max(atMs, nowMs + CHECK_MS_MIN);
    this.#timer = this.#clock.after(this.#checkMs - nowMs, () => this.#check());
  }

  #check(): void {
    const nowMs = this.#clock.monotonicMs();
    let nextMs = Infinity;
    this.stop();
    for (const stream of this.#open.values()) {
      if (stream.deadlineMs > nowMs) nextMs = Math.min(nextMs, stream.deadlineMs);
      else {
        const reason = `Cannot answer within the grpc-timeout of ${stream.timeoutMs} ms`;
        stream.abort(GRPC_STATUS.DEADLINE_EXCEEDED, reason);
      }
    }
    if (nextMs < Infinity) this.#checkAt(nextMs, nowMs);
  }
}

export const INVALID_TIMEOUT = -1;
/** The protocol allows 8 digits, but grpc-js can round up to 100000000. */
const DIGITS_MAX = 9;
const UNIT_NANOSECONDS = new Map(
  Object.entries({ n: 1, u: 1e3, m: 1e6, S: 1e9, M: 60e9, H: 3600e9 }).map(
    ([unit, nanoseconds]) => [unit.codePointAt(0), nanoseconds],
  ),
);

/**
 * The value of `grpc-timeout`: digits, and a letter for the unit.
 *
 * Rounds up to whole milliseconds.
 */
export function parseTimeoutMs(buffer: Buffer, start: number, end: number): number {
  const digits = end - start - 1;
  const unit = UNIT_NANOSECONDS.get(buffer[end - 1]);
  if (digits < 1 || digits > DIGITS_MAX || unit === undefined) return INVALID_TIMEOUT;
  let count = 0;
  for (let at = start; at < end - 1; at++) {
    const digit = (buffer[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9) return INVALID_TIMEOUT;
    count = count * 10 + digit;
  }
  return Math.ceil((count * unit) / 1e6);
}
