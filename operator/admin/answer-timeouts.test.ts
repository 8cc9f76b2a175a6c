import { expect, test } from 'vitest';
import { AnswerTimeouts } from './answer-timeouts.ts';

test('a silent process gets a shorter time-out, and now and then the full one', () => {
  const timeouts = new AnswerTimeouts();
  const waits = Array.from({ length: 21 }, () => {
    const waitMs = timeouts.timeoutMsFor('a');
    timeouts.onTimeout('a');
    return waitMs;
  });
  const some = Array.from({ length: 9 }, () => 500);
  expect(waits).toEqual([2_000, ...some, 2_000, ...some, 2_000]);
  expect(timeouts.timeoutMsFor('b')).toBe(2_000);
  timeouts.onAnswer('a');
  expect(timeouts.timeoutMsFor('a')).toBe(2_000);
});

test('at most a thousand silent processes are remembered', () => {
  const timeouts = new AnswerTimeouts();
  for (let index = 0; index <= 1_000; index++) timeouts.onTimeout(`${index}`);
  expect(timeouts.timeoutMsFor('0')).toBe(2_000);
  expect(timeouts.timeoutMsFor('1')).toBe(500);
});
