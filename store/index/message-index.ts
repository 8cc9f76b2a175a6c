/**
 * Finds messages by key: a folder of index files; new entries go to the newest one.
 *
 * Like the queues, the index is derived from the log. A deleted index is rebuilt, which only takes
 * time.
 */
import { javaHash, readLong } from '../../protocol/mod.ts';
import { assert, DiskError, type FileRange, type Log } from '../../runtime/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { IndexFile, IndexQuery } from './index-file.ts';
import { IndexFolder, type IndexFolderDeps } from './index-folder.ts';
import { ENTRY_BYTES, HEADER_BYTES, type IndexSize } from './index-layout.ts';
import { SLOT_BYTES } from './index-slots.ts';

/**
 * Number of keys to collect before they are added. The buffer grows beyond this while the index waits
 * for the disk, or while writes fail. While writes fail, the store also stops appending.
 */
const BUFFERED_KEYS_MAX = 512;
/** A buffer that has grown beyond this size shrinks when it is empty. */
const KEPT_KEYS_MAX = 8 * BUFFERED_KEYS_MAX;
/** A query reads at most this many entries: a popular key could have millions. */
const READS_MAX = 20_000;
/** Maximum number of keys that wait in memory for background disk work. Beyond it, `add` blocks. */
const WAITING_KEYS_MAX = 1 << 19;
/** Number of waiting keys that are added at a time: twice as many as arrive between two calls. */
const SLICE_KEYS = 2 * BUFFERED_KEYS_MAX;
/** The numeric name of an `addBefore` file starts this far below the name of the following file. */
const FILES_BEFORE = 1_000_000n;

export interface KeyQuery {
  readonly topic: string;
  readonly key: string;
  readonly hitsMax: number;
  readonly beginMs: number;
  readonly endMs: number;
  /** Finds only messages before this log offset. */
  readonly before?: number;
}

/** The state of the index from which recovery continues after a crash. */
export interface IndexMark {
  readonly name: string;
  readonly header: Buffer;
}

export function endTimeOf({ header }: IndexMark): number {
  return readLong(header, 8);
}

export interface MessageIndexDeps extends IndexFolderDeps {
  readonly log: Log;
  readonly onFailure: (error: DiskError) => void;
}

/** The absolute value of a Java hash, as RocketMQ computes it. */
export function keyHash(hash: number): number {
  return hash === -0x8000_0000 ? 0 : Math.abs(hash);
}

export class MessageIndex {
  readonly #deps: MessageIndexDeps;
  readonly #folder: IndexFolder;
  /** The index files, oldest first. All but the last are full. */
  #files: IndexFile[] = [];
  /** Full files that are not yet completely written. */
  readonly #unwritten: IndexFile[] = [];
  /** Log offset of the newest entry. Keys of older messages are not added again. */
  #endOffset = -1;
  readonly #buffered = new KeyBuffer();
  readonly #loggedDamage = new Set<string>();
  readonly #slots: number;
  #isLoading = false;
  /** Whether keys may wait for background work. False during recovery, which blocks the event loop. */
  mayWait = false;

  constructor(deps: MessageIndexDeps, folder: string, size: IndexSize) {
    this.#deps = deps;
    this.#slots = size.slots;
    this.#folder = new IndexFolder(deps, folder, size);
  }

  get unsynced(): Set<string> {
    return this.#folder.unsynced;
  }

  get isEmpty(): boolean {
    return this.#files.length === 0;
  }

  /** The disk space that the keys waiting in memory will take. */
  get waitingBytes(): number {
    return this.#buffered.count * ENTRY_BYTES;
  }

  get fileCount(): number {
    return this.#files.length;
  }

  /** Whether the newest file is in the state of `mark` and all others are full and in order. */
  isAt(mark: IndexMark | undefined): boolean {
    const newest = this.#files.at(-1);
    if (newest === undefined || mark === undefined) return newest === mark;
    const isIntact = this.#files.every((file, place) => {
      const next = this.#files[place + 1];
      return next === undefined || file.isValidBefore(next);
    });
    return isIntact && newest.name === mark.name && newest.copyHeader().equals(mark.header);
  }

  /** Unlike `isEmpty`, this is valid before the index is loaded. */
  get hasFilesOnDisk(): boolean {
    return this.#folder.list('afterCrash').length > 0;
  }

  get endOffset(): number {
    this.#flushKeys();
    return this.#files.at(-1)?.endOffset ?? 0;
  }

  get endTime(): number {
    this.#flushKeys();
    return this.#files.at(-1)?.endTime ?? 0;
  }

  load(): void {
    this.#files = this.#folder.list('afterStop');
    for (const file of this.#files) file.load();
    this.#noteEnd();
  }

  /**
   * Opens the files after another broker implementation has crashed. Discards files that end after
   * `trustedMs`. Returns whether all files were kept.
   */
  loadUpTo(trustedMs: number): boolean {
    const files = this.#folder.list('afterCrash');
    for (const file of files) {
      file.load();
      // Discard an empty file too: Gantry's files have no header before their first checkpoint.
      if (file.endTime > trustedMs || file.isEmpty) this.#folder.discard(file);
      else this.#files.push(file);
    }
    this.#noteEnd();
    return files.every((file) => file.endTime <= trustedMs);
  }

  /**
   * Opens the existing files after a crash, in the state of `mark`; later messages are indexed
   * again. Returns false if the files do not match the mark; the index is then empty.
   */
  loadAt(mark: IndexMark): boolean {
    for (const file of this.#folder.list('afterCrash')) {
      if (file.name > mark.name) this.#folder.discard(file);
      else this.#files.push(file);
    }
    const newest = this.#files.at(-1);
    if (newest?.name !== mark.name) {
      this.clear();
      return false;
    }
    for (const file of this.#files) file.load();
    // The header was written before the checkpoint, so it must include at least the marked entries.
    if (!newest.hasGrownFrom(mark.header)) {
      this.clear();
      return false;
    }
    newest.load(mark.header);
    newest.repairSlots();
    this.#noteEnd();
    return true;
  }

  /**
   * Adds an empty file, which the caller fills with the keys of messages before `logOffset`. The
   * existing index begins at `logOffset`.
   */
  addBefore(logOffset: number): IndexFile {
    this.#flushKeys();
    if (this.isEmpty) {
      this.#addFile(undefined, logOffset);
      this.#noteEnd();
    }
    const place = this.#files.findIndex(({ beginOffset }) => beginOffset >= logOffset);
    const before = this.#files[place - 1];
    const behind = this.#files[place];
    assert(behind !== undefined, `the index to go on at ${logOffset}`);
    const name =
      before === undefined ? BigInt(behind.name) - FILES_BEFORE : BigInt(before.name) + 1n;
    const file = this.#folder.create(name, before?.endTime ?? 0, before?.endOffset ?? 0);
    this.#files.splice(place, 0, file);
    return file;
  }

  /** The last file that begins before `logOffset`. */
  findLastBefore(logOffset: number): IndexFile | undefined {
    return this.#files.findLast(({ beginOffset }) => beginOffset < logOffset);
  }

  /** Removes the files that are not full, except the newest file. */
  dropUnfinished(): void {
    const newest = this.#files.at(-1);
    for (const file of this.#files) if (file !== newest && !file.isFull) this.#folder.discard(file);
    this.#files = this.#files.filter((file) => file === newest || file.isFull);
  }

  clear(): void {
    this.#buffered.drop(this.#buffered.count);
    this.#unwritten.length = 0;
    for (const file of this.#files) this.#folder.discard(file);
    this.#files = [];
    for (const file of this.#folder.list('afterCrash')) this.#folder.discard(file);
    this.#noteEnd();
  }

  /**
   * Adds a key, given as `keyHash`, of the message at `logOffset`. Keys are buffered first: slots
   * are spread over the whole file, and reading many in a row lets the processor fetch them in
   * parallel.
   */
  add(hash: number, logOffset: number, timestamp: number): void {
    this.#buffered.add(hash, logOffset, timestamp);
    const { count } = this.#buffered;
    if (count % BUFFERED_KEYS_MAX !== 0) return;
    if (this.mayWait && count < WAITING_KEYS_MAX) this.catchUp();
    else this.#flushKeys();
  }

  /**
   * Adds as many buffered keys as possible without waiting for the disk, and prepares the files for the
   * rest in the background. Returns true if no key is left. Other methods that need the buffered keys
   * block until the keys are added.
   */
  catchUp(): boolean {
    const { count } = this.#buffered;
    if (count === 0) return true;
    const file = this.#files.at(-1);
    if (file === undefined || file.isFull) {
      if (this.#folder.prepareAfter(file?.name)) this.#flushKeys(1);
    } else {
      const slice = Math.min(count, SLICE_KEYS, file.room);
      if (!this.#loadsSlots(file, slice)) this.#flushKeys(slice);
    }
    return this.#buffered.count === 0;
  }

  /** The pages that the next writes change only in part. Load them before these writes. */
  listRanges(): FileRange[] {
    return [...this.#unwritten, ...this.#files.slice(-1)].flatMap((file) => file.listRanges());
  }

  /** Log offsets of messages with this key, ascending. May include other keys with the same hash. */
  find({ topic, key, ...limits }: KeyQuery): number[] {
    return this.findHash({ hash: keyHash(javaHash(`${topic}#${key}`)), ...limits });
  }

  findHash(query: IndexQuery): number[] {
    this.#flushKeys();
    const { before = Number.POSITIVE_INFINITY, beginMs, endMs, hitsMax } = query;
    const hits: number[] = [];
    let readsMax = READS_MAX;
    for (let place = this.#files.length - 1; place >= 0; place--) {
      const file = this.#files[place] as IndexFile;
      if (hits.length >= hitsMax || readsMax <= 0) break;
      if (file.isEmpty || file.beginOffset >= before) continue;
      if (file.beginTime <= endMs && file.endTime >= beginMs) {
        readsMax -= file.collect(query, hits, readsMax);
        if (file.isDamaged) this.#logDamage(file);
      }
      if (file.beginTime < beginMs) break;
    }
    return hits.length === 0 ? hits : [...new Set(hits)].sort((a, b) => a - b);
  }

  #logDamage({ path }: IndexFile): void {
    if (this.#loggedDamage.has(path)) return;
    this.#loggedDamage.add(path);
    const facts = {
      file: path,
      remedy: 'stop the broker, remove the file, start the broker: the file is rebuilt',
    };
    this.#deps.log.error('The message index is damaged: messages may not be found by key', facts);
  }

  /** Writes a part of the data that is not yet in the files; returns true when nothing is left. */
  writeSome(bytesMax: number): boolean {
    this.#flushKeys();
    for (let file = this.#unwritten[0]; file !== undefined; file = this.#unwritten[0]) {
      this.unsynced.add(file.path);
      if (!file.writeSome(bytesMax)) return false;
      file.writeHeader();
      file.release();
      this.#unwritten.shift();
    }
    const newest = this.#files.at(-1);
    if (newest === undefined || newest.isWritten) return true;
    this.unsynced.add(newest.path);
    return newest.writeSome(bytesMax);
  }

  writeEntries(): void {
    this.#flushKeys();
    const file = this.#files.at(-1);
    if (file === undefined || file.isWritten) return;
    this.unsynced.add(file.path);
    file.writeEntries();
  }

  /** The current state, for `loadAt`. It is valid once `isMarkWritten` is true and files are synced. */
  mark(): IndexMark | undefined {
    this.#flushKeys();
    const file = this.#files.at(-1);
    file?.mark();
    return file && { name: file.name, header: file.copyHeader() };
  }

  get isMarkWritten(): boolean {
    return this.#unwritten.length === 0 && this.#files.at(-1)?.isMarkWritten !== false;
  }

  /** Like `mark`, for the state before the message at `logOffset`. Undefined if that state is empty. */
  markBefore(logOffset: number): IndexMark | undefined {
    while (!this.writeSome(Number.POSITIVE_INFINITY));
    const file = this.#files.findLast((candidate) => candidate.beginOffset < logOffset);
    if (file === undefined) return undefined;
    file.writeHeader();
    return { name: file.name, header: file.headerBefore(logOffset) };
  }

  /** Drops all entries after `mark`, a result of `markBefore`. */
  rewindTo(mark: IndexMark | undefined): void {
    if (mark === undefined) {
      this.clear();
      return;
    }
    this.#files = [];
    this.loadAt(mark);
  }

  /** Writes the marked state into the file's header, for programs that read only the file. */
  writeHeader(mark: IndexMark): void {
    const file = this.#files.at(-1);
    // A full file already has its final header.
    if (file?.name !== mark.name) return;
    this.unsynced.add(file.path);
    file.writeHeader(mark.header);
  }

  /** Removes the files whose messages are all gone from the log; the last file always stays. */
  removeExpired(logMin: number): void {
    for (;;) {
      const [file] = this.#files;
      if (file === undefined || this.#files.length === 1 || file.endOffset >= logMin) return;
      // Keep a file that is still being filled.
      if (!file.isFull) return;
      this.#folder.discard(file);
      this.#files.shift();
    }
  }

  /** Starts a load if one of the first `count` keys lacks its slot. True while a load is running. */
  #loadsSlots(file: IndexFile, count: number): boolean {
    if (this.#isLoading || file.slots.isLoaded) return this.#isLoading;
    for (const hash of this.#buffered.hashes.subarray(0, count)) {
      const slot = hash % this.#slots;
      const range = file.slots.findUnread(slot);
      if (range === undefined) continue;
      this.#isLoading = true;
      this.#deps.background.load([{ path: file.path, ...range }], () => this.#onLoaded(file, slot));
      return true;
    }
    return false;
  }

  #onLoaded(file: IndexFile, slot: number): void {
    this.#isLoading = false;
    if (file !== this.#files.at(-1) || !this.mayWait) return;
    try {
      file.slots.loadBlock(slot);
      this.catchUp();
    } catch (error) {
      this.#deps.onFailure(requireDiskError(error));
    }
  }

  /** Adds the buffered keys to the files. After a disk error, the remaining keys stay in the buffer. */
  #flushKeys(count: number = this.#buffered.count): void {
    if (this.#deps.cold.isTrying) {
      this.#flushInAttempt(count);
      return;
    }
    let done = 0;
    try {
      this.#files.at(-1)?.prefetch(this.#buffered.hashes, count);
      for (; done < count; done++) this.#put(done);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#deps.onFailure(error);
    }
    this.#buffered.drop(done);
  }

  /** Adds keys inside a `ColdFiles` attempt. Loads their slots first, so adding is not interrupted. */
  #flushInAttempt(count: number): void {
    const { cold } = this.#deps;
    const file = this.#files.at(-1);
    if (count > 0 && file?.slots.isLoaded === false) {
      const { path, slots } = file;
      cold.readEach(this.#buffered.hashes.subarray(0, count), (hash) => {
        const slot = hash % this.#slots;
        if (slots.findUnread(slot) === undefined) return;
        cold.requireBlocks({ path, position: HEADER_BYTES + slot * SLOT_BYTES, bytes: SLOT_BYTES });
      });
    }
    cold.withoutEnding(() => this.#flushKeys(count));
  }

  #put(place: number): void {
    const { hashes, offsets, times } = this.#buffered;
    const logOffset = offsets[place] as number;
    if (logOffset < this.#endOffset) return;
    let file = this.#files.at(-1);
    if (file === undefined || file.isFull) file = this.#addFile(file);
    file.put(hashes[place] as number, logOffset, times[place] as number);
    this.#endOffset = logOffset;
  }

  /** Adds the next file. Keys of messages before `endOffset` are not added to it. */
  #addFile(full: IndexFile | undefined, endOffset = full?.endOffset ?? 0): IndexFile {
    full?.writeEntries();
    const file = this.#folder.createAfter(full?.name, full?.endTime ?? 0, endOffset);
    this.#files.push(file);
    if (full === undefined) return file;
    if (this.#unwritten.length === 0) file.takeMemoryOf(full);
    this.#unwritten.push(full);
    return file;
  }

  #noteEnd(): void {
    this.#endOffset = this.#files.at(-1)?.endOffset ?? -1;
  }
}

/** Keys waiting for the index, collected so that many are added at once. */
class KeyBuffer {
  count = 0;
  hashes: Int32Array = new Int32Array(BUFFERED_KEYS_MAX);
  /** Log offsets of the messages that have the keys. */
  offsets: Float64Array = new Float64Array(BUFFERED_KEYS_MAX);
  times: Float64Array = new Float64Array(BUFFERED_KEYS_MAX);

  add(hash: number, offset: number, time: number): void {
    if (this.count === this.hashes.length) this.#resize(this.count * 2);
    const place = this.count++;
    this.hashes[place] = hash;
    this.offsets[place] = offset;
    this.times[place] = time;
  }

  drop(count: number): void {
    this.hashes.copyWithin(0, count, this.count);
    this.offsets.copyWithin(0, count, this.count);
    this.times.copyWithin(0, count, this.count);
    this.count -= count;
    if (this.count === 0 && this.hashes.length > KEPT_KEYS_MAX) this.#resize(BUFFERED_KEYS_MAX);
  }

  #resize(length: number): void {
    const { hashes, offsets, times } = this;
    this.hashes = new Int32Array(length);
    this.offsets = new Float64Array(length);
    this.times = new Float64Array(length);
    this.hashes.set(hashes.subarray(0, this.count));
    this.offsets.set(offsets.subarray(0, this.count));
    this.times.set(times.subarray(0, this.count));
  }
}
