import { expect, test } from 'vitest';
import { replay, seeds, slices } from '../seeds.ts';
import { live } from './elected-master.ts';

const SEEDS = { quick: 8, gate: 20, search: 3000 };
/** So many seeds reach every state. */
const COVERING_SEEDS = 40;
/** States that are worth a search: each must be reached, or the search proves little. */
const interesting = [
  'masters elected',
  'no replica that could be elected',
  'one broker in sync',
  'two brokers in sync',
  'three brokers in sync',
  'two masters at once',
  'Another leader',
  'Lost the master',
  'Removed messages that the master does not have',
  'Closed the connection of a replica',
];
/** How often all seeds together reached each state. */
const reached = new Map<string, number>();

test.each(slices(SEEDS, 20))('seeds %s: no elected master lacks a message', async (_, slice) => {
  const complaints: string[] = [];
  for (const seed of slice) {
    const { acknowledged, broken, lines, states } = await live(seed, [
      `minInSyncReplicas=${1 + (seed % 2)}`,
    ]);
    for (const [state, count] of states) reached.set(state, (reached.get(state) ?? 0) + count);
    if (acknowledged === 0) complaints.push(`${replay(seed)}: nothing was acknowledged`);
    if (broken.length === 0) continue;
    complaints.push([...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n'));
  }
  expect(complaints).toEqual([]);
});

/** Fewer seeds may miss some. */
const wholeSearch = [seeds(SEEDS).length].filter((count) => count >= COVERING_SEEDS);

test.each(wholeSearch)('%i seeds reach every state that matters', () => {
  console.log(reached);
  expect(interesting.filter((state) => !reached.get(state))).toEqual([]);
});
