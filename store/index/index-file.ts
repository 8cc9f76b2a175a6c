/**
 * One file of the message index: RocketMQ's hash table on disk. It maps the hash of `topic#key` to log
 * offsets, newest first.
 *
 * Entries are appended to a buffer and written many at once. Slots are changed in memory and written
 * later, page by page; until then the file's slots are out of date.
 */
import {
  allocateWithView,
  readLong,
  readViewLong,
  viewOf,
  writeLong,
  writeViewLong,
} from '../../protocol/mod.ts';
import type { FileRange, OpenFile } from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { syncOrEnd } from '../files/fatal-sync.ts';
import type { OpenFiles } from '../files/open-files.ts';
import { PAGE_BYTES } from '../files/segments.ts';
import { requireDiskError } from '../files/store-error.ts';
import {
  AT,
  ENTRY,
  ENTRY_BYTES,
  HEADER_BYTES,
  type IndexSize,
  indexFileBytes,
} from './index-layout.ts';
import { IndexSlots, SLOT_BYTES } from './index-slots.ts';

/** A multiple of both the entry size and the slot size. */
const BLOCK_BYTES = 65_520;

const NO_VIEW = new DataView(new ArrayBuffer(0));

/** A search in one chain of entries. */
export interface IndexQuery {
  readonly hash: number;
  readonly beginMs: number;
  readonly endMs: number;
  readonly hitsMax: number;
  /** Finds only messages before this log offset. */
  readonly before?: number;
}

const CHAIN_BLOCK_ENTRIES = 200;
/** The entries that the running query has read last. */
const chainBlock = { bytes: Buffer.alloc(CHAIN_BLOCK_ENTRIES * ENTRY_BYTES), first: 0, count: 0 };

export class IndexFile {
  readonly path: string;
  readonly name: string;
  readonly #files: OpenFiles;
  readonly #file: IndexBytes;
  readonly #size: IndexSize;
  /** The fields of the file's header. */
  #beginTime = 0;
  #endTime = 0;
  #beginOffset = 0;
  #endOffset = 0;
  #slotsUsed = 0;
  #next = 1;
  /** Undefined until the first slot is needed. */
  #loadedSlots: IndexSlots | undefined;
  /** Whether this process created the file and has not used any of its slots yet. */
  #isNew = false;
  #staged: Buffer | undefined;
  #stagedView: DataView = NO_VIEW;
  /** Number of the first entry in `#staged`. */
  #stagedFirst = 1;
  /** Whether a search has found an impossible value, or a page was unreadable. */
  isDamaged = false;
  readonly #entry: Buffer = Buffer.alloc(ENTRY_BYTES);
  readonly #entryView: DataView = viewOf(this.#entry);

  constructor(disk: IndexDisk, path: string, size: IndexSize) {
    this.#files = disk.files;
    this.#file = clearingFile(disk, path, () => (this.isDamaged = true));
    this.path = path;
    this.name = path.slice(path.lastIndexOf('/') + 1);
    this.#size = size;
  }

  get beginTime(): number {
    return this.#beginTime;
  }

  get beginOffset(): number {
    return this.#beginOffset;
  }

  get endTime(): number {
    return this.#endTime;
  }

  get endOffset(): number {
    return this.#endOffset;
  }

  get isEmpty(): boolean {
    return this.#next <= 1;
  }

  get room(): number {
    return this.#size.entries - this.#next;
  }

  get isFull(): boolean {
    return this.#next >= this.#size.entries;
  }

  /** Whether this file could have grown from the state that `header` describes. */
  hasGrownFrom(header: Buffer): boolean {
    const wasEmpty = header.readInt32BE(AT.next) <= 1;
    return (
      (wasEmpty || this.#beginOffset === readLong(header, AT.beginOffset)) &&
      this.#endOffset >= readLong(header, AT.endOffset) &&
      this.#next >= header.readInt32BE(AT.next)
    );
  }

  /** Whether the file is full and `next` continues where it ends. */
  isValidBefore(next: IndexFile): boolean {
    return (
      this.#next === this.#size.entries &&
      this.#beginOffset <= this.#endOffset &&
      this.#endOffset <= next.#beginOffset
    );
  }

  get isWritten(): boolean {
    return this.#loadedSlots?.isWritten !== false && this.#stagedFirst === this.#next;
  }

  /** Creates the file; it continues where the previous one ended. */
  create(endTime: number, endOffset: number): void {
    const file = this.#files.open(this.path, 'create');
    file.resize(indexFileBytes(this.#size));
    // Sync the size. After a crash, a wrong size would look like a change of the index settings.
    syncOrEnd(() => file.syncNow());
    this.begin(endTime, endOffset);
  }

  /** Like `create`, for an empty file that already exists and is durable. */
  begin(endTime: number, endOffset: number): void {
    this.#isNew = true;
    this.#beginTime = this.#endTime = endTime;
    this.#beginOffset = this.#endOffset = endOffset;
  }

  /** Lets this new file reuse the slot memory of `full`. All files before `full` must be written. */
  takeMemoryOf(full: IndexFile): void {
    this.#loadSlots(full.#loadedSlots);
  }

  /** Reads the header from the file, or uses `given` instead. */
  load(given?: Buffer): void {
    const header = given ?? Buffer.alloc(HEADER_BYTES);
    if (given === undefined) this.#file.read(header, 0);
    this.#beginTime = readLong(header, AT.beginTime);
    this.#endTime = readLong(header, AT.endTime);
    this.#beginOffset = readLong(header, AT.beginOffset);
    this.#endOffset = readLong(header, AT.endOffset);
    this.#slotsUsed = header.readInt32BE(AT.slots);
    this.#next = Math.max(1, header.readInt32BE(AT.next));
    this.#stagedFirst = this.#next;
  }

  copyHeader(): Buffer {
    const header = Buffer.alloc(HEADER_BYTES);
    writeLong(header, this.#beginTime, AT.beginTime);
    writeLong(header, this.#endTime, AT.endTime);
    writeLong(header, this.#beginOffset, AT.beginOffset);
    writeLong(header, this.#endOffset, AT.endOffset);
    header.writeInt32BE(this.#slotsUsed, AT.slots);
    header.writeInt32BE(this.#next, AT.next);
    return header;
  }

  /** Reads the slots of the first `count` hashes into the CPU cache, so that `put` is faster. */
  prefetch(hashes: Int32Array, count: number): number {
    let mixed = 0;
    for (let index = 0; index < count; index++) {
      mixed ^= this.slots.at((hashes[index] as number) % this.#size.slots);
    }
    return mixed;
  }

  /** The pages that the next writes change in part, so must load: header, last slots, last entries. */
  listRanges(): FileRange[] {
    const positions = [0, this.#entryAt(0), this.#entryAt(this.#stagedFirst)];
    return positions.map((position) => ({ path: this.path, position, bytes: 1 }));
  }

  put(hash: number, logOffset: number, timestamp: number): void {
    const number = this.#next;
    const slot = hash % this.#size.slots;
    const newest = this.slots.at(slot);
    const previous = newest > 0 && newest < number ? newest : 0;
    const view = this.#stagedFor(number);
    const at = (number - this.#stagedFirst) * ENTRY_BYTES;
    view.setInt32(at + ENTRY.hash, hash);
    writeViewLong(view, at + ENTRY.logOffset, logOffset);
    view.setInt32(at + ENTRY.seconds, secondsSince(this.#beginTime, timestamp));
    view.setInt32(at + ENTRY.previous, previous);
    this.slots.set(slot, number);
    if (number <= 1) {
      this.#beginTime = timestamp;
      this.#beginOffset = logOffset;
    }
    if (previous === 0) this.#slotsUsed++;
    this.#next = number + 1;
    this.#endTime = timestamp;
    this.#endOffset = logOffset;
  }

  /** Adds the log offsets of matches to `hits`, newest first. Returns the number of entries read. */
  collect(query: IndexQuery, hits: number[], readsMax: number): number {
    const { hash, beginMs, hitsMax } = query;
    const begin = this.beginTime;
    const slot = hash % this.#size.slots;
    let number = this.#firstEntry(query, slot);
    let reads = 0;
    this.isDamaged ||= !this.#mayBe(number);
    chainBlock.count = 0;
    while (number > 0 && this.#mayBe(number) && hits.length < hitsMax && reads < readsMax) {
      reads++;
      if (!this.#readInChain(number)) break;
      this.isDamaged ||= !this.#isInChain(slot, number);
      const time = begin + this.#entryView.getInt32(ENTRY.seconds) * 1000;
      if (time < beginMs) break;
      if (this.#isHit(query, time)) hits.push(this.#entryOffset);
      const previous = this.#entryView.getInt32(ENTRY.previous);
      if (previous >= number) break;
      number = previous;
    }
    return reads;
  }

  #firstEntry({ before = Number.POSITIVE_INFINITY, hash }: IndexQuery, slot: number): number {
    return this.#findEntry(hash, before) ?? this.#newestIn(slot);
  }

  #isHit({ before = Number.POSITIVE_INFINITY, endMs, hash }: IndexQuery, timeMs: number): boolean {
    const isInRange = timeMs <= endMs && this.#entryOffset < before;
    return isInRange && this.#entryView.getInt32(ENTRY.hash) === hash;
  }

  /** Finds a message's entry number, so that a paged query can resume in the middle of the chain. */
  #findEntry(hash: number, logOffset: number): number | undefined {
    if (logOffset > this.#endOffset) return undefined;
    let low = 1;
    for (let high = this.#next; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#readEntry(middle) && this.#entryOffset < logOffset) low = middle + 1;
      else high = middle;
    }
    for (; low < this.#next && this.#readEntry(low) && this.#entryOffset === logOffset; low++) {
      if (this.#entryView.getInt32(ENTRY.hash) === hash) return low;
    }
    return undefined;
  }

  get #entryOffset(): number {
    return readViewLong(this.#entryView, ENTRY.logOffset);
  }

  /** Whether `number` is a valid reference to an entry. 0 is valid and ends a chain. */
  #mayBe(number: number): boolean {
    return number >= 0 && number < this.#next;
  }

  /** Whether the entry just read belongs to the slot and refers to an older entry. */
  #isInChain(slot: number, number: number): boolean {
    const isOfSlot = this.#entryView.getInt32(ENTRY.hash) % this.#size.slots === slot;
    return isOfSlot && this.#entryView.getInt32(ENTRY.previous) < number;
  }

  /** The header as it was before the message at `logOffset` was added. All entries must be written. */
  headerBefore(logOffset: number): Buffer {
    const header = this.copyHeader();
    let last = this.#next - 1;
    let slots = this.#slotsUsed;
    for (; last > 0 && this.#readEntry(last); last--) {
      if (readViewLong(this.#entryView, ENTRY.logOffset) < logOffset) break;
      if (this.#entryView.getInt32(ENTRY.previous) === 0) slots--;
    }
    if (last + 1 === this.#next) return header;
    // Round up, because entries store whole seconds and the end time must not precede the last entry.
    const endTime = this.#beginTime + (this.#entryView.getInt32(ENTRY.seconds) + 1) * 1000;
    writeLong(header, Math.min(this.#endTime, endTime), AT.endTime);
    writeLong(header, readViewLong(this.#entryView, ENTRY.logOffset), AT.endOffset);
    header.writeInt32BE(slots, AT.slots);
    header.writeInt32BE(last + 1, AT.next);
    return header;
  }

  writeEntries(): void {
    const count = this.#next - this.#stagedFirst;
    if (count === 0 || this.#staged === undefined) return;
    const bytes = this.#staged.subarray(0, count * ENTRY_BYTES);
    this.#file.write(bytes, this.#entryAt(this.#stagedFirst));
    this.#stagedFirst = this.#next;
  }

  /** Writes all new entries and up to `bytesMax` of changed slots. Returns true if nothing is left. */
  writeSome(bytesMax: number): boolean {
    this.writeEntries();
    this.#loadedSlots?.writeSome(bytesMax);
    return this.isWritten;
  }

  mark(): void {
    this.#loadedSlots?.mark();
  }

  get isMarkWritten(): boolean {
    return this.#loadedSlots?.isMarkWritten !== false;
  }

  /** Marks a written file as full, so it gets no new entries. No slot refers to the unused entries. */
  seal(): void {
    this.#next = this.#size.entries;
    this.#stagedFirst = this.#next;
  }

  /** Writes the current header, or `header`, which must be an earlier result of `copyHeader`. */
  writeHeader(header: Buffer = this.copyHeader()): void {
    this.#file.write(header, 0);
  }

  /**
   * After a crash, slots may refer to entries that no longer exist. Follows the chain of each such
   * slot back to the newest existing entry. If a chain is broken, rebuilds all slots.
   */
  repairSlots(): void {
    const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
    const view = viewOf(block);
    for (let first = 0; first < this.#size.slots; first += BLOCK_BYTES / SLOT_BYTES) {
      const count = Math.min(this.#size.slots - first, BLOCK_BYTES / SLOT_BYTES);
      this.#file.read(block.subarray(0, count * SLOT_BYTES), HEADER_BYTES + first * SLOT_BYTES);
      let index = wrongSlot(view, 0, count, this.#next);
      for (; index < count; index = wrongSlot(view, index + 1, count, this.#next)) {
        const slot = first + index;
        const trusted = this.#olderThan(this.#next, view.getInt32(index * SLOT_BYTES), slot);
        if (trusted === undefined) {
          this.#makeSlots();
          return;
        }
        this.slots.set(slot, trusted);
      }
    }
  }

  /** Frees the memory of a full and written file. Its slots are read from disk from now on. */
  release(): void {
    this.#loadedSlots = undefined;
    this.#staged = undefined;
    this.#stagedView = NO_VIEW;
  }

  /** The newest entry below `limit` in the slot's chain; undefined if the chain is broken. */
  #olderThan(limit: number, newest: number, slot: number): number | undefined {
    let number = newest;
    while (number >= limit) {
      if (number >= this.#size.entries || !this.#readEntry(number)) return undefined;
      const previous = this.#entryView.getInt32(ENTRY.previous);
      const isOfChain =
        this.#entryView.getInt32(ENTRY.hash) % this.#size.slots === slot &&
        readViewLong(this.#entryView, ENTRY.logOffset) >= this.#endOffset;
      if (!isOfChain || previous >= number) return undefined;
      number = previous;
    }
    return number < 0 ? undefined : number;
  }

  /** Rebuilds all slots from the entries: each slot refers to the newest entry of its chain. */
  #makeSlots(): void {
    this.slots.clear();
    const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
    for (let number = 1; number < this.#next;) {
      const count = Math.min(this.#next - number, BLOCK_BYTES / ENTRY_BYTES);
      this.#file.read(block.subarray(0, count * ENTRY_BYTES), this.#entryAt(number));
      for (let index = 0; index < count; index++, number++) {
        const hash = block.readInt32BE(index * ENTRY_BYTES);
        if (hash < 0) this.isDamaged = true;
        else this.slots.set(hash % this.#size.slots, number);
      }
    }
  }

  #entryAt(number: number): number {
    return HEADER_BYTES + this.#size.slots * SLOT_BYTES + number * ENTRY_BYTES;
  }

  /** Reads an entry and those just before it, because a popular key's entries are close together. */
  #readInChain(number: number): boolean {
    if (number >= this.#stagedFirst && this.#staged !== undefined) return this.#readEntry(number);
    const block = chainBlock;
    if (number < block.first || number >= block.first + block.count) {
      block.first = Math.max(0, number + 1 - CHAIN_BLOCK_ENTRIES);
      const wanted = block.bytes.subarray(0, (number + 1 - block.first) * ENTRY_BYTES);
      block.count = Math.floor(this.#file.read(wanted, this.#entryAt(block.first)) / ENTRY_BYTES);
      if (number >= block.first + block.count) return false;
    }
    const at = (number - block.first) * ENTRY_BYTES;
    for (let word = 0; word < ENTRY_BYTES; word += 4) {
      this.#entryView.setInt32(word, block.bytes.readInt32BE(at + word));
    }
    return true;
  }

  #readEntry(number: number): boolean {
    if (number >= this.#stagedFirst && number < this.#next && this.#staged !== undefined) {
      const at = (number - this.#stagedFirst) * ENTRY_BYTES;
      this.#staged.copy(this.#entry, 0, at, at + ENTRY_BYTES);
      return true;
    }
    return this.#file.read(this.#entry, this.#entryAt(number)) === ENTRY_BYTES;
  }

  /** The buffer of unwritten entries, with room for entry `number`. */
  #stagedFor(number: number): DataView {
    const needed = (number - this.#stagedFirst + 1) * ENTRY_BYTES;
    if (this.#staged !== undefined && needed <= this.#staged.length) return this.#stagedView;
    if (this.#staged !== undefined) {
      this.writeEntries();
      return this.#stagedView;
    }
    const { buffer, view } = allocateWithView(BLOCK_BYTES);
    this.#staged = buffer;
    this.#stagedView = view;
    return view;
  }

  get slots(): IndexSlots {
    return this.#loadedSlots ?? this.#loadSlots();
  }

  #loadSlots(former?: IndexSlots): IndexSlots {
    const place = { file: () => this.#file, start: HEADER_BYTES, count: this.#size.slots };
    this.#loadedSlots = new IndexSlots({ ...place, isEmpty: this.#isNew }, former);
    this.#isNew = false;
    return this.#loadedSlots;
  }

  /** Reads a slot without allocating memory for all slots of a file that is only searched. */
  #newestIn(slot: number): number {
    const loaded = this.#loadedSlots?.peek(slot);
    if (loaded !== undefined) return loaded;
    const bytes = this.#entry.subarray(0, SLOT_BYTES);
    this.#file.read(bytes, HEADER_BYTES + slot * SLOT_BYTES);
    return bytes.readInt32BE(0);
  }
}

/**
 * The first slot from `index` on whose entry number is not below `next`, or `count` if there is none.
 * This is a separate function for speed: recovery after a crash checks millions of slots.
 */
function wrongSlot(view: DataView, index: number, count: number, next: number): number {
  let at = index;
  // `>>> 0` turns a negative number into a large one, so that it fails the test too.
  while (at < count && view.getInt32(at * SLOT_BYTES) >>> 0 < next) at++;
  return at;
}

function secondsSince(begin: number, timestamp: number): number {
  if (begin <= 0) return 0;
  const seconds = Math.trunc((timestamp - begin) / 1000);
  return Math.min(Math.max(seconds, 0), 0x7fff_ffff);
}

type IndexBytes = Pick<OpenFile, 'read' | 'write'>;

interface IndexDisk {
  readonly files: OpenFiles;
  readonly cold?: ColdFiles;
}

/**
 * Reads an index file even if a page is unreadable. Such a page is overwritten with zeros, which refer
 * to no message. If the page stayed unreadable, adding keys would fail, and so would all appends.
 */
function clearingFile({ cold, files }: IndexDisk, path: string, onCleared: () => void): IndexBytes {
  return {
    write: (bytes, position) => files.open(path).write(bytes, position),
    read(into, position) {
      if (cold?.isTrying === true) cold.requireBlocks({ path, position, bytes: into.length });
      const file = files.open(path);
      const count = tryRead(file, into, position);
      if (count !== undefined) return count;
      const size = file.size();
      const end = Math.min(size, position + into.length);
      for (let at = position - (position % PAGE_BYTES); at < end; at += PAGE_BYTES) {
        const page = Buffer.alloc(Math.min(PAGE_BYTES, size - at));
        if (tryRead(file, page, at) !== undefined) continue;
        file.write(page.fill(0), at);
        onCleared();
      }
      return file.read(into, position);
    },
  };
}

function tryRead(file: OpenFile, into: Buffer, position: number): number | undefined {
  try {
    return file.read(into, position);
  } catch (error) {
    requireDiskError(error);
    return undefined;
  }
}
