/** Items that wait in lanes. The lanes are served round-robin, so a crowded lane delays no other. */

export class Lanes<Lane, T> {
  /** The lanes in the order in which they are served. No lane is empty. */
  readonly #lanes = new Map<Lane, Set<T>>();

  get isEmpty(): boolean {
    return this.#lanes.size === 0;
  }

  /** The lane to serve next. Read it only if an item is waiting. */
  get next(): Lane {
    return this.#lanes.keys().next().value as Lane;
  }

  has(lane: Lane): boolean {
    return this.#lanes.has(lane);
  }

  /** An item that is already waiting keeps its place. */
  add(lane: Lane, item: T): void {
    if (this.#lanes.get(lane)?.add(item) === undefined) this.#lanes.set(lane, new Set([item]));
  }

  delete(lane: Lane, item: T): void {
    const items = this.#lanes.get(lane);
    if (items?.delete(item) === true && items.size === 0) this.#lanes.delete(lane);
  }

  /** Removes the oldest item of a lane, which must not be empty, and moves the lane to the end. */
  take(lane: Lane): T {
    const items = this.#lanes.get(lane) as Set<T>;
    const item = items.values().next().value as T;
    items.delete(item);
    this.#lanes.delete(lane);
    if (items.size > 0) this.#lanes.set(lane, items);
    return item;
  }
}
