import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { retentionFactsOf } from '../../../../admin/mod.ts';
import { exampleFacts } from '../fixtures/observed.ts';
import { type Group, reconciled } from '../fixtures/replicated.ts';

/** A group whose master reports this time; undefined: it reports none. */
function saying(seconds: number | undefined, before?: string): Group {
  const info = new Map(seconds === undefined ? [] : [['diskFullInSeconds', String(seconds)]]);
  const facts = exampleFacts({ retention: retentionFactsOf(info) });
  return { members: [{ facts }, {}, {}], was: before === undefined ? {} : { diskFullIn: before } };
}

const shownFor = (...groups: Group[]) => reconciled(groups).status.diskFullIn;

test.each([
  [[Infinity, Infinity], 'Never'],
  [[Infinity, undefined], 'Unknown'],
  [[undefined, 9 * 86_400, 7 * 3600], '7h'],
  [[Infinity, 0], '0m'],
  [[1e12], '365d'],
])('groups that are full in %j seconds are shown as %s', (times, shown) => {
  expect(shownFor(...times.map((time) => saying(time)))).toBe(shown);
});

test('a group without a master is unknown, whatever it said before', () => {
  expect(shownFor({ ...saying(Infinity, 'Never'), master: -1 })).toBe('Unknown');
});

test('the shown time is near the forecast, and a forecast that wavers causes no write', async () => {
  const secondsOf = (text = '') =>
    Number.parseInt(text, 10) * ({ m: 60, h: 3600, d: 86_400 }[text.slice(-1)] ?? Number.NaN);
  const anyTime = fc.integer({ min: 600, max: 200 * 86_400 });
  await fc.assert(
    fc.property(anyTime, anyTime, (earlier, seconds) => {
      const shown = shownFor(saying(seconds, shownFor(saying(earlier))));
      expect(Math.abs(secondsOf(shown) / seconds - 1)).toBeLessThanOrEqual(0.2 + 1e-9);
      for (const share of [0.9, 1.1]) {
        expect(shownFor(saying(secondsOf(shown) * share, shown))).toBe(shown);
      }
    }),
    { numRuns: 20 },
  );
});

test('an autoscaler is shown the masters alone, because it counts pods and sets groups', () => {
  expect(reconciled([{}, {}]).status.selector?.split(',')).toContain('gantrymq.io/role=master');
});
