/**
 * Loads the log in large parts on another thread, ahead of consumers that read it from old to new.
 * The copy from the page cache is a third of the work of such a pull, and a read from disk far more.
 *
 * There is one stream, which follows the leading reader. It moves to other readers when
 * nobody uses it. Like a block, a part holds only bytes that no write can change any more.
 */
import { viewOf } from '../protocol/mod.ts';
import { DiskError } from '../runtime/mod.ts';
import type { Segments } from './segments.ts';

export const STREAM_PART_BYTES = 2 * 1024 * 1024;
const PARTS = 6;
/** The other parts are for readers that are a little behind. */
const PARTS_AHEAD = 3;
/** The page cache is assumed to keep this much of what was loaded last. */
const CACHED_BYTES = 64 * 1024 * 1024;
/** The stream moves after this many offers without a read in between. */
const OFFERS_TO_MOVE = 8;

class Part {
  readonly buffer: Buffer = Buffer.allocUnsafeSlow(STREAM_PART_BYTES);
  readonly view: DataView = viewOf(this.buffer);
  start = 0;
  /** Equal to `start` unless the part is loaded. */
  end = 0;
}

export class LogStream {
  readonly #segments: Segments;
  /** The end of what may be loaded. */
  readonly #limit: () => number;
  /** By number modulo `PARTS`. */
  #parts: (Part | undefined)[] = [];
  #recent: Part | undefined;
  /** Number of the leading reader's part, and of the next part to load; -1 without a stream. */
  #head = -1;
  #next = -1;
  /** What was loaded last without a gap. */
  #passedStart = 0;
  #passedEnd = 0;
  #offers = 0;
  #wasRead = false;
  /** One read at a time, because syncs need threads too. */
  #isLoading = false;

  constructor(segments: Segments, limit: () => number) {
    this.#segments = segments;
    this.#limit = limit;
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

  /** Whether [start, end) was loaded so recently that at least the page cache still has it. */
  hasPassed(start: number, end: number): boolean {
    const passedEnd = this.#passedEnd;
    return end <= passedEnd && start >= Math.max(this.#passedStart, passedEnd - CACHED_BYTES);
  }

  /** Tells that somebody reads the log in order and has come to `offset`. */
  offer(offset: number): void {
    const number = partOf(offset);
    if (number === this.#head || ++this.#offers < OFFERS_TO_MOVE) return;
    this.#offers = 0;
    this.#next = 0;
    this.#moveTo(number);
  }

  /** Ends the stream and frees its memory. The result of a running read is ignored. */
  clear(): void {
    this.#parts = [];
    this.#recent = undefined;
    this.#head = this.#next = -1;
    this.#passedStart = this.#passedEnd = 0;
  }

  /** Frees the memory if it was not used since the last call. */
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
    part.end = part.start + STREAM_PART_BYTES;
    if (part.start !== this.#passedEnd) this.#passedStart = part.start;
    this.#passedEnd = part.end;
  }

  #loadNext(): void {
    const segments = this.#segments;
    const start = this.#next * STREAM_PART_BYTES;
    if (this.#isLoading || this.#next > this.#head + PARTS_AHEAD) return;
    if (!segments.has(start) || start + STREAM_PART_BYTES > this.#limit()) return;
    const number = this.#next++;
    if ((start % segments.fileBytes) + STREAM_PART_BYTES > segments.fileBytes) return;
    const parts = this.#parts;
    const part = (parts[number % PARTS] ??= new Part());
    part.start = part.end = start;
    // After an error the part stays empty, and readers read by themselves.
    try {
      segments.fileAt(start).readLater(part.buffer, start % segments.fileBytes, (_error, bytes) => {
        this.#isLoading = false;
        if (bytes === STREAM_PART_BYTES && parts === this.#parts) this.#noteLoaded(part);
        this.#loadNext();
      });
      this.#isLoading = true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

function partOf(offset: number): number {
  return Math.floor(offset / STREAM_PART_BYTES);
}

function holds(part: Part | undefined, offset: number): boolean {
  return part !== undefined && offset >= part.start && offset < part.end;
}
