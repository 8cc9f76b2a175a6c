import { expect, test } from 'vitest';
import { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { replay, seeds, slices } from '../seeds.ts';
import { live } from './elected-master.ts';
import { repeatsAndCrash } from './repeats-and-crash.ts';

const SEEDS = seeds({ quick: 4, gate: 6, search: 300 });

test.each([
  ['kill', 'ASYNC_FLUSH'],
  ['power cut', 'SYNC_FLUSH'],
] as const)(
  'after each %s, a message that was sent again and again is there once',
  async (fault, flush) => {
    const complaints: string[] = [];
    let repeats = 0;
    for (const seed of SEEDS) {
      const outcome = await repeatsAndCrash(seed, flush, fault);
      repeats += outcome.repeats;
      expect(outcome.acknowledged, replay(seed)).toBeGreaterThan(0);
      if (outcome.broken.length === 0) continue;
      const { broken, lines } = outcome;
      complaints.push([...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n'));
    }
    expect(complaints).toEqual([]);
    expect(repeats).toBeGreaterThan(SEEDS.length);
  },
);

test('the checker can tell: where nobody asks for once, messages are there several times', async () => {
  const broken: string[] = [];
  for (const seed of [1, 2, 3]) {
    const client = new IdempotentProducer({ asksForOnce: false });
    broken.push(...(await repeatsAndCrash(seed, 'ASYNC_FLUSH', 'kill', client)).broken);
  }
  expect(broken.join('\n')).toMatch(/acknowledged, is there \d times/);
});

test.each(slices({ quick: 2, gate: 5, search: 300 }, 10))(
  'seeds %s: whichever master takes a message that is sent again, it is there once',
  async (_, slice) => {
    const complaints: string[] = [];
    let repeats = 0;
    for (const seed of slice) {
      const client = new IdempotentProducer();
      const { broken, lines } = await live(seed, [], client);
      repeats += client.repeats;
      if (broken.length === 0) continue;
      complaints.push([...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n'));
    }
    expect(complaints).toEqual([]);
    expect(repeats).toBeGreaterThan(slice.length);
  },
);
