import { expect, test } from 'vitest';
import { seeds } from '../seeds.ts';
import { liveClusterLife } from './life.ts';
import { listFindings, replayOf } from './verdict.ts';

test.each(seeds({ quick: 1, gate: 8, search: 2000 }))(
  'seed %i: a whole cluster keeps its guarantees',
  async (seed) => {
    const life = await liveClusterLife(seed);
    expect(listFindings(life), replayOf(seed)).toEqual([]);
    expect(life.history.debts.length).toBeGreaterThan(50);
    // The administrator writes nothing if a question fails.
    expect(life.history.all('reported')).not.toEqual([]);
    expect(life.history.all('seen')).not.toEqual([]);
  },
);
