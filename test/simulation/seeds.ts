/**
 * Which seeds a test runs. Each level of the tests has its own number of them. `SEED=17 SEEDS=1`
 * replays one seed, and `SEEDS=5000` searches longer.
 *
 * The seeds of one test run in slices, so that a slow machine reports progress and no test grows
 * with the number of seeds.
 */
import { type ByLevel, byLevel, firstSeed, level } from '../levels/level.ts';

export function seeds(counts: ByLevel<number>): number[] {
  const length = Number(process.env['SEEDS'] ?? byLevel(counts));
  return Array.from({ length }, (_, index) => firstSeed + index);
}

/** The same in slices of at most `size`, each with a name. */
export function slices(counts: ByLevel<number>, size: number): [string, number[]][] {
  const all = seeds(counts);
  return Array.from({ length: Math.ceil(all.length / size) }, (_, index) => {
    const slice = all.slice(index * size, (index + 1) * size);
    return [`${slice[0]} to ${slice.at(-1)}`, slice];
  });
}

/** How to see a failure again. */
export function replay(seed: number): string {
  return `replay: GANTRY_LEVEL=${level} SEED=${seed} SEEDS=1 npm run test:simulation`;
}

/** Reads a list such as `7,20-29`. */
export function parseSeeds(list: string): number[] {
  return list.split(',').flatMap(parseRange);
}

function parseRange(range: string): number[] {
  const [, first, last = first] = /^([1-9]\d*)(?:-(\d+))?$/.exec(range) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (length >= 1 && length <= 1e6) return Array.from({ length }, (_, at) => Number(first) + at);
  throw new Error(`Cannot use --seeds ${range}: expected up to a million seeds, such as 1-100`);
}
