/**
 * Loads the log in large parts on another thread, ahead of consumers that read it from old to new.
 * Copying from the page cache takes a third of the time of their pulls. Reading from disk takes far
 * more.
 *
 * The prefetcher follows the leading reader. When nobody uses its parts, it moves to another reader. As
 * in the block cache, a part holds only bytes that no write can change any more.
 *
 * A backlog that is larger than the memory is read with direct I/O. That is several times as fast, and
 * keeps the newest messages in the page cache. But the page cache is used while other consumers read
 * elsewhere in the backlog, so that the disk does not deliver everything twice.
 */
import { viewOf } from '../../protocol/mod.ts';
import { type Disk, DiskError, type ReadDone } from '../../runtime/mod.ts';
import type { Segments } from '../files/segments.ts';

export const PREFETCH_PART_BYTES = 2 * 1024 * 1024;
const PARTS_AHEAD = 3;
/** Number of parts kept before the leading reader's part, for readers that are a little behind. */
export const PARTS_BEHIND = 2;
const PARTS = PARTS_BEHIND + 1 + PARTS_AHEAD;
/** The page cache is assumed to keep this many of the most recently loaded bytes. */
const CACHED_BYTES = 64 * 1024 * 1024;
/** The prefetcher moves to another reader after this many calls of `offer` with no read in between. */
const OFFERS_TO_MOVE = 8;
/** Ratio of the machine's memory to `memoryBytes`, with default settings. */
const ALL_MEMORY_FACTOR = 2.5;
/** After a cold read elsewhere in the log, this many parts are loaded through the page cache. */
const SHARED_PARTS = 128;

export interface MemoryLimit {
  /** Messages in this many bytes at the end of the log count as being in memory. */
  readonly memoryBytes: number;
}

export interface PrefetcherParts {
  readonly segments: Segments;
  readonly disk: Pick<Disk, 'allocate'>;
  /** The end of the log range that may be loaded. */
  readonly limit: () => number;
  readonly readLimits: MemoryLimit;
}

class Part {
  readonly buffer: Buffer;
  readonly view: DataView;
  start = 0;
  /** Equal to `start` unless the part is loaded. */
  end = 0;
  isDirect = false;

  constructor(buffer: Buffer) {
    this.buffer = buffer;
    this.view = viewOf(buffer);
  }
}

export class LogPrefetcher {
  readonly #source: PrefetcherParts;
  /** The parts, indexed by their number modulo `PARTS`. */
  #parts: (Part | undefined)[] = [];
  #recent: Part | undefined;
  /** Number of the leading reader's part, and of the next part to load; -1 while idle. */
  #head = -1;
  #next = -1;
  /** The contiguous range that was loaded last. */
  #passedStart = 0;
  #passedEnd = 0;
  /** The first part that may be loaded with direct I/O; infinite for a small backlog. */
  #directFrom = Number.POSITIVE_INFINITY;
  #offers = 0;
  #wasRead = false;
  /** The part being loaded, or -1. Only one load runs at a time, because syncs need threads too. */
  #loading = -1;
  readonly #loadObservers: (() => void)[] = [];

  constructor(source: PrefetcherParts) {
    this.#source = source;
  }

  get head(): number {
    return this.#head;
  }

  /** Calls `observer` whenever a load has ended, also after an error. */
  observeLoads(observer: () => void): void {
    this.#loadObservers.push(observer);
  }

  /** Whether the part is loading, or is about to be loaded. If so, the end of a load will follow. */
  isPending(part: number): boolean {
    return this.#loading >= 0 && part >= this.#loading && part <= this.#head + PARTS_AHEAD;
  }

  /** The loaded part with the byte at `offset`; valid until the next call of this class. */
  at(offset: number): Readonly<Part> | undefined {
    const part = holds(this.#recent, offset) ? this.#recent : this.#find(offset);
    if (part === undefined) return undefined;
    this.#recent = part;
    this.#offers = 0;
    this.#wasRead = true;
    return part;
  }

  /** Whether [start, end) was loaded so recently that a part or the page cache still has it. */
  hasPassed(start: number, end: number): boolean {
    const passedEnd = this.#passedEnd;
    return end <= passedEnd && start >= Math.max(this.#passedStart, passedEnd - CACHED_BYTES);
  }

  /** Call this for each read of a consumer that is far behind. */
  noteColdRead(offset: number): void {
    const distance = partOf(offset) - this.#head;
    if (distance >= -PARTS_BEHIND && distance <= PARTS_AHEAD) return;
    this.#directFrom = Math.max(this.#directFrom, this.#head + SHARED_PARTS);
  }

  /** Called when a sequential reader has reached `offset`. */
  offer(offset: number): void {
    const number = partOf(offset);
    if (number === this.#head || ++this.#offers < OFFERS_TO_MOVE) return;
    this.#offers = 0;
    this.#next = 0;
    const { limit, readLimits } = this.#source;
    const isLarge = limit() - offset > ALL_MEMORY_FACTOR * readLimits.memoryBytes;
    this.#directFrom = isLarge ? number : Number.POSITIVE_INFINITY;
    this.#moveTo(number);
  }

  /** Stops prefetching and frees the memory. The result of a running read is ignored. */
  clear(): void {
    this.#parts = [];
    this.#recent = undefined;
    this.#head = this.#next = -1;
    this.#passedStart = this.#passedEnd = 0;
  }

  trim(): void {
    if (!this.#wasRead) this.clear();
    this.#wasRead = false;
  }

  #find(offset: number): Part | undefined {
    if (this.#head < 0) return undefined;
    const number = partOf(offset);
    if (number === this.#head + 1) this.#moveTo(number);
    const part = this.#parts[number % PARTS];
    return holds(part, offset) ? part : undefined;
  }

  #moveTo(head: number): void {
    this.#head = head;
    this.#next = Math.max(this.#next, head + 1);
    this.#loadNext();
  }

  #noteLoaded(part: Part): void {
    part.end = part.start + PREFETCH_PART_BYTES;
    if (part.start !== this.#passedEnd) this.#passedStart = part.start;
    this.#passedEnd = part.end;
  }

  #loadNext(): void {
    const { disk, limit, readLimits, segments } = this.#source;
    const start = this.#next * PREFETCH_PART_BYTES;
    if (this.#loading >= 0 || this.#next > this.#head + PARTS_AHEAD) return;
    if (!segments.has(start) || start + PREFETCH_PART_BYTES > limit()) return;
    const number = this.#next++;
    if ((start % segments.fileBytes) + PREFETCH_PART_BYTES > segments.fileBytes) return;
    const part = (this.#parts[number % PARTS] ??= new Part(disk.allocate(PREFETCH_PART_BYTES)));
    if (part.isDirect && this.hasPassed(part.start, part.end)) this.#passedStart = part.end;
    part.start = part.end = start;
    part.isDirect = number >= this.#directFrom && limit() - start > readLimits.memoryBytes;
    if (this.#load(part)) this.#loading = number;
  }

  /** Returns false if the load cannot begin. After an error, readers read the files themselves. */
  #load(part: Part): boolean {
    const { segments } = this.#source;
    const parts = this.#parts;
    const done: ReadDone = (_error, bytes) => {
      this.#loading = -1;
      if (bytes === PREFETCH_PART_BYTES && parts === this.#parts) this.#noteLoaded(part);
      this.#loadNext();
      for (const notify of this.#loadObservers) notify();
    };
    try {
      const file = segments.fileAt(part.start);
      const position = part.start % segments.fileBytes;
      if (part.isDirect) file.readDirect(part.buffer, position, done);
      else file.readLater(part.buffer, position, done);
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return false;
    }
  }
}

export function partOf(offset: number): number {
  return Math.floor(offset / PREFETCH_PART_BYTES);
}

function holds(part: Part | undefined, offset: number): boolean {
  return part !== undefined && offset >= part.start && offset < part.end;
}
