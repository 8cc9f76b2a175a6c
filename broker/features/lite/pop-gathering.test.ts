import { expect, test } from 'vitest';
import { PopGathering } from './pop-gathering.ts';

/** The decision after each of these turns. */
function decisions(pops: number, turnsMs: readonly number[]): boolean[] {
  let nowMs = 0;
  const gathering = new PopGathering({ monotonicMs: () => nowMs });
  return turnsMs.map((elapsedMs) => {
    nowMs += elapsedMs;
    return gathering.goesOn(pops, { elapsedMs });
  });
}

test('many pops wait while turns are long, but not for ever', () => {
  expect(decisions(1000, [100, 100, 100, 100])).toEqual([true, true, false, true]);
});

test('they are answered as soon as the broker has time', () => {
  expect(decisions(1000, [50, 1, 1])).toEqual([true, false, false]);
});

test('a few pops never wait', () => {
  expect(decisions(10, [100, 100])).toEqual([false, false]);
});
