import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { TieredTimes } from './tiered-times.ts';

test.each([
  { fails: false, searches: 132 },
  { fails: true, searches: 4 },
])('ten thousand questions cause $searches searches (failing: $fails)', ({ fails, searches }) =>
  simulated(1, async ({ clock }) => {
    const times = new TieredTimes(clock, () => undefined);
    const counts = { all: 0, running: 0, mostRunning: 0 };
    const timeOf = (number: number, fromMs = 0) =>
      times.timeOf(String(number), fromMs, async () => {
        counts.all++;
        counts.mostRunning = Math.max(counts.mostRunning, ++counts.running);
        await sleep(clock, 50);
        counts.running--;
        if (fails) throw new Error('away');
        return number;
      });
    await Promise.all(Array.from({ length: 10_000 }, async (_, number) => await timeOf(number)));
    expect(await timeOf(9999)).toBe(fails ? undefined : 9999);
    expect(counts).toEqual({ all: searches, running: 0, mostRunning: 4 });
    // That message has expired, so the next one is wanted.
    expect(timeOf(9999, 10_000)).toBeInstanceOf(Promise);
  }),
);
