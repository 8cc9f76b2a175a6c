import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Latencies } from './load.ts';

test('a percentile is at most 2 % above the true one', async () => {
  const durations = fc.array(fc.double({ min: 0.001, max: 3_600_000, noNaN: true }), {
    minLength: 1,
    size: 'large',
  });
  await fc.assert(
    fc.property(durations, (all) => {
      const latencies = new Latencies();
      for (const ms of all) latencies.add(ms);
      const sorted = all.toSorted((left, right) => left - right);
      const { p50Ms = 0, p99Ms = 0, maxMs = 0 } = latencies.percentiles ?? {};
      for (const [share, ms] of [
        [0.5, p50Ms],
        [0.99, p99Ms],
        [1, maxMs],
      ] as const) {
        const ratio = ms / (sorted[Math.ceil(share * all.length) - 1] ?? 0);
        expect(ratio).toBeGreaterThan(0.9999);
        expect(ratio).toBeLessThan(1.0201);
      }
    }),
  );
});
