import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Holders } from './shares.ts';

test('finds a holder at least half as large as the largest, and looks at few', async () => {
  const sizes = fc.array(fc.nat(100_000), { minLength: 2, maxLength: 1000, size: 'max' });
  await fc.assert(
    fc.property(sizes, (all) => {
      let looks = 0;
      const holders = new Holders<number>((at) => {
        looks += 1;
        return all[at] ?? 0;
      });
      for (const at of all.keys()) holders.note(at);
      holders.delete(all.indexOf(Math.max(...all)));
      const rest = all.toSorted((one, other) => other - one).slice(1);
      looks = 0;

      const found = all[holders.largest(-1)] ?? 0;

      expect(found).toBeGreaterThanOrEqual(Math.max(...rest) / 2);
      expect(rest).toContain(found);
      expect(looks).toBeLessThanOrEqual(128);
    }),
  );
});
