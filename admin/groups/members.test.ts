import { expect, test } from 'vitest';
import { isHanging } from './members.ts';

test('a member hangs that has messages and finished none for a minute', () => {
  const nowMs = 1_000_000;
  expect(isHanging({ unfinished: 1, lastConsumeTimestamp: nowMs - 61_000 }, nowMs)).toBe(true);
  expect(isHanging({ unfinished: 1, lastConsumeTimestamp: nowMs - 59_000 }, nowMs)).toBe(false);
  expect(isHanging({ unfinished: 0, lastConsumeTimestamp: 0 }, nowMs)).toBe(false);
});
