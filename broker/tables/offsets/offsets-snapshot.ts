/**
 * A snapshot of the committed offsets, for an answer that is encoded over several turns. A slave needs
 * consistent offsets: those of POP groups must not be ahead of the POP journal's offset in that answer.
 *
 * The numbers are copied into one array, which is much faster than copying each `Map`.
 */

type Queues = ReadonlyMap<number, number>;

export function snapshotOfOffsets(
  table: ReadonlyMap<string, Queues>,
): Iterable<readonly [string, Queues]> {
  const sizes: number[] = [];
  let total = 0;
  for (const { size } of table.values()) {
    sizes.push(size);
    total += size;
  }
  const numbers = new Float64Array(2 * total);
  let at = 0;
  const copy = (offset: number, queueId: number): void => {
    numbers[at++] = queueId;
    numbers[at++] = offset;
  };
  for (const queues of table.values()) queues.forEach(copy);
  return entriesOf([...table.keys()], sizes, numbers);
}

function* entriesOf(
  keys: readonly string[],
  sizes: readonly number[],
  numbers: Float64Array,
): Generator<readonly [string, Queues]> {
  let at = 0;
  for (const [index, key] of keys.entries()) {
    const queues = new Map<number, number>();
    for (let left = sizes[index] as number; left > 0; left--, at += 2) {
      queues.set(numbers[at] as number, numbers[at + 1] as number);
    }
    yield [key, queues];
  }
}
