/**
 * Loads what a consumer is about to read, in the background: the entries of its queue, the messages
 * that its filter examines, and the messages that it receives.
 *
 * Each method named `loads…` returns false if the read can go on at once; otherwise it calls `done`
 * after the load.
 */
import { type Clock, DiskError, type FileRange } from '../../runtime/mod.ts';
import { type ColdFiles, LOADING, type LoadingReader } from '../files/cold-files.ts';
import type { OpenFiles } from '../files/open-files.ts';
import type { Segments } from '../files/segments.ts';
import { StoreError } from '../files/store-error.ts';
import { BLOCK_BYTES } from '../log/block-cache.ts';
import type { ColdLog } from '../log/cold-log.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import { ENTRY_BYTES, QueueEntries } from '../queues/queue-entries.ts';
import { QueueQuery, QueueRead, type ReadLimits } from './queue-reader.ts';
import { PART_BYTES, ReadAhead } from './read-ahead.ts';
import { SharedScan } from './shared-scan.ts';
import { findTier } from './tiered-read.ts';

/** A filter examines the messages in at most this many cold parts of the log for one answer. */
const FILTERED_PARTS_MAX = 32;
/** Messages further apart than this on average are loaded singly, unless the reader is far behind. */
const SPARSE_BYTES = 64 * 1024;
/** If a reader has to wait for the disk, one load fetches up to this many messages. */
const MESSAGES_AHEAD = 128;
/** Most records are smaller than this. */
const USUAL_RECORD_BYTES = 4096;

type Read = (query: QueueQuery, result: QueueRead) => void;

export interface ColdReaderParts {
  readonly runtime: { readonly clock: Clock };
  readonly log: CommitLog;
  readonly files: OpenFiles;
  readonly cold: ColdFiles;
  readonly coldLog: ColdLog;
  readonly options: { readonly readLimits: ReadLimits; readonly readsAhead: boolean };
}

export class ColdReader {
  readonly #parts: ColdReaderParts;
  readonly #read: Read;
  readonly #readAhead: ReadAhead;
  readonly #scan: SharedScan;
  readonly #run = new QueueEntries();
  readonly #examined = new QueueRead();

  constructor(parts: ColdReaderParts, read: Read) {
    const { cold, files, log, options, runtime } = parts;
    this.#parts = parts;
    this.#read = read;
    this.#readAhead = new ReadAhead(log.segments, files, () => options.readsAhead, cold);
    this.#scan = new SharedScan(runtime.clock, log.prefetcher);
  }

  /** Whether the messages from `offset` on can be read without a load. Allocates nothing. */
  isWarm(queue: ConsumeQueue, offset: number): boolean {
    if (!this.#hasEntries(queue, offset)) return false;
    queue.entries(offset, 1, this.#run);
    return this.#run.count === 0 || !this.isCold(this.#run.logOffset(0));
  }

  /** Whether the record may have to be loaded, from the disk or from a tier. */
  isCold(logOffset: number): boolean {
    return logOffset < this.#parts.coldLog.end || logOffset < this.#parts.log.minOffset;
  }

  /**
   * Either fills `result` and returns false, or starts a load and returns true. After false, `copy`
   * needs no disk access. After true, the caller must repeat the call when `done` runs, perhaps with
   * another offset. Until then, `result` may be overwritten between turns.
   */
  loadsOrReads(asked: QueueQuery, result: QueueRead, done: () => void): boolean {
    const query = Object.assign(new QueueQuery(), asked);
    const { offset } = query;
    const queue = query.queue as ConsumeQueue;
    const read = (): void => {
      if (query.accepts !== undefined) {
        query.entriesMax = this.requireMessages(queue, offset, this.#filteredEntries);
      }
      this.#read(query, result);
      result.isCold = this.#requireForCopy(result);
    };
    const ahead = query.matches ? undefined : () => this.#requireAhead(queue, offset);
    if (this.#parts.cold.ifLoaded(read, done, ahead) === LOADING) return true;
    return result.status === 'OFFSET_FOUND_NULL' && this.#loadsTier(queue, offset, done);
  }

  /** See `ColdFiles.openReader`. Its reads may call `requireMessages` and `requireRecords`. */
  openReader(done: () => void): LoadingReader {
    return this.#parts.cold.openReader(done);
  }

  /** Ends the `ColdFiles` attempt unless the next messages are loaded. Returns their number. */
  requireMessages(queue: ConsumeQueue, offset: number, count = MESSAGES_AHEAD): number {
    const listed = this.#listNext(queue, offset, count);
    this.#requireSpans(this.#examined);
    return listed;
  }

  /** Like `requireMessages`, by log offsets. Loads only the beginning of a large record. */
  requireRecords(logOffsets: Iterable<number>): void {
    const { cold, coldLog } = this.#parts;
    cold.readEach(logOffsets, (offset) => coldLog.require(offset, USUAL_RECORD_BYTES));
  }

  loadsEntries(query: QueueQuery, done: () => void): boolean {
    const { queue, offset } = query;
    if (queue?.topic.cleanup !== undefined) return this.#loadsWithCleanup(queue, query, done);
    if (queue === undefined || queue.isInMemory(offset)) return false;
    const isFiltered = query.matches !== undefined || query.accepts !== undefined;
    const entries = isFiltered
      ? this.#filteredEntries
      : Math.min(query.messagesMax, this.#filteredEntries);
    return this.#parts.cold.delays(() => this.#readEntries(queue, offset, entries), done);
  }

  /** Loads the messages that a filter will read. Lowers `query.entriesMax` to the loaded messages. */
  loadsExamined(query: QueueQuery, done: () => void): boolean {
    const { queue, offset } = query;
    if (queue === undefined || queue.topic.hasBatches || offset < queue.minOffset) return false;
    const examined = this.#examined;
    examined.clear();
    const end = Math.min(queue.maxOffset, offset + this.#filteredEntries);
    const reached = this.#listCold(queue, offset, end);
    if (examined.spans === 0) return false;
    if (reached < end) query.entriesMax = reached - offset;
    examined.isFarBehind = (examined.starts[0] as number) < this.#cachedStart;
    return this.#loadsSpans(examined, done);
  }

  loadsMessages(read: QueueRead, done: () => void): boolean {
    const { prefetcher, tailStart } = this.#parts.log;
    const start = read.starts[0] as number;
    if (read.spans === 0 || start >= tailStart) return false;
    if (read.isFarBehind) prefetcher.noteColdRead(start);
    if (this.#scan.delays(start, endOf(read), done)) return true;
    const isCold = read.isFarBehind || start < this.#parts.coldLog.openedEnd;
    return isCold && this.#loadsSpans(read, done);
  }

  /** Loads messages for a background reader, without disturbing the read-ahead for consumers. */
  loadsRange(
    queue: ConsumeQueue,
    { from, count, withRecords }: { from: number; count: number; withRecords: boolean },
    done: () => void,
  ): boolean {
    const { cold, log } = this.#parts;
    const run = this.#run;
    const records: FileRange[] = [];
    const read = (): void => {
      this.#readEntries(queue, from, count);
      if (!withRecords || queue.isRemoved) return;
      const coldEnd = this.#parts.coldLog.end;
      queue.entries(from, count, run);
      for (let index = 0; index < run.count; index++) {
        const start = run.logOffset(index);
        const size = run.size(index);
        const isCold = start >= log.minOffset && start + size <= Math.min(coldEnd, log.writtenEnd);
        if (run.isMessage(index) && isCold) records.push(log.segments.rangeAt(start, size));
      }
    };
    const loadsRecords = (): boolean => records.length > 0 && cold.loads(records, done);
    return cold.delays(read, () => loadsRecords() || done()) || loadsRecords();
  }

  /** After this call, no `done` callback is called. */
  stop(): void {
    this.#readAhead.stop();
    this.#scan.stop();
  }

  get #filteredEntries(): number {
    return Math.ceil(this.#parts.options.readLimits.filterBytes / ENTRY_BYTES);
  }

  get #cachedStart(): number {
    const { log, options } = this.#parts;
    return log.writtenEnd - options.readLimits.memoryBytes;
  }

  #hasEntries(queue: ConsumeQueue, offset: number): boolean {
    const { cleanup } = queue.topic;
    return (
      queue.isInMemory(offset) && (cleanup === undefined || cleanup.knowsStart?.(queue) === true)
    );
  }

  #loadsWithCleanup(queue: ConsumeQueue, { offset }: QueueQuery, done: () => void): boolean {
    return this.#hasEntries(queue, offset)
      ? this.#loadsTier(queue, offset, done)
      : this.#loadsStart(queue, offset, done);
  }

  /** Loads what a queue with a `cleanup` reads: the data to find its start, or its separate files. */
  #loadsStart(queue: ConsumeQueue, offset: number, done: () => void): boolean {
    const { cold, log } = this.#parts;
    const read = (): void => {
      if (queue.isRemoved || findTier(queue, offset, log.minOffset) || offset < queue.servedFrom) {
        return;
      }
      queue.topic.cleanup?.readKept?.(queue, offset);
      this.#readEntries(queue, offset, this.#filteredEntries);
    };
    const loadsTier = (): boolean => this.#loadsTier(queue, offset, done);
    return cold.delays(read, () => loadsTier() || done()) || loadsTier();
  }

  /** Loads from tiered storage. Ignores disk errors, which the reader gets again in its own read. */
  #loadsTier(queue: ConsumeQueue, offset: number, done: () => void): boolean {
    try {
      const tier = queue.isRemoved ? undefined : findTier(queue, offset, this.#parts.log.minOffset);
      return tier?.loads(queue, offset, done) === true;
    } catch (error) {
      if (error instanceof DiskError || error instanceof StoreError) return false;
      throw error;
    }
  }

  #requireAhead(queue: ConsumeQueue, offset: number): void {
    this.#listNext(queue, offset, MESSAGES_AHEAD);
    this.#requireForCopy(this.#examined);
  }

  /** Like `#listCold`, for any offset. Returns how many messages the list covers. */
  #listNext(queue: ConsumeQueue, offset: number, count: number): number {
    this.#examined.clear();
    if (queue.isRemoved || offset < queue.minOffset || offset >= queue.maxOffset) return count;
    return this.#listCold(queue, offset, Math.min(queue.maxOffset, offset + count)) - offset;
  }

  /**
   * Like `#requireSpans`, but loads whole cache blocks if the messages are close to each other. That
   * also starts the prefetcher.
   */
  #requireForCopy(read: QueueRead): boolean {
    const { cold, coldLog, log } = this.#parts;
    const start = read.starts[0] as number;
    if (read.spans === 0 || start >= coldLog.end || !cold.isTrying) return false;
    if (log.prefetcher.hasPassed(start, endOf(read))) return false;
    if (isSparse(read)) return this.#requireSpans(read);
    const end = Math.min(endOf(read), coldLog.end, log.tailStart);
    if (start < end) cold.require(listBlocks(log.segments, start, end));
    return false;
  }

  /** Ends the attempt unless the spans are loaded. Returns whether any of them is cold. */
  #requireSpans({ lengths, spans, starts }: QueueRead): boolean {
    const { cold, coldLog } = this.#parts;
    if (spans === 0 || (starts[0] as number) >= coldLog.end) return false;
    const require = (span: number) =>
      coldLog.require(starts[span] as number, lengths[span] as number);
    return cold.readEach(starts.slice(0, spans).keys(), require).includes(true);
  }

  #readEntries(queue: ConsumeQueue, offset: number, entries: number): void {
    if (queue.isRemoved || offset < queue.minOffset) return;
    for (let next = offset; next < offset + entries; next += this.#run.count) {
      queue.entries(next, offset + entries - next, this.#run);
      if (this.#run.count === 0) return;
    }
  }

  /** Lists the cold messages from `offset` on in `#examined`. Returns the offset after the last one. */
  #listCold(queue: ConsumeQueue, offset: number, end: number): number {
    const run = this.#run;
    const coldEnd = Math.min(this.#parts.log.tailStart, this.#parts.coldLog.end);
    let partEnd = 0;
    let parts = 0;
    for (let next = offset; next < end; next += run.count) {
      queue.entries(next, end - next, run);
      if (run.count === 0) break;
      for (let index = 0; index < run.count; index++) {
        const start = run.logOffset(index);
        // Stop at a damaged entry, because its size may be anything.
        if (!run.isMessage(index) || start + run.size(index) > coldEnd) return end;
        if (start >= partEnd && ++parts > FILTERED_PARTS_MAX) return next + index;
        partEnd = start - (start % PART_BYTES) + PART_BYTES;
        this.#examined.add(start, run.size(index));
      }
    }
    return end;
  }

  #loadsSpans(read: QueueRead, done: () => void): boolean {
    const { cold, log } = this.#parts;
    const { isFarBehind, lengths, spans, starts } = read;
    const start = starts[0] as number;
    const end = endOf(read);
    if (log.prefetcher.hasPassed(start, end)) return false;
    if (isFarBehind || !isSparse(read)) return this.#readAhead.begin(read, done);
    const ranges = starts
      .slice(0, spans)
      .map((at, span) => log.segments.rangeAt(at, lengths[span] as number));
    return cold.loads(ranges, done);
  }
}

/** The whole blocks that contain these bytes. A file may end within a block. */
function listBlocks(segments: Segments, start: number, end: number): FileRange[] {
  const ranges: FileRange[] = [];
  const blocksEnd = Math.ceil(end / BLOCK_BYTES) * BLOCK_BYTES;
  for (let at = start - (start % BLOCK_BYTES); at < blocksEnd;) {
    const range = segments.rangeAt(at, BLOCK_BYTES - (at % BLOCK_BYTES));
    if (segments.has(at)) ranges.push(range);
    at += range.bytes;
  }
  return ranges;
}

function isSparse(read: QueueRead): boolean {
  const gapBytes = endOf(read) - (read.starts[0] as number) - read.bytes;
  return read.messages === 1 || gapBytes > read.spans * SPARSE_BYTES;
}

function endOf({ lengths, spans, starts }: QueueRead): number {
  return (starts[spans - 1] as number) + (lengths[spans - 1] as number);
}
