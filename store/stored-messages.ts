/**
 * The read side of a store: topics, queues, messages, and searches by key, tag and time. `MessageStore`
 * adds the write side.
 */

import {
  type DecodedRecord,
  decodeRecord,
  isJournalTopic,
  MalformedFrame,
} from '../protocol/mod.ts';
import { sleep } from '../runtime/mod.ts';
import { filesEndOf, findCompacted, placeOf, readCompacted } from './compaction/compacted-read.ts';
import { compactedOf } from './compaction/compacted-topic.ts';
import type { Compaction } from './compaction/compaction.ts';
import { withoutMoved } from './compaction/moved-keys.ts';
import { CompactedTransfer } from './compaction/transfer.ts';
import type { LightQueue } from './light/light-queue.ts';
import type { LightQueues } from './light/light-queues.ts';
import type { QueueOffset } from './log/offsets.ts';
import type { ZeroCopyBytes } from './log/zero-copy.ts';
import type { StoreParts } from './opening.ts';
import type { ConsumeQueue, TopicTier } from './queues/consume-queue.ts';
import type { StoredTopic } from './queues/stored-topic.ts';
import { ColdReader } from './reading/cold-reader.ts';
import { FirstStoreTime } from './reading/first-store-time.ts';
import { KeySearch } from './reading/key-search.ts';
import { LogWalk } from './reading/log-walk.ts';
import { PropertyReader } from './reading/property-reader.ts';
import { type QueueQuery, type QueueRead, QueueReader } from './reading/queue-reader.ts';
import { SpanReader } from './reading/span-reader.ts';
import { StoreTimes } from './reading/store-times.ts';
import { TagSearch } from './reading/tag-search.ts';
import { findTier, readTiered } from './reading/tiered-read.ts';
import { type Boundary, offsetByTime } from './reading/time-search.ts';
import { TopicRetentions } from './reading/topic-retention.ts';
import { REPAIR_MS_MAX } from './repair/log-repair.ts';
import { isPadding } from './repair/padding.ts';

const REPAIR_CHECK_MS = 20;

/** A topic's own rule for old messages, which replaces the store's retention. */
export interface CleanupRule {
  readonly isCompacted: boolean;
  readonly keptMs: number | undefined;
}

/** Returns undefined for a topic that is not tiered. */
type OpenTier = (topic: string, keptMs: number | undefined) => TopicTier | undefined;

export class StoredMessages {
  readonly properties: PropertyReader;
  readonly keys: KeySearch;
  readonly tags: TagSearch;
  readonly times: StoreTimes;
  readonly light: Omit<LightQueues, 'close' | 'feed' | 'files' | 'start'>;
  /** Loads what `read` needs in the background. */
  readonly coldReader: ColdReader;
  readonly logWalk: LogWalk;
  readonly compactedTransfer: CompactedTransfer;
  readonly expiry: StoreParts['expiry'];
  protected readonly parts: StoreParts;
  protected readonly firstStoreTime: FirstStoreTime;
  protected readonly topicRetentions: TopicRetentions;
  readonly #reader: QueueReader;
  readonly #spans: SpanReader;
  #openTier: OpenTier | undefined;

  protected constructor(parts: StoreParts) {
    const { log, options } = parts;
    this.parts = parts;
    this.properties = new PropertyReader(log, parts.coldLog, parts.repair.log);
    this.light = parts.light;
    this.keys = new KeySearch(parts);
    const { storeTimeOf } = parts.repair.log;
    this.tags = new TagSearch({
      clock: parts.runtime.clock,
      cold: parts.cold,
      properties: this.properties,
      storeTimeOf,
      queuesOf: (topic) => (this.topicNames.has(topic) ? this.queuesOf(topic) : []),
      logMin: () => log.minOffset,
    });
    this.#reader = new QueueReader(options.readLimits);
    this.#spans = new SpanReader(log, parts.repair.log);
    this.expiry = parts.expiry;
    this.coldReader = new ColdReader(parts, (query, result) => this.read(query, result));
    this.logWalk = new LogWalk(parts);
    this.compactedTransfer = new CompactedTransfer(parts);
    const firstStoreTime = (this.firstStoreTime = new FirstStoreTime(parts));
    const withTimes = { ...parts, clock: parts.runtime.clock, firstStoreTime, storeTimeOf };
    this.times = new StoreTimes(withTimes);
    this.topicRetentions = new TopicRetentions(withTimes);
  }

  // Topics and queues

  /** The handle of a topic, created if missing. A topic takes no disk space before it has messages. */
  topic(name: string): StoredTopic {
    return this.parts.queues.topic(name);
  }

  hasBatches(topic: string): boolean {
    return this.parts.queues.hasBatches(topic);
  }

  /** Applies the topic's queue type. Batch queues stay batch queues until the topic is deleted. */
  useBatches(topic: string, hasBatches = true): void {
    if (hasBatches) this.parts.queues.useBatches(topic);
    else this.parts.queues.doubtBatches(topic, 'settings');
  }

  /** Applies the rule. If compaction ends, the topic loses its compacted files. Throws `DiskError`. */
  setCleanup(topic: string, { isCompacted, keptMs }: CleanupRule): void {
    const { compaction, queues } = this.parts;
    if (!isCompacted) compaction.remove(topic);
    const tier = isCompacted ? undefined : this.#openTier?.(topic, keptMs);
    if (keptMs !== undefined || tier !== undefined || queues.names.has(topic)) {
      this.topicRetentions.set(queues.topic(topic), isCompacted ? undefined : keptMs, tier);
    }
    if (isCompacted) compaction.use(topic);
  }

  /** Enables tiered storage. It applies to each topic from the topic's next `setCleanup` on. */
  useTier(open: OpenTier): void {
    this.#openTier = open;
  }

  get compaction(): Pick<
    Compaction,
    | 'counts'
    | 'facts'
    | 'filesEndOf'
    | 'has'
    | 'isUsed'
    | 'onLack'
    | 'readAll'
    | 'sweptVersionOf'
    | 'whileLacking'
  > {
    return this.parts.compaction;
  }

  compactedBytesOf(queue: ConsumeQueue): number {
    return compactedOf(queue)?.bytes ?? 0;
  }

  get topicNames(): ReadonlySet<string> {
    return this.parts.queues.names;
  }

  queuesOf(topic: string): ConsumeQueue[] {
    return this.parts.queues.queuesOf(topic);
  }

  /** Ids of the topic's queues that have had messages. Reads a folder, and opens no queue. */
  storedQueueIds(topic: string): ReadonlySet<number> {
    return this.parts.queues.storedIds(topic);
  }

  // Messages

  /**
   * Runs `read` without blocking on the disk. If its data is not cached, the data is loaded and `read`
   * runs again, perhaps several times. `read` may use queues, indexes and single records, but not
   * `copy` and `lend`. It may change state only after its last disk read; see `ColdFiles`.
   */
  whenLoaded<T>(read: () => T): T | Promise<T> {
    return this.parts.cold.whenLoaded(read);
  }

  /** Like `map`. Inside `whenLoaded`, it loads the data of all items together. */
  readEach<I, T>(items: Iterable<I>, read: (item: I) => T): T[] {
    return this.parts.cold.readEach(items, read);
  }

  /**
   * Runs `read` without interruption, blocking on the disk if needed. Use it for background work that
   * starts inside `whenLoaded`.
   */
  withoutEnding<T>(read: () => T): T {
    return this.parts.cold.withoutEnding(read);
  }

  /** Selects the messages to send for `query`; `lend` or `copy` then fetches them. */
  read(asked: QueueQuery, result: QueueRead): void {
    const { log } = this.parts;
    const { queue } = asked;
    const query = queue?.topic.cleanup === undefined ? asked : this.#withoutMoved(asked, queue);
    const isOpen = queue !== undefined && query.offset < query.end;
    const mayBeOutside = isOpen && queue.topic.cleanup !== undefined;
    if (mayBeOutside && this.#readsOutsideLog(queue, query, result)) return;
    this.#reader.read(query, { min: log.minOffset, max: log.writtenEnd }, result);
    if (result.status === 'OFFSET_FOUND_NULL' && isOpen) {
      this.parts.repair.request(queue, result.nextOffset);
    }
  }

  /**
   * Finds a message in the compacted files of a queue. Returns undefined if the offset is not served
   * from these files, or if a newer message has replaced the message. On `damaged`, ask again later.
   */
  findCompacted(queue: ConsumeQueue, offset: number): Buffer | 'damaged' | undefined {
    const compacted = compactedOf(queue);
    return compacted && findCompacted(compacted, offset);
  }

  tierOf(queue: ConsumeQueue, offset: number): TopicTier | undefined {
    return findTier(queue, offset, this.parts.log.minOffset, this.parts.repair);
  }

  /** Like `findCompacted`, and also for a message that only the tier can have. */
  findOutsideLog(queue: ConsumeQueue, offset: number): Buffer | 'damaged' | 'loading' | undefined {
    if (queue.topic.cleanup?.tier === undefined) return this.findCompacted(queue, offset);
    const tier = this.tierOf(queue, offset);
    const found = tier?.find(queue, offset, false);
    if (found === undefined) return tier && 'loading';
    if (found.records.length === 0) return undefined;
    const record = found.records.subarray(0, found.records.readInt32BE(0));
    return decodeRecord(record).queueOffset <= offset ? Buffer.from(record) : undefined;
  }

  /** Finds a compacted message that has left the log, by its artificial log offset. */
  findKept(topic: string, logOffset: number): Buffer | 'replaced' | undefined {
    const place = this.compaction.has(topic) ? placeOf(logOffset) : undefined;
    if (place === undefined) return undefined;
    const compacted = compactedOf(
      this.queuesOf(topic).find((one) => one.queueId === place.queueId),
    );
    if (compacted === undefined || place.offset >= filesEndOf(compacted)) return undefined;
    const found = findCompacted(compacted, place.offset);
    if (found !== undefined) return found === 'damaged' ? undefined : found;
    return compacted.state.lacksKeys ? undefined : 'replaced';
  }

  /** Whether the queue's entry matches the log. If not, starts its repair: ask again later. */
  isIntact(queue: ConsumeQueue, offset: number): boolean {
    const { repair } = this.parts;
    const isIntact = repair.isIntact(queue, offset);
    if (!isIntact) repair.request(queue, offset);
    return isIntact;
  }

  /** Whether appends must wait: a queue may lack its last message, which was damaged at startup. */
  get holdsAppends(): boolean {
    return this.parts.repair.skipped.holdsAppends;
  }

  /** Waits, for a limited time, until the topic's messages from `first` on are intact or lost. */
  async whenIntact(topic: string, first: number): Promise<void> {
    const { clock } = this.parts.runtime;
    const { skipped } = this.parts.repair;
    const untilMs = clock.monotonicMs() + REPAIR_MS_MAX;
    while (skipped.holdsAppends) await sleep(clock, REPAIR_CHECK_MS);
    for (const queue of this.topicNames.has(topic) ? this.queuesOf(topic) : []) {
      let offset = Math.max(first, queue.minOffset);
      while (offset < queue.maxOffset && clock.monotonicMs() < untilMs) {
        if (this.isIntact(queue, offset)) offset++;
        else await sleep(clock, REPAIR_CHECK_MS);
      }
    }
  }

  repair(queue: ConsumeQueue, first: number, end: number): void {
    this.parts.repair.request(queue, first, end);
  }

  /**
   * Returns false if the spans of `read` can be fetched at once. Otherwise returns true, and calls
   * `done` when the spans are loaded from disk, or when slower consumers have caught up.
   */
  readAhead(read: QueueRead, done: () => void): boolean {
    return this.coldReader.loadsMessages(read, done);
  }

  /**
   * The bytes of the spans of `read`; give them back once they are sent. Undefined if the log has
   * other data there: the queue must then be repaired.
   */
  lend(read: QueueRead): ZeroCopyBytes | undefined {
    return this.#spans.lend(read);
  }

  /** Like `lend`, but copies the bytes to `into` at `to`, which is faster for short spans. */
  copy(read: QueueRead, into: Buffer, to: number): boolean {
    return this.#spans.copy(read, into, to);
  }

  /**
   * Copies the record at `offset`. Returns undefined if there is none, or while it is being repaired.
   * If the record fits into `memory`, it is copied to the start of `memory`, and all of `memory` is
   * returned.
   */
  findRecord(offset: number, memory?: Buffer): Buffer | undefined {
    const record = this.parts.repair.log.findRecord(offset, memory);
    return record === undefined || isPadding(record) ? undefined : record;
  }

  /** The log offsets of the queue's messages that wait for their confirmation. */
  unconfirmedOf(queue: ConsumeQueue): Iterable<number> {
    return this.parts.dispatch.pending.startsOf(queue.reference);
  }

  /**
   * Like `findRecord`, for clients: finds only a record that passes `isMessage` and has not expired in
   * its topic. `damaged` means that the record or its entry is being repaired: ask again later.
   */
  findServedRecord(offset: number): Buffer | 'damaged' | undefined {
    const record = this.findRecord(offset);
    if (record === undefined) return this.awaitsRepair(offset) ? 'damaged' : undefined;
    try {
      const decoded = decodeRecord(record);
      const queue = this.#findQueue(decoded.topic, decoded.queueId);
      if (decoded.queueOffset < (queue?.hiddenEnd ?? 0)) return undefined;
      if (!this.isMessage(decoded)) {
        return queue?.isDamaged(decoded.queueOffset) === true ? 'damaged' : undefined;
      }
    } catch (error) {
      if (error instanceof MalformedFrame) return undefined;
      throw error;
    }
    return this.topicRetentions.hasExpired(record) ? undefined : record;
  }

  /**
   * Whether the record was appended as a message. Every log offset from a client must pass this check,
   * because `findRecord` also finds journal records, and message bodies that look like records. Such a
   * fake record could even extend over the following records.
   */
  isMessage({ logOffset, queueId, queueOffset, topic }: DecodedRecord): boolean {
    if (isJournalTopic(topic)) return false;
    const { dispatch } = this.parts;
    if (logOffset >= dispatch.end) return dispatch.pending.hasStart(logOffset);
    const queue = this.#findQueue(topic, queueId);
    if (queue === undefined || queueOffset >= queue.maxOffset) return false;
    if (queueOffset < Math.max(queue.minOffset, queue.firstOffset)) return false;
    if (this.awaitsEntry(queue, queueOffset)) return false;
    return queue.logOffsetOf(queueOffset) === logOffset;
  }

  #findQueue(topic: string, queueId: number): ConsumeQueue | undefined {
    if (!this.topicNames.has(topic)) return undefined;
    const isNamed = (one: ConsumeQueue): boolean => one.queueId === queueId;
    return this.topic(topic).openQueues().find(isNamed) ?? this.queuesOf(topic).find(isNamed);
  }

  /** Whether this entry is damaged. If so, its repair has begun: ask again later. */
  awaitsEntry(queue: ConsumeQueue, offset: number): boolean {
    // Entries of delay topics have no checksum, so compare them with their records.
    const isInside = offset >= queue.minOffset && offset < queue.maxOffset;
    if (queue.topic.isDelayTopic && isInside) return !this.isIntact(queue, offset);
    const isDamaged = queue.isDamaged(offset);
    if (isDamaged) this.repair(queue, offset, offset + 1);
    return isDamaged;
  }

  /** Whether another broker may still supply a missing record. If so, ask again later. */
  awaitsRepair(offset: number): boolean {
    return this.parts.repair.log.request(offset);
  }

  /** Does not search tiered storage; `times.search` does. */
  offsetByTime(queue: ConsumeQueue, timeMs: number, boundary: Boundary): QueueOffset {
    return offsetByTime(queue, timeMs, boundary, this.parts.repair.log.storeTimeOf);
  }

  lightOffsetByTime(queue: LightQueue, timeMs: number, boundary: Boundary): number {
    return queue.offsetByTime(timeMs, boundary, this.parts.repair.log.storeTimeOf);
  }

  /** Store time of the first message at or after `offset`; undefined if there is none. */
  lightStoreTimeOf(queue: LightQueue, offset: number): number | undefined {
    const [entry] = queue.read(offset, 1);
    return entry && this.parts.repair.log.storeTimeOf(entry.logOffset);
  }

  /** Like `times.find`. A tiered message whose time is not known yet gets the latest possible time. */
  storeTimeOf(queue: ConsumeQueue, offset: number): number | undefined {
    const found = this.times.find(queue, offset);
    return found === 'tiered' ? this.times.tieredUntilMs : found;
  }

  /** Bytes of the log whose messages cannot be found by key yet, while a lost index is rebuilt. */
  get missingFromIndex(): number {
    return this.parts.indexBuild?.missingBytes ?? 0;
  }

  protected stopReading(): void {
    this.parts.compaction.stop();
    this.parts.repair.stop();
    this.parts.indexBuild?.stop();
    this.parts.cold.stop();
    this.coldReader.stop();
    this.tags.stop();
    this.times.stop();
  }

  #withoutMoved(query: QueueQuery, queue: ConsumeQueue): QueueQuery {
    const moved = compactedOf(queue)?.moved;
    if (moved === undefined || query.offset >= moved.endOf(queue.queueId)) return query;
    const { clock } = this.parts.runtime;
    const ageMs = (): number =>
      clock.wallMs() - (this.storeTimeOf(queue, query.offset) ?? -Infinity);
    return withoutMoved(query, queue, moved, { ageMs, properties: this.properties });
  }

  #readsOutsideLog(queue: ConsumeQueue, query: QueueQuery, result: QueueRead): boolean {
    const compacted = compactedOf(queue);
    const tier = this.tierOf(queue, query.offset);
    if (compacted === undefined && tier === undefined) return false;
    const parts = { limits: this.parts.options.readLimits, properties: this.properties };
    if (tier !== undefined) readTiered(tier, query, result, parts);
    return compacted === undefined || readCompacted(compacted, query, result, parts);
  }
}
