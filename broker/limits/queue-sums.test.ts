import fc from 'fast-check';
import { expect, test } from 'vitest';
import { QueueSums } from './queue-sums.ts';

/** The message at each offset has that offset as its size. */
const sumOf = (from: number, end: number): number => ((end - from) * (from + end - 1)) / 2;

/** Returns how many messages it has read. */
function fill(sums: QueueSums<string>, first: number, last: number, steps = Infinity): number {
  let read = 0;
  for (let step = 0; step < steps; step++) {
    const gap = sums.findGap(first, last);
    if (gap === undefined) break;
    const [from, end] = [gap.from, Math.min(gap.end, gap.from + 3)];
    sums.add({ from, end, sums: new Map([['a', sumOf(from, end)]]) }, 8);
    read += end - from;
  }
  return read;
}

test('the total is that of the present messages, wherever both ends were before', () => {
  const move = fc.tuple(fc.nat(100), fc.nat(300), fc.nat(120));
  fc.assert(
    fc.property(fc.array(move), move, (moves, [first, length]) => {
      const sums = new QueueSums<string>();
      for (const [from, count, steps] of moves) fill(sums, from, from + count, steps);
      fill(sums, first, first + length);
      expect(sums.totals.get('a') ?? 0).toBeCloseTo(sumOf(first, first + length));
    }),
  );
});

test('a queue that moves on is not read again as a whole', () => {
  const sums = new QueueSums<string>();
  let read = 0;
  for (let end = 0; end < 20_000; end += 50) read += fill(sums, Math.max(0, end - 5000), end);
  expect(read).toBeLessThan(2 * 20_000);
});
