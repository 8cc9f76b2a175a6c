/**
 * Copies all intact records of a compacted queue into new files, without trusting the units. This is
 * needed if the files are damaged, or if RocketMQ was killed.
 *
 * RocketMQ compacts into the subfolder `compacting`, renames the old files to `….delete`, moves the new
 * files up, and removes the old files. At each of these steps, the files together contain all records.
 * So the salvage merges the records of all files by queue offset.
 */
import { MAGIC_BLANK, MAGIC_V1, MAGIC_V2, RECORD_BYTES_MIN, viewOf } from '../../protocol/mod.ts';
import type { OpenFiles } from '../files/open-files.ts';
import { PAGE_BYTES } from '../files/segments.ts';
import { UNIT_BYTES, UnitView } from '../queues/batch-unit.ts';
import { FILE_NAME, type PairFolders, type PairsParts, RUN, tryRead } from './file-pairs.ts';
import { KeptRecord } from './kept-record.ts';
import { offsetOf } from './rewrite.ts';
import type { Work } from './work.ts';

const RECORD_BYTES_MAX = 128 * 1024 * 1024;
const NO_BYTES = Buffer.alloc(0);
const ZEROS = Buffer.alloc(RUN.bytes);

/** Returns the first queue offset at which records may be lost; infinite if there is none. */
export function* salvage(
  parts: PairsParts,
  folders: PairFolders,
  write: (records: readonly Buffer[]) => Work,
): Work<number> {
  const scans = listFiles(parts.files, folders.records).map((path) => new FileScan(parts, path));
  for (const scan of scans) yield* scan.begin();
  const waiting = scans.filter(({ head }) => head !== undefined).sort(byOffset);
  const isUnreadable = ({ hasSkipped, head }: FileScan): boolean => hasSkipped && !head;
  let lostFrom = scans.slice(0, -1).some(isUnreadable) ? 0 : findEmptied(parts, folders, waiting);
  const lacksEnd = scans.slice(-1).some(isUnreadable);
  let open: FileScan[] = [];
  let run: Buffer[] = [];
  let end = 0;
  let runBytes = 0;
  while (open.length + waiting.length > 0) {
    const isDue = firstOffsetOf(waiting) <= firstOffsetOf(open);
    if (isDue) open.unshift(waiting.shift() as FileScan);
    const scan = open[0] as FileScan;
    if (scan.hasSkipped) lostFrom = Math.min(lostFrom, end);
    if (scan.offset >= end) {
      end = scan.offset + 1;
      run.push(scan.head as Buffer);
      runBytes += (scan.head as Buffer).length;
    }
    yield* scan.advance();
    if (scan.hasSkipped) lostFrom = Math.min(lostFrom, end);
    open = open.filter(({ head }) => head !== undefined).sort(byOffset);
    if (runBytes < RUN.bytes) continue;
    yield* write(run);
    run = [];
    runBytes = 0;
  }
  yield* write(run);
  return lacksEnd ? Math.min(lostFrom, end) : lostFrom;
}

/**
 * The first queue offset whose records file was removed or zeroed; infinite if there is none. Units are
 * written after their records. So if a units file has no records file, records were lost. This check is
 * skipped while RocketMQ is replacing the files.
 */
function findEmptied(parts: PairsParts, folders: PairFolders, found: readonly FileScan[]): number {
  const namesIn = (folder: string) => parts.files.disk.list(folder).map(({ name }) => name);
  const names = namesIn(folders.units);
  const isReplacing = names.concat(namesIn(folders.records)).some((name) => !FILE_NAME.test(name));
  if (isReplacing) return Infinity;
  const starts = new Set(found.map(({ start }) => start));
  const bytes = Buffer.alloc(UNIT_BYTES);
  const unit = Object.assign(new UnitView(), { view: viewOf(bytes) });
  for (const name of names.filter((one) => !starts.has(Number(one)))) {
    if (tryRead(parts, `${folders.units}/${name}`, bytes, 0) && unit.isWritten) return unit.first;
  }
  return Infinity;
}

function firstOffsetOf([scan]: readonly FileScan[]): number {
  return scan?.offset ?? Infinity;
}

function byOffset(one: FileScan, other: FileScan): number {
  return one.offset - other.offset;
}

function listFiles({ disk }: OpenFiles, folder: string): string[] {
  const pathsIn = (parent: string): string[] =>
    disk
      .list(parent)
      .filter(({ name }) => /^\d{20}(?:\.delete)?$/.test(name))
      .map(({ name }) => `${parent}/${name}`);
  const paths = pathsIn(folder);
  const wasReplacing = paths.some((path) => path.endsWith('.delete'));
  return wasReplacing ? [...paths, ...pathsIn(`${folder}/compacting`)] : paths;
}

/** Finds the records of a file one by one. After invalid bytes, it searches for the next record. */
class FileScan {
  head: Buffer | undefined;
  /** Whether the last step skipped bytes that may have been records. */
  hasSkipped = false;
  readonly start: number;
  readonly #parts: PairsParts;
  readonly #path: string;
  readonly #bytes: number;
  readonly #record = new KeptRecord();
  #position = 0;
  /** The bytes that were read ahead, from `#position` on. */
  #ahead: Buffer = NO_BYTES;

  constructor(parts: PairsParts, path: string) {
    this.#parts = parts;
    this.#path = path;
    this.start = Number.parseInt(path.slice(path.lastIndexOf('/') + 1), 10);
    this.#bytes = parts.files.open(path).size();
  }

  get offset(): number {
    return offsetOf(this.head as Buffer);
  }

  /** Finds the first record. Frees the read-ahead buffer, because there may be many files. */
  *begin(): Work {
    yield* this.advance();
    this.head &&= Buffer.from(this.head);
    this.#ahead = NO_BYTES;
  }

  *advance(): Work {
    const expected = this.#position;
    this.head = undefined;
    this.hasSkipped = false;
    while (this.#position + RECORD_BYTES_MIN <= this.#bytes) {
      if (this.#ahead.length < RECORD_BYTES_MIN) yield* this.#load(RUN.bytes);
      const size = this.#ahead.readInt32BE(0);
      const magic = this.#ahead.readInt32BE(4);
      const left = this.#bytes - this.#position;
      if (magic === MAGIC_BLANK && size === left) return;
      const isLikely = isMagic(magic) && size > 0 && size <= Math.min(left, RECORD_BYTES_MAX);
      if (isLikely && (yield* this.#take(size, expected))) return;
      this.#skipSome();
    }
  }

  *#take(size: number, expected: number): Work<boolean> {
    if (this.#ahead.length < size) yield* this.#load(size + RUN.bytes);
    if (!this.#record.readsAt(this.#ahead, this.start + this.#position)) return false;
    this.hasSkipped ||= this.#position > expected;
    this.head = this.#ahead.subarray(0, size);
    this.#skip(size);
    return true;
  }

  /** Skips to the next position at which a record may begin. */
  #skipSome(): void {
    const ahead = this.#ahead;
    const last = ahead.length - 8;
    const isZero = ahead.equals(ZEROS.subarray(0, ahead.length));
    let at = isZero ? last : 1;
    while (at < last && !isMagic(ahead.readInt32BE(at + 4))) at++;
    this.hasSkipped ||= !isZero;
    this.#skip(at);
  }

  #skip(bytes: number): void {
    this.#position += bytes;
    this.#ahead = this.#ahead.subarray(bytes);
  }

  *#load(wanted: number): Work {
    const path = this.#path;
    const position = this.#position;
    const bytes = Math.min(wanted, this.#bytes - position);
    yield { loads: [{ path, position, bytes }] };
    this.#ahead = Buffer.alloc(bytes);
    if (tryRead(this.#parts, path, this.#ahead, position)) return;
    for (let at = 0; at < bytes;) {
      const page = this.#ahead.subarray(at, at + PAGE_BYTES - ((position + at) % PAGE_BYTES));
      // Fill an unreadable page with 0xff, because zeros would look like unused space.
      if (!tryRead(this.#parts, path, page, position + at)) page.fill(0xff);
      at += page.length;
    }
  }
}

function isMagic(magic: number): boolean {
  return magic === MAGIC_V1 || magic === MAGIC_V2;
}
