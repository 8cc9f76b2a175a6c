/**
 * Reads parts of the log from its files while the broker serves requests. Files are read on another
 * thread. Records are checked and hashed in slices of about a millisecond. The reader holds one buffer,
 * as large as a part or as the largest record.
 */
import { viewOf } from '../../../protocol/mod.ts';
import { endOfTurn, type Runtime } from '../../../runtime/mod.ts';
import {
  BLANK,
  BLANK_BYTES,
  CUT,
  isBlankAt,
  ScannedRecord,
  StoreError,
  sizeAt,
} from '../../../store/mod.ts';
import type { Key } from '../../security/keys/key.ts';
import { beginSum, type Part, type StoredPart } from './catalog.ts';

const PART_BYTES = 8 * 1024 * 1024;
const SLICE_BYTES = 256 * 1024;

export interface LogFilesParts {
  readonly runtime: Pick<Runtime, 'clock' | 'disk'>;
  readonly pathOf: (start: number) => string;
  readonly fileBytes: number;
  /** Tells the store that the log is damaged here. Returns true if another broker will repair it. */
  readonly onDamage: (offset: number, bytes?: number) => boolean;
  /** Maximum size of a part. A part with a single record may be larger. */
  readonly partBytes?: number;
  readonly key?: Key | undefined;
}

export class LogFiles {
  readonly #parts: LogFilesParts;
  #buffer: Buffer = Buffer.alloc(0);

  constructor(parts: LogFilesParts) {
    this.#parts = parts;
  }

  /**
   * Reads the next part of the log, at most up to `end`. `bytes` is valid until the next call. Rejects
   * with a `DiskError` if the read fails. Rejects with a `StoreError` if a record is damaged, because a
   * restore could not get past that record.
   */
  async readPart(
    { start, previous }: Pick<Part, 'start' | 'previous'>,
    end: number,
  ): Promise<{ readonly part: Part; readonly bytes: Buffer }> {
    const { bytes, ...found } = await this.readRecords(start, end);
    return { part: { start, ...found, previous, sum: await this.#sumOf(previous, bytes) }, bytes };
  }

  /** Like `readPart`, without a checksum. The next part begins at the returned `end`. */
  async readRecords(start: number, end: number): Promise<{ bytes: Buffer; end: number }> {
    const { fileBytes, partBytes = PART_BYTES } = this.#parts;
    const fileEnd = start - (start % fileBytes) + fileBytes;
    const left = Math.min(end, fileEnd) - start;
    let block = await this.#read(start, Math.min(left, partBytes));
    const firstBytes = block.length < BLANK_BYTES ? 0 : sizeAt(viewOf(block), 0);
    const isLarge = firstBytes > block.length && firstBytes <= left;
    // Read again if the first record is larger than the block. A blank record needs no second read: its
    // size only covers the unused rest of the file.
    if (isLarge && !isBlankAt(viewOf(block), 0)) {
      block = await this.#read(start, firstBytes);
    }
    const { used, endsFile } = await this.#check(block, start);
    return { bytes: block.subarray(0, used), end: endsFile ? fileEnd : start + used };
  }

  /**
   * Whether the log contains this part. If it does, the log before the part matches too. Two different
   * logs cannot share a part, because records contain their store times.
   */
  async has({ start, end, bytes, previous, sum }: StoredPart): Promise<boolean> {
    if (bytes > end - start) return false;
    return (await this.#sumOf(previous, await this.#read(start, bytes))) === sum;
  }

  async #check(block: Buffer, start: number): Promise<{ used: number; endsFile: boolean }> {
    const record = new ScannedRecord();
    const view = viewOf(block);
    for (let used = 0, pauseAt = SLICE_BYTES; ;) {
      const size = record.read(block, view, used, block.length);
      if (size === BLANK) return { used: used + BLANK_BYTES, endsFile: true };
      if (size === CUT && used > 0) return { used, endsFile: false };
      if (size <= 0 || record.start !== start + used) throw this.#damaged(start + used);
      if (record.isChanged && this.#parts.onDamage(record.start)) throw this.#damaged(record.start);
      used += size;
      if (used < pauseAt) continue;
      pauseAt = used + SLICE_BYTES;
      await endOfTurn(this.#parts.runtime.clock);
    }
  }

  #damaged(offset: number): StoreError {
    this.#parts.onDamage(offset);
    return new StoreError(
      'Backup',
      `Cannot read the log: its record at ${offset} is damaged. Unless another broker repairs it, replace the store of this one`,
    );
  }

  async #sumOf(previous: string, bytes: Buffer): Promise<string> {
    const hash = beginSum(previous);
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      hash.update(bytes.subarray(at, at + SLICE_BYTES));
      await endOfTurn(this.#parts.runtime.clock);
    }
    const sum = hash.digest('hex');
    return this.#parts.key?.hide(sum) ?? sum;
  }

  async #read(start: number, bytes: number): Promise<Buffer> {
    const { fileBytes, pathOf, runtime } = this.#parts;
    if (this.#buffer.length < bytes) this.#buffer = Buffer.allocUnsafeSlow(bytes);
    const into = this.#buffer.subarray(0, bytes);
    const position = start % fileBytes;
    const file = runtime.disk.open(pathOf(start - position), 'read');
    try {
      return await new Promise((resolve, reject) => {
        file.readLater(into, position, (error, count = 0) => {
          if (error === undefined) resolve(into.subarray(0, count));
          else reject(error);
        });
      });
    } catch (error) {
      this.#parts.onDamage(start, bytes);
      throw error;
    } finally {
      file.close();
    }
  }
}
