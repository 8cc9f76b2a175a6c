import { describe, expect, test } from 'vitest';
import { slices } from '../seeds.ts';
import { Coverage } from './coverage.ts';
import { liveWholeLife } from './life.ts';
import { modeNames } from './modes.ts';
import { seedsARound } from './plan.ts';
import { SITE_FAULTS } from './site-plan.ts';

describe.each(modeNames)('%s', (mode) => {
  const seeds = { quick: mode === 'controllers' ? 1 : 0, gate: seedsARound(mode), search: 5000 };

  test.each(slices(seeds, 20))(
    'seeds %s: all that was acknowledged holds for life',
    async (_, slice) => {
      const reports: string[] = [];
      for (const seed of slice) {
        const { violation } = await liveWholeLife(seed, undefined, { mode });
        const replay = `make lives ARGS='--mode ${mode} --seeds ${seed} --log'`;
        if (violation !== undefined) reports.push(`${violation}; replay: ${replay}`);
      }
      expect(reports).toEqual([]);
    },
  );

  test('a pair is met only by a life without a violation', () => {
    const coverage = new Coverage(false);
    const survived = [[mode, 'master killed']] as const;
    coverage.add({ survived, features: ['plain', 'batches'], violation: undefined });
    coverage.add({ survived, features: ['plain', 'delayed'], violation: 'lost' });
    expect(coverage.report(mode).join('\n')).toContain('1 × master killed; never met: delayed,');
  });
});

test.each(slices({ quick: 0, gate: SITE_FAULTS.length, search: 5000 }, 11))(
  'two sites, seeds %s: only a promotion loses something, and the former primary keeps that',
  async (_, slice) => {
    for (const seed of slice) {
      const { violation } = await liveWholeLife(seed, undefined, { hasSites: true });
      expect(violation, `make lives ARGS='--sites --seeds ${seed} --log'`).toBeUndefined();
    }
  },
);
