/** A broker that has just become a group of three keeps all it acknowledged when its master fails. */
import { afterAll, expect, test } from 'vitest';
import { isSearch } from '../form.ts';
import { type Outcome, promised } from './outcome.ts';
import { type Upgrade, upgrade } from './upgrade.ts';

const UPGRADES = isSearch ? Number(process.env['GANTRY_UPGRADES'] ?? 50) : 1;

const strikes: Readonly<Record<string, Upgrade['strike']>> = {
  // It goes on as soon as it has a successor, with senders that still wait for it.
  frozen: (master) => master.freeze(),
  killed: (master) => master.kill(),
};

const kinds = Object.entries(strikes).flatMap(([deed, strike]) =>
  [true, false].map((hadControllers) => {
    const name = `${hadControllers ? 'with' : 'without'} controllers before, master ${deed}`;
    return { name, hadControllers, strike };
  }),
);
const plan = Array.from({ length: UPGRADES }, () => kinds)
  .flat()
  .slice(0, UPGRADES);
const outcomes: Outcome[] = [];

afterAll(() => {
  const names = Object.keys(outcomes[0] ?? {}) as (keyof Outcome)[];
  const sums = names.map((name) => [name, outcomes.reduce((sum, it) => sum + (it[name] ?? 0), 0)]);
  const consumerPauseMs = Math.max(0, ...outcomes.map((it) => it.consumerPauseMs ?? 0));
  console.log(
    JSON.stringify({ upgrades: outcomes.length, ...Object.fromEntries(sums), consumerPauseMs }),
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
