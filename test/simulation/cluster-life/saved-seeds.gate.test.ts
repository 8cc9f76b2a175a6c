import { expect, test } from 'vitest';
import { liveClusterLife } from './life.ts';
import { savedSeeds } from './saved-seeds.ts';
import { listFindings, replayOf } from './verdict.ts';

test.each(Object.entries(savedSeeds))('seed %s no longer shows: %s', async (text) => {
  const seed = Number(text);
  expect(listFindings(await liveClusterLife(seed)), replayOf(seed)).toEqual([]);
});

test('a seed always gives the same history', async () => {
  const first = await liveClusterLife(3);
  const second = await liveClusterLife(3);
  expect(second.history.events).toEqual(first.history.events);
});
