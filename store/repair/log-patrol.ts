/**
 * Scans the whole log for damage, slowly and endlessly, so that damage is repaired while other brokers
 * still have a copy. It reads one block at a time, in the background and past the page cache. Between
 * blocks, `EntryCheck` compares the records with their queue entries.
 *
 * The file `gantry-scan` has the start offset of the log file being scanned, so the patrol resumes
 * there after a restart. The file's existence also tells a starting master that it has had a replica.
 */
import { viewOf } from '../../protocol/mod.ts';
import { type Disk, type Runtime, readText, type Timer } from '../../runtime/mod.ts';
import { PAGE_BYTES } from '../files/segments.ts';
import { requireDiskError } from '../files/store-error.ts';
import { writeText } from '../files/store-files.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { BLANK_BYTES, sizeAt } from '../log/entry-layout.ts';
import { BLANK, CUT, ScannedRecord } from '../log/log-scan.ts';
import type { EntryCheck } from './entry-check.ts';
import type { LogRepair } from './log-repair.ts';

const MIB = 1024 * 1024;
const BLOCK_BYTES = MIB / 2;
/** Larger records are passed to the repair unchecked, because their size field may be damaged. */
const BLOCK_BYTES_MAX = 8 * MIB;
/**
 * Pauses of the patrol, which keep it from reading a small log nonstop. Each pause lasts as long as
 * scanning this many bytes would take.
 */
export const PAUSE_BYTES = { atStart: 256 * MIB, afterPass: 4096 * MIB, afterQueue: MIB / 128 };
export const PAUSE_MS_MAX = 24 * 3_600_000;
const REPAIR_MS = 200;

export interface LogPatrolParts {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'log'>;
  readonly options: {
    readonly folder: string;
    readonly hasCopies: boolean;
    readonly scanBytesPerSecond: number;
  };
  readonly log: CommitLog;
}

const pathIn = (folder: string): string => `${folder}/gantry-scan`;

export function hasCopiesMark(disk: Disk, folder: string): boolean {
  return disk.exists(pathIn(folder));
}

export class LogPatrol {
  readonly #parts: LogPatrolParts;
  readonly #repair: LogRepair;
  readonly #entries: EntryCheck;
  readonly #record = new ScannedRecord();
  /** Where the next record begins. */
  #position = 0;
  /** The end of the current pass: where the log ended when the pass began. 0 between two passes. */
  #end = 0;
  #block: Buffer | undefined;
  /** The size of the next record, if the last block was too small for it. */
  #neededBytes = 0;
  #timer: Timer | undefined;
  #isStopped = false;
  readonly counts = { scannedBytes: 0, passes: 0 };

  constructor(parts: LogPatrolParts, repair: LogRepair, entries: EntryCheck) {
    this.#parts = parts;
    this.#repair = repair;
    this.#entries = entries;
  }

  start(): void {
    const { options, runtime } = this.#parts;
    this.#attempt(() => {
      const saved = readText(runtime.disk, this.#path);
      this.#position = /^\d{20}$/.test(saved) ? Number(saved) : 0;
      if (!options.hasCopies) writeText(runtime.disk, this.#path, saved);
    });
    if (options.scanBytesPerSecond > 0) this.#pauseFor(PAUSE_BYTES.atStart);
  }

  forgetFrom(offset: number): void {
    this.#position = Math.min(this.#position, offset);
    this.#end = Math.min(this.#end, offset);
    // Drop the block, because a running read would return bytes from before the cut.
    this.#block = undefined;
    this.#entries.forget();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#entries.forget();
  }

  get #path(): string {
    return pathIn(this.#parts.options.folder);
  }

  #pauseFor(bytes: number, msMin = 0): void {
    if (this.#isStopped) return;
    const { options, runtime } = this.#parts;
    const pauseMs = Math.min(PAUSE_MS_MAX, Math.ceil((1000 * bytes) / options.scanBytesPerSecond));
    this.#timer = runtime.clock.after(Math.max(msMin, pauseMs), () => this.#step());
  }

  #step(): void {
    const { log } = this.#parts;
    this.#end ||= log.flushedEnd;
    this.#position = Math.max(this.#position, log.minOffset);
    if (this.#position >= this.#end) this.#entries.makeDue();
    if (this.#entries.comparesNext(() => this.#pauseFor(PAUSE_BYTES.afterQueue))) return;
    if (this.#position < this.#end) {
      if (!this.#attempt(() => this.#read())) this.#pauseFor(PAUSE_BYTES.atStart);
      return;
    }
    this.counts.passes++;
    this.#moveTo(0);
    this.forgetFrom(0);
    this.#pauseFor(PAUSE_BYTES.afterPass);
  }

  #read(): void {
    const { log, runtime } = this.#parts;
    const from = this.#position;
    const inFile = from % log.segments.fileBytes;
    const skipped = inFile % PAGE_BYTES;
    const bytes = Math.ceil((skipped + this.#neededBytes + 1) / BLOCK_BYTES) * BLOCK_BYTES;
    if ((this.#block?.length ?? 0) < bytes) this.#block = runtime.disk.allocate(bytes);
    const block = this.#block as Buffer;
    const file = log.segments.fileAt(from);
    file.readDirect(block.subarray(0, bytes), inFile - skipped, (error, count = 0) => {
      if (this.#isStopped) return;
      const isCurrent = block === this.#block && from >= log.minOffset;
      const read = block.subarray(skipped, Math.min(count, skipped + this.#end - from));
      const isDone = !isCurrent || (error ? this.#settle(bytes) : this.#check(read));
      this.counts.scannedBytes += Math.max(0, this.#position - from);
      this.#pauseFor(bytes, isDone ? 0 : REPAIR_MS);
    });
  }

  /** Moves past the intact records of `block`. Returns false if it must wait for a repair. */
  #check(block: Buffer): boolean {
    const record = this.#record;
    const view = viewOf(block);
    const from = this.#position;
    const { fileBytes } = this.#parts.log.segments;
    let at = 0;
    let size = record.read(block, view, at, block.length);
    while (size > 0 && record.start === from + at && !record.isSuspect) {
      this.#entries.add(record);
      at += size;
      size = record.read(block, view, at, block.length);
    }
    const stated = at + BLANK_BYTES <= block.length ? sizeAt(view, at) : 0;
    const isBlank = size === BLANK && stated === fileBytes - ((from + at) % fileBytes);
    const isLarger = size === CUT && stated > this.#neededBytes && stated < BLOCK_BYTES_MAX;
    this.#neededBytes = isLarger ? stated : 0;
    this.#moveTo(from + at + (isBlank ? stated : 0));
    return this.#position > from || isLarger || this.#settleRecord(block);
  }

  /** Handles a damaged record. If the page cache has an intact copy, writes that copy to disk. */
  #settleRecord(block: Buffer): boolean {
    const { log } = this.#parts;
    const from = this.#position;
    if (!this.#settle(1)) return false;
    this.#attempt(() => {
      const cached = Buffer.alloc(Math.min(block.length, this.#position - from));
      log.segments.read(cached, from);
      if (!cached.equals(block.subarray(0, cached.length))) log.rewrite(cached, from);
    });
    return true;
  }

  /** Moves past the next `bytes`, unless they wait for a repair. */
  #settle(bytes: number): boolean {
    const from = this.#position;
    const end = Math.min(from + bytes, this.#end);
    if (this.#repair.isRunning || this.#repair.check(from, end - from)) return false;
    this.#moveTo(this.#repair.findSettledEnd(from, end));
    return true;
  }

  #moveTo(position: number): void {
    const { log, runtime } = this.#parts;
    const file = log.segments.startFor(position);
    const isOtherFile = file !== log.segments.startFor(this.#position);
    this.#position = position;
    if (!isOtherFile) return;
    this.#entries.makeDue();
    this.#attempt(() => writeText(runtime.disk, this.#path, String(file).padStart(20, '0')));
  }

  #attempt(work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      const facts = { offset: this.#position, error: requireDiskError(error) };
      this.#parts.runtime.log.warn('A step in the scan of the commit log has failed', facts);
      return false;
    }
  }
}
