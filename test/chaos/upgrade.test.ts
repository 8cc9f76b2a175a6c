/** A broker that has just become a group of three keeps all it acknowledged when its master fails. */
import { afterAll, expect, test } from 'vitest';
import { isSearch } from '../levels/level.ts';
import { type Outcome, promised } from './outcome.ts';
import { upgrade } from './upgrade.ts';

const UPGRADES = isSearch ? Number(process.env['GANTRY_UPGRADES'] ?? 50) : 1;

const kinds = (['master frozen', 'master killed'] as const).flatMap((fault) =>
  [true, false].map((hadControllers) => {
    const name = `${hadControllers ? 'with' : 'without'} controllers before, ${fault}`;
    return { name, hadControllers, fault };
  }),
);
const plan = Array.from({ length: UPGRADES }, () => kinds)
  .flat()
  .slice(0, UPGRADES);
const outcomes: Outcome[] = [];

afterAll(() => {
  const sumOf = (name: 'acknowledged' | 'changes'): number =>
    outcomes.reduce((sum, outcome) => sum + outcome[name], 0);
  console.log(
    `${outcomes.length} upgrades, ${sumOf('acknowledged')} messages, ${sumOf('changes')} changes`,
  );
});

test.each(plan.map((one, index) => [index + 1, one.name, one] as const))(
  'upgrade %i loses nothing: %s',
  async (_number, _name, one) => {
    const outcome = await upgrade(one);
    outcomes.push(outcome);
    expect(outcome).toMatchObject(promised);
    expect(outcome.acknowledged).toBeGreaterThan(100);
  },
);
