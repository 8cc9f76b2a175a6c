import { expect, test } from 'vitest';
import { waitsOf } from './retries.ts';

test('there are as many waits as retries and levels', () => {
  expect(waitsOf(['1s', '5s', '10s', '30s'], 1)).toEqual(['10s']);
  expect(waitsOf(['1s', '5s', '10s', '30s'], 16)).toEqual(['10s', '30s']);
});
