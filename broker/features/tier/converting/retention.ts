/** Checks that this broker keeps tiered messages at least as long as RocketMQ did. */
import { type StoppedStore, StoreError } from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import { cleanupOf } from '../../../tables/topics/attributes.ts';
import { canBeTiered } from '../retention.ts';

const HOUR_MS = 3_600_000;
const ROCKETMQ_HOURS = 72;
/** The largest `tierRetentionHours`. */
const HOURS_MAX = 876_000;
const TOPICS_SHOWN_MAX = 5;

export class Retention {
  readonly #store: Pick<StoppedStore, 'hasQueues' | 'topics'>;
  readonly #usualHours: number;
  readonly #keptMs = new Map<string, number | undefined>();

  constructor(config: BrokerConfig, store: Pick<StoppedStore, 'hasQueues' | 'topics'>) {
    this.#store = store;
    this.#usualHours = Math.max(config.fileReservedTime, config.tierRetentionHours);
  }

  /** The retention time that the broker will use. Undefined for a deleted, compacted or system topic. */
  readonly keptMsOf = (topic: string): number | undefined => {
    if (!this.#keptMs.has(topic)) this.#keptMs.set(topic, this.#findKeptMs(topic));
    return this.#keptMs.get(topic);
  };

  /** Throws `StoreError` if retention would shrink. `reserved` has RocketMQ's hours for each topic. */
  requireAsLong(
    settings: ReadonlyMap<string, string>,
    reserved: ReadonlyMap<string, number>,
  ): void {
    const topics = [...reserved]
      .filter(([topic]) => this.keptMsOf(topic) !== undefined && !this.#ruleOf(topic).keptMs)
      .map(([topic, hours]) => ({ hours, source: `reserve.time=${hours} of ${topic}` }));
    const longer = [usualOf(settings), ...topics]
      .map(({ hours, source }) => ({ hours: Math.min(hours, HOURS_MAX), source }))
      .filter(({ hours }) => hours > this.#usualHours)
      .sort((a, b) => b.hours - a.hours);
    const [longest] = longer;
    if (longest === undefined) return;
    const sources = longer.slice(0, TOPICS_SHOWN_MAX).map(({ source }) => source);
    throw new StoreError(
      'BadOption',
      `messages would expire after ${this.#usualHours} hours, but RocketMQ keeps them longer (${sources.join(', ')}). Set tierRetentionHours=${longest.hours} on all brokers of the group. Once Gantry runs, retention.hours gives a topic its own time`,
    );
  }

  #findKeptMs(topic: string): number | undefined {
    const { isCompacted, keptMs = this.#usualHours * HOUR_MS } = this.#ruleOf(topic);
    const exists = this.#store.topics.has(topic) || this.#store.hasQueues(topic);
    return exists && canBeTiered(topic) && !isCompacted ? keptMs : undefined;
  }

  #ruleOf(topic: string) {
    return cleanupOf(this.#store.topics.get(topic)?.attributes ?? new Map());
  }
}

function usualOf(settings: ReadonlyMap<string, string>): { hours: number; source: string } {
  // Java treats every word other than "true" as false.
  if ((settings.get('tieredStoreDeleteFileEnable') ?? 'true').toLowerCase() !== 'true') {
    return { hours: HOURS_MAX, source: 'tieredStoreDeleteFileEnable=false' };
  }
  // RocketMQ ignores a value that is not a number.
  const stated = settings.get('tieredStoreFileReservedTime') ?? '';
  const hours = /^[+-]?\d+$/.test(stated) ? Number(stated) : ROCKETMQ_HOURS;
  return { hours, source: `tieredStoreFileReservedTime=${hours}` };
}
