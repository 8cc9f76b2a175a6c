/**
 * `gantry-cut/`: the parts of the log that were cut off because the master does not have them. They
 * are kept for the retention time, so that an administrator can search them for lost messages. Each
 * is a file named `OFFSET-TIME`.
 */
import { assert, type Disk, makeDurableFolder } from '../../runtime/mod.ts';
import type { FileRemover } from '../files/file-remover.ts';
import type { CommitLog } from './commit-log.ts';

const BLOCK_BYTES = 1024 * 1024;
const NAME = /^\d{20}-(\d+)$/;

export class TruncationArchive {
  readonly #disk: Disk;
  readonly #folder: string;

  constructor(disk: Disk, storeFolder: string) {
    this.#disk = disk;
    this.#folder = `${storeFolder}/gantry-cut`;
  }

  /** Copies the log from `offset` on to a durable file and returns its path. Throws `DiskError`. */
  save(log: CommitLog, offset: number, wallMs: number): string {
    makeDurableFolder(this.#disk, this.#folder);
    const path = `${this.#folder}/${String(offset).padStart(20, '0')}-${wallMs}`;
    const file = this.#disk.open(path, 'create');
    const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
    for (let at = offset; at < log.writtenEnd; ) {
      const count = log.copy(block, at);
      assert(count > 0, `the log to have bytes at ${at}`);
      file.write(block.subarray(0, count), at - offset);
      at += count;
    }
    file.syncNow();
    file.close();
    this.#disk.syncFolder(this.#folder);
    return path;
  }

  /** Removes the parts that were saved before `wallMs`; returns how many there were. */
  removeBefore(wallMs: number, remover: FileRemover): number {
    const old = this.#disk.list(this.#folder).filter(({ name }) => {
      const savedMs = NAME.exec(name)?.[1];
      return savedMs !== undefined && Number(savedMs) < wallMs;
    });
    for (const { name } of old) remover.discardUnique(`${this.#folder}/${name}`);
    return old.length;
  }
}
