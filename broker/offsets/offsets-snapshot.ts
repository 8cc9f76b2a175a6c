/**
 * The committed offsets of one moment, for an answer that is encoded over several turns. A slave
 * relies on this: the offsets of POP groups must not be ahead of the offset of the POP journal in
 * the same answer.
 *
 * The numbers are copied into one list, which takes a fraction of the time of a copy of each `Map`.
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
