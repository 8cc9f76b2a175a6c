/** A new file that is appended to, and synced in the background as with `ASYNC_FLUSH`. */
import { fdatasync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { crc32 } from '../../../protocol/mod.ts';
import { BODY_BYTES, RECORD_BYTES } from './records.ts';

/** Longer than the log of a turn, or of the life of a transaction. */
export const TAIL_BYTES = 4 * 1024 * 1024;
const SYNC_MS = 10;
const FILE_BYTES = 2 ** 33;

export class LogFile {
  readonly descriptor: number;
  end = 0;
  #awaitsSync = false;

  constructor(path: string) {
    this.descriptor = openSync(path, 'w+');
    ftruncateSync(this.descriptor, FILE_BYTES);
  }

  append(bytes: Buffer, start: number, end: number): void {
    this.end += writeSync(this.descriptor, bytes, start, end - start, this.end);
    if (this.#awaitsSync) return;
    this.#awaitsSync = true;
    setTimeout(() => fdatasync(this.descriptor, () => (this.#awaitsSync = false)), SYNC_MS);
  }
}

/** Written once a turn, before the answers. */
export class Log {
  readonly tail: Buffer = Buffer.allocUnsafeSlow(TAIL_BYTES);
  readonly file: LogFile;
  readonly #onWritten: ((bytes: Buffer) => void) | undefined;
  #written = 0;
  #used = 0;

  constructor(path: string, onWritten?: (bytes: Buffer) => void) {
    this.#onWritten = onWritten;
    this.file = new LogFile(path);
  }

  get end(): number {
    return this.file.end + this.#used - this.#written;
  }

  /** Appends the record that ends at `end`; returns its end in the tail. */
  append(bytes: Buffer, end: number): number {
    const at = this.reserve(RECORD_BYTES);
    bytes.copy(this.tail, at, end - RECORD_BYTES, end);
    this.tail.writeInt32BE(crc32(bytes, end - BODY_BYTES, end), at);
    return this.#used;
  }

  reserve(bytes: number): number {
    if (this.#used === this.#written) setImmediate(this.#write);
    if (this.#used + bytes > TAIL_BYTES) {
      this.#write();
      this.#used = this.#written = 0;
    }
    this.#used += bytes;
    return this.#used - bytes;
  }

  readonly #write = (): void => {
    this.file.append(this.tail, this.#written, this.#used);
    this.#onWritten?.(this.tail.subarray(this.#written, this.#used));
    this.#written = this.#used;
  };
}
