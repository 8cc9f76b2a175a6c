/**
 * Lets code with blocking reads run without waiting for the disk. The code runs as an "attempt". If it
 * is about to read data that was not loaded recently, an exception ends the attempt. The data is then
 * loaded in the background, and the code runs again. So the code must be safe to repeat up to its last
 * read, and must not catch unknown errors.
 *
 * One batch of loads runs at a time. A caller falls back to a blocking read if `WAITING_MAX` callers
 * are waiting, or after `ATTEMPTS_MAX` attempts.
 */
import {
  type BackgroundDisk,
  type Clock,
  DiskError,
  FatalError,
  type FileRange,
} from '../../runtime/mod.ts';
import { StoreError } from './store-error.ts';

/** The operating system is assumed to keep data in its cache for this long after the last use. */
const CACHED_MS = 5000;
const KNOWN_MAX = 4096;
/** This limit is high because a search by key needs one attempt for each index entry it reads. */
const ATTEMPTS_MAX = 256;
const WAITING_MAX = 10_000;
const BATCH_CALLERS = 128;
/** Approximate limit on the ranges that one attempt asks for, so that other callers are served too. */
const MISSING_MAX = 1024;
const BLOCK_BYTES = 16 * 1024;
/** Thrown to end an attempt. The object is shared, because creating an error takes microseconds. */
const NOT_LOADED = new Error('The data must be loaded first');

/** The result of a read that must be repeated. */
export const LOADING: unique symbol = Symbol('loading');

/** `ColdFiles.ifLoaded` for a single caller, with at most one load running at a time. */
export type LoadingReader = <T>(read: () => T, ahead?: () => void) => T | typeof LOADING;

interface Caller {
  readonly ranges: readonly FileRange[];
  readonly done: () => void;
}

/** The ranges loaded for one caller. They count as loaded even if `#known` is cleared meanwhile. */
interface Progress {
  attempts: number;
  readonly loaded: Set<string>;
}

export class ColdFiles {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #background: Pick<BackgroundDisk, 'load'>;
  /** The time at which each range was last loaded or used, keyed by position and path. */
  readonly #known = new Map<string, number>();
  readonly #waiting: Caller[] = [];
  #missing: readonly FileRange[] = [];
  #progress: Progress | undefined;
  #isLoading = false;
  #isStopped = false;
  /** Whether an attempt is running, so that readers must call `require`. */
  isTrying = false;

  constructor(clock: Pick<Clock, 'monotonicMs'>, background: Pick<BackgroundDisk, 'load'>) {
    this.#clock = clock;
    this.#background = background;
  }

  /** Runs `read`: at once if its data is cached, else after a load. Never settles after `stop`. */
  whenLoaded<T>(read: () => T): T | Promise<T> {
    const first = this.#attempt(read);
    if (first !== NOT_LOADED) return first as T;
    const { promise, reject, resolve } = Promise.withResolvers<T>();
    const progress = newProgress();
    const again = (): void => {
      try {
        const outcome = this.#attempt(read, progress);
        if (outcome !== NOT_LOADED) resolve(outcome as T);
        else if (!this.#loadsMissing(progress, again)) resolve(read());
      } catch (error) {
        reject(error);
      }
    };
    return this.#loadsMissing(progress, again) ? promise : read();
  }

  /**
   * Returns the result of `read` if its data is cached. Otherwise loads the data, and calls `done` when
   * the caller should try again. The load also includes the data that `ahead` would read.
   */
  ifLoaded<T>(read: () => T, done: () => void, ahead?: () => void): T | typeof LOADING {
    const first = this.#attempt(read);
    if (first !== NOT_LOADED) return first as T;
    const progress = newProgress();
    const readAll = () => this.readEach(ahead ? [read, ahead] : [read], (one) => one());
    const loadsMore = (): boolean => {
      try {
        if (this.#attempt(readAll, progress) !== NOT_LOADED) return false;
      } catch (error) {
        if (error instanceof FatalError) throw error;
        // Ignore the error here. The caller gets it again in its own read.
        return false;
      }
      return this.#loadsMissing(progress, () => loadsMore() || done());
    };
    return loadsMore() ? LOADING : read();
  }

  /** Creates a reader. During a load it returns `LOADING` at once; after the load it calls `done`. */
  openReader(done: () => void): LoadingReader {
    let isLoading = false;
    const onLoaded = (): void => {
      isLoading = false;
      done();
    };
    return (read, ahead) => {
      const found = isLoading ? LOADING : this.ifLoaded(read, onLoaded, ahead);
      isLoading = found === LOADING;
      return found;
    };
  }

  /**
   * Runs `read`. Returns false if it completed at once. Otherwise returns true, and calls `done` when
   * it has completed. Disk errors are ignored, because the caller's own read gets them again.
   */
  delays(read: () => void, done: () => void, before?: Progress): boolean {
    try {
      if (this.#attempt(read, before) !== NOT_LOADED) return false;
    } catch (error) {
      if (error instanceof DiskError || error instanceof StoreError) return false;
      throw error;
    }
    const progress = before ?? newProgress();
    return this.#loadsMissing(progress, () => this.delays(read, done, progress) || done());
  }

  /** Like `map`. In an attempt, the missing data of all items is loaded together. */
  readEach<I, T>(items: Iterable<I>, read: (item: I) => T): T[] {
    const results: T[] = [];
    const missing: FileRange[] = [];
    for (const item of items) {
      try {
        results.push(read(item));
      } catch (error) {
        if (error !== NOT_LOADED) throw error;
        if (missing.push(...this.#missing) >= MISSING_MAX) break;
      }
    }
    if (missing.length === 0) return results;
    this.#missing = [...new Map(missing.map((range) => [keyOf(range), range])).values()];
    throw NOT_LOADED;
  }

  /** Runs `change` inside an attempt without interrupting it for a load. Its reads may block. */
  withoutEnding<T>(change: () => T): T {
    const { isTrying } = this;
    this.isTrying = false;
    try {
      return change();
    } finally {
      this.isTrying = isTrying;
    }
  }

  /** Ends the running attempt unless all `ranges` were loaded recently. */
  require(ranges: readonly FileRange[]): void {
    const nowMs = this.#clock.monotonicMs();
    this.#missing = ranges.filter((range) => !this.#use(keyOf(range), nowMs));
    if (this.#missing.length > 0) throw NOT_LOADED;
  }

  /** Like `require`, for the blocks that contain these bytes. */
  requireBlocks({ bytes, path, position }: FileRange): void {
    const first = Math.floor(position / BLOCK_BYTES);
    const length = Math.min(Math.ceil((position + bytes) / BLOCK_BYTES) - first, MISSING_MAX);
    const blockAt = (index: number): FileRange => {
      return { path, position: (first + index) * BLOCK_BYTES, bytes: BLOCK_BYTES };
    };
    this.require(Array.from({ length }, (_, index) => blockAt(index)));
  }

  /** Loads the ranges, then calls `done`. Returns false and does nothing if too many callers wait. */
  loads(ranges: readonly FileRange[], done: () => void): boolean {
    if (this.#waiting.length >= WAITING_MAX) return false;
    this.#waiting.push({ ranges, done });
    this.#loadNext();
    return true;
  }

  /** After this call, no `done` callback is called. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Returns the result of `read`, or `NOT_LOADED`. */
  #attempt<T>(read: () => T, progress?: Progress): T | Error {
    const { isTrying } = this;
    const outer = this.#progress;
    this.isTrying = true;
    this.#progress = progress;
    try {
      return read();
    } catch (error) {
      if (error === NOT_LOADED) return NOT_LOADED;
      throw error;
    } finally {
      this.isTrying = isTrying;
      this.#progress = outer;
    }
  }

  /** Loads the data that the last attempt lacked. Returns false if the caller must block instead. */
  #loadsMissing(progress: Progress, done: () => void): boolean {
    const missing = this.#missing;
    if (++progress.attempts > ATTEMPTS_MAX) return false;
    return this.loads(joinAdjacent(missing), () => {
      if (this.#known.size >= KNOWN_MAX) this.#known.clear();
      for (const key of missing.map(keyOf)) {
        this.#known.set(key, this.#clock.monotonicMs());
        progress.loaded.add(key);
      }
      done();
    });
  }

  #use(key: string, nowMs: number): boolean {
    const isRecent = (this.#known.get(key) ?? NaN) > nowMs - CACHED_MS;
    const isLoaded = isRecent || this.#progress?.loaded.has(key) === true;
    if (isLoaded) this.#known.set(key, nowMs);
    return isLoaded;
  }

  #loadNext(): void {
    if (this.#isLoading || this.#isStopped || this.#waiting.length === 0) return;
    this.#isLoading = true;
    const callers = this.#waiting.splice(0, BATCH_CALLERS);
    this.#background.load(
      callers.flatMap(({ ranges }) => ranges),
      () => {
        for (const { done } of callers) if (!this.#isStopped) done();
        this.#isLoading = false;
        this.#loadNext();
      },
    );
  }
}

/** The range to pass to a load, in order to cache a folder's listing. */
export function folderRange(path: string): FileRange {
  return { path, position: 0, bytes: 0 };
}

/** The key for `#known`. It tells a block from a range of another size at the same position. */
function keyOf({ bytes, path, position }: FileRange): string {
  return `${bytes === BLOCK_BYTES ? -1 - position : position}${path}`;
}

function joinAdjacent(ranges: readonly FileRange[]): FileRange[] {
  const joined: FileRange[] = [];
  for (const range of ranges) {
    const last = joined.at(-1);
    const follows = last?.path === range.path && last.position + last.bytes === range.position;
    if (follows) joined[joined.length - 1] = { ...last, bytes: last.bytes + range.bytes };
    else joined.push(range);
  }
  return joined;
}

function newProgress(): Progress {
  return { attempts: 0, loaded: new Set() };
}
