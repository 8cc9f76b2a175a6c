/**
 * `gantry-exit`: where the log of a group with elections ended when this store first ran without
 * them. What follows is not from the group's last epoch, although the file of epochs says so.
 */
import { type Disk, readText, replaceFile } from '../../../runtime/mod.ts';
import type { Epochs } from '../epochs.ts';
import { saveMarker } from './marker-file.ts';

export class GroupExit {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #epochs: Epochs;
  #offset: number | undefined;

  constructor(disk: Disk, storeFolder: string, epochs: Epochs) {
    this.#disk = disk;
    this.#path = `${storeFolder}/gantry-exit`;
    this.#epochs = epochs;
    const [, epoch, offset] = /"epoch":(\d+),"offset":(\d+)/.exec(readText(disk, this.#path)) ?? [];
    // RocketMQ or Gantry 0.1 may have led the store back into a group.
    if (Number(epoch) === epochs.last?.epoch) this.#offset = Number(offset);
  }

  /** Undefined if the store has not left a group. */
  get offset(): number | undefined {
    return this.#offset;
  }

  /** The log goes on from `logEnd` without elections. Returns whether that is new. */
  leaveAt(logEnd: number): boolean {
    const epoch = this.#epochs.last?.epoch;
    if (epoch === undefined || logEnd >= (this.#offset ?? Number.POSITIVE_INFINITY)) return false;
    this.#offset = logEnd;
    saveMarker(this.#disk, this.#path, `{"epoch":${epoch},"offset":${logEnd}}\n`);
    return true;
  }

  /** The whole log is that of a group again. Throws `DiskError`. */
  forget(): void {
    if (this.#offset === undefined) return;
    replaceFile(this.#disk, this.#path, '{}\n');
    this.#offset = undefined;
  }
}
