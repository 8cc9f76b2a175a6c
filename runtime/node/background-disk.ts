/**
 * Background work on the real disk. Small jobs use Node's thread pool, which needs no extra memory.
 * Jobs with many files use a separate thread, which needs a fifth of the CPU time per file (ADR 33).
 */
import type {
  BackgroundDisk,
  FileRange,
  FileWrite,
  RunningWrites,
  SyncDone,
  Unsynced,
} from '../disk.ts';
import { DiskThread } from './disk-thread.ts';
import { FileSystemSync } from './file-system-sync.ts';
import { loadInPool, PoolWrites, syncInPool } from './pool-work.ts';

/** A call with this many files starts the `DiskThread`, which then does all writes and loads. */
const THREAD_FILES_MIN = 128;
/** With at least this many paths, syncing the whole file system takes less CPU than syncing each. */
const FILE_SYSTEM_PATHS_MIN = 1024;

export class NodeBackgroundDisk implements BackgroundDisk {
  readonly #thread = new DiskThread();
  readonly #fileSystem: FileSystemSync;
  readonly #running = new Set<RunningWrites>();
  readonly #closing = new AbortController();

  constructor(folder: string) {
    this.#fileSystem = new FileSystemSync(folder);
  }

  write(writes: readonly FileWrite[], done: (count: number) => void): RunningWrites {
    const ended = (count: number): void => {
      if (this.#running.delete(running)) done(count);
    };
    const running: RunningWrites = this.#usesThread(writes.length)
      ? this.#thread.write(writes, ended)
      : new PoolWrites(writes, ended);
    this.#running.add(running);
    return {
      stop: () => {
        this.#running.delete(running);
        return running.stop();
      },
    };
  }

  load(ranges: readonly FileRange[], done: () => void): void {
    const { signal } = this.#closing;
    const ended = (): void => {
      if (!signal.aborted) done();
    };
    if (this.#usesThread(ranges.length)) this.#thread.load(ranges, ended);
    // Use `nextTick`, so that an error in `done` is an uncaught exception, not a rejected promise.
    else void loadInPool(ranges, signal).then(() => process.nextTick(ended));
  }

  sync(unsynced: Unsynced, done: SyncDone): void {
    const { signal } = this.#closing;
    const isMany = unsynced.files.length + unsynced.folders.length >= FILE_SYSTEM_PATHS_MIN;
    const rest = isMany ? this.#fileSystem.sync(unsynced) : Promise.resolve(unsynced);
    void rest
      .then((left) => ('error' in left ? left : syncInPool(left, signal)))
      .then((failure) => {
        process.nextTick(() => {
          if (!signal.aborted) done(failure?.error, failure?.mayRetry);
        });
      });
  }

  close(): void {
    this.#closing.abort();
    for (const running of this.#running) running.stop();
    this.#running.clear();
    this.#thread.end();
    this.#fileSystem.close();
  }

  #usesThread(files: number): boolean {
    if (files >= THREAD_FILES_MIN) this.#thread.start();
    return this.#thread.isRunning;
  }
}
