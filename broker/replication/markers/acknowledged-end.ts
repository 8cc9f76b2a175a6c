/**
 * `gantry-acknowledged`: how much of its log a `SYNC_MASTER` and a slave had when it was acknowledged,
 * in 20 digits. It is up to a second behind, and is not synced. As a slave, the broker does not cut
 * that part.
 */
import { type Disk, DiskError, readText } from '../../../runtime/mod.ts';

export class AcknowledgedEnd {
  readonly #disk: Disk;
  readonly #path: string;
  #offset: number;

  constructor(disk: Disk, storeFolder: string, logEnd: number) {
    this.#disk = disk;
    this.#path = `${storeFolder}/gantry-acknowledged`;
    const text = readText(disk, this.#path);
    this.#offset = /^\d{20}$/.test(text) ? Number(text) : 0;
    // What is written in the place of a lost tail was not acknowledged.
    if (this.#offset > logEnd) this.#save(logEnd);
  }

  get offset(): number {
    return this.#offset;
  }

  advance(offset: number): void {
    if (offset > this.#offset) this.#save(offset);
  }

  /** The store has become a copy of another master's. */
  forget(): void {
    if (this.#offset > 0) this.#save(0);
  }

  #save(offset: number): void {
    this.#offset = offset;
    try {
      const file = this.#disk.open(this.#path, 'create');
      try {
        file.write(Buffer.from(String(offset).padStart(20, '0')), 0);
      } finally {
        file.close();
      }
    } catch (error) {
      // A broker must go on with a full disk.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
