/**
 * The commit log: every message of every topic, in the order of arrival, in files of equal size.
 *
 * Records are encoded into the tail and written by `write`, once a turn. A record never spans two
 * files. If a record does not fit, a blank record fills the file, and the record goes to the next file.
 *
 * Invariant: `appendedEnd ≥ writtenEnd ≥ flushedEnd`. Written bytes survive a crash of the process.
 * Flushed bytes survive a crash of the machine. Bytes after the end must never look like a record. So
 * where old data may follow, each write ends with zeros (the "end mark").
 */

import { assert, type BackgroundDisk, type FileRange } from '../../runtime/mod.ts';
import { orEnd, syncOrEnd } from '../files/fatal-sync.ts';
import type { OpenFiles } from '../files/open-files.ts';
import type { Segments } from '../files/segments.ts';
import { requireDiskError } from '../files/store-error.ts';
import { BlockCache } from './block-cache.ts';
import { headerBytesAt, writeBlank } from './entry-layout.ts';
import type { FilesEnd } from './files-end.ts';
import { clearLeftovers, MARK_BYTES, markEnd } from './leftovers.ts';
import { LogPrefetcher, type MemoryLimit } from './log-prefetcher.ts';
import { type Chunk, LogTail } from './log-tail.ts';
import { type LogOffset, logOffset } from './offsets.ts';
import { Preallocation } from './preallocation.ts';
import { ReadBuffers, type ZeroCopyBytes } from './zero-copy.ts';

const NEXT_FILE_AHEAD_BYTES = 64 * 1024 * 1024;

/** A buffer that holds the log from offset `start` to `end`. */
export type LogMemory = Readonly<Pick<Chunk, 'buffer' | 'view' | 'start' | 'end'>>;

export interface LogFiles {
  readonly segments: Segments;
  readonly files: OpenFiles;
  readonly filesEnd: FilesEnd;
  readonly background: BackgroundDisk;
  /** Called before a read of the log throws its `DiskError`. */
  readonly onUnreadable: (offset: number, bytes: number) => void;
}

export class CommitLog {
  readonly segments: Segments;
  readonly prefetcher: LogPrefetcher;
  readonly buffers: ReadBuffers = new ReadBuffers();
  readonly #onUnreadable: LogFiles['onUnreadable'];
  readonly #files: OpenFiles;
  readonly #filesEnd: FilesEnd;
  readonly #tail: LogTail;
  readonly #blocks: BlockCache;
  #appendedEnd: number;
  #writtenEnd: number;
  #flushedEnd: number;
  /** The value that `flushedEnd` gets when the running sync ends. */
  #syncingEnd = 0;
  /** Start offsets of the files that the running sync covers. */
  #syncing: number[] = [];
  #isStopped = false;
  /** Between the end of the log and this offset, files may contain old data. */
  #staleEnd: number;
  readonly #nextFile: Preallocation;
  /** Once the log is written up to this offset, check whether to create the next file. */
  #nextFileFrom = 0;
  /** Start offsets of the files written since their last sync, ascending. */
  readonly #unsynced = new Set<number>();

  /** `end` is where recovery found the end of the log. */
  constructor(
    { segments, files, filesEnd, background, onUnreadable }: LogFiles,
    end: number,
    { readLimits, tailBytes }: { readLimits: MemoryLimit; tailBytes: number },
  ) {
    this.segments = segments;
    this.#onUnreadable = onUnreadable;
    this.#files = files;
    this.#filesEnd = filesEnd;
    this.#blocks = new BlockCache(segments, (offset) => this.prefetcher.offer(offset));
    const limit = (): number => Math.min(this.tailStart, this.#writtenEnd);
    this.prefetcher = new LogPrefetcher({ segments, disk: files.disk, limit, readLimits });
    this.#nextFile = new Preallocation(segments, files.disk, background);
    this.#tail = new LogTail(tailBytes, end, segments.fileBytes);
    this.#tail.unwrittenFrom = end;
    this.#appendedEnd = end;
    this.#writtenEnd = end;
    this.#flushedEnd = end;
    // Treat the rest of the files as old data, because the log may have been cut before the last stop.
    this.#staleEnd = Math.max(end, segments.end);
    // Sync an unused last file, because the process may have stopped while creating it.
    const last = segments.starts.at(-1);
    if (last !== undefined && last >= end) this.#nextFile.sync(last);
  }

  get minOffset(): LogOffset {
    return logOffset(this.segments.start);
  }

  get appendedEnd(): LogOffset {
    return logOffset(this.#appendedEnd);
  }

  get writtenEnd(): LogOffset {
    return logOffset(this.#writtenEnd);
  }

  get flushedEnd(): LogOffset {
    return logOffset(this.#flushedEnd);
  }

  /** From this offset on, the whole log is also in memory. */
  get tailStart(): number {
    return this.#tail.start;
  }

  /** Whether `offset` is in memory. The content of a blank record never is: it can be very large. */
  isInTail(offset: number): boolean {
    return this.#tail.find(offset) !== undefined;
  }

  get stagedBytes(): number {
    return this.#appendedEnd - this.#writtenEnd;
  }

  /** Returns a chunk with room for `bytes`. The next record must be encoded at the chunk's `used`. */
  chunkFor(bytes: number): Chunk {
    return this.#tail.chunkFor(bytes);
  }

  fits(bytes: number): boolean {
    const { fileBytes } = this.segments;
    // Avoid `%`, which is slow for numbers beyond 32 bits.
    const fileEnd = (Math.floor(this.#appendedEnd / fileBytes) + 1) * fileBytes;
    return this.#appendedEnd + bytes + MARK_BYTES <= fileEnd;
  }

  mayHold(bytes: number): boolean {
    return bytes + MARK_BYTES <= this.segments.fileBytes;
  }

  /** Appends the record of size `bytes` that was just encoded at the end of `chunk`. */
  take(chunk: Chunk, bytes: number): void {
    chunk.used += bytes;
    this.#appendedEnd += bytes;
  }

  /** Ends the file with a blank record or a filler, so that the next record goes to the next file. */
  roll(isFiller = false): void {
    const chunk = this.#tail.current;
    const { fileBytes } = this.segments;
    const left = fileBytes - (this.#appendedEnd % fileBytes);
    writeBlank(chunk.view, chunk.used, left, isFiller);
    chunk.used += MARK_BYTES;
    this.#appendedEnd += left;
    this.#tail.startAt(this.#appendedEnd);
  }

  /** Writes the newly appended records. After a `DiskError`, none of them counts as written. */
  write(): void {
    const { fileBytes } = this.segments;
    assert(this.#tail.current.end === this.#appendedEnd, 'a tail that ends with the log');
    for (const chunk of this.#tail.chunksFrom(this.#writtenEnd)) {
      const from = Math.max(0, this.#writtenEnd - chunk.start);
      const position = chunk.start + from;
      const inFile = position % fileBytes;
      if (inFile === 0) this.#beginFile(chunk);
      if (!this.segments.has(position)) this.#addFile(position);
      else if (position >= this.#nextFile.start) this.#nextFile.finishNow();
      const { used } = chunk;
      const isStale = chunk.end < this.#staleEnd && this.#fitsMark(chunk.end);
      if (isStale) chunk.buffer.fill(0, used, used + MARK_BYTES);
      const bytes = chunk.buffer.subarray(from, isStale ? used + MARK_BYTES : used);
      assert(inFile + bytes.length <= fileBytes, 'a write that stays in its file');
      this.segments.fileAt(position).write(bytes, inFile);
      this.#unsynced.add(this.segments.startFor(position));
    }
    if (this.stagedBytes > 0) this.#filesEnd.note(this.#appendedEnd);
    this.#writtenEnd = this.#appendedEnd;
    this.#assertWatermarks();
    this.#tail.unwrittenFrom = this.#writtenEnd;
    if (this.#writtenEnd >= this.#nextFileFrom) this.#makeNextFile();
  }

  dropStaged(): void {
    this.#staleEnd = Math.max(this.#staleEnd, this.#appendedEnd);
    this.#cut(this.#writtenEnd);
  }

  /** Clears the files from the end of the log to `until`. Returns false if the disk refuses that. */
  clearUpTo(until: number): boolean {
    const end = this.#writtenEnd;
    if (!this.segments.has(end)) return true;
    try {
      const changed = clearLeftovers(this.segments, end, until);
      markEnd(this.segments, end);
      for (const start of [this.segments.startFor(end), ...changed]) this.#unsynced.add(start);
      if (changed.size > 0) this.syncNow();
    } catch (error) {
      requireDiskError(error);
      return false;
    }
    return true;
  }

  /** Removes the records appended in this turn from `offset` on. */
  rollBack(offset: number): void {
    assert(offset >= this.#writtenEnd, `${offset} to be behind what was written`);
    this.#cut(offset);
  }

  /** Durably cuts the log at `offset`, the start of a record, in memory and in the files. */
  truncate(offset: number): void {
    assert(this.stagedBytes === 0, 'nothing staged when the log is cut');
    assert(offset <= this.#writtenEnd, `${offset} to be within the log`);
    this.#finishCreation();
    this.#filesEnd.note(offset);
    this.dropCaches();
    this.#cut(offset);
    this.#writtenEnd = offset;
    this.#tail.unwrittenFrom = offset;
    this.#flushedEnd = Math.min(this.#flushedEnd, offset);
    this.#syncingEnd = Math.min(this.#syncingEnd, offset);
    this.#assertWatermarks();
    this.repairEnd(offset);
    if (!this.segments.has(offset)) return;
    // Zero the rest of the file. Otherwise, after a power failure, old data could make a torn record
    // look complete. Zeroing truncates the file for a moment. If a crash leaves it short, startup
    // repairs it. One byte is kept, because startup would remove an empty file.
    syncOrEnd(() => {
      this.segments.clearFrom(offset + 1);
      this.segments.fileAt(offset).syncNow();
    });
  }

  /** Overwrites damaged bytes with the correct bytes. Throws `DiskError`. */
  rewrite(bytes: Buffer, offset: number): void {
    assert(offset <= this.#writtenEnd, `${offset} to be within the log`);
    this.segments.write(bytes, offset);
    this.#unsynced.add(this.segments.startFor(offset));
    this.#tail.replace(bytes.subarray(0, this.#writtenEnd - offset), offset);
    this.dropCaches();
  }

  /**
   * Called after a crash or a cut. Removes the files after the end, writes the end mark, and syncs
   * all files from `unsyncedFrom` on. The rest of the last file counts as old data.
   */
  repairEnd(unsyncedFrom: number): void {
    const end = this.#writtenEnd;
    // Keep a file that begins exactly at the log's end. A power failure could undo its removal.
    this.segments.removeFrom(Math.max(end, this.segments.start) + 1);
    this.#nextFile.forget();
    this.#nextFileFrom = 0;
    this.#staleEnd = Math.max(this.#staleEnd, this.segments.end);
    for (const start of this.#unsynced) if (start > end) this.#unsynced.delete(start);
    for (const start of this.segments.starts) {
      if (start + this.segments.fileBytes > unsyncedFrom) this.#unsynced.add(start);
    }
    markEnd(this.segments, end);
    this.segments.noteUnsynced();
    this.syncNow();
    syncOrEnd(() => this.segments.syncFolders());
  }

  /** Removes all files, and lets the log begin at `offset`. */
  beginAt(offset: number): void {
    this.dropCaches();
    this.#finishCreation();
    this.#filesEnd.note(0);
    this.segments.removeFrom(0);
    this.#unsynced.clear();
    this.#syncingEnd = 0;
    this.#nextFile.forget();
    this.#nextFileFrom = 0;
    this.#cut(offset);
    this.#writtenEnd = offset;
    this.#flushedEnd = offset;
    this.#tail.unwrittenFrom = offset;
  }

  get hasUnsynced(): boolean {
    return this.#unsynced.size > 0;
  }

  /** Syncs everything written so far, in the background. Do not call it again before `done`. */
  sync(done: () => void): void {
    this.#syncingEnd = this.#writtenEnd;
    this.#syncing = this.#takeUnsynced();
    this.#syncNext(0, done);
  }

  /** Stops background work. The result of a running sync is ignored. */
  stop(): void {
    this.#isStopped = true;
    this.prefetcher.clear();
    this.#nextFile.stopCreation();
    this.#nextFile.forget();
  }

  syncNow(): void {
    const starts = new Set([...this.#syncing, ...this.#takeUnsynced()]);
    syncOrEnd(() => {
      for (const start of starts) {
        if (this.segments.has(start)) this.segments.fileAt(start).syncNow();
      }
    });
    this.#flushedEnd = this.#writtenEnd;
  }

  /** Copies bytes of the log from `offset` on into `into`; returns how many were copied. */
  copy(into: Buffer, offset: number): number {
    const wanted = Math.min(into.length, this.#writtenEnd - offset);
    let copied = 0;
    while (copied < wanted) {
      const at = offset + copied;
      const chunk = this.#tail.find(at);
      const limit = Math.min(wanted - copied, (chunk?.end ?? this.#tail.nextStart(at)) - at);
      if (chunk === undefined) {
        const count = this.#read(into.subarray(copied, copied + limit), at);
        copied += count;
        if (count < limit) break;
      } else {
        const from = at - chunk.start;
        copied += chunk.buffer.copy(into, copied, from, from + limit);
      }
    }
    return copied;
  }

  /**
   * Copies written bytes into the buffer `into`, at position `to`. Optimized for consumers, which read
   * many short, nearby ranges. Returns true if some bytes came from files, which may be damaged. Throws
   * `DiskError`.
   */
  copyRun(offset: number, bytes: number, into: Buffer, to: number): boolean {
    const end = offset + bytes;
    let isFromFiles = false;
    for (let at = offset; at < end;) {
      const start = to + at - offset;
      const chunk = this.#tail.find(at);
      if (chunk !== undefined) {
        const limit = Math.min(end, chunk.end);
        chunk.buffer.copy(into, start, at - chunk.start, limit - chunk.start);
        at = limit;
        continue;
      }
      isFromFiles = true;
      const block = this.#findLoaded(at);
      let limit = Math.min(end, this.#tail.nextStart(at));
      if (block === undefined) {
        const count = this.#read(into.subarray(start, start + limit - at), at);
        assert(count === limit - at, `the log to have ${limit - at} bytes at ${at}`);
      } else {
        limit = Math.min(limit, block.end);
        block.buffer.copy(into, start, at - block.start, limit - block.start);
      }
      at = limit;
    }
    return isFromFiles;
  }

  /** The buffer that holds all these written bytes, if any. Valid until the next read or append. */
  findInMemory(offset: number, bytes: number): LogMemory | undefined {
    const memory = this.#tail.find(offset) ?? this.#findLoaded(offset);
    return memory !== undefined && offset + bytes <= memory.end ? memory : undefined;
  }

  /** The pages that the next write changes only in part. Load them before the write. */
  listRanges(): FileRange[] {
    return [this.segments.rangeAt(this.#writtenEnd, 1), this.#filesEnd.range];
  }

  dropCaches(): void {
    this.#blocks.clear();
    this.prefetcher.clear();
  }

  /** Frees memory that readers have not used since the last call. */
  trim(): void {
    this.#blocks.trim();
    this.prefetcher.trim();
  }

  /** Adds a range of the log to `lent`. Bytes in the tail are not copied; the rest takes one read. */
  lend(offset: number, bytes: number, lent: ZeroCopyBytes): void {
    const end = Math.min(offset + bytes, this.#writtenEnd);
    let at = offset;
    while (at < end) {
      const chunk = this.#tail.find(at);
      const limit = Math.min(end, chunk?.end ?? this.#tail.nextStart(at));
      if (chunk === undefined) {
        const buffer = lent.addRoom(limit - at, this.buffers);
        const count = this.#read(buffer, at);
        assert(count === limit - at, `the log to have ${limit - at} bytes at ${at}`);
      } else {
        lent.addChunk(chunk, at - chunk.start, limit - chunk.start);
      }
      at = limit;
    }
  }

  #read(into: Buffer, offset: number): number {
    try {
      return this.segments.read(into, offset);
    } catch (error) {
      this.#onUnreadable(offset, into.length);
      throw error;
    }
  }

  #findLoaded(offset: number): LogMemory | undefined {
    return this.prefetcher.at(offset) ?? this.#blocks.at(offset, this.#writtenEnd);
  }

  /** Whether an end mark at `end` lies in the same file as the bytes before it. */
  #fitsMark(end: number): boolean {
    const { fileBytes } = this.segments;
    return end % fileBytes !== 0 && (end % fileBytes) + MARK_BYTES <= fileBytes;
  }

  #assertWatermarks(): void {
    assert(this.#flushedEnd <= this.#writtenEnd, 'nothing flushed that is not written');
    assert(this.#writtenEnd <= this.#appendedEnd, 'nothing written that is not appended');
  }

  #cut(offset: number): void {
    this.#tail.cutTo(offset);
    this.#appendedEnd = offset;
  }

  #takeUnsynced(): number[] {
    const starts = [...this.#unsynced].sort((a, b) => a - b);
    this.#unsynced.clear();
    return starts;
  }

  /** Syncs the files one after another and keeps each open during its sync. */
  #syncNext(index: number, done: () => void): void {
    const start = this.#syncing[index];
    if (start === undefined) {
      this.#syncing = [];
      this.#flushedEnd = Math.max(this.#flushedEnd, this.#syncingEnd);
      this.#assertWatermarks();
      done();
      return;
    }
    // Retention or a truncation may have removed the file.
    if (!this.segments.has(start)) {
      this.#syncNext(index + 1, done);
      return;
    }
    const path = this.segments.pathOf(start);
    // If the file cannot be opened, end the process, as after a failed sync. Reporting a failed write
    // instead would make the store refuse senders.
    const file = syncOrEnd(() => this.#files.pin(path));
    file.sync(
      orEnd(() => {
        if (this.#isStopped) return;
        this.#files.unpin(path);
        this.#syncNext(index + 1, done);
      }),
    );
  }

  #makeNextFile(): void {
    const { end, fileBytes } = this.segments;
    const aheadBytes = Math.min(NEXT_FILE_AHEAD_BYTES, fileBytes / 4);
    if (this.#writtenEnd >= end - aheadBytes) this.#nextFile.make();
    this.#nextFileFrom = this.segments.end - aheadBytes;
  }

  /** Stops creating the next file. Adds that file to `segments`, so that removals include it. */
  #finishCreation(): void {
    if (this.#nextFile.stopCreation()) this.segments.add(this.segments.end);
  }

  #beginFile({ start, used, view }: Chunk): void {
    if (used === 0 || this.segments.expect(start, headerBytesAt(view, 0) > 0)) return;
    this.#nextFile.forget();
    this.#nextFileFrom = 0;
  }

  /** Makes a new file's name and size durable before anything is written to it. */
  #addFile(position: number): void {
    this.#nextFile.stopCreation();
    this.segments.add(position);
    syncOrEnd(() => {
      this.segments.fileAt(position).syncNow();
      this.segments.syncFolders();
    });
  }
}
