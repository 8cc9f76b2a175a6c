/**
 * Collects converted records in a temporary file, from which they are read like a log file. Only one
 * block of records is in memory.
 */
import { RECORD, writeLong } from '../../../../protocol/mod.ts';
import { assert, DiskError, type OpenFile } from '../../../../runtime/mod.ts';

const BLOCK_BYTES = 1024 * 1024;

interface Block {
  readonly position: number;
  readonly bytes: number;
  readonly end: number;
}

export class StagedLog {
  readonly start: number;
  end: number;
  bytes = 0;
  readonly #file: OpenFile;
  /** The key is the log offset of the block's first record. */
  readonly #blocks = new Map<number, Block>();
  #buffer = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #used = 0;
  #blockStart: number;

  constructor(file: OpenFile, start: number) {
    this.#file = file;
    this.start = start;
    this.end = start;
    this.#blockStart = start;
  }

  /** Gives the record the next log offset, and advances that offset by `step`. Throws `DiskError`. */
  add(record: Buffer, step: number): void {
    if (this.#used + record.length > this.#buffer.length) this.#writeBlock();
    if (record.length > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(record.length);
    record.copy(this.#buffer, this.#used);
    writeLong(this.#buffer, this.end, this.#used + RECORD.logOffset);
    this.#used += record.length;
    this.bytes += record.length;
    this.end += step;
  }

  /** Like `readRecords` of `LogFiles`. Add no record afterwards. */
  readRecords(start: number): Promise<{ bytes: Buffer; end: number }> {
    this.#writeBlock();
    const block = this.#blocks.get(start);
    assert(block !== undefined, `a block at ${start}`);
    const bytes = this.#buffer.subarray(0, block.bytes);
    if (this.#file.read(bytes, block.position) < bytes.length) {
      throw new DiskError('Other', `Cannot read ${this.#file.path}: it is cut`);
    }
    return Promise.resolve({ bytes, end: block.end });
  }

  #writeBlock(): void {
    if (this.#used === 0) return;
    const position = this.bytes - this.#used;
    this.#file.write(this.#buffer.subarray(0, this.#used), position);
    this.#blocks.set(this.#blockStart, { position, bytes: this.#used, end: this.end });
    this.#blockStart = this.end;
    this.#used = 0;
  }
}
