/**
 * Retention times of single topics. All topics share the log, so a shorter time only hides messages,
 * and a longer one keeps the whole log, unless the topic has a tier.
 *
 * Nothing is stored: where a queue begins follows from the time for expiry and the store times. So it
 * is the same on replicas and after a restart.
 */
import { MalformedFrame, RecordView } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { type ExpiryClock, JUMP_MS } from '../log/expiry-clock.ts';
import type { ConsumeQueue, TopicCleanup, TopicTier } from '../queues/consume-queue.ts';
import type { Queues } from '../queues/queues.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';
import { firstStoredAt, type StoreTimeOf } from './time-search.ts';

/** The start of a queue is searched again at most this often. */
const VALID_MS = 1000;

export interface TopicRetentionParts {
  readonly clock: Clock;
  readonly expiry: ExpiryClock;
  readonly queues: Queues;
  readonly log: { readonly minOffset: number };
  readonly storeTimeOf: StoreTimeOf;
  readonly repair: { request(queue: ConsumeQueue, first: number): void };
}

export class TopicRetentions {
  readonly name = 'a topic with retention.hours';
  readonly delaysExpiry = true;
  readonly #parts: TopicRetentionParts;
  readonly #topics = new Set<StoredTopic>();

  constructor(parts: TopicRetentionParts) {
    this.#parts = parts;
  }

  /** Without `keptMs`, the topic has the retention of the store again. */
  set(topic: StoredTopic, keptMs: number | undefined, tier?: TopicTier): void {
    if (keptMs !== undefined || tier !== undefined) {
      topic.cleanup = new TopicRetention(this.#parts, keptMs ?? Number.POSITIVE_INFINITY, tier);
      this.#topics.add(topic);
    } else if (this.#topics.delete(topic)) topic.cleanup = undefined;
  }

  hasExpired(record: Buffer): boolean {
    if (this.#topics.size === 0) return false;
    const { expiry, queues } = this.#parts;
    try {
      const { storeTimestamp, topic } = new RecordView().read(record);
      const cleanup = queues.names.has(topic) ? queues.topic(topic).cleanup : undefined;
      if (!(cleanup instanceof TopicRetention) || !Number.isFinite(cleanup.keptMs)) return false;
      return storeTimestamp < expiry.cutoffMs(cleanup.keptMs);
    } catch (error) {
      if (error instanceof MalformedFrame) return false;
      throw error;
    }
  }

  /** The log offset of the oldest message that has not expired in its topic; or infinite. */
  readonly neededFrom = (): number => {
    let first = Number.POSITIVE_INFINITY;
    for (const topic of this.#topics) {
      if (topic.isRemoved) this.#topics.delete(topic);
      if (topic.isRemoved || topic.cleanup?.tier !== undefined) continue;
      for (const queue of this.#parts.queues.queuesOf(topic.name)) {
        first = Math.min(first, this.#neededBy(queue));
      }
    }
    return first;
  };

  /** A damaged entry holds the whole log until it is repaired. Lost messages hold nothing. */
  #neededBy(queue: ConsumeQueue): number {
    const { logMin } = this.#parts.queues;
    let offset: number = queue.servedFrom;
    while (offset < queue.maxOffset && queue.isGone(offset, logMin)) offset++;
    if (queue.isDamaged(offset)) this.#parts.repair.request(queue, offset);
    return offset < queue.maxOffset ? queue.logOffsetOf(offset) : Number.POSITIVE_INFINITY;
  }
}

class TopicRetention implements TopicCleanup {
  readonly #parts: TopicRetentionParts;
  /** Infinite if the topic has no time of its own. */
  readonly keptMs: number;
  readonly tier: TopicTier | undefined;
  readonly #starts = new Map<ConsumeQueue, { offset: number; foundMs: number; oldestMs: number }>();

  constructor(parts: TopicRetentionParts, keptMs: number, tier: TopicTier | undefined) {
    this.#parts = parts;
    this.keptMs = keptMs;
    this.tier = tier;
  }

  servedFrom(queue: ConsumeQueue): number {
    const first = Number.isFinite(this.keptMs) ? this.#firstInLog(queue) : queue.minOffset;
    if (this.tier === undefined) return first;
    // Messages that have just left the log look expired there.
    if (first > queue.minOffset) queue.correctMin(this.#parts.log.minOffset);
    const { minOffset } = queue;
    const start = minOffset === 0 ? 0 : this.tier.startOf(queue);
    return start < minOffset ? start : Math.max(first, minOffset);
  }

  #firstInLog(queue: ConsumeQueue): number {
    const { clock, expiry, storeTimeOf } = this.#parts;
    const nowMs = clock.monotonicMs();
    let start = this.#starts.get(queue);
    if (start === undefined || nowMs - start.foundMs >= VALID_MS) {
      const oldestMs = expiry.cutoffMs(this.keptMs);
      // What another time has hidden comes back.
      if (start !== undefined && oldestMs < start.oldestMs - JUMP_MS) start = undefined;
      const offset = firstStoredAt(queue, oldestMs, storeTimeOf, start?.offset);
      start = { offset, foundMs: nowMs, oldestMs };
      this.#starts.set(queue, start);
    }
    return Math.min(Math.max(start.offset, queue.minOffset), queue.maxOffset);
  }

  wholeFrom(queue: ConsumeQueue): number {
    return this.tier === undefined ? queue.minOffset : 0;
  }

  onRestart(queue: ConsumeQueue): void {
    this.tier?.forget(queue);
    this.#starts.delete(queue);
  }
}
