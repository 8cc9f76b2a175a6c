/** A value that several components show. They are rendered again when it changes. */
import { useLayoutEffect, useState } from 'preact/hooks';

export class Store<T> {
  #value: T;
  readonly #listeners = new Set<() => void>();

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function useStore<T>(store: Store<T>): T {
  const [, setCount] = useState(0);
  useLayoutEffect(() => store.listen(() => setCount((count) => count + 1)), [store]);
  return store.value;
}

export function preference<T extends string>(
  key: string,
  choices: readonly T[],
  usual: T,
): Store<T> {
  const stored = attempt(() => localStorage.getItem(key));
  const store = new Store(choices.find((choice) => choice === stored) ?? usual);
  store.listen(() => attempt(() => localStorage.setItem(key, store.value)));
  return store;
}

/** Ignores errors, because a browser may forbid access to local storage. */
function attempt<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch {
    return undefined;
  }
}
