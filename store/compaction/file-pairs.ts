/**
 * The files of one compacted queue, in RocketMQ's format. They come in pairs with the same name: a file
 * of records, and a file with a unit (`queues/batch-unit.ts`) for each record. The name is the position
 * of the first record. Each record has its position in the field for its log offset.
 *
 * Invariants: queue offsets ascend, with holes; no pair is empty; a unit is written only after its
 * record is on disk (`pair-writer.ts`). A broken invariant is a `StoreError`, and `salvage.ts` then
 * rebuilds the files from the records. Units have no checksum, so a unit is compared with its record
 * before a decision depends on it.
 */
import {
  MAGIC_BLANK,
  RECORD,
  RECORD_BYTES_MIN,
  readLong,
  SYS_FLAG,
  viewOf,
} from '../../protocol/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { syncOrEnd } from '../files/fatal-sync.ts';
import type { FileRemover } from '../files/file-remover.ts';
import type { OpenFiles } from '../files/open-files.ts';
import { requireDiskError, StoreError } from '../files/store-error.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { UNIT_BYTES, UnitView } from '../queues/batch-unit.ts';
import { KeptRecord } from './kept-record.ts';

export const FILE_NAME = /^\d{20}$/;
/** Limits of one read. A single record may exceed the byte limit. */
export const RUN = { bytes: 256 * 1024, records: 256 };
const BLOCK_BYTES = 64 * 1024;
const SCANNED_UNITS = 4096;

export interface PairFolders {
  readonly records: string;
  readonly units: string;
}

export interface PairsParts {
  readonly files: OpenFiles;
  readonly cold: ColdFiles;
  readonly remover: FileRemover;
  readonly log: CommitLog;
}

export interface Pair {
  readonly start: number;
  readonly recordsBytes: number;
  readonly unitsBytes: number;
  count: number;
  usedBytes: number;
  /** The queue offset after the last record. */
  end: number;
}

export class FilePairs {
  readonly folders: PairFolders;
  readonly all: Pair[] = [];
  readonly #parts: PairsParts;
  readonly #record = new KeptRecord();

  constructor(parts: PairsParts, folders: PairFolders) {
    this.#parts = parts;
    this.folders = folders;
  }

  /** The queue offset after the last record. */
  get end(): number {
    return this.all.at(-1)?.end ?? 0;
  }

  pathOf(kind: keyof PairFolders, start: number): string {
    return `${this.folders[kind]}/${String(start).padStart(20, '0')}`;
  }

  /**
   * Loads the pairs. If `mayBeTorn`, a write was interrupted, and the last pair may end with an
   * incomplete part. That part is dropped if `isInLog` returns true for its first queue offset.
   */
  load(mayBeTorn: boolean, isInLog: (offset: number) => boolean): void {
    this.all.length = 0;
    const records = this.#listNames();
    for (const name of records) {
      const isLast = name === records.at(-1);
      const pair = this.#measure(Number(name), isLast && mayBeTorn);
      if (pair.end <= this.end && !(isLast && pair.count === 0)) throw this.#damaged(name);
      this.all.push(pair);
    }
    const last = this.all.at(-1);
    if (last === undefined || !(mayBeTorn || last.count === 0)) return;
    const next = this.#findHead(last, last.start + last.usedBytes);
    if (next !== undefined && !isInLog(next.offset)) throw this.#damaged(`offset ${next.offset}`);
    this.#trimLast(last.count);
  }

  #listNames(): string[] {
    const namesIn = (folder: string) => this.#parts.files.disk.list(folder).map(({ name }) => name);
    const names = namesIn(this.folders.records);
    const isPaired = names.join() === namesIn(this.folders.units).join();
    if (isPaired && names.every((name) => FILE_NAME.test(name))) return names;
    throw this.#damaged('files are missing or left over');
  }

  /** The first records from queue offset `from` on; empty at the end. */
  read(from: number, recordsMax: number = RUN.records): Buffer[] {
    const pair = this.all.find(({ end }) => end > from);
    if (pair === undefined) return [];
    const index = this.#indexIn(pair, from);
    const count = Math.min(recordsMax, RUN.records, pair.count - index);
    const unit = this.#unitsOf(pair, index, count);
    const start = unit.logOffset;
    const places: { at: number; size: number; offset: number }[] = [];
    let bytes = 0;
    for (; places.length < count; unit.position += UNIT_BYTES) {
      const { first: offset, size } = unit;
      const isInside = start >= pair.start && start + bytes + size <= pair.start + pair.usedBytes;
      if (!unit.isWritten || !isInside || offset < from) throw this.#damaged(`offset ${from}`);
      if (bytes > 0 && bytes + size > RUN.bytes) break;
      places.push({ at: bytes, size, offset });
      bytes += size;
    }
    const run = this.#read(this.pathOf('records', pair.start), start - pair.start, bytes);
    return places.map(({ at, size, offset }) => {
      const record = run.subarray(at, at + size);
      const { view } = this.#record;
      const isIntact = this.#record.readsAt(record, start + at) && view.size === size;
      if (!isIntact || view.queueOffset !== offset) throw this.#damaged(`offset ${offset}`);
      return record;
    });
  }

  /** Number and size of the records from queue offset `from` on. */
  measureFrom(from: number): { records: number; bytes: number } {
    const sum = { records: 0, bytes: 0 };
    for (const pair of this.all.filter(({ end }) => end > from)) {
      const index = sum.records === 0 && from > 0 ? this.#indexIn(pair, from) : 0;
      const before = index === 0 ? 0 : this.#unitsOf(pair, index, 1).logOffset - pair.start;
      sum.records += pair.count - index;
      sum.bytes += pair.usedBytes - before;
    }
    return sum;
  }

  /** Durably removes the records from queue offset `end` on. */
  cutTo(end: number): void {
    for (let last = this.all.at(-1); last !== undefined && last.end > end; last = this.all.at(-1)) {
      this.#trimLast(this.#indexIn(last, end));
    }
  }

  #measure(start: number, mayBeTorn: boolean): Pair {
    const sizeOf = (kind: keyof PairFolders): number =>
      this.#parts.files.open(this.pathOf(kind, start)).size();
    const sizes = { recordsBytes: sizeOf('records'), unitsBytes: sizeOf('units') };
    const pair = { start, ...sizes, count: 0, usedBytes: 0, end: 0 };
    const places = Math.floor(pair.unitsBytes / UNIT_BYTES);
    const count = mayBeTorn
      ? this.#countWhole(pair, places)
      : this.#search(pair, places, (unit) => unit.isWritten);
    this.#setCount(pair, count);
    // More records may follow the last unit's record only if a write was interrupted.
    const next = this.#read(this.pathOf('records', start), pair.usedBytes, 8);
    const hasMore = next.readInt32BE(4) !== 0 && next.readInt32BE(4) !== MAGIC_BLANK;
    const isShort = places === 0 || pair.usedBytes >= pair.recordsBytes;
    if (isShort || (hasMore && !mayBeTorn)) throw this.#damaged(`the end of file ${start}`);
    return pair;
  }

  /** Counts the units up to the first gap. A power cut can leave a gap in the middle of a write. */
  #countWhole(pair: Pair, places: number): number {
    let position = pair.start;
    for (let first = 0; first < places; first += SCANNED_UNITS) {
      const count = Math.min(SCANNED_UNITS, places - first);
      const unit = this.#unitsOf(pair, first, count);
      for (let index = 0; index < count; index++, unit.position += UNIT_BYTES) {
        if (!unit.isWritten || unit.logOffset !== position) return first + index;
        position += unit.size;
      }
    }
    return places;
  }

  #setCount(pair: Pair, count: number): void {
    const last = count === 0 ? undefined : this.#requireUnit(pair, count - 1);
    pair.count = count;
    pair.usedBytes = last === undefined ? 0 : last.logOffset + last.size - pair.start;
    pair.end = last?.end ?? 0;
  }

  /** Leaves `count` records in the last pair, and zeros after them. */
  #trimLast(count: number): void {
    const { files, remover } = this.#parts;
    const pair = this.all.at(-1) as Pair;
    this.#setCount(pair, count);
    const ends = [
      ['units', count * UNIT_BYTES, pair.unitsBytes],
      ['records', pair.usedBytes, pair.recordsBytes],
    ] as const;
    for (const [kind, usedBytes, bytes] of ends) {
      const path = this.pathOf(kind, pair.start);
      if (count === 0) {
        files.close(path);
        remover.discard(path);
      } else {
        const file = files.open(path);
        file.resize(usedBytes);
        file.resize(bytes);
        syncOrEnd(() => file.syncNow());
      }
      syncOrEnd(() => files.disk.syncFolder(this.folders[kind]));
    }
    if (count === 0) this.all.pop();
  }

  #indexIn(pair: Pair, offset: number): number {
    const index = this.#search(pair, pair.count, (unit) => {
      if (!unit.isWritten) throw this.#damaged(`a unit of file ${pair.start}`);
      return unit.first < offset;
    });
    // Verify the two units next to the result. If damage misled the search, it is in one of these
    // units.
    if (index > 0) this.#requireUnit(pair, index - 1);
    if (index < pair.count) this.#requireUnit(pair, index);
    return index;
  }

  #requireUnit(pair: Pair, index: number): UnitView {
    const unit = this.#unitsOf(pair, index, 1);
    const head = this.#findHead(pair, unit.logOffset);
    const isSame = head !== undefined && head.offset === unit.first && head.size === unit.size;
    if (isSame && (unit.messages === 1 || head.isBatch)) return unit;
    throw this.#damaged(`a unit of file ${pair.start}`);
  }

  /** The size and queue offset of the record at `position`; undefined if no record begins there. */
  #findHead({ recordsBytes, start }: Pair, position: number) {
    if (!(position >= start && position < start + recordsBytes)) return undefined;
    const bytes = this.#read(this.pathOf('records', start), position - start, RECORD_BYTES_MIN);
    const size = bytes.readInt32BE(0);
    if (size <= 0 || readLong(bytes, RECORD.logOffset) !== position) return undefined;
    const isBatch = (bytes.readInt32BE(RECORD.sysFlag) & SYS_FLAG.innerBatch) !== 0;
    return { size, isBatch, offset: readLong(bytes, RECORD.queueOffset) };
  }

  #search(pair: Pair, count: number, isBefore: (unit: UnitView) => boolean): number {
    let low = 0;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#unitsOf(pair, middle, 1))) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #unitsOf({ start }: Pair, index: number, count: number): UnitView {
    const unit = new UnitView();
    const path = this.pathOf('units', start);
    unit.view = viewOf(this.#read(path, index * UNIT_BYTES, count * UNIT_BYTES));
    return unit;
  }

  #read(path: string, position: number, bytes: number): Buffer {
    const { cold } = this.#parts;
    if (cold.isTrying) {
      const first = Math.floor(position / BLOCK_BYTES);
      const length = Math.ceil((position + bytes) / BLOCK_BYTES) - first;
      const blockAt = (index: number) => {
        return { path, position: (first + index) * BLOCK_BYTES, bytes: BLOCK_BYTES };
      };
      cold.require(Array.from({ length }, (_, index) => blockAt(index)));
    }
    const into = Buffer.allocUnsafe(bytes);
    if (tryRead(this.#parts, path, into, position)) return into;
    throw this.#damaged(`unreadable bytes of ${path}`);
  }

  #damaged(place: string): StoreError {
    return new StoreError('Unreadable', `Cannot read ${this.folders.records}: damage at ${place}`);
  }
}

/**
 * Fills `into` from the file, with zeros beyond the file's end. Returns false on a read error, which
 * counts as damage. A store without replicas throws instead, because the error may be temporary and no
 * other copy exists.
 */
export function tryRead(parts: PairsParts, path: string, into: Buffer, position: number): boolean {
  const file = parts.files.open(path);
  try {
    into.fill(0, file.read(into, position));
    return true;
  } catch (error) {
    if (!parts.log.segments.hasCopies) throw error;
    requireDiskError(error);
    return false;
  }
}
