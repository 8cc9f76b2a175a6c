/** Lives that could not find a planted defect would prove nothing. */
import { liveClusterLife } from './life.ts';
import { listFindings } from './verdict.ts';

export interface Defect {
  /** How its finding begins. */
  readonly found: RegExp;
  readonly seed: number;
  readonly plant: () => Disposable;
}

/** A change elsewhere may move a defect to a later seed. */
const ATTEMPTS = 40;

/** Resolves with the finding, or with an empty text. */
export async function findDefect({ found, seed, plant }: Defect): Promise<string> {
  for (let next = seed; next < seed + ATTEMPTS; next++) {
    using _ = plant();
    const finding = listFindings(await liveClusterLife(next)).find((it) => found.test(it));
    if (finding === undefined) continue;
    if (next !== seed) console.log(`Seed ${next} finds the defect of seed ${seed}`);
    return finding;
  }
  return '';
}
