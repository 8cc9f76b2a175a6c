/** Replaces damaged records of the log with the copies that other brokers have. */
import { viewOf } from '../../protocol/mod.ts';
import { DiskError, type Log } from '../../runtime/mod.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { BLANK_BYTES, sizeAt } from '../log/entry-layout.ts';
import { BLANK, LogScan, ScannedRecord } from '../log/log-scan.ts';

const FAILURES_MAX = 1000;

/**
 * Resolves with a copy of the record at `offset` that `isValid` accepts, if there is one. Of the
 * blank record at the end of a file it gives only the size and the magic number.
 */
export type RecordSource = (
  offset: number,
  isValid: (record: Buffer) => boolean,
) => Promise<Buffer | undefined>;

export interface LogRepairParts {
  readonly logger: Log;
  readonly log: CommitLog;
  /** Log offset after the last message in the queues. Other brokers may differ after it. */
  readonly dispatchEnd: () => number;
  /** This many of the newest bytes of the log are in the system's cache. */
  readonly cachedBytes: number;
}

export class LogRepair {
  readonly #parts: LogRepairParts;
  /** Offsets of records that no other broker had. */
  readonly #failures = new Set<number>();
  readonly #record = new ScannedRecord();
  /** Records before this offset are older than this process, or may have been copied damaged. */
  #suspectEnd: number;
  /** Undefined if no other broker has this log, and after the store has closed. */
  source: RecordSource | undefined;
  isRunning = false;

  constructor(parts: LogRepairParts) {
    this.#parts = parts;
    this.#suspectEnd = parts.log.writtenEnd;
  }

  /** Returns false if the record at `offset` is intact or lost. Otherwise wait, and read it again. */
  request(offset: number): boolean {
    if (this.#failures.has(offset) || !this.#isConfirmed(offset, 1)) return false;
    this.check(offset);
    return this.isRunning;
  }

  /** Begins a repair if no valid record is at `offset`. */
  check(offset: number): void {
    if (this.source === undefined || this.isRunning) return;
    this.isRunning = true;
    void this.#run(offset);
  }

  /** A copied record that ends at `end` may be damaged where no checksum shows it. */
  suspect(end: number): void {
    this.#suspectEnd = Math.max(this.#suspectEnd, end);
  }

  /** Whether the record at `offset` comes from the disk, and could be repaired. */
  shouldVerify(offset: number): boolean {
    if (this.source === undefined) return false;
    const { cachedBytes, log } = this.#parts;
    return offset < this.#suspectEnd || offset < log.writtenEnd - cachedBytes;
  }

  /**
   * Checks the bodies of `records`, which were read at `offset` and have valid headers. Returns
   * false if one of them waits for its repair.
   */
  verify(records: Buffer, offset: number): boolean {
    const view = viewOf(records);
    const record = this.#record;
    for (let at = 0; at < records.length; at += view.getInt32(at)) {
      const isIntact = record.read(records, view, at, records.length) > 0 && !record.isTorn;
      if (!isIntact && this.request(offset + at)) return false;
    }
    return true;
  }

  async #run(from: number): Promise<void> {
    const { log, logger } = this.#parts;
    const scan = new LogScan(log.segments);
    let offset = from;
    try {
      while (this.#isDamaged(scan, offset)) {
        const at = offset;
        const record = await this.source?.(at, (bytes) => this.#isValid(bytes, at));
        if (record === undefined || !this.#isConfirmed(at, record.length)) {
          this.#noteFailure(at);
          break;
        }
        log.rewrite(record, at);
        offset += sizeAt(viewOf(record), 0);
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn('Cannot repair the commit log', { offset, error });
      this.#noteFailure(offset);
    }
    this.isRunning = false;
    if (offset === from) return;
    logger.warn('The commit log was damaged: copied from another broker', { from, end: offset });
  }

  #noteFailure(offset: number): void {
    if (this.#failures.size >= FAILURES_MAX) this.#failures.clear();
    this.#failures.add(offset);
  }

  #isDamaged(scan: LogScan, offset: number): boolean {
    if (!this.#isConfirmed(offset, 1)) return false;
    const record = scan.find(offset);
    if (record !== undefined) return record.isTorn;
    const mark = Buffer.alloc(BLANK_BYTES);
    this.#parts.log.segments.read(mark, offset);
    return !this.#isValid(mark, offset);
  }

  #isValid(bytes: Buffer, offset: number): boolean {
    const record = this.#record;
    const view = viewOf(bytes);
    const size = record.read(bytes, view, 0, bytes.length);
    const { fileBytes } = this.#parts.log.segments;
    if (size === BLANK) return sizeAt(view, 0) === fileBytes - (offset % fileBytes);
    return size > 0 && size === bytes.length && record.start === offset && !record.isTorn;
  }

  #isConfirmed(offset: number, bytes: number): boolean {
    const { dispatchEnd, log } = this.#parts;
    return this.source !== undefined && offset >= log.minOffset && offset + bytes <= dispatchEnd();
  }
}
