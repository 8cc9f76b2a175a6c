/** How much a campaign tries: a sample in the normal tests, everything with `make campaign`. */
import { isSearch } from '../../levels/level.ts';

/** Many lanes that ask ten times a second leave no processor to the work that they wait for. */
export const POLL_MS = 400;

/** Returns everything, or `count` evenly spread items, which are the same in each run. */
export function sample<T>(all: readonly T[], count: number): readonly T[] {
  if (isSearch || all.length <= count) return all;
  return Array.from({ length: count }, (_, index) => {
    return all[Math.floor(((index + 0.5) * all.length) / count)] as T;
  });
}
