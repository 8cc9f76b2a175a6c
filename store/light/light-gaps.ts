/**
 * The damaged parts of the log that were skipped when the light queues were built. Other brokers may
 * have these messages. The list is kept in a file, because the saved table does not show what is
 * missing.
 */
import { type Disk, readText } from '../../runtime/mod.ts';

export class LightGaps {
  /** The log offset at which each damaged part begins. */
  readonly starts: Set<number>;
  readonly #disk: Disk;
  readonly #folder: string;
  #saved: string;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    this.#saved = readText(disk, `${folder}/gaps`);
    this.starts = new Set(this.#saved.match(/\d{1,15}/g)?.map(Number));
  }

  /** Call it before the table is saved. Throws `DiskError`. */
  save(): void {
    const text = [...this.starts].join('\n');
    if (text === this.#saved) return;
    const file = this.#disk.open(`${this.#folder}/gaps`, 'create');
    try {
      file.write(Buffer.from(text), 0);
      file.resize(text.length);
      file.syncNow();
    } finally {
      file.close();
    }
    this.#disk.syncFolder(this.#folder);
    this.#saved = text;
  }
}
