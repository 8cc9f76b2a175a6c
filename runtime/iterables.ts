/** Iterator helpers that Node 20 lacks. Each function reads only as many items as it needs. */

export function findFirst<T>(items: Iterable<T>, matches: (item: T) => boolean): T | undefined {
  for (const item of items) if (matches(item)) return item;
  return undefined;
}

export function hasAny<T>(items: Iterable<T>, matches: (item: T) => boolean): boolean {
  for (const item of items) if (matches(item)) return true;
  return false;
}

/** Up to `count` items, after the first `skipped` ones. */
export function take<T>(items: Iterable<T>, count: number, skipped = 0): T[] {
  const taken: T[] = [];
  if (count <= 0) return taken;
  let index = 0;
  for (const item of items) if (index++ >= skipped && taken.push(item) >= count) break;
  return taken;
}

export function* flatMap<T, U>(items: Iterable<T>, expand: (item: T) => Iterable<U>): Generator<U> {
  for (const item of items) yield* expand(item);
}
