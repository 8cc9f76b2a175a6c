/**
 * Defects planted in a broker group, to show that each of its rules can fail: a search that could not
 * find them would prove nothing.
 */
import { firstSeed, isSearch } from '../../test/form.ts';
import { live } from './elected-master.ts';

export interface Defect {
  readonly defect: string;
  /** What the simulation says of it. */
  readonly found: string;
  /** A seed that finds it. The gate begins there; the long form searches from its own seed. */
  readonly seed: number;
  /** Returns what removes the defect. */
  readonly plant: () => Disposable;
}

/** Changes elsewhere may move a defect to a later seed. */
const ATTEMPTS = isSearch ? 1000 : 30;
export const SEARCH_MS_MAX = isSearch ? ATTEMPTS * 10_000 : 3_600_000;

/** The broken rules of all seeds up to the one that finds the defect. */
export async function brokenBy(
  { defect, found, plant, seed: known }: Defect,
  attempts = ATTEMPTS,
): Promise<string> {
  using _ = plant();
  const first = isSearch ? firstSeed : known;
  const broken: string[] = [];
  for (let seed = first; seed < first + attempts; seed++) {
    broken.push(...(await live(seed)).broken);
    if (!broken.some((sentence) => sentence.includes(found))) continue;
    if (seed !== known) console.log(`Seed ${seed} finds: ${defect}`);
    break;
  }
  return broken.join('\n');
}
