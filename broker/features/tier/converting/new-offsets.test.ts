import { expect, test } from 'vitest';
import { Prng } from '../../../../test/simulation/mod.ts';
import { chooseOffsets } from './new-offsets.ts';

test('the offsets are odd, and lie between the catalog and the log', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 1000; round++) {
    const [from, records] = [prng.below(1000), 1 + prng.below(50)];
    const end = from + 1 + 2 * records + prng.below(5000);
    const { first, step } = chooseOffsets({ from, end, records, tierEnd: prng.below(8000) });
    expect([first % 2, step % 2, step > 0]).toEqual([1, 0, true]);
    expect([first >= from, first + records * step <= end]).toEqual([true, true]);
  }
});

test('after twice the retention time, no id of a converted message names a new offset', () => {
  const [records, bytes, queues] = [1e9, 1024, 4];
  const [oldest, end] = [records * bytes, 2 * records * bytes];
  const { first, step } = chooseOffsets({ from: 0, end, records, tierEnd: end / queues });
  expect(first).toBeGreaterThan(end / queues);
  expect(first + records * step).toBeLessThan(oldest);
});

test('more messages than the log had room for are refused', () => {
  const room = { from: 0, end: 100, records: 50, tierEnd: 0 };
  expect(() => chooseOffsets(room)).toThrow('Expected the tier of this store');
});
