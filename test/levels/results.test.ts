import { expect, test } from 'vitest';
import { progressOf, type Result } from './results.ts';

test('a second run takes what has not passed, and an earlier failure stays visible', () => {
  const step = { name: 'one', items: ['a', 'b', 'c'] };
  const result = (item: string, isPassed: boolean, name = 'one'): Result => {
    return { step: name, item, isPassed, seconds: 1 };
  };
  const run = { step: 'one', seconds: 5 };
  const first = [result('a', true), result('b', false), result('c', true, 'other'), run];
  expect(progressOf(step, first)).toMatchObject({ open: ['b', 'c'], outcome: 'FAILED' });
  const second = [...first, result('b', true), result('c', true), run];
  const passed = { open: [], outcome: 'passed', failures: 1, seconds: 10 };
  expect(progressOf(step, second)).toMatchObject(passed);
});
