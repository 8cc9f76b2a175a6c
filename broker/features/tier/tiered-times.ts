/**
 * Caches the store times of tiered messages, and limits the searches for these times, because one
 * metrics scrape may ask for thousands.
 *
 * At most `RUNNING_MAX` searches run at a time. The newest runs first, because its caller may still
 * wait. Searches are dropped beyond `WAITING_MAX`, and shortly after a failure. Their callers must ask
 * again.
 */
import { BoundedMap, type Clock } from '../../../runtime/mod.ts';

const RUNNING_MAX = 4;
const WAITING_MAX = 128;
const KNOWN_MAX = 20_000;
/** After a failure, no search begins for this time. */
const PAUSE_MS = 1000;
const GIVEN_UP = Promise.resolve();

/** Resolves with undefined if there is no such message. */
type FindTime = () => Promise<number | undefined>;

interface Search extends PromiseWithResolvers<void> {
  readonly name: string;
  readonly find: FindTime;
}

export class TieredTimes {
  readonly #clock: Clock;
  readonly #onFailure: (error: unknown) => void;
  /** The least recently used comes first. */
  readonly #known = new BoundedMap<string, number | undefined>(KNOWN_MAX);
  readonly #searches = new Map<string, Search>();
  readonly #waiting: Search[] = [];
  #pausedUntilMs = 0;

  constructor(clock: Clock, onFailure: (error: unknown) => void) {
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /** See `TopicTier.timeOf`. Messages from before `fromMs` have expired, and are skipped. */
  timeOf(name: string, fromMs: number, find: FindTime): number | undefined | Promise<void> {
    const timeMs = this.#known.get(name);
    if (this.#known.delete(name) && (timeMs ?? fromMs) >= fromMs) {
      this.#known.set(name, timeMs);
      return timeMs;
    }
    if (this.#clock.monotonicMs() < this.#pausedUntilMs) return GIVEN_UP;
    return (this.#searches.get(name) ?? this.#add(name, find)).promise;
  }

  #add(name: string, find: FindTime): Search {
    const search = { ...Promise.withResolvers<void>(), name, find };
    this.#searches.set(name, search);
    if (this.#waiting.push(search) > WAITING_MAX) this.#end(this.#waiting.shift() as Search);
    if (this.#searches.size - this.#waiting.length < RUNNING_MAX) void this.#runWaiting();
    return search;
  }

  async #runWaiting(): Promise<void> {
    for (let search = this.#waiting.pop(); search !== undefined; search = this.#waiting.pop()) {
      try {
        this.#known.set(search.name, await search.find());
      } catch (error) {
        this.#onFailure(error);
        this.#pausedUntilMs = this.#clock.monotonicMs() + PAUSE_MS;
        for (const other of this.#waiting.splice(0)) this.#end(other);
      }
      this.#end(search);
    }
  }

  #end({ name, resolve }: Search): void {
    this.#searches.delete(name);
    resolve();
  }
}
