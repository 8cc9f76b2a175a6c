/**
 * The interface to a local file system. Reads and writes are synchronous and positioned: writing
 * one batch per turn to the page cache takes microseconds, less than passing it to another thread.
 * Operations that may take long (sync, removal, reads of uncached data) use a callback or a
 * promise.
 *
 * The simulated disk enforces these rules of durability: data survives a crash of the process after
 * `write`, and a crash of the machine only after `sync`. A created, renamed or removed name
 * survives a crash of the machine only after `syncFolder` of its folder.
 */

import type { BackgroundDisk } from './background-disk.ts';
import type { DiskError } from './disk-error.ts';

export type ReadDone = (error?: DiskError, bytes?: number) => void;

export interface OpenFile {
  readonly path: string;
  /** Writes all of `bytes` at `position`, growing the file if needed. Throws `DiskError`. */
  write(bytes: Buffer, position: number): void;
  /** As `write` for several buffers in a row. */
  writeAll(buffers: readonly Buffer[], position: number): void;
  /** Fills `into` from `position`; returns how many bytes there were, fewer only at the end. */
  read(into: Buffer, position: number): number;
  /** As `read`, off the caller's thread: for slow reads. The file may be closed meanwhile. */
  readLater(into: Buffer, position: number, done: ReadDone): void;
  /**
   * As `readLater`, but bypasses the page cache, which saves a copy and evicts no other files. That
   * needs memory of `Disk.allocate`, a position at a multiple of 4 KiB and a file system that
   * supports it; otherwise this is `readLater`.
   */
  readDirect(into: Buffer, position: number, done: ReadDone): void;
  /** Calls back once everything written before the call survives a power cut. Never two at once. */
  sync(done: (error?: DiskError) => void): void;
  /** As `sync`, but blocks the caller: for starts, stops and metadata. */
  syncNow(): void;
  /** Cuts the file, or grows it with zeros that take no space. */
  resize(bytes: number): void;
  size(): number;
  /** Sets the modification time, if the file system allows it. The next write changes it again. */
  setModifiedMs(timeMs: number): void;
  close(): void;
}

/** As `df` counts: space reserved for root is neither free nor used, and not part of the total. */
export interface DiskSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export interface FolderEntry {
  readonly name: string;
  readonly kind: 'file' | 'folder';
}

/** Held until released or until the process dies. */
export interface FolderLock {
  release(): void;
}

/** Paths are absolute. Every method that fails throws, or rejects with, a `DiskError`. */
export interface Disk {
  /** The size of the memory that the page cache may use. */
  readonly memoryBytes: number;
  /** The used share of the heap for long-lived objects, including garbage. At 1 the process ends. */
  measureHeap(): number;
  /** How many files and connections the process may have open; infinite if unknown. */
  readonly openFilesMax: number;
  /** Changes at each start of the machine, after which unsynced data may be gone. Empty if unknown. */
  readonly bootId: string;
  /**
   * Opens for reading and writing; `create` makes a missing file (its folder must exist). `read` opens
   * only for reading, which also works on a read-only file system. If the file `replaced` exists, the
   * group and other users can read the new file only if they can read `replaced`. The owner and the
   * group themselves are not copied.
   */
  open(path: string, mode: 'create' | 'existing' | 'read', replaced?: string): OpenFile;
  /** For work on many files, most of them on the disk of `folder`. Call it before the files change. */
  openBackground(folder: string): BackgroundDisk;
  /** Memory for `readDirect`; `bytes` must be a multiple of 64 KiB. */
  allocate(bytes: number): Buffer;
  exists(path: string): boolean;
  /** The modification time of a file, in whole milliseconds. */
  modifiedMs(path: string): number;
  /** Sorted by name; empty when the folder is missing. */
  list(folder: string): FolderEntry[];
  /** Makes the folder and those above it; `makeDurableFolder` also makes their names durable. */
  makeFolder(folder: string): void;
  /** Works only within one disk; otherwise throws `OtherDisk`. */
  rename(from: string, to: string): void;
  /** Removes a file, or a folder with its content, off the caller's thread. A missing path is no error. */
  remove(path: string): Promise<void>;
  syncFolder(folder: string): void;
  /** As `syncFolder`, off the caller's thread: calls back later. Throws when it cannot begin. */
  syncFolderLater(folder: string, done: (error?: DiskError) => void): void;
  space(folder: string): DiskSpace;
  /**
   * Removes the rights of everybody but the owner and the group from a file or folder, if this process
   * may. New files are created that way. Absent if the disk has no access rights.
   */
  makePrivate?(path: string): void;
  /**
   * Keeps other processes out of `folder`; throws `DiskError` `Locked`, naming the holder. With
   * `subfolder`, the files of the lock are in that subfolder, which is removed at the release.
   */
  lock(folder: string, subfolder?: string): Promise<FolderLock>;
}
