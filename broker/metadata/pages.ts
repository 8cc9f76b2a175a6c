/**
 * A page of a table, for slaves and tools that cannot take all of it in one frame. Entries keep their
 * places while the table's version stays; a reader that sees another version begins again.
 */
import { take } from '../../runtime/mod.ts';

/** Without a positive `count`, the page is the whole table. */
export function pageOf<V>(
  table: ReadonlyMap<string, V>,
  first = 0,
  count = 0,
): ReadonlyMap<string, V> {
  if (count <= 0) return table;
  const start = Math.max(0, first);
  // RocketMQ's readers do not ask for a last page of one entry, and their slaves would delete it.
  const size = table.size - start === count + 1 ? count + 1 : count;
  return new Map(take(table, size, start));
}
