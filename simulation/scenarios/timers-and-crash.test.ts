import { expect, test } from 'vitest';
import { replay, seeds } from '../seeds.ts';
import { timersAndCrash } from './timers-and-crash.ts';

const SEEDS = seeds({ quick: 2, gate: 6, search: 100 });

test.each([
  ['kill', 'ASYNC_FLUSH'],
  ['power cut', 'SYNC_FLUSH'],
] as const)(
  'after each %s every timed message is delivered, none early and none that was taken back',
  async (fault, flush) => {
    const complaints: string[] = [];
    const sum = { acknowledged: 0, recalled: 0 };
    for (const seed of SEEDS) {
      const outcome = await timersAndCrash(seed, flush, fault);
      const broken = [
        ...outcome.lost.map((body) => `lost: ${body}`),
        ...outcome.early.map((body) => `early: ${body}`),
        ...outcome.unwanted.map((body) => `taken back and delivered: ${body}`),
      ];
      if (broken.length > 0) {
        complaints.push(
          [...broken.slice(0, 5), replay(seed), ...outcome.lines.slice(-30)].join('\n'),
        );
      }
      sum.acknowledged += outcome.acknowledged;
      sum.recalled += outcome.recalled;
    }
    expect(complaints).toEqual([]);
    expect(sum.acknowledged).toBeGreaterThan(34 * SEEDS.length);
    expect(sum.recalled).toBeGreaterThan((5 * SEEDS.length) / 3);
  },
);
