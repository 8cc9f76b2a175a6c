/**
 * A folder of equal-sized files that together form one long sequence of bytes: the commit log, or a
 * consume queue. A file's name is the position of its first byte, in 20 digits.
 *
 * Invariant: there are no gaps between files, and each file is created with its full size (it is
 * sparse). Like RocketMQ, we refuse a folder that contains other files.
 */
import { assert, type FileRange, type OpenFile } from '../../runtime/mod.ts';
import type { FileRemover } from './file-remover.ts';
import type { LogFolders } from './log-folders.ts';
import type { OpenFiles } from './open-files.ts';
import { requireDiskError, StoreError } from './store-error.ts';
import { useEntriesFormat } from './store-files.ts';

/** The system reads and writes files in units of this size. */
export const PAGE_BYTES = 4096;

const NAME = /^\d{20}$/;

export interface SegmentsDeps {
  /** The store's folder, whose name is already durable. */
  readonly root: string;
  readonly files: OpenFiles;
  readonly remover: FileRemover;
  /** Folders with unsynced changes. A crash may lose their file names until they are synced. */
  readonly unsyncedFolders: Set<string>;
  /** For a log whose files are in several folders. */
  readonly spread?: LogFolders | undefined;
  readonly onFolder?: (folder: string) => void;
}

/** Which faults `load` accepts in the files of a folder. */
export type LoadMode =
  /** No faults, as in RocketMQ. */
  | 'strict'
  /** The last file may be too short, because a power failure came right after its creation. */
  | 'shortEnd'
  /** Files may be too short or missing, because all data that was not synced can be rebuilt. */
  | 'derived';

export class Segments {
  readonly folder: string;
  readonly fileBytes: number;
  readonly #deps: SegmentsDeps;
  /** Position of each file's first byte, ascending. */
  #starts: number[] = [];
  /** The most recently used path. It is cached because most accesses go to the same file as before. */
  #path = '';
  #pathStart = -1;
  /** Whether other brokers may have the same bytes, so that damage can be repaired. */
  hasCopies = false;

  constructor(deps: SegmentsDeps, folder: string, fileBytes: number) {
    this.folder = folder;
    this.fileBytes = fileBytes;
    this.#deps = deps;
  }

  /**
   * Finds the existing files. Refuses what RocketMQ would refuse, and repairs what a crash can
   * leave.
   */
  load(mode: LoadMode): void {
    this.#starts = [];
    const names = this.#listNames();
    for (const [index, name] of names.entries()) {
      const start = this.#requireStart(name);
      const bytes = this.#deps.files.open(this.pathOf(start)).size();
      const isLast = index === names.length - 1;
      if (bytes === 0 && isLast) {
        // The process died after creating the file and before setting its size.
        this.#remove(start);
      } else if (mode === 'derived' && !this.#follows(start)) {
        // The previous file was lost, so nothing refers to this file.
        this.#remove(start);
      } else {
        const mayBeShort = mode === 'derived' || (mode === 'shortEnd' && isLast);
        this.#requireSize(name, bytes, mayBeShort);
        this.#requireNext(start);
        if (bytes < this.fileBytes) {
          this.#deps.files.open(this.pathOf(start)).resize(this.fileBytes);
        }
        this.#starts.push(start);
      }
    }
  }

  /**
   * Like `load`, for a folder that must have files from `start` to `end`. Creates missing files,
   * extends short files, and returns the number of both. Lost data reads as zeros.
   */
  restore(start: number, end: number): number {
    const { files } = this.#deps;
    const there = files.disk.list(this.folder).filter(({ kind }) => kind === 'file');
    const others = new Set(there.map(({ name }) => this.#requireStart(name)));
    if (others.size === 0) this.#makeFolder();
    this.#starts = [];
    let restored = 0;
    for (let next = start; next < end || others.has(next); next += this.fileBytes) {
      others.delete(next);
      const file = files.open(this.pathOf(next), 'create');
      if (file.size() !== this.fileBytes) {
        this.#requireSize(file.path, file.size(), true);
        file.resize(this.fileBytes);
        this.#deps.unsyncedFolders.add(this.folder);
        restored++;
      }
      this.#starts.push(next);
    }
    for (const other of others) this.#remove(other);
    return restored;
  }

  /** Like `restore`, but does not check the disk: it assumes that the files exist. */
  assume(start: number, end: number): void {
    const length = Math.ceil((end - start) / this.fileBytes);
    this.#starts = Array.from({ length }, (_, index) => start + index * this.fileBytes);
  }

  get remover(): FileRemover {
    return this.#deps.remover;
  }

  get isSpread(): boolean {
    return this.#deps.spread !== undefined;
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0;
  }

  get count(): number {
    return this.#starts.length;
  }

  /** Position of the first byte; 0 if there is no file. */
  get start(): number {
    return this.#starts[0] ?? 0;
  }

  /** Position after the last file; 0 if there is none. */
  get end(): number {
    const last = this.#starts.at(-1);
    return last === undefined ? 0 : last + this.fileBytes;
  }

  get starts(): readonly number[] {
    return this.#starts;
  }

  startFor(position: number): number {
    return position - (position % this.fileBytes);
  }

  has(position: number): boolean {
    return position >= this.start && position < this.end;
  }

  folderOf(start: number): string {
    return this.#deps.spread?.find(start) ?? this.folder;
  }

  pathOf(start: number): string {
    if (start !== this.#pathStart) {
      this.#path = `${this.folderOf(start)}/${String(start).padStart(20, '0')}`;
      this.#pathStart = start;
    }
    return this.#path;
  }

  /** The file range of `bytes` at `position`, limited to the end of that file. */
  rangeAt(position: number, bytes: number): FileRange {
    const inFile = position % this.fileBytes;
    const path = this.pathOf(position - inFile);
    return { path, position: inFile, bytes: Math.min(bytes, this.fileBytes - inFile) };
  }

  /** The file that contains `position`; it must exist. Valid until the next file is opened. */
  fileAt(position: number): OpenFile {
    return this.#deps.files.open(this.pathOf(this.startFor(position)));
  }

  /** Creates the next file, or a first file that contains `position`. */
  add(position: number): void {
    const start = this.isEmpty ? this.startFor(position) : this.end;
    if (this.isEmpty) this.#makeFolder();
    this.#deps.spread?.place(start);
    this.#pathStart = -1;
    const file = this.#deps.files.open(this.pathOf(start), 'create');
    file.resize(this.fileBytes);
    // Use `concat`: `push` reserves 16 extra items, which adds up over tens of thousands of queues.
    this.#starts = this.#starts.concat(start);
    this.#deps.unsyncedFolders.add(this.folderOf(start));
  }

  /** Like `add`, after a write in the background has created the file at `start` and its folders. */
  noteAdded(start: number): void {
    const { onFolder, root, unsyncedFolders } = this.#deps;
    let { folder } = this;
    unsyncedFolders.add(folder);
    if (this.isEmpty) onFolder?.(folder);
    while (this.isEmpty && folder.length > root.length) {
      folder = folder.slice(0, folder.lastIndexOf('/'));
      unsyncedFolders.add(folder);
    }
    this.#starts = this.#starts.concat(start);
  }

  /**
   * Call this before the first write to the log file at `start`. If that file is in the wrong folder,
   * removes the file and returns false.
   */
  expect(start: number, hasEntries: boolean): boolean {
    const { files, root, spread } = this.#deps;
    if (hasEntries) useEntriesFormat(files.disk, root);
    if (spread === undefined || spread.expect(start, hasEntries)) return true;
    this.removeFrom(start);
    return false;
  }

  /** Marks this folder (if it exists) and its parents as unsynced: their names may not be durable. */
  noteUnsynced(): void {
    const { files, root, spread, unsyncedFolders } = this.#deps;
    for (const start of spread ? this.#starts : []) unsyncedFolders.add(this.folderOf(start));
    let folder = this.folder;
    while (folder.includes('/') && folder.length >= root.length) {
      if (files.disk.exists(folder)) unsyncedFolders.add(folder);
      folder = folder.slice(0, folder.lastIndexOf('/'));
    }
  }

  syncFolders(): void {
    const { files, unsyncedFolders } = this.#deps;
    for (const folder of unsyncedFolders) files.disk.syncFolder(folder);
    unsyncedFolders.clear();
  }

  /** Writes within one file. Creates the next file if needed. */
  write(bytes: Buffer, position: number): void {
    while (this.isEmpty || position >= this.end) this.add(position);
    assert(position >= this.start, `position ${position} to be in ${this.folder}`);
    assert(
      (position % this.fileBytes) + bytes.length <= this.fileBytes,
      `a write of ${bytes.length} bytes at ${position} to stay in its file`,
    );
    this.fileAt(position).write(bytes, position % this.fileBytes);
  }

  /** Fills `into` from `position` on, across files; returns the number of bytes read. */
  read(into: Buffer, position: number): number {
    let filled = 0;
    while (filled < into.length && this.has(position + filled)) {
      const at = position + filled;
      const inFile = at % this.fileBytes;
      const wanted = Math.min(into.length - filled, this.fileBytes - inFile);
      const part =
        filled === 0 && wanted === into.length ? into : into.subarray(filled, filled + wanted);
      const count = this.fileAt(at).read(part, inFile);
      filled += count;
      if (count < wanted) break;
    }
    return filled;
  }

  /**
   * Like `read`, for files that can be rebuilt. Overwrites unreadable pages with zeros, so that the
   * repair sees ordinary damage and can write there. An entry that is partly in such a page is zeroed
   * completely.
   */
  readOrClear(into: Buffer, position: number, entryBytes = 1): number {
    try {
      return this.read(into, position);
    } catch (error) {
      requireDiskError(error);
    }
    const end = Math.min(position + into.length, this.end);
    for (let at = position - ((position % this.fileBytes) % PAGE_BYTES); at < end;) {
      const page = Buffer.alloc(this.rangeAt(at, PAGE_BYTES).bytes);
      // A file that cannot be opened is not damage, so let `fileAt` throw.
      const file = this.fileAt(at);
      if (!this.tryRead(page, at)) {
        const inFile = at % this.fileBytes;
        const half = at % entryBytes;
        file.write(page.fill(0), inFile);
        if (half > 0) file.write(Buffer.alloc(half), inFile - half);
      }
      at += page.length;
    }
    return this.read(into, position);
  }

  /** A copy of these bytes, with zeros for the pages that are missing or cannot be read. */
  salvage(position: number, bytes: number): Buffer {
    const copy = Buffer.alloc(bytes);
    if (this.tryRead(copy, position)) return copy;
    for (let at = 0; at < bytes;) {
      const page = copy.subarray(at, at + PAGE_BYTES - ((position + at) % PAGE_BYTES));
      if (!this.tryRead(page, position + at)) page.fill(0);
      at += page.length;
    }
    return copy;
  }

  /** Zeroes the file from `position` on without writing: truncates it, then restores its size. */
  clearFrom(position: number): void {
    const file = this.fileAt(position);
    file.resize(position % this.fileBytes);
    file.resize(this.fileBytes);
  }

  /** Removes the first file. After a `DiskError` the file stays listed, so that there is no gap. */
  removeFirst(): void {
    this.#remove(this.#starts[0]);
    this.#starts.shift();
  }

  /** Removes the files that begin at or after `position`. */
  removeFrom(position: number): void {
    while ((this.#starts.at(-1) ?? -1) >= position) {
      this.#remove(this.#starts.at(-1));
      this.#starts.pop();
    }
  }

  tryRead(into: Buffer, position: number): boolean {
    try {
      this.read(into, position);
      return true;
    } catch (error) {
      requireDiskError(error);
      return false;
    }
  }

  #remove(start: number | undefined): void {
    assert(start !== undefined, `a file in ${this.folder}`);
    const { files, remover, spread, unsyncedFolders } = this.#deps;
    files.close(this.pathOf(start));
    remover.discard(this.pathOf(start));
    // With several disks, sync at once. Otherwise a power failure could undo this removal but keep a
    // later removal on another disk. That would leave a gap in the log.
    if (spread === undefined) unsyncedFolders.add(this.folder);
    else files.disk.syncFolder(this.folderOf(start));
    spread?.forget(start);
  }

  #listNames(): string[] {
    const { files, spread } = this.#deps;
    if (spread !== undefined) return spread.load();
    return files.disk.list(this.folder).flatMap(({ kind, name }) => (kind === 'file' ? name : []));
  }

  /**
   * Creates the folder, and marks its parents for a sync. That includes existing parents in the store,
   * because an interrupted background write may have created them without a sync.
   */
  #makeFolder(): void {
    const { files, root, unsyncedFolders } = this.#deps;
    let folder = this.folder;
    while (folder.startsWith(`${root}/`) || !files.disk.exists(folder)) {
      folder = folder.slice(0, folder.lastIndexOf('/'));
      unsyncedFolders.add(folder);
    }
    files.disk.makeFolder(this.folder);
    this.#deps.onFolder?.(this.folder);
  }

  #requireStart(name: string): number {
    if (!NAME.test(name)) {
      throw new StoreError(
        'Unreadable',
        `Cannot open ${this.folderOf(Number(name))}: its file "${name}" does not belong there. Files in this folder have names of 20 digits; move this one elsewhere`,
      );
    }
    const start = Number(name);
    if (start % this.fileBytes === 0) return start;
    throw new StoreError(
      'WrongFileSize',
      `Cannot open ${this.pathOf(start)}: its name is not a multiple of the configured file size, ${this.fileBytes}. Configure the size that the store was written with`,
    );
  }

  #follows(start: number): boolean {
    return start === (this.isEmpty ? this.startFor(start) : this.end);
  }

  #requireNext(start: number): void {
    if (this.#follows(start)) return;
    const expected = this.isEmpty ? this.startFor(start) : this.end;
    throw new StoreError(
      'Unreadable',
      `Cannot open ${this.pathOf(expected)}: it is missing, the next file is ${start}. Put it back from a backup, or move the files before it elsewhere to continue without their messages. If the files were written with another size than ${this.fileBytes} bytes, configure that size`,
    );
  }

  #requireSize(name: string, bytes: number, mayBeShort: boolean): void {
    if (bytes === this.fileBytes || (mayBeShort && bytes < this.fileBytes)) return;
    throw new StoreError(
      'WrongFileSize',
      `Cannot open ${this.folderOf(Number(name))}/${name}: it has ${bytes} bytes, the configured file size is ${this.fileBytes}. If the store was written with another size, configure that one. Otherwise the file was truncated: put it back from a backup`,
    );
  }
}
