import { expect, test } from 'vitest';
import { slices } from '../seeds.ts';
import { eventNames, reportViolations } from './life.ts';

/** The first event of a seed is the next one of the table, so the gate meets all of them. */
const SEEDS = { quick: 4, gate: eventNames.length, long: 10_000 };

test.each(slices(SEEDS, 20))(
  'seeds %s: all that was acknowledged holds for life',
  async (_, slice) => {
    expect(await reportViolations(slice)).toEqual([]);
  },
);
