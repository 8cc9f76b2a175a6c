/**
 * `gantry-promotion`, in groups with configured roles: `slave` while this store follows a master, and
 * the end of its log from the start at which a person made it the master.
 */
import { type Disk, DiskError, readText, replaceFile } from '../../runtime/mod.ts';

const SLAVE = 'slave';

export class Promotion {
  readonly #disk: Disk;
  readonly #path: string;
  #text: string;

  constructor(disk: Disk, storeFolder: string) {
    this.#disk = disk;
    this.#path = `${storeFolder}/gantry-promotion`;
    this.#text = readText(disk, this.#path);
  }

  /** Where this store's time as master begins; undefined if it was no slave before, or is one again. */
  get offset(): number | undefined {
    return /^\d+$/.test(this.#text) ? Number(this.#text) : undefined;
  }

  noteFollowing(): void {
    if (this.#text !== SLAVE) this.#write(SLAVE);
  }

  noteMaster(logEnd: number): void {
    if (this.#text === SLAVE) this.#write(String(logEnd));
  }

  #write(text: string): void {
    this.#text = text;
    try {
      replaceFile(this.#disk, this.#path, text);
    } catch (error) {
      // A broker must start on a full disk.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
