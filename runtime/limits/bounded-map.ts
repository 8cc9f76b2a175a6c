/**
 * A map that drops its oldest entries when it is full. `set` leaves a known key in its place, as in any
 * map. For a cache that drops the least recently used entry, call `renew` at each use. Only these two
 * methods may add entries: `getOrInsert` would pass the limit.
 */

interface Options<K, V> {
  /** What an entry counts, such as its bytes; by default 1. It must not change inside the map. */
  readonly costOf?: (value: V, key: K) => number;
  /** Called for each entry that is dropped to make room. */
  readonly onDrop?: (value: V, key: K) => void;
}

export class BoundedMap<K, V> extends Map<K, V> {
  /** A lower limit takes effect at the next `set`. */
  costMax: number;
  readonly #options: Options<K, V>;
  #cost = 0;

  constructor(costMax: number, options: Options<K, V> = {}) {
    super();
    this.costMax = costMax;
    this.#options = options;
  }

  /** Never drops the entry that it sets, even if that alone is over the limit. */
  override set(key: K, value: V): this {
    this.#cost -= this.#costAt(key);
    super.set(key, value);
    this.#cost += this.#costAt(key);
    if (this.#cost > this.costMax) this.#makeRoomFor(key);
    return this;
  }

  /** Sets the entry, and makes it the newest. */
  renew(key: K, value: V): void {
    this.delete(key);
    this.set(key, value);
  }

  override delete(key: K): boolean {
    this.#cost -= this.#costAt(key);
    return super.delete(key);
  }

  override clear(): void {
    this.#cost = 0;
    super.clear();
  }

  #costAt(key: K): number {
    if (!this.has(key)) return 0;
    return this.#options.costOf?.(this.get(key) as V, key) ?? 1;
  }

  #makeRoomFor(kept: K): void {
    for (const [key, value] of this) {
      if (key === kept) continue;
      this.delete(key);
      this.#options.onDrop?.(value, key);
      if (this.#cost <= this.costMax) return;
    }
  }
}
