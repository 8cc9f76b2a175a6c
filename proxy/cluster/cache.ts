/**
 * Caches data that was read from other servers.
 *
 * An old value is served while a new one loads, and also if loading fails, so that clients keep
 * working without name servers.
 *
 * Bound: `ENTRIES_MAX`; the entry that was loaded longest ago is dropped.
 */
import { BoundedMap, type Clock } from '../../runtime/mod.ts';
import { ignoreFailure, StatusError } from '../api/status.ts';

const ENTRIES_MAX = 20_000;
/** A value younger than this is not loaded again, so that many failing calls cause only one load. */
const FRESH_MS = 100;
/** How long `fresh` waits for the new value before it returns the old value. */
const WAIT_MS = 500;

export class Cache<T> {
  readonly #clock: Clock;
  readonly #refreshMsOf: (value: T) => number;
  readonly #load: (name: string, previous: T | undefined) => Promise<T>;
  readonly #entries = new BoundedMap<string, { readonly value: T; readonly loadedMs: number }>(
    ENTRIES_MAX,
  );
  readonly #loading = new Map<string, Promise<T>>();

  /** `load` throws a `StatusError` if the item does not exist. The old value is then dropped. */
  constructor(
    clock: Clock,
    refreshMs: number | ((value: T) => number),
    load: (name: string, previous: T | undefined) => Promise<T>,
  ) {
    this.#clock = clock;
    this.#refreshMsOf = typeof refreshMs === 'number' ? () => refreshMs : refreshMs;
    this.#load = load;
  }

  /** The cached value, if it is at most twice `refreshMs` old. Reloads it after `refreshMs`. */
  find(name: string): T | undefined {
    const entry = this.#entries.get(name);
    if (entry === undefined) return undefined;
    const ageMs = this.#clock.monotonicMs() - entry.loadedMs;
    const refreshMs = this.#refreshMsOf(entry.value);
    if (ageMs > 2 * refreshMs) return undefined;
    if (ageMs > refreshMs && !this.#loading.has(name)) {
      // Ignore the error. The entry is then gone, so the next caller loads it and gets the error.
      this.#reload(name).catch(() => undefined);
    }
    return entry.value;
  }

  findLast(name: string): T | undefined {
    return this.#entries.get(name)?.value;
  }

  async require(name: string): Promise<T> {
    return this.find(name) ?? this.fresh(name);
  }

  /** Loads the value again, for callers that must see a recent change. */
  async fresh(name: string): Promise<T> {
    const entry = this.#entries.get(name);
    if (entry === undefined) return this.#reload(name);
    if (this.#clock.monotonicMs() - entry.loadedMs < FRESH_MS) return entry.value;
    const late = Promise.withResolvers<T>();
    const timer = this.#clock.after(WAIT_MS, () => late.resolve(entry.value));
    return Promise.race([this.#reload(name), late.promise]).finally(() => timer.cancel());
  }

  #reload(name: string): Promise<T> {
    const loading =
      this.#loading.get(name) ?? this.#loadEntry(name).finally(() => this.#loading.delete(name));
    this.#loading.set(name, loading);
    return loading;
  }

  async #loadEntry(name: string): Promise<T> {
    const previous = this.#entries.get(name)?.value;
    let value: T;
    try {
      value = await this.#load(name, previous);
    } catch (error) {
      if (previous === undefined || error instanceof StatusError) throw error;
      ignoreFailure(error);
      value = previous;
    } finally {
      this.#entries.delete(name);
    }
    this.#entries.set(name, { value, loadedMs: this.#clock.monotonicMs() });
    return value;
  }
}
