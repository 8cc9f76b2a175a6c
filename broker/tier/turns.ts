/** Limits how many tasks run at once. The others wait in their order; their callers bound their number. */
export class Turns {
  readonly #runningMax: number;
  readonly #waiting: (() => void)[] = [];
  /** Those that run or wait. */
  #count = 0;

  constructor(runningMax: number) {
    this.#runningMax = runningMax;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#count++ >= this.#runningMax) await new Promise<void>((go) => this.#waiting.push(go));
    try {
      return await task();
    } finally {
      this.#count--;
      this.#waiting.shift()?.();
    }
  }
}
