import { expect, test } from 'vitest';
import { replay, seeds, slices } from '../seeds.ts';
import { live } from './acting-master.ts';

const SEEDS = { quick: 3, gate: 20, search: 5000 };
/** So many seeds reach every state. */
const COVERING_SEEDS = 20;
/** Each must be reached, or the search proves little. */
const interesting = [
  'Acts for the master',
  'Took the progress of a slave that has acted as master',
  'Cannot pass a message on to another broker group',
  'escaped: reminders',
  'escaped: alarms',
  'escaped: payments',
];
/** How often all seeds together reached each state. */
const reached = new Map<string, number>();

test.each(slices(SEEDS, 20))('seeds %s: an acting master loses nothing', async (_, slice) => {
  const complaints: string[] = [];
  for (const seed of slice) {
    const { broken, lines, states } = await live(seed);
    for (const [state, count] of states) reached.set(state, (reached.get(state) ?? 0) + count);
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
