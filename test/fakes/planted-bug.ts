/** Lets a method of the product throw, as a bug in it would. */

export const PLANTED = 'a planted bug';

/** The method throws for the calls that `isHit` selects, until the result is disposed. */
export function plantBug<T extends object>(
  owner: T,
  method: keyof T,
  isHit: (this: T, ...given: unknown[]) => boolean = () => true,
): Disposable {
  return replaceMethod(owner, method, (run, self, given) => {
    if (isHit.apply(self, given)) throw new TypeError(PLANTED);
    return run();
  });
}

/** `replacement` gets the original call as `run`. */
export function replaceMethod<T extends object>(
  owner: T,
  method: keyof T,
  replacement: (run: () => unknown, self: T, given: unknown[]) => unknown,
): Disposable {
  const original = owner[method] as (...given: unknown[]) => unknown;
  Reflect.set(owner, method, function (this: T, ...given: unknown[]) {
    return replacement(() => original.apply(this, given), this, given);
  });
  return { [Symbol.dispose]: () => void Reflect.set(owner, method, original) };
}
