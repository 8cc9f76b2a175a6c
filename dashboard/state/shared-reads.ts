/**
 * Reads of the cluster that pages ask for. Callers with the same key share one read, and
 * only a few reads run at a time, so that many viewers cannot load the brokers or fill the memory.
 */
import type { Clock } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';

const RUNNING_MAX = 16;
const WAITING_MAX = 200;
const KEPT_MAX = 200;

export class SharedReads {
  readonly #clock: Clock;
  readonly #reads = new Map<string, Promise<unknown>>();
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A result or error serves all callers with this key, until `keepMs` after it has come. */
  read<T>(key: readonly unknown[], keepMs: number, read: () => Promise<T>): Promise<T> {
    const id = JSON.stringify(key);
    const known = this.#reads.get(id);
    if (known !== undefined) return known as Promise<T>;
    const result = this.#run(read);
    const forget = (): void => {
      if (this.#reads.get(id) === result) this.#reads.delete(id);
    };
    const keep = (): void => {
      if (keepMs === 0 || this.#reads.size > KEPT_MAX) forget();
      else this.#clock.after(keepMs, forget);
    };
    this.#reads.set(id, result);
    result.then(keep, keep);
    return result;
  }

  /** After a change of the cluster. */
  forget(): void {
    this.#reads.clear();
  }

  async #run<T>(read: () => Promise<T>): Promise<T> {
    if (this.#running < RUNNING_MAX) this.#running++;
    else if (this.#waiting.length < WAITING_MAX) {
      await new Promise<void>((go) => this.#waiting.push(go));
    } else throw new ApiError('Busy', 'Too many requests wait for the brokers: try again later');
    try {
      return await read();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
