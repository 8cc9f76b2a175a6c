import { expect, test } from 'vitest';
import { simulated } from '../../../test/simulation/mod.ts';
import { TurnQueue } from './costly-requests.ts';

test('each turn does its share of the work, in order, and a failure stops nothing', () =>
  simulated(1, async ({ clock }) => {
    const queue = new TurnQueue<number>(clock, () => 1 / 4);
    const times: number[] = [];
    const work = (at: number) => (): number => {
      if (at === 5) throw new Error('no');
      return times.push(clock.monotonicMs());
    };
    const results = Array.from({ length: 13 }, async (_, at) => queue.run(work(at)));
    const values = await Promise.all(results.map((one) => one.catch(() => 0)));
    expect(values).toEqual([1, 2, 3, 4, 5, 0, 6, 7, 8, 9, 10, 11, 12]);
    const turns = [...Map.groupBy(times, (time) => time).values()];
    expect(turns.map(({ length }) => length)).toEqual([4, 4, 4]);
  }));

test('too many waiting requests are refused, and so are those that have waited too long', () =>
  simulated(1, async ({ clock }) => {
    const queue = new TurnQueue<number>(clock, () => 1);
    const startMs = clock.monotonicMs();
    const waitsMs: number[] = [];
    const work = () => waitsMs.push(clock.monotonicMs() - startMs);
    const waiting = Array.from({ length: 10_001 }, async () => queue.run(work));
    expect(() => queue.run(() => 0)).toThrow('10000 similar requests are waiting');
    const refused = (await Promise.allSettled(waiting)).filter((it) => it.status === 'rejected');
    expect(refused.length + waitsMs.length).toBe(10_001);
    expect(waitsMs.at(-1)).toBeGreaterThan(1990);
    expect(clock.monotonicMs() - startMs).toBeLessThan(2010);
    expect(await queue.run(() => 7)).toBe(7);
  }));
