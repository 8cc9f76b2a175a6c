/** Finds one of the largest holders of memory, in a time that does not grow with their number. */

/** Maximum number of holders that are compared. Only the classes of small sizes can have more. */
const COMPARED_MAX = 64;

export class Holders<T> {
  readonly #sizeOf: (holder: T) => number;
  /** The holders by size class (powers of two), the largest class first. */
  readonly #classes = Array.from({ length: 33 }, () => new Set<T>());
  readonly #classOf = new Map<T, Set<T>>();

  constructor(sizeOf: (holder: T) => number) {
    this.#sizeOf = sizeOf;
  }

  /** Must be called whenever the size of a holder has changed. */
  note(holder: T): void {
    const now = this.#classes[Math.clz32(this.#sizeOf(holder))] as Set<T>;
    const before = this.#classOf.get(holder);
    if (before === now) return;
    before?.delete(holder);
    this.#classOf.set(holder, now.add(holder));
  }

  delete(holder: T): void {
    this.#classOf.get(holder)?.delete(holder);
    this.#classOf.delete(holder);
  }

  /** A holder at least half as large as the largest, or `asker` if no compared holder is larger. */
  largest(asker: T): T {
    let [found, left] = [asker, COMPARED_MAX];
    for (const holder of this.#classes.find(({ size }) => size > 0) ?? []) {
      if (this.#sizeOf(holder) > this.#sizeOf(found)) found = holder;
      if (--left === 0) break;
    }
    return found;
  }
}
