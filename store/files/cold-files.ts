/**
 * Lets code with blocking reads run without waiting for the disk. The code is tried first. Where it
 * would read something that was not loaded recently, the attempt ends; the data is loaded in the
 * background, and the code is tried again. So it must be safe to repeat.
 *
 * Bounds: one batch of loads runs at a time. Beyond `WAITING_MAX` callers, or after `ATTEMPTS_MAX`
 * attempts, the caller goes on and blocks.
 */
import { type BackgroundDisk, type Clock, DiskError, type FileRange } from '../../runtime/mod.ts';
import { StoreError } from './store-error.ts';

/** The system is assumed to keep loaded data for this long. */
const CACHED_MS = 5000;
const KNOWN_MAX = 4096;
const ATTEMPTS_MAX = 32;
const WAITING_MAX = 10_000;
const BATCH_CALLERS = 128;
/** Ends an attempt. One object for all, because making an error takes microseconds. */
const NOT_LOADED = new Error('The data must be loaded first');

interface Caller {
  readonly ranges: readonly FileRange[];
  readonly done: () => void;
}

export class ColdFiles {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #background: Pick<BackgroundDisk, 'load'>;
  /** When each range was loaded, by its position and path. */
  readonly #known = new Map<string, number>();
  readonly #waiting: Caller[] = [];
  #missing: readonly FileRange[] = [];
  #isLoading = false;
  #isStopped = false;
  /** Whether an attempt is running, so that readers must call `require`. */
  isTrying = false;

  constructor(clock: Pick<Clock, 'monotonicMs'>, background: Pick<BackgroundDisk, 'load'>) {
    this.#clock = clock;
    this.#background = background;
  }

  /**
   * Returns false if `read` has run through. Otherwise `done` is called when it has. Errors of the
   * disk are ignored: the caller meets them again in its own read.
   */
  delays(read: () => void, done: () => void, attemptsLeft: number = ATTEMPTS_MAX): boolean {
    const missing = attemptsLeft > 0 ? this.#attempt(read) : [];
    if (missing.length === 0) return false;
    return this.loads(missing, () => {
      if (this.#known.size >= KNOWN_MAX) this.#known.clear();
      for (const range of missing) this.#known.set(keyOf(range), this.#clock.monotonicMs());
      if (!this.delays(read, done, attemptsLeft - 1)) done();
    });
  }

  /** Ends the running attempt unless all `ranges` were loaded recently. */
  require(ranges: readonly FileRange[]): void {
    const oldestMs = this.#clock.monotonicMs() - CACHED_MS;
    this.#missing = ranges.filter((range) => !((this.#known.get(keyOf(range)) ?? NaN) > oldestMs));
    if (this.#missing.length > 0) throw NOT_LOADED;
  }

  /** Calls `done` when the ranges are loaded. Returns false, and does not, if too many wait. */
  loads(ranges: readonly FileRange[], done: () => void): boolean {
    if (this.#waiting.length >= WAITING_MAX) return false;
    this.#waiting.push({ ranges, done });
    this.#loadNext();
    return true;
  }

  /** Makes no more calls of `done`. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Returns what is missing. */
  #attempt(read: () => void): readonly FileRange[] {
    this.isTrying = true;
    try {
      read();
    } catch (error) {
      if (error === NOT_LOADED) return this.#missing;
      if (!(error instanceof DiskError || error instanceof StoreError)) throw error;
    } finally {
      this.isTrying = false;
    }
    return [];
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

/** The range that loads a folder's list of names. */
export function folderRange(path: string): FileRange {
  return { path, position: 0, bytes: 0 };
}

function keyOf({ path, position }: FileRange): string {
  return `${position}${path}`;
}
