/**
 * Preloads the log into the page cache for consumers that are far behind. This runs in the background,
 * while other consumers are served. The consumer's own read then takes microseconds.
 *
 * The class remembers the parts that it read last, up to `KNOWN_MAX`. When a consumer goes from one
 * part to the next, the following parts are read ahead. At most `RUNNING_MAX` reads run at a time, to
 * leave threads for syncs.
 */
import { BoundedMap } from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import type { OpenFiles } from '../files/open-files.ts';
import type { Segments } from '../files/segments.ts';
import type { QueueRead } from './queue-reader.ts';

export const PART_BYTES = 256 * 1024;
const PARTS_AHEAD = 8;
const RUNNING_MAX = 2;
const KNOWN_MAX = 256;

interface Reader {
  missing: number;
  /** Whether the consumer was told to wait, so that `done` must be called. */
  isWaiting: boolean;
  readonly done: () => void;
}

interface Part {
  readonly number: number;
  isRead: boolean;
  readonly readers: Reader[];
}

export class ReadAhead {
  readonly #segments: Segments;
  readonly #files: OpenFiles;
  readonly #cold: Pick<ColdFiles, 'loads'>;
  /** Whether to read more than consumers ask for. */
  readonly #isAhead: () => boolean;
  /** The known parts by number, least recently requested first. */
  readonly #parts = new BoundedMap<number, Part>(KNOWN_MAX);
  readonly #next: Part[] = [];
  /** All reads share this buffer, because their result is not used. */
  #into = Buffer.alloc(0);
  #running = 0;
  #isStopped = false;

  constructor(
    segments: Segments,
    files: OpenFiles,
    isAhead: () => boolean,
    cold: Pick<ColdFiles, 'loads'>,
  ) {
    this.#cold = cold;
    this.#segments = segments;
    this.#files = files;
    this.#isAhead = isAhead;
  }

  /** Returns false if all parts of `read` were read recently. Otherwise reads them and calls `done`. */
  begin({ spans, starts, lengths }: QueueRead, done: () => void): boolean {
    const reader: Reader = { missing: 0, isWaiting: false, done };
    let last = -1;
    for (let span = 0; span < spans; span++) {
      const start = starts[span] as number;
      const end = partOf(start + (lengths[span] as number) - 1);
      for (let number = Math.max(last + 1, partOf(start)); number <= end; number++) {
        this.#want(number, reader);
        last = number;
      }
    }
    this.#readOn();
    reader.isWaiting = reader.missing > 0;
    return reader.isWaiting;
  }

  /** After this call, no `done` callback is called. */
  stop(): void {
    this.#isStopped = true;
  }

  #want(number: number, reader: Reader): void {
    const part = this.#use(number);
    if (!part.isRead) {
      part.readers.push(reader);
      reader.missing++;
    }
    if (!this.#parts.has(number - 1) || !this.#isAhead()) return;
    for (let ahead = number + 1; ahead <= number + PARTS_AHEAD; ahead++) this.#use(ahead);
  }

  #use(number: number): Part {
    let part = this.#parts.get(number);
    if (part === undefined) {
      part = { number, isRead: false, readers: [] };
      this.#next.push(part);
    }
    this.#parts.renew(number, part);
    return part;
  }

  /** Starts reads; parts that consumers wait for come first. */
  #readOn(): void {
    while (this.#running < RUNNING_MAX && this.#next.length > 0) {
      const wanted = this.#next.findIndex(({ readers }) => readers.length > 0);
      const [part] = this.#next.splice(Math.max(0, wanted), 1);
      if (part !== undefined && !this.#read(part)) this.#end(part);
    }
  }

  /** Returns false if the read has not begun. The consumer's own read reports any error. */
  #read(part: Part): boolean {
    const position = part.number * PART_BYTES;
    if (!this.#segments.has(position)) return false;
    const range = this.#segments.rangeAt(position, PART_BYTES);
    const ended = (): void => {
      if (this.#isStopped) return;
      this.#running--;
      this.#end(part);
      this.#readOn();
    };
    // Load a closed file through `ColdFiles`, because opening it may wait for the disk too.
    const isOpen = this.#files.isOpen(range.path);
    if (!isOpen && !this.#cold.loads([range], ended)) return false;
    if (isOpen) {
      if (this.#into.length === 0) this.#into = Buffer.allocUnsafeSlow(PART_BYTES);
      this.#files.open(range.path).readLater(this.#into, range.position, ended);
    }
    this.#running++;
    return true;
  }

  #end(part: Part): void {
    part.isRead = true;
    for (const reader of part.readers.splice(0)) {
      reader.missing--;
      if (reader.missing === 0 && reader.isWaiting) reader.done();
    }
  }
}

function partOf(offset: number): number {
  return Math.floor(offset / PART_BYTES);
}
