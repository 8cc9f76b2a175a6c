/**
 * Where the log of a broker with a configured role came from, which decides what it may cut as a slave.
 * `gantry-origin` has `async` or `sync`, by the master that it last copied from. The end of the log
 * follows if a person has made it the master since.
 */
import { type Disk, readText } from '../../../runtime/mod.ts';
import { saveMarker } from './marker-file.ts';

export class LogOrigin {
  readonly #disk: Disk;
  readonly #path: string;
  #text: string;

  constructor(disk: Disk, storeFolder: string) {
    this.#disk = disk;
    this.#path = `${storeFolder}/gantry-origin`;
    this.#text = readText(disk, this.#path);
  }

  get isCopy(): boolean {
    return this.#text !== '';
  }

  /** Whether senders were told that this store has the messages that it copied. */
  get wasAwaited(): boolean {
    return this.#text.startsWith('sync');
  }

  /** Where its time as master begins; undefined if it was no slave before, or is one again. */
  get promotedAt(): number | undefined {
    const [, offset] = / (\d+)$/.exec(this.#text) ?? [];
    return offset === undefined ? undefined : Number(offset);
  }

  noteFollowing(isAwaited: boolean): void {
    this.#save(isAwaited ? 'sync' : 'async');
  }

  /** Returns whether it was a slave until now. */
  noteMaster(logEnd: number): boolean {
    const wasSlave = this.isCopy && this.promotedAt === undefined;
    if (wasSlave) this.#save(`${this.#text} ${logEnd}`);
    return wasSlave;
  }

  #save(text: string): void {
    if (text === this.#text) return;
    this.#text = text;
    saveMarker(this.#disk, this.#path, text);
  }
}
