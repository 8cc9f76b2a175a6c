import { expect, test } from 'vitest';
import { nodeClock } from './node/clock.ts';
import { startTimeout } from './timeout.ts';

/** Runs a timeout of 4 s. `stallMs` says how late each of its timers runs. Returns when it ended. */
function endMsWith(stallMs: (timerIndex: number) => number): number {
  const due: { atMs: number; run: () => void }[] = [];
  let [nowMs, endMs] = [0, Number.NaN];
  const after = (delayMs: number, run: () => void) => {
    due.push({ atMs: nowMs + delayMs, run });
    return { cancel: () => undefined };
  };
  startTimeout({ after, monotonicMs: () => nowMs }, 4000, () => (endMs = nowMs));
  for (const [index, { atMs, run }] of due.entries()) {
    nowMs = atMs + stallMs(index);
    run();
  }
  return endMs;
}

test('without a stall, a timeout ends on time', () => {
  expect(endMsWith(() => 0)).toBe(4000);
});

test.each([0, 1])('after a stall of timer %i, the process runs before the timeout ends', (at) => {
  const wakesMs = 3000 + at * 1000 + 60_000;
  expect(endMsWith((index) => (index === at ? 60_000 : 0))).toBe(wakesMs + 1000);
});

test('a timeout ends although every timer is late', () => {
  expect(endMsWith(() => 200)).toBeLessThan(10_000);
});

test('input that waits when the last timer runs is read first', async () => {
  const real = nodeClock();
  const timers: (() => void)[] = [];
  const after = (_: number, run: () => void) => (timers.push(run), { cancel: () => undefined });
  const ends: string[] = [];
  const clock = { ...real, after, monotonicMs: () => 0 };
  const answered = startTimeout(clock, 100, () => ends.push('answered'));
  startTimeout(clock, 100, () => ends.push('silent'));
  for (const run of timers) run();
  answered.cancel();
  await new Promise<void>((resolve) => real.endOfTurn(resolve));
  expect(ends).toEqual(['silent']);
});
