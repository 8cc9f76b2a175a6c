/**
 * Keeps consumers of a backlog close together, so that one `LogPrefetcher` serves them all.
 *
 * Their queues' messages are interleaved in the log. If consumers drift apart, each of them reads the
 * whole log again, which slows all of them down. So the leading reader does not enter the next part
 * while other readers are still in the oldest part. It also waits for a part that is being loaded.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';
import { type LogPrefetcher, PARTS_BEHIND, partOf } from '../log/log-prefetcher.ts';

/** The leading reader does not wait for a reader whose reads are further apart than this. */
const PAUSE_MS_MAX = 2;
/** The leading reader waits at most this long per part, so it can still read 250 MiB of log a second. */
export const HOLD_MS_MAX = 8;
/** A reader that is more than this many parts behind cannot catch up. */
const DISTANCE_MAX = 32;
const CHECK_MS = 1;

interface Waiter {
  readonly part: number;
  readonly done: () => void;
}

export class SharedScan {
  readonly #clock: Clock;
  readonly #prefetcher: Pick<LogPrefetcher, 'head' | 'isPending'>;
  #waiters: Waiter[] = [];
  #timer: Timer | undefined;
  #followerMs = Number.NEGATIVE_INFINITY;
  /** The part at which the leading reader last had to wait, and since when. */
  #heldHead = -1;
  #heldSinceMs = 0;

  constructor(
    clock: Clock,
    prefetcher: Pick<LogPrefetcher, 'head' | 'isPending' | 'observeLoads'>,
  ) {
    this.#clock = clock;
    this.#prefetcher = prefetcher;
    prefetcher.observeLoads(this.#release);
  }

  /** Returns true if a read of [start, end) should wait; `done` is then called when it may go on. */
  delays(start: number, end: number, done: () => void): boolean {
    const { head } = this.#prefetcher;
    const first = partOf(start);
    const part = partOf(end - 1);
    const isNear = head >= 0 && first >= head - DISTANCE_MAX && first <= head + 1;
    if (!isNear || part - first > PARTS_BEHIND) return false;
    if (first <= head - PARTS_BEHIND) this.#followerMs = this.#clock.monotonicMs();
    if (!this.#mustWait(part)) return false;
    this.#waiters.push({ part, done });
    return true;
  }

  /** After this call, no `done` callback is called. */
  stop(): void {
    this.#timer?.cancel();
    this.#waiters = [];
  }

  #mustWait(part: number): boolean {
    const { head } = this.#prefetcher;
    if (this.#prefetcher.isPending(part)) return true;
    if (part <= head) return false;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#followerMs >= PAUSE_MS_MAX) return false;
    if (this.#heldHead !== head) {
      this.#heldHead = head;
      this.#heldSinceMs = nowMs;
    }
    if (nowMs - this.#heldSinceMs >= HOLD_MS_MAX) return false;
    this.#timer ??= this.#clock.after(CHECK_MS, () => {
      this.#timer = undefined;
      this.#release();
    });
    return true;
  }

  readonly #release = (): void => {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      if (this.#mustWait(waiter.part)) this.#waiters.push(waiter);
      else waiter.done();
    }
  };
}
