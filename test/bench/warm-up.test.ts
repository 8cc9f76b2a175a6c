import { expect, test } from 'vitest';
import { describeWarmUp, isFlat, warmUp } from './warm-up.ts';

test.each([
  ['a steady rate', [50, 100, 100, 101, 103], true],
  ['a falling rate, which is not cold', [100, 100, 90, 80], true],
  ['a rising rate', [100, 100, 106, 106], false],
  ['too few windows', [100, 100, 100], false],
  ['a side that accepts nothing', [0, 0, 0, 0], false],
  ['a slow rise over many windows', Array.from({ length: 20 }, (_, at) => 100 * 1.02 ** at), false],
])('%s', (_name, rates, expected) => {
  expect(isFlat(rates)).toBe(expected);
});

/** Each window takes a second. */
function warmUpWith(rateAt: (second: number) => number, secondsMin: number) {
  let now = 0;
  const window = () => Promise.resolve(rateAt(++now));
  return warmUp(window, { windowSeconds: 1, secondsMin, secondsMax: 60 }, () => now);
}

test('a level stretch before the minimum does not end the warm-up', async () => {
  const staged = (second: number): number => (second < 9 ? 5000 : 20_000);
  expect(await warmUpWith(staged, 0)).toMatchObject({ seconds: 4, isFlat: true });
  expect(await warmUpWith(staged, 10)).toMatchObject({ seconds: 14, isFlat: true });
});

test('a side that keeps rising is given up at the maximum, and the text says so', async () => {
  const result = await warmUpWith((second) => 1000 * second, 0);
  expect(describeWarmUp(result)).toMatch(/^NOT FLAT after 60 s \(k\/s: 1\.0 2\.0 .* 60\)$/);
});
