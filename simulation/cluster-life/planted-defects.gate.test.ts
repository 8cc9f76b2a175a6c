import { expect, test } from 'vitest';
import { liveClusterLife } from './life.ts';
import { defects } from './planted-defects.ts';
import { judge } from './verdict.ts';

/** A change elsewhere may move a defect to a later seed. */
const ATTEMPTS = 40;

test.each(Object.entries(defects))('a life finds: %s', async (name, { found, seed, plant }) => {
  const findings: string[] = [];
  let last = seed;
  for (let next = seed; next < seed + ATTEMPTS && findings.length === 0; next++) {
    using _ = plant();
    findings.push(...judge(await liveClusterLife(next)).findings.filter((it) => found.test(it)));
    last = next;
  }
  expect(findings).not.toEqual([]);
  if (last !== seed) console.log(`Seed ${last} finds: ${name}`);
});
