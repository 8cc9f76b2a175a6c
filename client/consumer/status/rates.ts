/**
 * Counts what a member's handlers do, for each subscribed topic. The figures are those of RocketMQ's
 * status table: rates and the handler's time over the last minute, and the failures of the last hour.
 * Counting allocates nothing, and needs no timer.
 */
import type { ConsumerRunningInfo } from '../../../protocol/bodies/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const SLICES = 12;

export class Rates {
  readonly #clock: Clock;
  readonly #topics: ReadonlyMap<string, TopicCounts>;

  constructor(clock: Clock, topics: readonly string[]) {
    const nowMs = clock.monotonicMs();
    this.#clock = clock;
    this.#topics = new Map(topics.map((topic) => [topic, countsFrom(nowMs)]));
  }

  /** The `startMs` of a handler that begins now. */
  get nowMs(): number {
    return this.#clock.monotonicMs();
  }

  get statusTable(): ConsumerRunningInfo['statusTable'] {
    const { nowMs } = this;
    const rows = Array.from(this.#topics, ([topic, { done, doneMs, failed, failedInHour }]) => {
      const status = {
        consumeFailedMsgs: failedInHour.sum(nowMs),
        consumeFailedTPS: failed.perSecond(nowMs),
        consumeOKTPS: done.perSecond(nowMs),
        consumeRT: doneMs.sum(nowMs) / Math.max(1, done.sum(nowMs)),
        pullRT: 0,
        pullTPS: 0,
      };
      return [topic, status] as const;
    });
    return new Map(rows);
  }

  noteDone(topic: string, startMs: number): void {
    const counts = this.#topics.get(topic);
    const { nowMs } = this;
    counts?.done.add(nowMs, 1);
    counts?.doneMs.add(nowMs, nowMs - startMs);
  }

  noteFailed(topic: string): void {
    const counts = this.#topics.get(topic);
    const { nowMs } = this;
    counts?.failed.add(nowMs, 1);
    counts?.failedInHour.add(nowMs, 1);
  }
}

type TopicCounts = ReturnType<typeof countsFrom>;

function countsFrom(nowMs: number) {
  return {
    done: new RecentSum(MINUTE_MS, nowMs),
    doneMs: new RecentSum(MINUTE_MS, nowMs),
    failed: new RecentSum(MINUTE_MS, nowMs),
    failedInHour: new RecentSum(HOUR_MS, nowMs),
  };
}

/** A sum over a recent period. The period moves on in slices. */
class RecentSum {
  readonly #slices = new Float64Array(SLICES);
  readonly #sliceMs: number;
  readonly #firstMs: number;
  /** The number of the current slice, counted from `#firstMs`. */
  #current = 0;

  constructor(periodMs: number, nowMs: number) {
    this.#sliceMs = periodMs / SLICES;
    this.#firstMs = nowMs;
  }

  add(nowMs: number, amount: number): void {
    this.#moveTo(nowMs);
    (this.#slices[this.#current % SLICES] as number) += amount;
  }

  sum(nowMs: number): number {
    this.#moveTo(nowMs);
    return this.#slices.reduce((sum, amount) => sum + amount, 0);
  }

  perSecond(nowMs: number): number {
    const sum = this.sum(nowMs);
    const fromMs = this.#firstMs + Math.max(0, this.#current + 1 - SLICES) * this.#sliceMs;
    return sum / Math.max(1, (nowMs - fromMs) / 1000);
  }

  #moveTo(nowMs: number): void {
    const slice = Math.floor((nowMs - this.#firstMs) / this.#sliceMs);
    this.#current = Math.max(this.#current, slice - SLICES);
    while (this.#current < slice) this.#slices[++this.#current % SLICES] = 0;
  }
}
