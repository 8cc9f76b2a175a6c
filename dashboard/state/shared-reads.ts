/**
 * Caches the reads that pages request from the cluster. Callers with the same key share one read, and
 * only a few reads run at a time. So many viewers cannot overload the brokers or fill the memory.
 */
import type { Clock } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';

const RUNNING_MAX = 16;
const WAITING_MAX = 200;
/** Maximum number of running and waiting reads for the people of one tenant. */
const OF_TENANT_MAX = 48;
const BUSY = 'Too many requests wait for the brokers: try again later';
const KEPT_MAX = 200;

export class SharedReads {
  readonly #clock: Clock;
  readonly #reads = new Map<string, Promise<unknown>>();
  readonly #waiting: (() => void)[] = [];
  readonly #ofTenants = new Map<string, number>();
  #running = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** All callers with this key share one result or error, until `keepMs` after it has arrived. */
  read<T>(
    key: readonly unknown[],
    keepMs: number,
    read: () => Promise<T>,
    tenant?: string,
  ): Promise<T> {
    const id = JSON.stringify(key);
    const known = this.#reads.get(id);
    if (known !== undefined) return known as Promise<T>;
    const result = tenant === undefined ? this.#run(read) : this.#runFor(tenant, read);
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

  /** Call this after changing the cluster. */
  forget(): void {
    this.#reads.clear();
  }

  async #runFor<T>(tenant: string, read: () => Promise<T>): Promise<T> {
    const count = (): number => this.#ofTenants.get(tenant) ?? 0;
    if (count() >= OF_TENANT_MAX) throw new ApiError('Busy', BUSY);
    this.#ofTenants.set(tenant, count() + 1);
    return this.#run(read).finally(() => this.#ofTenants.set(tenant, count() - 1));
  }

  async #run<T>(read: () => Promise<T>): Promise<T> {
    if (this.#running < RUNNING_MAX) this.#running++;
    else if (this.#waiting.length < WAITING_MAX) {
      await new Promise<void>((go) => this.#waiting.push(go));
    } else throw new ApiError('Busy', BUSY);
    try {
      return await read();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
