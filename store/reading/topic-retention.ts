/**
 * Per-topic retention times. All topics share the log. So a shorter time only hides messages. A longer
 * time keeps the whole log, unless the topic has a tier.
 *
 * Nothing is stored: the start of a queue is computed from the expiry clock and the store times. So the
 * start is the same on replicas and after a restart.
 */
import { MalformedFrame, RecordView } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { type ExpiryClock, JUMP_MS } from '../log/expiry-clock.ts';
import type { ConsumeQueue, TopicCleanup, TopicTier } from '../queues/consume-queue.ts';
import type { Queues } from '../queues/queues.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';
import type { FirstStoreTime } from './first-store-time.ts';
import { firstStoredAt, type StoreTimeOf } from './time-search.ts';

/** The start of a queue is searched again at most this often. */
const VALID_MS = 1000;
/**
 * Maximum age of a cached queue start. Callers that cannot wait for the disk get the cached start while
 * the new one is loading. Readers always wait for the new start.
 */
const FORMER_MS = 60_000;

export interface TopicRetentionParts {
  readonly clock: Clock;
  readonly cold: ColdFiles;
  readonly firstStoreTime: FirstStoreTime;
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

  /** Sets the topic's retention time. If `keptMs` is undefined, the store's retention applies. */
  set(topic: StoredTopic, keptMs: number | undefined, tier?: TopicTier): void {
    if (keptMs !== undefined || tier !== undefined) {
      topic.cleanup = new TopicRetention(this.#parts, keptMs ?? Number.POSITIVE_INFINITY, tier);
      this.#topics.add(topic);
      return;
    }
    this.#topics.delete(topic);
    // Keep a `cleanup` for compaction: a replica may get compacted files before the topic's settings.
    if (topic.cleanup instanceof TopicRetention) topic.cleanup = undefined;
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

  /** The log offset of the oldest message that has not expired in its topic; infinite if none. */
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

  /**
   * The oldest log offset that the queue needs. A damaged entry keeps the whole log until it is
   * repaired. Lost messages are ignored.
   */
  #neededBy(queue: ConsumeQueue): number {
    const { logMin } = this.#parts.queues;
    let offset: number = queue.servedFrom;
    while (offset < queue.maxOffset && queue.isGone(offset, logMin)) offset++;
    if (queue.isDamaged(offset)) this.#parts.repair.request(queue, offset);
    return offset < queue.maxOffset ? queue.logOffsetOf(offset) : Number.POSITIVE_INFINITY;
  }
}

interface Start {
  readonly offset: number;
  readonly foundMs: number;
  readonly oldestMs: number;
  isRenewed?: true;
}

class TopicRetention implements TopicCleanup {
  readonly #parts: TopicRetentionParts;
  /** Infinite if the topic has no retention time of its own. */
  readonly keptMs: number;
  readonly tier: TopicTier | undefined;
  readonly #starts = new Map<ConsumeQueue, Start>();

  constructor(parts: TopicRetentionParts, keptMs: number, tier: TopicTier | undefined) {
    this.#parts = parts;
    this.keptMs = keptMs;
    this.tier = tier;
  }

  servedFrom(queue: ConsumeQueue): number {
    const first = this.#mayHideLog ? this.#firstInLog(queue) : queue.minOffset;
    if (this.tier === undefined) return first;
    // Update `minOffset`. Otherwise messages that have just moved to the tier would look expired.
    if (first > queue.minOffset) queue.correctMin(this.#parts.log.minOffset);
    const { minOffset } = queue;
    const start = minOffset === 0 ? 0 : this.tier.startOf(queue);
    return start < minOffset ? start : Math.max(first, minOffset);
  }

  knowsStart(queue: ConsumeQueue): boolean {
    return !this.#mayHideLog || this.#ageOfStart(queue) < VALID_MS;
  }

  /** Whether the log may have messages that have expired in this topic. */
  get #mayHideLog(): boolean {
    const { expiry, firstStoreTime } = this.#parts;
    return (
      Number.isFinite(this.keptMs) &&
      (firstStoreTime.find() ?? -Infinity) < expiry.cutoffMs(this.keptMs)
    );
  }

  #ageOfStart(queue: ConsumeQueue): number {
    return this.#parts.clock.monotonicMs() - (this.#starts.get(queue)?.foundMs ?? -Infinity);
  }

  #firstInLog(queue: ConsumeQueue): number {
    const ageMs = this.#ageOfStart(queue);
    if (ageMs >= (this.#parts.cold.isTrying ? VALID_MS : FORMER_MS)) this.#search(queue);
    else if (ageMs >= VALID_MS) this.#searchSoon(queue);
    const { offset } = this.#starts.get(queue) as Start;
    return Math.min(Math.max(offset, queue.minOffset), queue.maxOffset);
  }

  #searchSoon(queue: ConsumeQueue): void {
    const start = this.#starts.get(queue) as Start;
    if (start.isRenewed) return;
    start.isRenewed = true;
    this.#parts.cold.delays(
      () => this.#search(queue),
      () => undefined,
    );
  }

  #search(queue: ConsumeQueue): void {
    const { clock, expiry, storeTimeOf } = this.#parts;
    const former = this.#starts.get(queue);
    const oldestMs = expiry.cutoffMs(this.keptMs);
    // Use the previous start as a hint, except after the retention time was extended.
    const isLikely = former !== undefined && oldestMs >= former.oldestMs - JUMP_MS;
    const offset = firstStoredAt(queue, oldestMs, storeTimeOf, isLikely ? former.offset : -1);
    this.#starts.set(queue, { offset, foundMs: clock.monotonicMs(), oldestMs });
  }

  wholeFrom(queue: ConsumeQueue): number {
    return this.tier === undefined ? queue.minOffset : 0;
  }

  onRestart(queue: ConsumeQueue): void {
    this.tier?.forget(queue);
    this.#starts.delete(queue);
  }
}
