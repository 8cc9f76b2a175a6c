/**
 * Reads the last messages before an offset. Brokers read only forwards, and a compacted queue may have
 * gaps of any size. So this reads ever larger ranges before the offset, until it has enough messages.
 */
import type { OffsetRange } from '../../client/mod.ts';

const GROWTH = 4;

/** The last `count` messages of the range, in order. `read` returns the first messages of a range. */
export async function readBackwards<T extends { readonly queueOffset: number }>(
  { from: start, to: end, count }: Required<OffsetRange>,
  read: (range: OffsetRange) => Promise<readonly T[]>,
): Promise<T[]> {
  let found: T[] = [];
  let to = end;
  let width = count;
  while (found.length < count && to > start) {
    const from = Math.max(start, to - width);
    const all = await read({ from, to, count: count + 1 });
    const some = all.filter(({ queueOffset }) => queueOffset >= from);
    // The read has hit its limit and may have missed the last messages of the range. Halve the range.
    if (some.length > count) width = Math.floor((to - from) / 2);
    else {
      found = [...some, ...found];
      to = from;
      width *= GROWTH;
    }
  }
  return found.slice(-count);
}
