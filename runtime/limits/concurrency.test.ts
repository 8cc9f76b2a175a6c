import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { inBatches, inParallel, Semaphore } from './concurrency.ts';

const turns = async (count: number): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
};

test.each([inParallel, inBatches])('%o keeps the order of the items, and the limit', (run) =>
  fc.assert(
    fc.property(
      fc.array(fc.nat({ max: 20 }), { maxLength: 30 }),
      fc.integer({ min: 1, max: 6 }),
      async (waits, atOnce) => {
        let now = 0;
        let most = 0;
        const results = await run(atOnce, waits, async (wait) => {
          most = Math.max(most, ++now);
          await turns(wait);
          now--;
          return wait;
        });
        expect(results).toEqual(waits);
        expect(most).toBe(Math.min(atOnce, waits.length));
      },
    ),
  ),
);

test('after a failure no further call begins', async () => {
  const begun: number[] = [];
  const all = inParallel(2, [0, 1, 2, 3, 4], async (one) => {
    begun.push(one);
    await turns(one === 0 ? 50 : 1);
    if (one === 1) throw new Error('no');
  });
  await expect(all).rejects.toThrow('no');
  await turns(100);
  expect(begun).toEqual([0, 1]);
});

test('tasks start in order when their cost fits, and a task over the limit runs alone', async () => {
  const semaphore = new Semaphore(4);
  const events: string[] = [];
  const run = (name: string, cost: number) =>
    semaphore.run(async () => {
      events.push(`+${name}`);
      await turns(10);
      events.push(`-${name}`);
      if (name === 'large') throw new Error('no');
    }, cost);
  await Promise.allSettled([run('a', 1), run('b', 2), run('large', 9), run('c', 1)]);
  expect(events.join(' ')).toBe('+a +b -a -b +large -large +c -c');
});
