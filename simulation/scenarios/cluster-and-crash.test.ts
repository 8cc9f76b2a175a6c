import { expect, test } from 'vitest';
import type { Trouble } from '../faults/faults.ts';
import { replay, slices } from '../seeds.ts';
import { type ClusterOutcome, clusterInTrouble } from './cluster-and-crash.ts';

const sometimes: readonly Trouble[] = [
  'kill',
  'reset',
  'full disk',
  'slow disk',
  'failing syncs',
  'pause',
  'partition',
  'slow network',
  'clock jump',
];
const plan = { always: ['power cut'], sometimes } as const;

function complaint(seed: number, { broken, lines }: ClusterOutcome): string {
  return [...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n');
}

test.each(slices({ quick: 3, gate: 5, search: 500 }, 5))(
  'seeds %s: whatever happened to four servers, each serves again and nothing is lost',
  async (_, slice) => {
    const complaints: string[] = [];
    const struck = new Set<string>();
    let acknowledged = 0;
    for (const seed of slice) {
      const outcome = await clusterInTrouble({ ...plan, seed });
      if (outcome.broken.length > 0) complaints.push(complaint(seed, outcome));
      for (const { host } of outcome.strikes) struck.add(host);
      acknowledged += outcome.acknowledged;
    }
    expect(complaints).toEqual([]);
    expect(struck.size).toBe(4);
    expect(acknowledged).toBeGreaterThan(10 * slice.length);
  },
);

test('every kind of trouble is met', async () => {
  const kinds = new Set<Trouble>();
  for (let seed = 1; seed <= 5 && kinds.size <= sometimes.length; seed++) {
    const { strikes } = await clusterInTrouble({ ...plan, seed });
    for (const { kind } of strikes) kinds.add(kind);
  }
  expect(kinds).toEqual(new Set(['power cut', ...sometimes]));
});

test('one seed, one history', async () => {
  const [first, second] = [
    await clusterInTrouble({ ...plan, seed: 3 }),
    await clusterInTrouble({ ...plan, seed: 3 }),
  ];
  expect(second.fingerprint).toBe(first.fingerprint);
});

test.each([
  ['nameserver-b', ['nameserver-b names every broker']],
  ['broker-a', ['broker-a takes messages', 'broker-a delivers messages']],
])('the checker can tell: %s that stays down is missed', async (staysDown, missed) => {
  const { broken } = await clusterInTrouble({ ...plan, seed: 1, staysDown });
  for (const what of missed) expect(broken).toContainEqual(expect.stringContaining(what));
});
