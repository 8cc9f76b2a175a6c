/**
 * Defects planted in a broker group, to show that each of its rules can fail: a search that could not
 * find them would prove nothing.
 */
import { live } from './elected-master.ts';

export interface Defect {
  readonly defect: string;
  /** What the simulation says of it. */
  readonly found: string;
  /** The first one that found it. */
  readonly seed: number;
  /** Returns what removes the defect. */
  readonly plant: () => Disposable;
}

/** How many seeds to try from the one on that found the defect first. */
const ATTEMPTS = 30;
/** Changes elsewhere may move a defect to a later seed, and machines differ. */
export const SEARCH_MS_MAX = 300_000;

/** What the simulation says is broken, up to the defect; all of it if it does not find the defect. */
export async function brokenBy(
  { found, plant, seed: first }: Defect,
  attempts = ATTEMPTS,
): Promise<string> {
  using _ = plant();
  const broken: string[] = [];
  for (let seed = first; seed < first + attempts; seed++) {
    broken.push(...(await live(seed)).broken);
    if (broken.some((sentence) => sentence.includes(found))) break;
  }
  return broken.join('\n');
}

/**
 * Replaces a method of a class until the result is disposed of. `make` gets the real method, which
 * can be called as it is, and the object.
 */
export function replace<T extends object, K extends keyof T>(
  owner: T,
  name: K,
  make: (real: T[K], object: T) => T[K],
): Disposable {
  const real = owner[name] as Callable;
  const replacement: Callable = function (this: T, ...values) {
    const method = make(((...given) => real.apply(this, given)) as Callable as T[K], this);
    return (method as Callable).apply(this, values);
  };
  owner[name] = replacement as T[K];
  return {
    [Symbol.dispose]() {
      owner[name] = real as T[K];
    },
  };
}

type Callable = (...values: unknown[]) => unknown;
