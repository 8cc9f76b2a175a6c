import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

/** MiB of the space for new objects, after many of them have survived for a while. */
function youngMiB(flags: readonly string[]): number {
  const code = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { limitYoungHeap } from '${new URL('young-heap.ts', import.meta.url).href}';
    let check = () => {};
    limitYoungHeap({ every: (_, run) => (check = run) });
    const kept = [];
    for (let count = 0; count < 5e6; count++) {
      kept[count % 1e6] = { count };
      if (count % 1e4 === 0) check();
    }
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    process.stdout.write(String(young.space_size / 2 ** 20));`;
  // Otherwise V8 soon creates these objects in the old space, and the young one has no reason to grow.
  const always = ['--no-allocation-site-pretenuring', '--input-type=module'];
  return Number(execFileSync(process.execPath, [...flags, ...always, '-e', code]));
}

test('the space for new objects stays small, unless the user has given it a size', () => {
  expect(youngMiB([])).toBeLessThanOrEqual(32);
  expect(youngMiB(['--max-semi-space-size=64'])).toBeGreaterThan(32);
});
