import { expect, test } from 'vitest';
import { knownFaults } from './known-faults.ts';
import { liveClusterLife } from './life.ts';
import { savedSeeds } from './saved-seeds.ts';
import { judge, replayOf } from './verdict.ts';

const seeded = Object.entries(knownFaults).flatMap(([name, { seed }]) =>
  seed === undefined ? [] : { name, seed },
);
const bySeed = Map.groupBy(seeded, ({ seed }) => seed);

test.each(Array.from(bySeed, ([seed, rows]) => [seed, rows.map(({ name }) => name)] as const))(
  'seed %i still shows %j; if that is mended, its row must go',
  async (seed, names) => {
    const { known, findings } = judge(await liveClusterLife(seed));
    expect(known, replayOf(seed)).toEqual(expect.arrayContaining(names));
    expect(findings, replayOf(seed)).toEqual([]);
  },
);

test.each(Object.entries(savedSeeds))('seed %s no longer shows: %s', async (text) => {
  const seed = Number(text);
  expect(judge(await liveClusterLife(seed)).findings, replayOf(seed)).toEqual([]);
});

test('a seed always gives the same history', async () => {
  const first = await liveClusterLife(3);
  const second = await liveClusterLife(3);
  expect(second.history.events).toEqual(first.history.events);
});
