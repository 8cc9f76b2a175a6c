/**
 * The file `gantry-damage`, beside `config/`, lists the damaged metadata files that kept the broker
 * from starting. Somebody may replace a damaged file with an old copy. Without this list, the broker
 * could not tell that the copy may be outdated.
 */
import { type Disk, DiskError, readText, replaceFile } from '../../../runtime/mod.ts';

export class DamageNote {
  readonly #disk: Disk;
  readonly #path: string;
  #text: string;

  constructor(disk: Disk, configFolder: string) {
    this.#disk = disk;
    this.#path = `${configFolder.slice(0, configFolder.lastIndexOf('/'))}/gantry-damage`;
    this.#text = readText(disk, this.#path);
  }

  /** Whether the file with this name was damaged. If no name is given, whether any file was. */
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
      // Ignore the failed write. The damaged file is the error to report; an extra repair is harmless.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
