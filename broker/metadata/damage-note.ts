/**
 * `gantry-damage`, beside `config/`: a start was refused because of a damaged metadata file. The next
 * start may find an old copy in the damaged file's place, and could not tell it from a current file.
 */
import { type Disk, DiskError, readText, replaceFile } from '../../runtime/mod.ts';

export class DamageNote {
  readonly #disk: Disk;
  readonly #path: string;
  /** The paths of the damaged files, one in each line. */
  #text: string;

  constructor(disk: Disk, configFolder: string) {
    this.#disk = disk;
    this.#path = `${configFolder.slice(0, configFolder.lastIndexOf('/'))}/gantry-damage`;
    this.#text = readText(disk, this.#path);
  }

  /** Whether the file with this name was damaged; without a name, whether any was. */
  has(name = ''): boolean {
    return this.#text.includes(`${name}\n`);
  }

  note(path: string): void {
    if (!this.has(path)) this.#save(`${this.#text}${path}\n`);
  }

  forget(): void {
    if (this.has()) this.#save('');
  }

  #save(text: string): void {
    try {
      replaceFile(this.#disk, this.#path, text);
      this.#text = text;
    } catch (error) {
      // The error about the damaged file is the one to report, and a needless repair does no harm.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
