import { expect, test } from 'vitest';
import { kinds } from '../clients/message-kinds.ts';
import { replay, seeds } from '../seeds.ts';
import { crash, failover, type Outcome } from './kinds-and-crash.ts';

const SEEDS = seeds({ quick: 1, gate: 2, search: 100 });
/** How often each kind of message must occur. */
const TIMES_MIN = 2.5 * SEEDS.length;

/** Runs the seeds; returns what was wrong, and what all of them reached. */
async function search(live: (seed: number) => Promise<Outcome>) {
  const complaints: string[] = [];
  const reached = new Map<string, number>();
  const add = (what: string, times: number) => reached.set(what, (reached.get(what) ?? 0) + times);
  for (const seed of SEEDS) {
    const outcome = await live(seed);
    const { acknowledged, asked, early, lines, lost, repeated, stuck, unwanted } = outcome;
    const broken = [
      ...stuck,
      ...lost.map((body) => `lost: ${body}`),
      ...unwanted.map((body) => `delivered: ${body}`),
      ...early.map((body) => `early: ${body}`),
    ];
    if (broken.length > 0) {
      complaints.push([...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n'));
    }
    for (const [kind, times] of Object.entries(acknowledged)) add(kind, times);
    add('asked', asked);
    add('repeated commits', repeated.filter((body) => body.startsWith('committed')).length);
  }
  return { complaints, reached };
}

const all = [...kinds, 'handed back', 'asked'];

test.each([
  ['kill', 'ASYNC_FLUSH'],
  ['power cut', 'SYNC_FLUSH'],
] as const)('after each %s every message becomes what was promised', async (fault, flush) => {
  const { complaints, reached } = await search((seed) => crash(seed, flush, fault));
  expect(complaints).toEqual([]);
  expect(all.filter((what) => (reached.get(what) ?? 0) < TIMES_MIN)).toEqual([]);
  expect(reached.get('repeated commits')).toBe(0);
});

test('a new master finishes what the former ones began', async () => {
  const { complaints, reached } = await search(failover);
  expect(reached.get('repeated commits')).toBe(0);
  expect(complaints).toEqual([]);
  expect(all.filter((what) => (reached.get(what) ?? 0) < TIMES_MIN)).toEqual([]);
});
