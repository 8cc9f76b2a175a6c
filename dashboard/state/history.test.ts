import { expect, test } from 'vitest';
import { History } from './history.ts';

const START = 1_800_000_000_000;

test('a step has the mean of its values, and a step without one is a gap', () => {
  const history = new History();
  history.add('a', START, { lag: 2 });
  history.add('a', START + 1000, { lag: 4 });
  history.add('a', START + 5000, { lag: null });
  history.add('a', START + 10_000, { lag: 9 });
  expect(history.read('a', '10m', START + 15_000).series['lag']?.slice(-5)).toEqual([
    null,
    3,
    null,
    9,
    null,
  ]);
  expect(history.read('a', '1d', START + 15_000).series['lag']?.at(-1)).toBe(5);
});

test.each([600_000, -300_000])(
  'no old value is shown at a new time after a jump of %d ms',
  (jumpMs) => {
    const history = new History();
    for (let step = 0; step < 120; step++) history.add('a', START + step * 5000, { lag: 1 });
    const now = START + 119 * 5000 + jumpMs;
    history.add('a', now, { lag: 2 });
    expect(history.read('a', '10m', now).series['lag']?.filter((value) => value !== null)).toEqual([
      2,
    ]);
  },
);

test('beyond its bound it drops the subject that was updated longest ago', () => {
  const history = new History();
  for (let index = 0; index < 600; index++) {
    history.add('kept', START, { lag: 1 });
    history.add(`other-${index}`, START, { lag: 1 });
  }
  const isKept = (subject: string) => 'lag' in history.read(subject, '10m', START).series;
  expect(['kept', 'other-0', 'other-599'].map(isKept)).toEqual([true, false, true]);
});
