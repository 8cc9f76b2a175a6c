/**
 * Limits the total cost of the tasks that run at once; a single task may always run. Other tasks wait
 * in order. The callers must limit the number of waiting tasks.
 */
export class Turns {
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
