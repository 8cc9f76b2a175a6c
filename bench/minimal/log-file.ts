/** A new file that is appended to, and synced in the background as with `ASYNC_FLUSH`. */
import { fdatasync, ftruncateSync, openSync, writeSync } from 'node:fs';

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
