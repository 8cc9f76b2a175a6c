import { expect, test } from 'vitest';
import { ConnectionBursts } from './connection-bursts.ts';

/** Each call of the result is a turn of 10 ms. It returns how many connections are paused. */
function turns(): (accepts: boolean) => number {
  let [nowMs, paused] = [0, 0];
  const atEnd: (() => void)[] = [];
  const bursts = new ConnectionBursts({
    monotonicMs: () => nowMs,
    endOfTurn: (run) => void atEnd.push(run),
  });
  return (accepts) => {
    if (accepts) bursts.add({ pause: () => void paused++, resume: () => void paused-- });
    nowMs += 10;
    for (const run of atEnd.splice(0)) run();
    return paused;
  };
}

test('new connections are read after the first turn that accepts none', () => {
  expect([true, true, true, false, false, true, false].map(turns())).toEqual([1, 2, 3, 0, 0, 1, 0]);
});

test('while connections keep coming, none waits for more than half a second', () => {
  const paused = Array.from({ length: 200 }, () => true).map(turns());
  expect(Math.max(...paused)).toBe(49);
});
