/**
 * `gantry-timer-sums/`: for each file of the timer log, a file with the same name that has an `i32`
 * checksum for each unit. RocketMQ's format has no room for a checksum.
 *
 * A unit whose checksum is 0 or missing is not checked: RocketMQ or an earlier version wrote it.
 */
import { readInt } from '../../../protocol/mod.ts';
import { type Disk, makeDurableFolder, type OpenFile } from '../../../runtime/mod.ts';
import type { FileRemover } from '../../../store/mod.ts';

export const UNIT_BYTES = 52;
const SUM_BYTES = 4;

/** In all methods, `start` names a file of the timer log, and `at` is a position in that file. */
export class TimerSums {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #remover: FileRemover;
  readonly #files = new Map<number, OpenFile>();
  #isFolderSynced = true;

  constructor(disk: Disk, store: string, remover: FileRemover) {
    this.#disk = disk;
    this.#folder = `${store}/gantry-timer-sums`;
    this.#remover = remover;
  }

  /** Writes the checksums of `units`. After a `DiskError`, the call can be repeated. */
  write(units: Buffer, start: number, at: number): void {
    const sums = Buffer.allocUnsafe(placeOf(units.length));
    for (let unit = 0; unit < units.length; unit += UNIT_BYTES) {
      sums.writeInt32BE(hashWords(units, unit, UNIT_BYTES), placeOf(unit));
    }
    (this.#find(start) ?? this.#create(start)).write(sums, placeOf(at));
  }

  /** Reads the checksums for a range of units that is `bytes` long. Pass the result to `hasSum`. */
  read(start: number, at: number, bytes: number): Buffer {
    const sums = Buffer.alloc(placeOf(bytes));
    this.#find(start)?.read(sums, placeOf(at));
    return sums;
  }

  cut(start: number, at: number): void {
    const file = this.#find(start);
    if (file !== undefined && file.size() > placeOf(at)) file.resize(placeOf(at));
  }

  keepOnly(starts: readonly number[]): void {
    for (const { name } of this.#disk.list(this.#folder)) {
      if (starts.includes(Number(name))) continue;
      this.#files.get(Number(name))?.close();
      this.#files.delete(Number(name));
      this.#remover.discard(`${this.#folder}/${name}`);
    }
  }

  prepareSync(starts: readonly number[]): OpenFile[] {
    if (!this.#isFolderSynced) this.#disk.syncFolder(this.#folder);
    this.#isFolderSynced = true;
    return starts.flatMap((start) => this.#files.get(start) ?? []);
  }

  close(): void {
    for (const file of this.#files.values()) file.close();
    this.#files.clear();
  }

  #find(start: number): OpenFile | undefined {
    if (!this.#files.has(start) && this.#disk.exists(this.#pathOf(start))) {
      this.#files.set(start, this.#disk.open(this.#pathOf(start), 'existing'));
    }
    return this.#files.get(start);
  }

  #create(start: number): OpenFile {
    makeDurableFolder(this.#disk, this.#folder);
    const file = this.#disk.open(this.#pathOf(start), 'create');
    this.#files.set(start, file);
    this.#isFolderSynced = false;
    return file;
  }

  #pathOf(start: number): string {
    return `${this.#folder}/${String(start).padStart(20, '0')}`;
  }
}

export function hasSum(units: Buffer, at: number, sums: Buffer): boolean {
  const sum = readInt(sums, placeOf(at));
  return sum === 0 || sum === hashWords(units, at, UNIT_BYTES);
}

/** Returns 0 if all bytes are 0. Changing any single 4-byte word changes the hash. */
export function hashWords(from: Buffer, at: number, bytes: number): number {
  let sum = 0;
  for (let word = at; word < at + bytes; word += 4) {
    sum = Math.imul(sum ^ readInt(from, word), 0x9e37_79b1);
    sum ^= sum >>> 15;
  }
  return sum;
}

function placeOf(unitsBytes: number): number {
  return Math.floor(unitsBytes / UNIT_BYTES) * SUM_BYTES;
}
