/**
 * Runs the loads of tiered messages, for all kinds of queue. Readers of one offset share a load, and
 * ask again when it ends. A failed load never makes messages look missing: readers wait, and the load
 * is repeated after a pause.
 */
import { Failure } from '../../../protocol/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';

const RETRY_MS = 300;

export type Waiting = (() => void)[];
/** A queue's waiting readers, by their load's first offset. Undefined in the pause after a failure. */
export type QueueLoads = Map<number, Waiting | undefined>;

interface Load {
  run(): Promise<void>;
  onFailure(): void;
  /** Called after a success, and at the end of the pause after a failure. */
  onEnd(): void;
}

export class Loader {
  readonly counts = { hits: 0, misses: 0 };
  readonly #clock: Clock;
  readonly #onFailure: (error: unknown) => void;

  constructor(clock: Clock, onFailure: (error: unknown) => void) {
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /** Starts `load`, unless `offset` has one. Returns its readers, who are called when it ends or fails. */
  join(loads: QueueLoads, offset: number, load: Load): Waiting | undefined {
    if (loads.has(offset)) return loads.get(offset);
    this.counts.misses++;
    const waiting: Waiting = [];
    const wake = (): void => {
      for (const done of waiting.splice(0)) done();
    };
    const onFailure = (): void => {
      load.onFailure();
      loads.set(offset, undefined);
      wake();
    };
    loads.set(offset, waiting);
    void this.attempt(load.run(), onFailure).then(() => {
      loads.delete(offset);
      load.onEnd();
      wake();
    });
    return waiting;
  }

  /** Never rejects. After a failure, it resolves when the work may be repeated. */
  async attempt(work: Promise<void>, onFailure?: () => void): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.#onFailure(error);
      onFailure?.();
      await sleep(this.#clock, RETRY_MS);
    }
  }

  /** For a search that a client waits for: if it fails, the client must ask again. */
  search<T>(work: Promise<T>): Promise<T> {
    return work.catch((error: unknown) => {
      this.#onFailure(error);
      throw new Failure('SystemBusy', 'Cannot search tiered storage now: ask again');
    });
  }
}
