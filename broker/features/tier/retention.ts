/** Which topics are tiered, and for how long. */
import { isJournalTopic, isSystemTopic, splitLiteQueue } from '../../../protocol/mod.ts';
import type { QueueStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { parseTime } from '../../storing/times.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import { isTiering, usualRetentionHours } from './options.ts';

const HOUR_MS = 3_600_000;

interface RetentionParts {
  readonly config: BrokerConfig;
  readonly store: QueueStore;
  readonly topics: Pick<Topics, 'all' | 'find'>;
}

export function canBeTiered(topic: string): boolean {
  return !isSystemTopic(topic) && !isJournalTopic(topic);
}

export class TierRetention {
  readonly #parts: RetentionParts;
  readonly #restoredMs: number | undefined;

  constructor(parts: RetentionParts) {
    this.#parts = parts;
    this.#restoredMs = parseTime(parts.config.retentionStartsAt);
  }

  get isOff(): boolean {
    return this.#parts.config.tierRetentionHours === 0;
  }

  /** The default retention time. It is infinite if the broker's options do not enable tiered storage. */
  get usualKeptMs(): number {
    const { config } = this.#parts;
    return isTiering(config) ? usualRetentionHours(config) * HOUR_MS : Number.POSITIVE_INFINITY;
  }

  isTiered(topic: string): boolean {
    return !this.isOff && canBeTiered(topic);
  }

  /**
   * A topic's retention time; undefined if the topic is deleted or not tiered. A topic whose settings
   * are lost still has its queues, and does not count as deleted.
   */
  readonly keptMsOf = (name: string): number | undefined => {
    const topic = this.#parts.topics.find(name);
    const exists = topic !== undefined || this.#parts.store.topicNames.has(name);
    if (!exists || !this.isTiered(name) || topic?.isCompacted === true) return undefined;
    return topic?.keptMs ?? this.usualKeptMs;
  };

  /** The time before which messages have expired. After a restore, the default period starts anew. */
  readonly cutoffMs = (keptMs: number): number => {
    const cutoffMs = this.#parts.store.expiry.cutoffMs(keptMs);
    return keptMs === this.usualKeptMs && cutoffMs < (this.#restoredMs ?? 0) ? 0 : cutoffMs;
  };

  findCutoffMs(topic: string): number | undefined {
    const keptMs = this.keptMsOf(topic);
    return keptMs === undefined ? undefined : this.cutoffMs(keptMs);
  }

  /** A lite topic has the retention time of its parent. Other light queues have the default time. */
  readonly lightCutoffMs = (name: string): number => {
    const parent = splitLiteQueue(name)?.[0];
    if (parent === undefined) return this.cutoffMs(this.usualKeptMs);
    return this.findCutoffMs(parent) ?? Number.POSITIVE_INFINITY;
  };

  listKeptMs(): Map<string, number> {
    const { store, topics } = this.#parts;
    const all = new Map<string, number>();
    for (const name of [...store.topicNames, ...Array.from(topics.all(), (it) => it.name)]) {
      const keptMs = this.keptMsOf(name);
      if (keptMs !== undefined) all.set(name, keptMs);
    }
    return all;
  }

  readonly cutoffs = (): [topic: string, cutoffMs: number][] =>
    Array.from(this.listKeptMs(), ([topic, keptMs]) => [topic, this.cutoffMs(keptMs)]);
}
