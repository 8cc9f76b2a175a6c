/**
 * The light queues of a store, as the broker sees them. There may be very many, so they share their
 * files and have no objects of their own (docs/adr/0035-light-queues-share-their-files.md).
 */
import { DiskError, type FileRange, type Timer } from '../../runtime/mod.ts';
import type { JournalChange } from './light-changes.ts';
import type { LightEntry } from './light-entries.ts';
import { LightFeed } from './light-feed.ts';
import { LightFiles, type LightFilesParts } from './light-files.ts';
import { LightQueue, type LightQueueParts } from './light-queue.ts';
import { NO_NUMBER } from './name-index.ts';
import { PendingChanges } from './pending-changes.ts';

/** In an export for RocketMQ, writing this many entries takes as long as creating one queue. */
const ENTRIES_PER_EXPORTED_QUEUE = 4096;
const REPAIR_CHECK_MS = 200;

export interface LightQueuesParts extends LightFilesParts {
  readonly options: LightFilesParts['options'] & { readonly policy?: LightPolicy | undefined };
  readonly observers: { lightArrival(name: string): void };
}

/** A read that a consumer is about to make. */
export interface LightRead {
  readonly name: string;
  readonly offset: number;
  readonly count: number;
}

/** What the store's owner supplies for writing RocketMQ's files when the store stops. */
export interface LightExport {
  /** If there are more light queues than this, nothing is written. */
  readonly queuesMax: number;
  /** Writes the offsets of all groups. Throws `DiskError`. */
  writeOffsets(): void;
}

export interface LightPolicy {
  readonly lightExport?: LightExport;
}

export class LightQueues {
  readonly feed: LightFeed;
  readonly files: LightFiles;
  readonly #parts: LightQueuesParts;
  readonly #queueParts: LightQueueParts;
  /** The end of the log when it was opened. */
  #openedEnd = 0;
  #repair: Timer | undefined;

  constructor(parts: LightQueuesParts) {
    const { segments } = parts;
    this.#parts = parts;
    this.files = new LightFiles(parts);
    const { state } = this.files;
    const pending = new PendingChanges();
    this.#queueParts = { state, pending, logStart: () => segments.start, tierCutoffMs: undefined };
    this.feed = this.#newFeed(pending);
  }

  /** Whether missing messages are being copied from another broker. If so, do not read the queues. */
  get awaitsRepair(): boolean {
    return this.#repair !== undefined;
  }

  get count(): number {
    return this.files.state.table.names.size;
  }

  /** Whether any messages may be outside the system's cache. If not, `loads` has nothing to do. */
  get hasColdMessages(): boolean {
    return this.#coldEnd > this.#parts.segments.start;
  }

  /** Enables tiered storage: a queue is empty only when its last message is older than `cutoffMs`. */
  useTier(cutoffMs: (name: string) => number): void {
    this.#queueParts.tierCutoffMs = cutoffMs;
  }

  /** Call this after recovery. */
  start(...args: Parameters<LightFiles['start']>): void {
    this.#openedEnd = args[0].writtenEnd;
    this.files.start(...args);
  }

  /** Repairs the gaps. `isRepairing` starts the repair of a record, and returns true until it ends. */
  repairWith(isRepairing: (logOffset: number) => boolean): void {
    const { starts } = this.files.gaps;
    if (starts.size === 0) return;
    this.#repair ??= this.#parts.runtime.clock.every(REPAIR_CHECK_MS, () => {
      if (starts.values().some((start) => isRepairing(start))) return;
      this.files.closeGaps(this.#newFeed(new PendingChanges()));
      if (starts.size > 0) return;
      this.#repair?.cancel();
      this.#repair = undefined;
    });
  }

  stop(): void {
    this.#repair?.cancel();
    this.files.stop();
  }

  /** Undefined if the queue has no confirmed message, or its removal is already in the log. */
  find(name: string): LightQueue | undefined {
    const { pending, state } = this.#queueParts;
    const number = state.table.names.find(name);
    if (number === NO_NUMBER || (pending.length > 0 && pending.isRemoved(name))) return undefined;
    return new LightQueue(this.#queueParts, number, name);
  }

  nextOffset(name: string): number {
    return this.feed.nextOffset(name);
  }

  /**
   * Returns `commit` with the log offset of the first unread message added, if the log has a renumbered
   * message. A renumbered message may have a different queue offset on each broker, but its log offset
   * is the same on all brokers.
   */
  withPosition(commit: JournalChange): JournalChange {
    const { state } = this.files;
    if (state.renumberedEnd <= this.#parts.segments.start) return commit;
    const [kind, name, group, offset] = commit;
    const queue = this.find(name);
    if (queue === undefined || offset > queue.maxOffset || offset < queue.minOffset) return commit;
    return [kind, name, group, offset, queue.read(offset, 1)[0]?.logOffset ?? state.end];
  }

  /** The queues whose names begin with `prefix`. Yields one list, maybe empty, per 1,000 names. */
  *list(prefix: string): Generator<LightQueue[]> {
    const { state } = this.files;
    const bytes = Buffer.from(prefix);
    for (let pageNumber = 0; pageNumber < state.table.pageCount; pageNumber++) {
      const numbers = state.table.names.listPage(pageNumber, bytes);
      yield numbers.map((number) => new LightQueue(this.#queueParts, number));
    }
  }

  /**
   * Returns false if the reads can be made at once. Otherwise their entries and messages are loaded in
   * the background, and `done` is called afterwards.
   */
  loads(reads: readonly LightRead[], done: () => void): boolean {
    if (!this.hasColdMessages) return false;
    let waiting = 0;
    const onLoaded = (): void => {
      if (--waiting === 0) done();
    };
    for (const read of reads) if (this.#loadsOne(read, onLoaded)) waiting++;
    return waiting > 0;
  }

  /** Call it when the store stops, after the log is durable. A disk error here loses no data. */
  async close(): Promise<void> {
    const { files } = this;
    const { log } = this.#parts.runtime;
    try {
      this.stop();
      files.save();
      const wanted = this.#parts.options.policy?.lightExport;
      if (wanted === undefined || !(files.isUsed || this.#parts.options.hasLightQueues)) {
        return;
      }
      const { end } = files.state.entries;
      const entries = end - files.state.firstLive;
      const needed = Math.max(this.count, Math.ceil(entries / ENTRIES_PER_EXPORTED_QUEUE));
      if (needed > wanted.queuesMax) {
        const text = 'RocketMQ cannot open this store: too many light queues to write its files';
        log.info(text, { lightQueuesExportedMax: wanted.queuesMax, needed });
        return;
      }
      wanted.writeOffsets();
      await files.export(this.list('').flatMap((queues) => queues));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.warn('Cannot save the light queues: the next start reads them from the log', { error });
    }
  }

  /** The log before this offset is likely not cached: an earlier process wrote it, or it is too old. */
  get #coldEnd(): number {
    const { memoryBytes } = this.#parts.options.readLimits;
    return Math.max(this.#openedEnd, this.files.state.end - memoryBytes);
  }

  #newFeed(pending: PendingChanges): LightFeed {
    const { observers, onFailure, options } = this.#parts;
    return new LightFeed({
      state: this.files.state,
      pending,
      hasPlainQueues: () => options.hasLightQueues,
      onApplied: ({ kind, name }) => kind === 'message' && observers.lightArrival(name),
      onFailure,
    });
  }

  #loadsOne({ name, offset, count }: LightRead, done: () => void): boolean {
    const { cold, segments } = this.#parts;
    let entries: LightEntry[] = [];
    const loadsMessages = (): boolean => {
      const ranges: FileRange[] = entries
        .filter(({ logOffset }) => logOffset < this.#coldEnd)
        .map(({ logOffset, size }) => segments.rangeAt(logOffset, size));
      return ranges.length > 0 && cold.loads(ranges, done);
    };
    const readEntries = (): void => {
      const queue = this.find(name);
      entries = queue === undefined || queue.isOnlyInTier(offset) ? [] : queue.read(offset, count);
    };
    return cold.delays(readEntries, () => loadsMessages() || done()) || loadsMessages();
  }
}
