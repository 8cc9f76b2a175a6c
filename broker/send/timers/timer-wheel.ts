/**
 * The file `timerwheel` covers two weeks if slots are 1 s long. A slot points into the timer log:
 *
 *     i64 start of the slot, divided by its length | i64 first unit | i64 last unit
 *     i32 number of messages, minus the recalled ones | i32 kept as it is
 *
 * A slot with an unexpected start is left from an earlier rotation of the wheel, and counts as empty.
 * Pages of the file are in memory while they are used. Changes are written in rounds: when a round
 * ends, the file has the state from the beginning of that round.
 *
 * The file contains no checksum. `sum` is a checksum of all slots, and is saved with the progress. The
 * broker checks `sum` when it starts, and keeps a checksum of each page for later reads.
 */
import { readLong, writeLong } from '../../../protocol/mod.ts';
import type { Disk, OpenFile } from '../../../runtime/mod.ts';
import { hashWords } from './timer-sums.ts';

const SLOT_BYTES = 32;
const SLOTS = 2 * 7 * 86_400;
export const WHEEL_BYTES: number = SLOTS * SLOT_BYTES;
const LAST_AT = 16;
const COUNT_AT = 24;
const PAGE_BYTES = 4096;
const READ_BYTES = 256 * PAGE_BYTES;
/** Number of cached pages (4 MiB). Further pages stay in memory only until they are written. */
const PAGES_KEPT = 1024;
const NO_PAGE = Buffer.alloc(PAGE_BYTES);
const NONE = -1;
/** A position at which no timer log has a unit. */
const NOWHERE = Number.MAX_SAFE_INTEGER;

export class TimerWheel {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #precisionMs: number;
  #file: OpenFile | undefined;
  readonly #pages = new Map<number, Buffer>();
  #changed = new Set<number>();
  /** The pages that the running round must still write. A page is copied before it is changed. */
  readonly #taken = new Map<number, Buffer>();
  #sum = 0;
  /** The sums of the pages in the file; undefined until the file is loaded or cleared. */
  #pageSums: Int32Array | undefined;
  /** Whether a read has found a page with a wrong checksum since the last `clear`. */
  isDamaged = false;
  /** The start of the latest slot that may have messages. */
  newestMs = 0;

  constructor(disk: Disk, path: string, precisionMs: number) {
    this.#disk = disk;
    this.#path = path;
    this.#precisionMs = precisionMs;
    if (disk.exists(path)) this.#file = disk.open(path, 'existing');
  }

  /** How far in the future a slot may be. */
  get spanMs(): number {
    return (SLOTS - 60) * this.#precisionMs;
  }

  get sum(): number {
    return this.#sum;
  }

  /** Position of a slot's last unit; -1 for an empty slot, `NOWHERE` if the wheel is damaged. */
  lastOf(slotMs: number): number {
    const at = this.#find(slotMs);
    if (this.isDamaged) return NOWHERE;
    return at < 0 ? NONE : readLong(this.#page(slotMs), at + LAST_AT);
  }

  countOf(slotMs: number): number {
    const at = this.#find(slotMs);
    return at < 0 ? 0 : this.#page(slotMs).readInt32BE(at + COUNT_AT);
  }

  countBetween(startMs: number, endMs: number): number {
    let count = 0;
    const lastMs = Math.min(endMs, this.newestMs + this.#precisionMs);
    for (let slotMs = startMs; slotMs < lastMs; slotMs += this.#precisionMs) {
      count += this.countOf(slotMs);
    }
    return count;
  }

  /** Adds a unit to a slot. `change` is added to the slot's number of messages. */
  add(slotMs: number, position: number, change: number): void {
    const page = this.#changing(slotMs);
    const at = this.#placeOf(slotMs);
    const isEmpty = readLong(page, at) * this.#precisionMs !== slotMs;
    this.#sum = (this.#sum - hash(page, at)) | 0;
    if (isEmpty) {
      writeLong(page, slotMs / this.#precisionMs, at);
      writeLong(page, position, at + 8);
      page.writeInt32BE(0, at + COUNT_AT);
    }
    writeLong(page, position, at + LAST_AT);
    page.writeInt32BE(page.readInt32BE(at + COUNT_AT) + change, at + COUNT_AT);
    this.#sum = (this.#sum + hash(page, at)) | 0;
    this.newestMs = Math.max(this.newestMs, slotMs);
  }

  /** Undoes the last `add` to a slot; `previous` is the unit before it. */
  rollBack(slotMs: number, previous: number, change: number): void {
    if (this.#find(slotMs) < 0) return;
    const page = this.#changing(slotMs);
    const at = this.#placeOf(slotMs);
    this.#sum = (this.#sum - hash(page, at)) | 0;
    if (previous < 0) {
      page.fill(0, at, at + SLOT_BYTES);
    } else {
      writeLong(page, previous, at + LAST_AT);
      page.writeInt32BE(page.readInt32BE(at + COUNT_AT) - change, at + COUNT_AT);
    }
    this.#sum = (this.#sum + hash(page, at)) | 0;
  }

  /** Reads the whole file in slices, and computes `sum` and `newestMs` from it. */
  *load(): Generator<void> {
    this.#sum = 0;
    this.newestMs = 0;
    const sums = new Int32Array(WHEEL_BYTES / PAGE_BYTES);
    const bytes = Buffer.alloc(READ_BYTES);
    const size = this.#file?.size() ?? 0;
    if (size !== WHEEL_BYTES) return;
    for (let from = 0; from < size; from += READ_BYTES) {
      const read = this.#file?.read(bytes, from) ?? 0;
      for (let page = 0; page < read; page += PAGE_BYTES) {
        if (bytes.compare(NO_PAGE, 0, PAGE_BYTES, page, page + PAGE_BYTES) === 0) continue;
        const sum = sumPage(bytes, page);
        sums[(from + page) / PAGE_BYTES] = sum;
        this.#sum = (this.#sum + sum) | 0;
        for (let at = page; at < page + PAGE_BYTES; at += SLOT_BYTES) {
          this.newestMs = Math.max(this.newestMs, readLong(bytes, at) * this.#precisionMs);
        }
      }
      yield;
    }
    this.#pageSums = sums;
  }

  clear(): void {
    this.#pages.clear();
    this.#changed.clear();
    this.#taken.clear();
    this.#sum = 0;
    this.newestMs = 0;
    this.#file?.resize(0);
    this.#file?.resize(WHEEL_BYTES);
    this.#pageSums = new Int32Array(WHEEL_BYTES / PAGE_BYTES);
    this.isDamaged = false;
    this.#removeSnapshots();
  }

  /**
   * Removes the wheel snapshots, such as `timerwheel.156`, that RocketMQ writes with
   * `timerWheelSnapshotFlush`. If RocketMQ used this store again, it would start from the newest
   * snapshot, which would no longer match the timer log.
   */
  #removeSnapshots(): void {
    const folder = this.#path.slice(0, this.#path.lastIndexOf('/'));
    for (const { name } of this.#disk.list(folder)) {
      if (!/^timerwheel\.\d+$/.test(name)) continue;
      // Rename first, which takes effect at once. A failed removal then only wastes space.
      const path = `${folder}/${name}`;
      this.#disk.rename(path, `${path}.old`);
      this.#disk.remove(`${path}.old`).catch(() => undefined);
    }
  }

  beginRound(): void {
    for (const page of this.#changed) this.#taken.set(page, this.#pages.get(page) ?? NO_PAGE);
    this.#changed = new Set();
  }

  /**
   * Writes up to `pagesMax` pages of the round, and returns true when none is left. Throws `DiskError`
   * if there is no space; the call can then be repeated.
   */
  writeSome(pagesMax: number): boolean {
    const file = (this.#file ??= this.#create());
    let written = 0;
    for (const [page, bytes] of this.#taken) {
      if (written++ === pagesMax) return false;
      file.write(bytes, page * PAGE_BYTES);
      if (this.#pageSums !== undefined) this.#pageSums[page] = sumPage(bytes, 0);
      this.#taken.delete(page);
    }
    if (this.#pages.size > PAGES_KEPT) {
      for (const page of this.#pages.keys()) if (!this.#changed.has(page)) this.#pages.delete(page);
    }
    return true;
  }

  /** The file that must be synced at the end of a round. */
  get file(): OpenFile | undefined {
    return this.#file;
  }

  close(): void {
    this.#file?.close();
  }

  #create(): OpenFile {
    const file = this.#disk.open(this.#path, 'create');
    file.resize(WHEEL_BYTES);
    this.#disk.syncFolder(this.#path.slice(0, this.#path.lastIndexOf('/')));
    return file;
  }

  /** Position of the slot in its page; -1 if it has no messages. */
  #find(slotMs: number): number {
    const at = this.#placeOf(slotMs);
    return readLong(this.#page(slotMs), at) * this.#precisionMs === slotMs ? at : NONE;
  }

  #placeOf(slotMs: number): number {
    return (this.#indexOf(slotMs) * SLOT_BYTES) % PAGE_BYTES;
  }

  #pageOf(slotMs: number): number {
    return Math.floor((this.#indexOf(slotMs) * SLOT_BYTES) / PAGE_BYTES);
  }

  #indexOf(slotMs: number): number {
    // `| 0` makes the result an integer, so that the callers' modulo operations are fast.
    return ((slotMs / this.#precisionMs) % SLOTS) | 0;
  }

  #page(slotMs: number): Buffer {
    const index = this.#pageOf(slotMs);
    let page = this.#pages.get(index);
    if (page === undefined) {
      page = Buffer.alloc(PAGE_BYTES);
      this.#file?.read(page, index * PAGE_BYTES);
      const sum = this.#pageSums?.[index];
      if (sum !== undefined && sum !== sumPage(page, 0)) this.isDamaged = true;
      this.#pages.set(index, page);
    }
    return page;
  }

  #changing(slotMs: number): Buffer {
    const index = this.#pageOf(slotMs);
    let page = this.#page(slotMs);
    if (this.#taken.get(index) === page) {
      page = Buffer.from(page);
      this.#pages.set(index, page);
    }
    this.#changed.add(index);
    return page;
  }
}

function hash(bytes: Buffer, at: number): number {
  return hashWords(bytes, at, SLOT_BYTES);
}

function sumPage(bytes: Buffer, start: number): number {
  let sum = 0;
  for (let at = start; at < start + PAGE_BYTES; at += SLOT_BYTES) sum = (sum + hash(bytes, at)) | 0;
  return sum;
}
