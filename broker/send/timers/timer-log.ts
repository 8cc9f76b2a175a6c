/**
 * `timerlog/`: a unit of 52 bytes for each message in the timer topic, in the order of that topic.
 *
 *     i32 52 | i64 position of the unit before it in the same slot, or -1 | i32 flags
 *     i64 time when it was stored | i32 milliseconds from then to its slot
 *     i64 log offset | i32 size | i32 Java's hash of its topic
 *     i64 milliseconds from its time to the end of its slot
 *
 * The last number is always 0 in RocketMQ, which does not read it. Files have equal sizes; a unit
 * never spans two of them, and a blank unit fills the rest: `i32 size, i64 0, i32 0xCBD43194`.
 *
 * New units are in memory until `flush`. Only `flush` notices a full disk, and it can be called
 * again.
 */
import { readLong, writeLong } from '../../../protocol/mod.ts';
import type { Disk, Log, OpenFile } from '../../../runtime/mod.ts';
import { FileRemover } from '../../../store/mod.ts';
import { hasSum, TimerSums, UNIT_BYTES } from './timer-sums.ts';

const BLANK_BYTES = 16;
const BLANK_MAGIC = 0xcbd4_3194 | 0;
/** Maximum number of unwritten units in memory. */
const STAGED_MAX = 1024;
const READ_UNITS = 4096;
const WINDOW_UNITS = 64;
const NAME = /^\d{20}$/;

/** RocketMQ accepts the flag `repeats`, and ignores it. */
export const FLAG = { always: 1, rolls: 2, recalls: 4, repeats: 8 } as const;
const FLAGS = 15;

export interface Unit {
  readonly previous: number;
  readonly flags: number;
  readonly storedMs: number;
  readonly slotMs: number;
  readonly logOffset: number;
  readonly size: number;
  readonly topicHash: number;
  readonly beforeEndMs: number;
}

export type PlacedUnit = readonly [position: number, unit: Unit];

export class TimerLog {
  /** Whether a read has found an invalid or changed unit since the last `clear`. */
  isDamaged = false;
  readonly #sums: TimerSums;
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #remover: FileRemover;
  readonly #fileBytes: number;
  readonly #files = new Map<number, OpenFile>();
  /** Positions of the files, ascending. */
  #starts: number[] = [];
  readonly #staged = Buffer.alloc(STAGED_MAX * UNIT_BYTES);
  /** Caches the last unit read and the units before it, because slots are read from newest to oldest. */
  readonly #window = Buffer.alloc(WINDOW_UNITS * UNIT_BYTES);
  #windowSums: Buffer = Buffer.alloc(0);
  #windowStart = 0;
  #windowEnd = 0;
  /** Where the staged units begin; they all belong to one file. */
  #writtenEnd = 0;
  #end = 0;
  readonly #unsynced = new Set<number>();
  #isFolderSynced = true;

  constructor(runtime: { disk: Disk; log: Log }, store: string, fileBytes: number) {
    this.#disk = runtime.disk;
    this.#folder = `${store}/timerlog`;
    this.#remover = new FileRemover(runtime, `${store}/gantry-removed`, this.#folder);
    this.#sums = new TimerSums(runtime.disk, store, this.#remover);
    const names = this.#disk.list(this.#folder).filter(({ name }) => NAME.test(name));
    this.#starts = names.map(({ name }) => Number(name));
    this.#fileBytes = fileBytes;
    this.#end = this.#writtenEnd = this.start;
  }

  get start(): number {
    return this.#starts[0] ?? 0;
  }

  /** The position of the next unit, unless it needs a new file. */
  get end(): number {
    return this.#end;
  }

  get writtenEnd(): number {
    return this.#writtenEnd;
  }

  /** Whether there are files of the right size from the first unit up to `end`. */
  reaches(end: number): boolean {
    const bytes = this.#fileBytes;
    const isWhole = this.#starts.every(
      (start, index) => start === this.start + index * bytes && this.#file(start).size() === bytes,
    );
    return isWhole && end >= this.start && end <= this.start + this.#starts.length * bytes;
  }

  /** Adds a unit and returns its position. Throws `DiskError` if there is no space, and adds none. */
  append(unit: Unit): number {
    const hasFile = this.#end < (this.#starts.at(-1) ?? -this.#fileBytes) + this.#fileBytes;
    const needsFile = !hasFile || this.#isLastOfFile(this.#end);
    if (needsFile || this.#end - this.#writtenEnd === this.#staged.length) this.flush();
    if (needsFile) this.#addFile();
    const position = this.#end;
    encode(unit, this.#staged, position - this.#writtenEnd);
    this.#end += UNIT_BYTES;
    return position;
  }

  /** Returns undefined if there is no valid unit at `position`. */
  read(position: number): Unit | undefined {
    if (position < this.start || position + UNIT_BYTES > this.#end) return undefined;
    if (position >= this.#writtenEnd) return decode(this.#staged, position - this.#writtenEnd);
    const end = position + UNIT_BYTES;
    if (position < this.#windowStart || end > this.#windowEnd) {
      const fileStart = this.#startOf(position);
      const start = Math.max(fileStart, end - this.#window.length);
      const into = this.#window.subarray(0, end - start);
      // Empty the window first, so that it stays empty if the read fails.
      this.#windowStart = this.#windowEnd = start;
      this.#windowSums = this.#sums.read(fileStart, start - fileStart, into.length);
      this.#windowEnd += this.#file(fileStart).read(into, start - fileStart);
    }
    if (end > this.#windowEnd) return undefined;
    return this.#check(position, this.#window, position - this.#windowStart, this.#windowSums);
  }

  /** Reads written units from `first` up to `end`, several at a time. Stops at an invalid unit. */
  *parts(end: number, first: number = this.start): Generator<readonly PlacedUnit[]> {
    const bytes = Buffer.alloc(READ_UNITS * UNIT_BYTES);
    const limit = Math.min(end, this.start + this.#starts.length * this.#fileBytes);
    for (let position = first; position < limit;) {
      const inFile = position % this.#fileBytes;
      const read = this.#file(this.#startOf(position)).read(bytes, inFile);
      const sums = this.#sums.read(this.#startOf(position), inFile, read);
      const found: [number, Unit][] = [];
      let at = 0;
      let isInvalid = false;
      while (at + UNIT_BYTES <= read && position < limit && !this.#isLastOfFile(position)) {
        const unit = this.#check(position, bytes, at, sums);
        isInvalid = unit === undefined;
        if (unit === undefined) break;
        found.push([position, unit]);
        at += UNIT_BYTES;
        position += UNIT_BYTES;
      }
      yield found;
      if (isInvalid || at === 0) return;
      if (this.#isLastOfFile(position)) position = this.#startOf(position) + this.#fileBytes;
    }
  }

  before(position: number): number {
    if (position <= this.start) return -1;
    if (position % this.#fileBytes !== 0) return position - UNIT_BYTES;
    return position - this.#fileBytes + (this.#unitsPerFile - 1) * UNIT_BYTES;
  }

  /** Erases the units from `end` on. They are erased on disk too, or RocketMQ would use them. */
  cut(end: number): void {
    this.#windowEnd = 0;
    if (end >= this.#writtenEnd && end <= this.#end) {
      this.#end = end;
      return;
    }
    for (const start of this.#starts.filter((start) => start > end)) this.#remove(start);
    this.#starts = this.#starts.filter((start) => start <= end);
    this.#sums.keepOnly(this.#starts);
    const last = this.#starts.at(-1);
    if (last !== undefined) {
      const file = this.#file(last);
      file.resize(Math.min(end - last, this.#fileBytes));
      file.resize(this.#fileBytes);
      this.#sums.cut(last, end - last);
      this.#unsynced.add(last);
    }
    this.#end = this.#writtenEnd = end;
  }

  clear(): void {
    this.#windowEnd = 0;
    for (const start of this.#starts) this.#remove(start);
    this.#starts = [];
    this.#end = this.#writtenEnd = 0;
    this.forgetSums();
    this.isDamaged = false;
  }

  /** Drops all checksums. Call this if RocketMQ may have replaced units. */
  forgetSums(): void {
    this.#sums.keepOnly([]);
  }

  /** Removes the first files if all their units refer to messages that have left the log. */
  removeExpired(minLogOffset: number): void {
    for (const [index, start] of this.#starts.entries()) {
      const next = this.#starts[index + 1];
      const last = next === undefined ? undefined : this.read(this.before(next));
      if (last === undefined || last.logOffset >= minLogOffset) {
        this.#starts = this.#starts.slice(index);
        if (index > 0) this.#sums.keepOnly(this.#starts);
        return;
      }
      this.#remove(start);
    }
  }

  /** Writes the staged units. If it throws `DiskError`, no unit is lost. */
  flush(): void {
    if (this.#end === this.#writtenEnd) return;
    const start = this.#startOf(this.#writtenEnd);
    const staged = this.#staged.subarray(0, this.#end - this.#writtenEnd);
    this.#sums.write(staged, start, this.#writtenEnd % this.#fileBytes);
    this.#file(start).write(staged, this.#writtenEnd % this.#fileBytes);
    this.#unsynced.add(start);
    this.#writtenEnd = this.#end;
  }

  /** Returns the files that must be synced to make all flushed units durable. */
  takeUnsynced(): OpenFile[] {
    const files = [...this.#unsynced].map((start) => this.#file(start));
    const sums = this.#sums.prepareSync([...this.#unsynced]);
    this.#unsynced.clear();
    if (!this.#isFolderSynced) this.#disk.syncFolder(this.#folder);
    this.#isFolderSynced = true;
    return [...files, ...sums];
  }

  async close(): Promise<void> {
    for (const file of this.#files.values()) file.close();
    this.#files.clear();
    this.#sums.close();
    await this.#remover.settled();
  }

  #check(position: number, units: Buffer, at: number, sums: Buffer): Unit | undefined {
    const unit = hasSum(units, at, sums) ? decode(units, at) : undefined;
    if (unit === undefined && position < this.#writtenEnd) this.isDamaged = true;
    return unit;
  }

  get #unitsPerFile(): number {
    return Math.floor((this.#fileBytes - BLANK_BYTES) / UNIT_BYTES);
  }

  /** Whether `position` is after the file's last unit, where the blank unit begins. */
  #isLastOfFile(position: number): boolean {
    return position % this.#fileBytes === this.#unitsPerFile * UNIT_BYTES;
  }

  #startOf(position: number): number {
    return position - (position % this.#fileBytes);
  }

  #addFile(): void {
    const end = this.#end;
    const start = this.#isLastOfFile(end) ? this.#startOf(end) + this.#fileBytes : end;
    if (start !== end) {
      const blank = Buffer.alloc(BLANK_BYTES);
      blank.writeInt32BE(start - end, 0);
      blank.writeInt32BE(BLANK_MAGIC, 12);
      this.#file(this.#startOf(end)).write(blank, end % this.#fileBytes);
      this.#unsynced.add(this.#startOf(end));
    }
    if (this.#starts.length === 0) this.#disk.makeFolder(this.#folder);
    const file = this.#files.get(start) ?? this.#disk.open(this.#pathOf(start), 'create');
    this.#files.set(start, file);
    file.resize(this.#fileBytes);
    this.#starts.push(start);
    this.#unsynced.add(start);
    this.#isFolderSynced = false;
    this.#end = this.#writtenEnd = start;
  }

  #remove(start: number): void {
    this.#files.get(start)?.close();
    this.#files.delete(start);
    this.#unsynced.delete(start);
    this.#remover.discard(this.#pathOf(start));
  }

  #file(start: number): OpenFile {
    let file = this.#files.get(start);
    if (file === undefined) {
      file = this.#disk.open(this.#pathOf(start), 'existing');
      this.#files.set(start, file);
    }
    return file;
  }

  #pathOf(start: number): string {
    return `${this.#folder}/${String(start).padStart(20, '0')}`;
  }
}

function encode(unit: Unit, into: Buffer, at: number): void {
  into.writeInt32BE(UNIT_BYTES, at);
  writeLong(into, unit.previous, at + 4);
  into.writeInt32BE(unit.flags, at + 12);
  writeLong(into, unit.storedMs, at + 16);
  into.writeInt32BE(unit.slotMs - unit.storedMs, at + 24);
  writeLong(into, unit.logOffset, at + 28);
  into.writeInt32BE(unit.size, at + 36);
  into.writeInt32BE(unit.topicHash, at + 40);
  writeLong(into, unit.beforeEndMs, at + 44);
}

function decode(from: Buffer, at: number): Unit | undefined {
  const flags = from.readInt32BE(at + 12);
  if (from.readInt32BE(at) !== UNIT_BYTES || (flags & ~FLAGS) !== 0) return undefined;
  const storedMs = readLong(from, at + 16);
  return {
    previous: readLong(from, at + 4),
    flags,
    storedMs,
    slotMs: storedMs + from.readInt32BE(at + 24),
    logOffset: readLong(from, at + 28),
    size: from.readInt32BE(at + 36),
    topicHash: from.readInt32BE(at + 40),
    beforeEndMs: readLong(from, at + 44),
  };
}
