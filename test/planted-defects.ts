/** Puts a defect into the product, to show that a check can fail. */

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
