/** The invariants of a group with controllers hold under random faults. All lives of that mode check them. */
import { expect, test } from 'vitest';
import { replay, seeds } from '../seeds.ts';
import { Cluster } from './cluster.ts';
import { strikeAtRandom } from './faults/processes.ts';
import { GroupChecker } from './group-checker.ts';
import { liveWholeLife } from './life.ts';

/** States that are worth a search: each must be reached, or the search proves little. */
const interesting = [
  'no master',
  '1 in sync',
  '2 in sync',
  '3 in sync',
  '2 masters at once',
  'Another leader',
  'Lost the master',
  'Removed messages that the master does not have',
  'Closed the connection of a replica',
];

const STEPS = [
  ['many faults at once', 'master cut off from all servers'],
  ['many faults at once, while the master may go on alone', 'master frozen'],
] as const;

test('lives with many faults keep them, and reach every state that matters', async () => {
  const reached = new Set<string>();
  for (const seed of seeds({ quick: 8, gate: 8, search: 500 })) {
    const chosen = STEPS[seed % STEPS.length];
    const { states, violation } = await liveWholeLife(seed, chosen, { features: ['idempotent'] });
    expect(violation, replay(seed)).toBeUndefined();
    for (const state of states) reached.add(state);
  }
  expect(interesting.filter((state) => !reached.has(state))).toEqual([]);
});

test.each(seeds({ quick: 2, gate: 4, search: 300 }))(
  'seed %i: a group keeps them with faults before its first election',
  async (seed) => {
    const cluster = new Cluster(seed);
    const checker = new GroupChecker(cluster);
    cluster.simulation.watch(() => checker.check());
    cluster.grow(3);
    await strikeAtRandom(cluster);
    await cluster.heal();
    expect(checker.states).toContain('3 in sync');
  },
);
