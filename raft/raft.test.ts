import { expect, test } from 'vitest';
import { type Defect, RaftGroup } from '../test/fakes/raft-group.ts';
import { firstSeed, isSearch } from '../test/levels/level.ts';
import { Prng } from '../test/simulation/core/prng.ts';
import { replay, slices } from '../test/simulation/seeds.ts';

const STEPS = 1500;

/** Lets a group live through one seed; throws what it does wrong. */
function live(seed: number, defect?: Defect): RaftGroup {
  const prng = new Prng(seed);
  const group = new RaftGroup(prng.stream('group'), prng.pick([1, 2, 3, 3, 5]), defect);
  for (let step = 0; step < STEPS; step++) group.step();
  group.checkLogs();
  group.heal(200);
  const before = group.committedMax;
  group.propose();
  group.heal(10);
  if (group.committedMax <= before) throw new Error('no entry is committed after all is healed');
  group.checkAgreement();
  return group;
}

test.each(slices({ quick: 300, gate: 300, search: 20_000 }, 1000))(
  'groups keep the promises of Raft, seeds %s',
  (_, all) => {
    const seen = new Map<string, number>();
    for (const seed of all) {
      try {
        for (const [what, count] of live(seed).seen) seen.set(what, (seen.get(what) ?? 0) + count);
      } catch (error) {
        throw new Error(`Seed ${seed} (${replay(seed)})`, { cause: error });
      }
    }
    const wanted = ['elected', 'proposed', 'crashed', 'compacted', 'installed', 'handed over'];
    const missing = [...wanted, 'changed', 'read', 'lost its disk'].filter(
      (what) => !seen.has(what),
    );
    expect(missing).toEqual([]);
  },
);

/** It begins at a seed that is known to find the defect, but anywhere in the search. */
test.each<[Defect, number, RegExp]>([
  ['forgets its vote', 519, /both lead|applies/],
  ['answers before it saves', 2028, /applies|both lead|agree|one leader/],
  ['reads without asking', 104, /answers a read/],
])('a node that %s is found', (defect, known, expected) => {
  const first = isSearch ? firstSeed : known;
  const found = Array.from({ length: 50_000 }, (_, index) => first + index).some((seed) => {
    try {
      live(seed, defect);
      return false;
    } catch (error) {
      return expected.test(String(error));
    }
  });
  expect(found).toBe(true);
});
