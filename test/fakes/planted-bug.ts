/** Lets a method of the product throw, as a bug in it would. */

export const PLANTED = 'a planted bug';

export interface PlantedBug extends Disposable {
  /** How often it was thrown. */
  hits: number;
}

/** The method throws for the calls that `isHit` selects, until the result is disposed. */
export function plantBug<T extends object>(
  owner: T,
  method: keyof T,
  isHit: (this: T, ...given: unknown[]) => boolean = () => true,
): PlantedBug {
  const original = owner[method] as (...given: unknown[]) => unknown;
  const bug = { hits: 0, [Symbol.dispose]: () => void Reflect.set(owner, method, original) };
  Reflect.set(owner, method, function (this: T, ...given: unknown[]) {
    if (!isHit.apply(this, given)) return original.apply(this, given);
    bug.hits++;
    throw new TypeError(PLANTED);
  });
  return bug;
}
