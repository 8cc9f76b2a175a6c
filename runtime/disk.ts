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

export type ReadDone = (error?: DiskError, bytes?: number) => void;

export interface OpenFile {
  readonly path: string;
  /** Writes all of `bytes` at `position`, growing the file if needed. Throws `DiskError`. */
  write(bytes: Buffer, position: number): void;
  /** Like `write`, for several consecutive buffers. */
  writeAll(buffers: readonly Buffer[], position: number): void;
  /** Fills `into` from `position`. Returns the bytes read, which are fewer only at the file's end. */
  read(into: Buffer, position: number): number;
  /** Like `read`, but on another thread, for slow reads. The file may be closed meanwhile. */
  readLater(into: Buffer, position: number, done: ReadDone): void;
  /**
   * Like `readLater`, but bypasses the page cache. This saves a copy and evicts no other files. It
   * requires memory from `Disk.allocate`, a position at a multiple of 4 KiB, and support by the file
   * system. If one of these is missing, the call works like `readLater`.
   */
  readDirect(into: Buffer, position: number, done: ReadDone): void;
  /** Calls `done` once all earlier writes are durable. Do not run two syncs of one file at once. */
  sync(done: (error?: DiskError) => void): void;
  /** Like `sync`, but blocks the caller. Use it for startup, shutdown and metadata. */
  syncNow(): void;
  /** Truncates the file, or extends it with zeros that take no disk space. */
  resize(bytes: number): void;
  size(): number;
  /** Sets the modification time, if the file system allows it. The next write changes it again. */
  setModifiedMs(timeMs: number): void;
  close(): void;
}

/** Disk space as `df` counts it: space reserved for root is not free, used or part of the total. */
export interface DiskSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export interface FolderEntry {
  readonly name: string;
  readonly kind: 'file' | 'folder';
}

/** A lock on a folder. It is held until it is released or the process dies. */
export interface FolderLock {
  release(): void;
}

/** Paths are absolute. Every method that fails throws, or rejects with, a `DiskError`. */
export interface Disk {
  /** The size of the memory that the page cache may use. */
  readonly memoryBytes: number;
  /** The fill level (0 to 1) of V8's old generation, garbage included. At 1, the process dies. */
  measureHeap(): number;
  /** How many files and connections the process may have open; infinite if unknown. */
  readonly openFilesMax: number;
  /** An id that changes with each boot; empty if unknown. A reboot may have lost unsynced data. */
  readonly bootId: string;
  /**
   * Opens a file for reading and writing.
   * - The mode `create` creates the file if it is missing. The folder must exist.
   * - The mode `read` opens only for reading, which also works on a read-only file system.
   * - `replaced` is the file that a new file will replace. If the group may not read that file, it may
   *   not read the new file either. Owner and group are not copied.
   */
  open(path: string, mode: 'create' | 'existing' | 'read', replaced?: string): OpenFile;
  /** Starts background I/O. Most files should be on the disk of `folder`. Call it before any write. */
  openBackground(folder: string): BackgroundDisk;
  /** Memory for `readDirect`; `bytes` must be a multiple of 64 KiB. */
  allocate(bytes: number): Buffer;
  exists(path: string): boolean;
  /** The modification time of a file, in whole milliseconds. */
  modifiedMs(path: string): number;
  /** The folder's entries, sorted by name; empty if the folder is missing. */
  list(folder: string): FolderEntry[];
  /** Creates the folder and its missing parents. Use `makeDurableFolder` to make them durable too. */
  makeFolder(folder: string): void;
  /** Works only within one disk; otherwise throws `OtherDisk`. */
  rename(from: string, to: string): void;
  /** Removes a file or a whole folder, on another thread. A missing path is not an error. */
  remove(path: string): Promise<void>;
  syncFolder(folder: string): void;
  /** Like `syncFolder`, but on another thread. Throws if the sync cannot begin. */
  syncFolderLater(folder: string, done: (error?: DiskError) => void): void;
  space(folder: string): DiskSpace;
  /** The file to which the symbolic links in an existing path lead. Absent if the disk has no links. */
  followLinks?(path: string): string;
  /**
   * Removes all access rights except those of owner and group, if this process is allowed to. New files
   * are created with these rights. The method is absent if the disk has no access rights.
   */
  makePrivate?(path: string): void;
  /**
   * Keeps other processes out of `folder`. Throws a `DiskError` with the code `Locked`, which names the
   * holder. If `subfolder` is given, the lock's files are in that subfolder, which is removed on
   * release.
   */
  lock(folder: string, subfolder?: string): Promise<FolderLock>;
}

export type DiskErrorCode =
  'NotFound' | 'Exists' | 'NoSpace' | 'NotPermitted' | 'Locked' | 'OtherDisk' | 'Other';

/** The disk failed or refused an operation. This is not a bug, and the caller has to handle it. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: DiskErrorCode;

  constructor(code: DiskErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export interface FileWrite {
  /** The file and its folders are created if they are missing. */
  readonly path: string;
  /** If the file is shorter, it is first extended to this size. */
  readonly fileBytes: number;
  readonly position: number;
  /** Must not change until the write has ended. */
  readonly bytes: Buffer;
}

export interface FileRange {
  readonly path: string;
  readonly position: number;
  /** Number of bytes to load. If it is 0, `path` is a folder, and the folder's listing is loaded. */
  readonly bytes: number;
}

export interface RunningWrites {
  /**
   * Blocks until the current write has ended, and skips the rest. Returns the number of complete
   * writes; `done` is not called.
   */
  stop(): number;
}

export interface Unsynced {
  readonly files: readonly string[];
  /** Folders to sync after the files. */
  readonly folders: readonly string[];
}

/** `mayRetry` is true if a path could not be opened. After any other error, data may be lost. */
export type SyncDone = (error?: DiskError, mayRetry?: boolean) => void;

/**
 * The interface for non-blocking I/O on many files, which are given by path. Even opening a file blocks
 * if its folder is not cached. Writing a part of a page can block as well.
 *
 * Callbacks are never called before the method returns. Calls may run in any order, so the caller must
 * not run two writes to the same file at once.
 */
export interface BackgroundDisk {
  /**
   * Writes in order, up to the first failure. `done` gets the number of complete writes. The failed
   * write may be partly done; repeat it with a blocking call to get the error.
   */
  write(writes: readonly FileWrite[], done: (count: number) => void): RunningWrites;
  /** Reads the ranges into the system's cache, so that later reads are quick. Ignores errors. */
  load(ranges: readonly FileRange[], done: () => void): void;
  /** Syncs the data that was written before this call. Skips paths that no longer exist. */
  sync(unsynced: Unsynced, done: SyncDone): void;
  /** Stops all writes, as `stop` does. No callback is called afterwards. */
  close(): void;
}
