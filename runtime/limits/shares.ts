/** One limit for the memory that a server holds for its clients. Finds the client that uses most. */

export class Shares<Owner> {
  readonly bytesMax: number;
  readonly #bytes = new Map<Owner, number>();
  readonly #holders = new Holders<Owner>((owner) => this.bytesOf(owner));
  #totalBytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  bytesOf(owner: Owner): number {
    return this.#bytes.get(owner) ?? 0;
  }

  set(owner: Owner, bytes: number): void {
    this.#totalBytes += bytes - this.bytesOf(owner);
    if (bytes === 0) {
      this.#bytes.delete(owner);
      this.#holders.delete(owner);
    } else {
      this.#bytes.set(owner, bytes);
      this.#holders.note(owner);
    }
  }

  add(owner: Owner, bytes: number): void {
    this.set(owner, this.bytesOf(owner) + bytes);
  }

  /**
   * If the total is above the limit, returns an owner with one of the largest shares. Among owners with
   * about equal shares it chooses `newcomer`, so that a full server keeps its existing clients.
   */
  findOffender(newcomer: Owner): Owner | undefined {
    if (this.#totalBytes <= this.bytesMax) return undefined;
    const largest = this.#holders.largest(newcomer);
    return this.bytesOf(largest) > 2 * this.bytesOf(newcomer) ? largest : newcomer;
  }
}

/** Maximum number of holders to compare. Only the size classes of small holders have more members. */
const COMPARED_MAX = 64;

/** Finds one of the largest holders of memory in constant time. */
export class Holders<T> {
  readonly #sizeOf: (holder: T) => number;
  /** The holders by size class (powers of two), the largest class first. */
  readonly #classes = Array.from({ length: 33 }, () => new Set<T>());
  readonly #classOf = new Map<T, Set<T>>();

  constructor(sizeOf: (holder: T) => number) {
    this.#sizeOf = sizeOf;
  }

  /** Call this whenever the size of a holder has changed. */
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

  /**
   * Returns a holder that is at least half as large as the largest one. Returns `asker` if none of the
   * compared holders is larger than `asker`.
   */
  largest(asker: T): T {
    let found = asker;
    let left = COMPARED_MAX;
    for (const holder of this.#classes.find(({ size }) => size > 0) ?? []) {
      if (this.#sizeOf(holder) > this.#sizeOf(found)) found = holder;
      if (--left === 0) break;
    }
    return found;
  }
}
