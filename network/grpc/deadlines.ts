/**
 * Ends the calls of one connection whose `grpc-timeout` has passed. One timer serves all calls, so a
 * call that ends in time needs no timer of its own.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';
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
