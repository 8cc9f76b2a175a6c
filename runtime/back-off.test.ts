import { expect, test } from 'vitest';
import { backOffMs } from './back-off.ts';

test('the pause doubles up to its limit, and stays there after any number of failures', () => {
  const backOff = { firstMs: 100, maxMs: 500 };
  const pauses = [0, 1, 2, 3, 5000].map((repeats) => backOffMs(backOff, repeats));
  expect(pauses).toEqual([100, 200, 400, 500, 500]);
});
