/** Limits how many asynchronous tasks run at once. */

/**
 * Limits the total cost of the tasks that run at once; a single task may always run. Other tasks wait
 * in order. The callers must limit the number of waiting tasks.
 */
export class Semaphore {
  readonly #costMax: number;
  readonly #waiting: { readonly cost: number; readonly go: () => void }[] = [];
  #cost = 0;

  constructor(costMax: number) {
    this.#costMax = costMax;
  }

  async run<T>(task: () => Promise<T>, cost = 1): Promise<T> {
    if (this.#waiting.length === 0 && this.#hasRoom(cost)) this.#cost += cost;
    else await new Promise<void>((go) => this.#waiting.push({ cost, go }));
    try {
      return await task();
    } finally {
      this.#cost -= cost;
      this.#startNext();
    }
  }

  #hasRoom(cost: number): boolean {
    return this.#cost === 0 || this.#cost + cost <= this.#costMax;
  }

  #startNext(): void {
    for (let [next] = this.#waiting; next && this.#hasRoom(next.cost); [next] = this.#waiting) {
      this.#waiting.shift();
      this.#cost += next.cost;
      next.go();
    }
  }
}

/** Returns results in the order of `all`. The first failure rejects, and no further item starts. */
export async function inParallel<T, R>(
  atOnce: number,
  all: readonly T[],
  each: (one: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const left = all.entries();
  let hasFailed = false;
  const work = async (): Promise<void> => {
    for (const [index, one] of left) {
      if (hasFailed) return;
      try {
        results[index] = await each(one);
      } catch (error) {
        hasFailed = true;
        throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return results;
}

/** Like `inParallel`, but a batch of `atOnce` items starts only when the one before it has ended. */
export async function inBatches<T, R>(
  atOnce: number,
  all: readonly T[],
  each: (one: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (let from = 0; from < all.length; from += atOnce) {
    results.push(...(await Promise.all(all.slice(from, from + atOnce).map((one) => each(one)))));
  }
  return results;
}
