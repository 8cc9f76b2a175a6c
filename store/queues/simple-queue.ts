/**
 * The usual queue, RocketMQ's SimpleCQ: one entry of 20 bytes for each message, in files of equal size.
 *
 * The newest entries are kept in memory and written to the files later, many at once. Entries lost in a
 * crash are rebuilt from the commit log.
 *
 * Invariant: the entry of queue offset q is at byte 20 × q, entries exist only for confirmed messages,
 * and `first in memory ≤ written ≤ maxOffset ≤ nextOffset`.
 */

import { writeViewLong } from '../../protocol/mod.ts';
import { assert, DiskError, type FileWrite } from '../../runtime/mod.ts';
import { type QueueOffset, queueOffset } from '../log/offsets.ts';
import { ConsumeQueue, type DamageListener, type QueueIdentity } from './consume-queue.ts';
import { ENTRY_BYTES, FILLER_SIZE, QueueEntries, SIZE_AT, TAGS_AT } from './queue-entries.ts';
import type { FilesState, QueueExtent, QueueFiles } from './queue-files.ts';
import { copyFromRing, NO_RING, type QueueMemory, type Ring } from './queue-memory.ts';
import type { WrittenQueue } from './queue-writer.ts';

/** A gap with more missing entries than this counts as damage: the queue then restarts after it. */
const FILLERS_MAX = 1_000_000;
/** A ring that fills within this time is enlarged. */
const BUSY_MS = 1000;
/**
 * The first write of a queue comes up to this many entries early. Otherwise thousands of queues that
 * get messages in turn would all be written at the same moment.
 */
const STAGGER_ENTRIES = 24;
/** A write is requested when this share of the ring is unwritten. The rest is room for new entries. */
const WRITE_SHARE = 7 / 8;

/** The owner of a queue that was opened without checking its files. */
export interface Unchecked {
  readonly logMin: number;
  onChecked(queue: SimpleQueue, state: FilesState): void;
}

export class SimpleQueue extends ConsumeQueue implements WrittenQueue {
  isRequested = false;
  readonly #files: QueueFiles;
  readonly #memory: QueueMemory;
  readonly #onDamage: DamageListener;
  #ring: Ring = NO_RING;
  /** Entries before this offset were never in the ring. */
  #ringStart = 0;
  /** The queue offset at which `#makeRoom` is called next, and the store time of its last call. */
  #roomEnd = 0;
  #roomMs = Number.NEGATIVE_INFINITY;
  #written = 0;
  /** The end of the entries that are being written in the background; -1 if there are none. */
  #writing = -1;
  /** Set while the files have not been checked yet. */
  #unchecked: Unchecked | undefined;
  #max = 0;
  #min = 0;

  constructor(
    identity: QueueIdentity,
    files: QueueFiles,
    memory: QueueMemory,
    onDamage: DamageListener,
  ) {
    super(identity);
    this.#files = files;
    this.#memory = memory;
    this.#onDamage = onDamage;
  }

  get minOffset(): QueueOffset {
    this.checkFiles();
    return queueOffset(this.#min);
  }

  get maxOffset(): QueueOffset {
    return queueOffset(this.#max);
  }

  add(logOffset: number, size: number, tagsCode: number, storeTimestamp = 0): void {
    if (this.#max === this.#roomEnd) this.#makeRoom(storeTimestamp);
    const { view, start, bytes } = this.#ring;
    const at = start + ((this.#max * ENTRY_BYTES) % bytes);
    writeViewLong(view, at, logOffset);
    view.setInt32(at + SIZE_AT, size);
    writeViewLong(view, at + TAGS_AT, tagsCode);
    this.#max++;
  }

  entries(offset: number, entriesMax: number, run: QueueEntries): void {
    run.count = 0;
    if (offset >= this.#max || offset < 0) return;
    const wanted = Math.min(entriesMax, this.#max - offset);
    if (offset >= this.#ringFirst) {
      const { view, start, bytes } = this.#ring;
      const at = (offset * ENTRY_BYTES) % bytes;
      run.view = view;
      run.position = start + at;
      run.count = Math.min(wanted, (bytes - at) / ENTRY_BYTES);
      return;
    }
    this.checkFiles();
    const { cold } = this.#memory;
    if (cold.isTrying) cold.require([this.#files.blockOf(offset, this.#written)]);
    if (wanted === 1) this.#files.readOne(offset, run);
    else this.#memory.pages.read(this.#files, offset, this.#ringFirst, run);
    run.count = Math.min(run.count, wanted);
  }

  override isInMemory(offset: number): boolean {
    return this.#unchecked === undefined && offset >= this.#ringFirst;
  }

  override writeSoon(): void {
    if (this.#written === this.#max) return;
    const needsFillers = !this.hasFiles && this.#written % this.#files.entriesPerFile > 0;
    if (needsFillers || this.#memory.isFull) this.writeOut();
    else this.#memory.writer.request(this);
  }

  get staysInFile(): boolean {
    return this.#writing < 0 && this.#files.has(this.#max - 1);
  }

  planWrites(writes: FileWrite[]): void {
    for (let offset = this.#written; offset < this.#max;) {
      const count = this.#files.fitting(offset, this.#max - offset);
      const entries = Buffer.allocUnsafe(count * ENTRY_BYTES);
      copyFromRing(this.#ring, offset, entries);
      writes.push(this.#files.planWrite(entries, offset));
      offset += count;
    }
    if (this.#written < this.#max) this.#writing = this.#max;
  }

  endWrites(isWritten: boolean): void {
    const end = this.#writing;
    this.#writing = -1;
    if (!isWritten || end < 0) return;
    assert(this.#written <= end, 'writes of a queue that end in order');
    this.#files.noteWrites(this.#written, end);
    this.#written = end;
    this.#onWritten();
  }

  writeOut(): void {
    this.#interruptWrites();
    try {
      this.#writeRing();
    } catch (error) {
      if (!(error instanceof DiskError) || this.#unchecked === undefined) throw error;
      // The write may have failed because unchecked files are missing. Check them and retry.
      this.checkFiles();
      this.#writeRing();
    }
  }

  #writeRing(): void {
    const { buffer, start, bytes } = this.#ring;
    while (this.#written < this.#max) {
      const at = (this.#written * ENTRY_BYTES) % bytes;
      const inRow = Math.min(this.#max - this.#written, (bytes - at) / ENTRY_BYTES);
      const count = this.#files.fitting(this.#written, inRow);
      const from = start + at;
      this.#files.write(buffer.subarray(from, from + count * ENTRY_BYTES), this.#written);
      this.#written += count;
    }
    this.#onWritten();
  }

  /** Like `load`, but checks the files only when they are first read or changed. */
  assume(extent: QueueExtent, owner: Unchecked): void {
    this.#files.assume(extent);
    this.#setEnd(extent.end);
    this.#unchecked = owner;
  }

  override checkFiles(): void {
    const owner = this.#unchecked;
    if (owner === undefined) return;
    const { cold } = this.#memory;
    if (cold.isTrying) cold.require(this.#files.listRanges());
    if (this.#writing >= 0 && !this.#files.has(this.#writing - 1)) this.#interruptWrites();
    const state = this.#files.restore({ first: this.#files.first, end: this.#written });
    this.#unchecked = undefined;
    owner.onChecked(this, state);
    try {
      this.correctMin(owner.logMin);
    } catch (error) {
      this.#unchecked = owner;
      throw error;
    }
  }

  load(logMin: number, extent?: QueueExtent): FilesState {
    let state: FilesState = 'whole';
    if (extent === undefined) {
      this.#files.load('strict');
      this.#setEnd(this.#files.findEnd(Number.POSITIVE_INFINITY));
    } else {
      state = this.#files.restore(extent);
      this.#setEnd(extent.end);
    }
    this.correctMin(logMin);
    return state;
  }

  recover(logMin: number, logEnd: number, extent?: QueueExtent): FilesState {
    const state = extent === undefined ? 'whole' : this.#files.restore(extent);
    if (extent === undefined) this.#files.load('derived');
    const end = this.#files.findEnd(logEnd, extent?.end);
    this.#files.clearFrom(end);
    this.#setEnd(end);
    this.correctMin(logMin);
    return state;
  }

  get hasFiles(): boolean {
    return !this.#files.isEmpty;
  }

  skipTo(offset: number): void {
    const isEmpty = !this.hasFiles && this.#max === this.#ringFirst;
    if (isEmpty || offset - this.#max > FILLERS_MAX) {
      this.clear(offset);
      return;
    }
    while (this.#max < offset) this.add(0, FILLER_SIZE, 0);
    this.nextOffset = offset;
  }

  /** The missing entries read as zeros until they are repaired. */
  leaveHole(end: number): void {
    this.checkFiles();
    this.writeOut();
    this.#files.reach(end);
    this.#setEnd(end);
  }

  cutTo(end: number): void {
    if (end >= this.#max) return;
    this.checkFiles();
    if (end < this.firstEntry) {
      this.clear(end);
      return;
    }
    this.writeOut();
    this.#files.clearFrom(end);
    this.#setEnd(end);
    this.#min = Math.min(this.#min, end);
    this.damagedEnd = Math.min(this.damagedEnd, end);
  }

  repair(entries: Buffer, offset: number): void {
    this.#interruptWrites();
    this.#memory.pages.forget(this.#files);
    for (let at = 0; at < entries.length;) {
      const place = offset + at / ENTRY_BYTES;
      const count = this.#files.fitting(place, (entries.length - at) / ENTRY_BYTES);
      this.#files.write(entries.subarray(at, at + count * ENTRY_BYTES), place);
      at += count * ENTRY_BYTES;
    }
  }

  remove(): void {
    this.#interruptWrites();
    this.isRemoved = true;
    this.#unchecked = undefined;
    this.#memory.giveBack(this.#ring);
    if (this.#ring.own !== undefined) this.#memory.giveBack(this.#ring.own);
    this.#ring = NO_RING;
    this.#setEnd(this.#max);
    this.#min = this.#max;
  }

  clear(next: number): void {
    if (next === 0) this.topic.cleanup?.onRestart(this);
    this.#interruptWrites();
    this.checkFiles();
    this.#files.removeAll();
    this.#setEnd(next);
    this.#min = next;
    this.damagedFrom = Number.POSITIVE_INFINITY;
    this.damagedEnd = 0;
    if (next > 0) this.#files.begin(next);
  }

  correctMin(logMin: number): void {
    this.checkFiles();
    let low = Math.max(this.#min, this.firstEntry);
    // Check the first entry before searching, because usually nothing has expired.
    let high = low < this.#max && this.isGone(low, logMin) ? this.#max : low;
    while (low < high) {
      const middle = low + Math.floor((high - low) / 2);
      if (this.isGone(middle, logMin)) low = middle + 1;
      else high = middle;
    }
    this.#min = Math.min(low, this.#max);
    // Report a damaged first entry here. Otherwise nobody might notice it: the patrol skips the entries
    // of expired messages, and readers may never reach the entry.
    const mayBeTooLow = logMin > 0 && low < this.#max && this.damagedFrom >= this.damagedEnd;
    if (mayBeTooLow && this.logOffsetOf(low) < logMin) this.#onDamage(this, low, low + 1);
  }

  lowerMin(offset: number): void {
    this.#min = Math.min(this.#min, offset);
  }

  removeExpired(logMin: number): void {
    this.checkFiles();
    const run = new QueueEntries();
    while (this.#files.count > 1) {
      const last = this.firstEntry + this.#files.entriesPerFile - 1;
      this.entries(last, 1, run);
      if (last >= this.#written || run.count === 0 || run.logOffset(0) >= logMin) break;
      // The file's last entry may be damaged, so also test the last entry of the next file.
      const later = Math.min(last + this.#files.entriesPerFile, this.#max - 1);
      if (!this.isSurelyGone(last, logMin) && !this.isGone(later, logMin)) break;
      this.#files.removeFirst();
    }
    this.correctMin(logMin);
  }

  get firstEntry(): number {
    return this.#files.isEmpty ? this.#ringFirst : this.#files.first;
  }

  #setEnd(end: number): void {
    this.#memory.pages.forget(this.#files);
    this.#max = end;
    this.#written = end;
    this.#ringStart = end;
    this.nextOffset = end;
    if (this.#files.isEmpty) this.#min = end;
    this.#onWritten();
  }

  #interruptWrites(): void {
    if (this.#writing >= 0) this.#memory.writer.interrupt();
  }

  /** Enlarges the ring of a busy queue if the budget allows. Otherwise requests a write. */
  #makeRoom(storeMs: number): void {
    const memory = this.#memory;
    if (this.#ring === NO_RING) {
      this.#ring = memory.take();
      this.#roomEnd = this.#writeEnd - (this.reference % STAGGER_ENTRIES);
      return;
    }
    // Test for a pending write, because this method runs for each new entry while a write is pending.
    if (!this.isRequested && this.#writing < 0) {
      const larger = storeMs - this.#roomMs < BUSY_MS ? memory.grow(this.#ring) : undefined;
      this.#roomMs = storeMs;
      if (larger !== undefined) this.#moveTo(larger);
      else if (this.#max - this.#written > this.#ringEntries / 8) this.#tryWriteSoon();
    }
    if (this.#isRingFull && memory.isFull) this.#tryWriteSoon();
    if (this.#isRingFull) this.#moveTo(memory.extend(this.#ring));
    assert(this.#max - this.#written < this.#ringEntries, 'room for an entry in the ring');
    this.#roomEnd = Math.max(this.#writeEnd, this.#max + 1);
  }

  get #isRingFull(): boolean {
    return this.#max - this.#written === this.#ringEntries;
  }

  /** The queue offset at which the next write is due. */
  get #writeEnd(): number {
    return this.#written + this.#ringEntries * WRITE_SHARE;
  }

  /** Returns from an extra ring to the regular ring if possible, and schedules `#makeRoom`. */
  #onWritten(): void {
    assert(this.#written <= this.#max, 'no written entry after the end of its queue');
    const { own } = this.#ring;
    const fits = own !== undefined && (this.#max - this.#written) * ENTRY_BYTES < own.bytes;
    if (fits) this.#moveTo(own);
    this.#roomEnd = Math.max(this.#writeEnd, this.#max);
  }

  #moveTo(next: Ring): void {
    const ring = this.#ring;
    const first = Math.max(this.#ringFirst, this.#max - next.bytes / ENTRY_BYTES);
    for (let offset = first; offset < this.#max;) {
      const at = (offset * ENTRY_BYTES) % next.bytes;
      const bytes = Math.min((this.#max - offset) * ENTRY_BYTES, next.bytes - at);
      copyFromRing(ring, offset, next.buffer.subarray(next.start + at, next.start + at + bytes));
      offset += bytes / ENTRY_BYTES;
    }
    if (ring !== next.own) this.#memory.giveBack(ring);
    this.#ringStart = first;
    this.#ring = next;
  }

  #tryWriteSoon(): void {
    try {
      this.writeSoon();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#memory.fail(error);
    }
  }

  get #ringFirst(): number {
    return Math.max(this.#ringStart, this.#max - this.#ringEntries);
  }

  get #ringEntries(): number {
    return this.#ring.bytes / ENTRY_BYTES;
  }
}
