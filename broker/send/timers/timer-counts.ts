/**
 * The number of waiting timed messages per topic, saved in `config/timermetrics` in RocketMQ's format.
 *
 * After a crash the numbers can be slightly wrong. They are corrected when no message is waiting.
 */
import type { DataVersion, TimerMetrics } from '../../../protocol/bodies/mod.ts';
import { javaHash } from '../../../protocol/mod.ts';
import { nextVersion, noVersion } from '../../tables/files/data-version.ts';

/** The labels of all metrics of the store. */
export const STORAGE = { storage_type: 'local', storage_medium: 'disk' } as const;

export interface TimerCount {
  waiting: number;
  /** The count as saved in the file. `toBody` updates it, so that messages need no clock read. */
  count: number;
  timeStamp: number;
  /** Whether `waiting` has changed since `count` was updated. */
  isChanged: boolean;
  /** Totals since the broker started. */
  arrived: number;
  delivered: number;
}

export class TimerCounts {
  readonly #wallMs: () => number;
  readonly #topics = new Map<string, TimerCount>();
  /** The counts by hash of the topic name, because the timer log has only these hashes. */
  readonly #byHash = new Map<number, TimerCount>();
  #version: DataVersion = noVersion;
  isUnsaved = false;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  all(): Iterable<readonly [string, TimerCount]> {
    return this.#topics;
  }

  get waiting(): number {
    let sum = 0;
    for (const { waiting } of this.#topics.values()) sum += Math.max(0, waiting);
    return sum;
  }

  waitingFor(topic: string): number {
    return Math.max(0, this.#topics.get(topic)?.waiting ?? 0);
  }

  arrive(topic: string, change: number): void {
    const count = this.#of(topic);
    count.arrived++;
    this.#change(count, change);
  }

  deliver(topic: string): void {
    const count = this.#of(topic);
    count.delivered++;
    this.#change(count, -1);
  }

  /** Undoes the counting of a message, because the message will be counted again. */
  rollBack(topicHash: number, change: number): void {
    const count = this.#byHash.get(topicHash);
    if (count !== undefined) this.#change(count, -change);
  }

  clear(): void {
    for (const count of this.#topics.values()) {
      if (count.waiting !== 0) this.#change(count, -count.waiting);
    }
  }

  load({ dataVersion, timingCount }: TimerMetrics): void {
    this.#version = dataVersion;
    for (const [topic, { count, timeStamp }] of timingCount) {
      const loaded = { waiting: count, count: Math.max(0, count), timeStamp, isChanged: false };
      Object.assign(this.#of(topic), loaded);
    }
  }

  /** Returns the table itself, because a copy takes long with many topics. */
  toBody(): TimerMetrics {
    const nowMs = this.#wallMs();
    for (const entry of this.#topics.values()) {
      if (!entry.isChanged) continue;
      entry.count = Math.max(0, entry.waiting);
      entry.timeStamp = nowMs;
      entry.isChanged = false;
      this.#version = nextVersion(this.#version, nowMs);
    }
    return { dataVersion: this.#version, timingCount: this.#topics };
  }

  #change(count: TimerCount, change: number): void {
    count.waiting += change;
    count.isChanged = true;
    this.isUnsaved = true;
  }

  #of(topic: string): TimerCount {
    let count = this.#topics.get(topic);
    if (count === undefined) {
      const timeStamp = this.#wallMs();
      count = { waiting: 0, count: 0, timeStamp, isChanged: false, arrived: 0, delivered: 0 };
      this.#topics.set(topic, count);
      this.#byHash.set(javaHash(topic), count);
    }
    return count;
  }
}
