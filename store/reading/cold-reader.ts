/**
 * Loads what a consumer is about to read, in the background: the entries of its queue, the messages
 * that its filter examines, and those that it gets.
 *
 * Each method returns false if the read can go on at once; otherwise it calls `done` when it can.
 */
import type { Clock, FileRange } from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import type { OpenFiles } from '../files/open-files.ts';
import type { ColdLog } from '../log/cold-log.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import { ENTRY_BYTES, QueueEntries } from '../queues/queue-entries.ts';
import { type QueueQuery, QueueRead, type ReadLimits } from './queue-reader.ts';
import { PART_BYTES, ReadAhead } from './read-ahead.ts';
import { SharedScan } from './shared-scan.ts';
import { findTier } from './tiered-read.ts';

/** A filter examines the messages in at most this many cold parts of the log for one answer. */
const FILTERED_PARTS_MAX = 32;
/** Messages that are further apart on average are loaded one by one, if they may still be cached. */
const SPARSE_BYTES = 64 * 1024;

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
  readonly #readAhead: ReadAhead;
  readonly #scan: SharedScan;
  readonly #run = new QueueEntries();
  readonly #examined = new QueueRead();

  constructor(parts: ColdReaderParts) {
    const { cold, files, log, options, runtime } = parts;
    this.#parts = parts;
    this.#readAhead = new ReadAhead(log.segments, files, () => options.readsAhead, cold);
    this.#scan = new SharedScan(runtime.clock, log.prefetcher);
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

  /** For a filter that reads messages. Lowers `query.entriesMax` to what is loaded. */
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

  /** For a reader in the background, which must not disturb the reading ahead for consumers. */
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
        const [start, size] = [run.logOffset(index), run.size(index)];
        const isCold = start >= log.minOffset && start + size <= Math.min(coldEnd, log.writtenEnd);
        if (run.isMessage(index) && isCold) records.push(log.segments.rangeAt(start, size));
      }
    };
    const loadsRecords = (): boolean => records.length > 0 && cold.loads(records, done);
    return cold.delays(read, () => loadsRecords() || done()) || loadsRecords();
  }

  /** Makes no more calls of `done`. */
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

  /** Such a queue may have to search its start, or have its messages in files of its own. */
  #loadsWithCleanup(queue: ConsumeQueue, { offset }: QueueQuery, done: () => void): boolean {
    const tier = findTier(queue, offset);
    if (tier !== undefined) return tier.loads(queue, offset, done);
    if (queue.topic.cleanup?.tier !== undefined && queue.isInMemory(offset)) return false;
    const read = (): void => {
      if (queue.isRemoved || offset < queue.servedFrom) return;
      queue.topic.cleanup?.readKept?.(queue, offset);
      this.#readEntries(queue, offset, this.#filteredEntries);
    };
    return this.#parts.cold.delays(read, done);
  }

  #readEntries(queue: ConsumeQueue, offset: number, entries: number): void {
    if (queue.isRemoved || offset < queue.minOffset) return;
    for (let next = offset; next < offset + entries; next += this.#run.count) {
      queue.entries(next, offset + entries - next, this.#run);
      if (this.#run.count === 0) return;
    }
  }

  /** Lists the cold messages from `offset` on in `#examined`; returns the offset after the last. */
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
        // A damaged entry may name any size.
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
    const [start, end] = [starts[0] as number, endOf(read)];
    if (log.prefetcher.hasPassed(start, end)) return false;
    const isSparse = read.messages === 1 || end - start - read.bytes > spans * SPARSE_BYTES;
    if (isFarBehind || !isSparse) return this.#readAhead.begin(read, done);
    const ranges = starts
      .slice(0, spans)
      .map((at, span) => log.segments.rangeAt(at, lengths[span] as number));
    return cold.loads(ranges, done);
  }
}

function endOf({ lengths, spans, starts }: QueueRead): number {
  return (starts[spans - 1] as number) + (lengths[spans - 1] as number);
}
