/** The simulation of acting masters finds defects that are put into the broker. */
import { expect, test } from 'vitest';
import { replace } from '../../../test/planted-defects.ts';
import { live } from '../../../test/simulation/life/acting-master.ts';
import { TakenEscapes } from '../../storing/escapes.ts';
import { SlaveCommits } from './slave-commits.ts';

const SEEDS_MAX = 40;

const defects: readonly (readonly [string, RegExp, () => Disposable])[] = [
  [
    'the master skips messages that the slave still holds',
    /every acknowledged message comes/,
    () =>
      replace(
        TakenEscapes.prototype,
        'take',
        (take) => (content) => take({ ...content, held: [] }),
      ),
  ],
  [
    'the master takes all transactions for moved',
    /every committed transaction comes/,
    () => replace(TakenEscapes.prototype, 'hasHalf', () => () => true),
  ],
  [
    'the slave does not keep its commits',
    /committed at the slave/,
    () => replace(SlaveCommits.prototype, 'onCommit', () => () => undefined),
  ],
];

test.each(defects)('the simulation finds: %s', async (_defect, found, plant) => {
  using _ = plant();
  let broken: readonly string[] = [];
  for (let seed = 1; seed <= SEEDS_MAX && broken.length === 0; seed++) {
    ({ broken } = await live(seed));
  }
  expect(broken.join('\n')).toMatch(found);
});
