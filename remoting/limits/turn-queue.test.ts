import { expect, test } from 'vitest';
import { Turns } from '../../test/fakes/turns.ts';
import { TurnQueue } from './turn-queue.ts';

test('each turn does its share of the work, in order, and a failure stops nothing', async () => {
  const turns = new Turns();
  const queue = new TurnQueue<number>(turns.clock, () => 1 / 4);
  let count = 0;
  const work = (at: number) => (): number => {
    if (at === 5) throw new Error('no');
    turns.work++;
    return count++;
  };
  let results: Promise<number>[] = [];
  const done = await turns.count(() => {
    results = Array.from({ length: 13 }, async (_, at) => queue.run(work(at))).map((one) =>
      one.catch(() => -1),
    );
  });
  expect(Math.max(...done)).toBe(4);
  expect(await Promise.all(results)).toEqual([0, 1, 2, 3, 4, -1, 5, 6, 7, 8, 9, 10, 11]);
});

test('too many waiting requests are refused', () => {
  const queue = new TurnQueue<number>(new Turns().clock, () => 1);
  for (let count = 0; count <= 10_000; count++) void queue.run(() => 0);
  expect(() => queue.run(() => 0)).toThrow('10000 like it wait');
});
