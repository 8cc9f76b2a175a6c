/**
 * A page of a table, for slaves and tools that cannot take the whole table in one frame. Entries keep
 * their positions while the table's version is unchanged. A reader restarts if the version changes.
 */
import { take } from '../../../runtime/mod.ts';

/** If `count` is missing or not positive, the page is the whole table. */
export function pageOf<V>(
  table: ReadonlyMap<string, V>,
  first = 0,
  count = 0,
): ReadonlyMap<string, V> {
  if (count <= 0) return table;
  const start = Math.max(0, first);
  // If only one entry would remain, add it to this page: a RocketMQ slave never asks for a last page
  // with one entry.
  const size = table.size - start === count + 1 ? count + 1 : count;
  return new Map(take(table, size, start));
}
