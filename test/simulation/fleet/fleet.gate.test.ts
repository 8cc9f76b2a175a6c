import { expect, test } from 'vitest';
import { byLevel } from '../../levels/level.ts';
import { Trials } from './trials.ts';

const GROUPS = byLevel({ quick: 6, gate: 6, release: 100 });

test(`${GROUPS} groups serve again within seconds after each trial`, async () => {
  const figures = new Map<string, number>();
  await new Trials(
    { groups: GROUPS, realGroups: byLevel({ quick: 3, gate: 3, release: 10 }), brokerSettings: [] },
    (figure, value) => figures.set(figure, value),
  ).run();
  expect(figures.get('s until the routes are whole after all name servers restart')).toBeLessThan(
    3,
  );
  expect(figures.get('masters in the zone that fails')).toBeGreaterThan(GROUPS / 4);
  for (const kind of ['real groups', 'groups of stand-ins']) {
    expect(figures.get(`s until all ${kind} serve after the zone fails`)).toBeLessThan(6);
  }
  expect(figures.get('s until all brokers are in sync after the zone returns')).toBeLessThan(10);
  expect(figures.get('messages that were consumed')).toBeGreaterThan(0);
});
