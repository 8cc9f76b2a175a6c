/**
 * Runs `work` for each item immediately, until `SHARE_MS` is used up. Further items wait for later
 * turns, and no item is queued twice. Items wait in lanes, for example one per topic. The lanes are
 * served round-robin, so that a full lane does not delay the others. Every second item is taken from a
 * newly filled lane, so that even hundreds of full lanes do not delay a quiet lane.
 */
import type { Clock } from '../clock.ts';

const SHARE_MS = 20;

export class DueWork<T> {
  readonly #clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>;
  readonly #work: (item: T) => void;
  readonly #lanes = new Lanes<unknown, T>();
  /** The lanes that were empty before and have not been served yet, oldest first. */
  readonly #fresh = new Set<unknown>();
  #prefersFresh = false;
  readonly #leastMs: number;
  readonly #mustWait: () => boolean;
  #usedMs = 0;

  /**
   * Each item is charged at least `leastMs`, because `work` might just start a task that runs later. No
   * work is done in a turn in which `mustWait` returns true.
   */
  constructor(
    clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>,
    work: (item: T) => void,
    leastMs = 0,
    mustWait = (): boolean => false,
  ) {
    this.#leastMs = leastMs;
    this.#mustWait = mustWait;
    this.#clock = clock;
    this.#work = work;
  }

  /** Whether the next item is handled at once. */
  get hasTime(): boolean {
    return this.#usedMs < SHARE_MS;
  }

  add(item: T, lane: unknown): void {
    if (this.#mustWait()) this.#use(SHARE_MS);
    if (this.hasTime) {
      this.#do(item);
      return;
    }
    if (!this.#lanes.has(lane)) this.#fresh.add(lane);
    this.#lanes.add(lane, item);
  }

  delete(item: T, lane: unknown): void {
    if (this.#lanes.isEmpty) return;
    this.#lanes.delete(lane, item);
    if (!this.#lanes.has(lane)) this.#fresh.delete(lane);
  }

  #do(item: T): void {
    const startMs = this.#clock.monotonicMs();
    this.#work(item);
    this.#use(Math.max(this.#leastMs, this.#clock.monotonicMs() - startMs));
  }

  #use(ms: number): void {
    const before = this.#usedMs;
    this.#usedMs += ms;
    if (before < SHARE_MS && this.#usedMs >= SHARE_MS) this.#clock.endOfTurn(this.#nextShare);
  }

  readonly #nextShare = (): void => {
    this.#usedMs = 0;
    if (this.#mustWait()) this.#use(SHARE_MS);
    while (this.hasTime && !this.#lanes.isEmpty) {
      this.#prefersFresh = !this.#prefersFresh;
      const isFresh = this.#prefersFresh && this.#fresh.size > 0;
      const lane = isFresh ? this.#fresh.values().next().value : this.#lanes.next;
      this.#fresh.delete(lane);
      this.#do(this.#lanes.take(lane));
    }
  };
}

/** Like `DueWork`, for steps whose results the caller needs. */
export class DueSteps {
  readonly #due: DueWork<() => void>;

  constructor(clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>, leastMs = 0) {
    this.#due = new DueWork(clock, (step) => step(), leastMs);
  }

  /** Returns a promise only if the step must wait. */
  run<T>(lane: unknown, step: () => T): T | Promise<Awaited<T>> {
    const due = this.#due;
    if (due.hasTime) {
      let result: T | undefined;
      due.add(() => void (result = step()), lane);
      return result as T;
    }
    return new Promise((resolve) => {
      // The inner promise turns an error into a rejection.
      due.add(() => resolve(new Promise((done) => done(step() as Awaited<T>))), lane);
    });
  }
}

/** Items that wait in lanes. The lanes are served round-robin, so a crowded lane delays no other. */
export class Lanes<Lane, T> {
  /** The lanes in the order in which they are served. No lane is empty. */
  readonly #lanes = new Map<Lane, Set<T>>();

  get isEmpty(): boolean {
    return this.#lanes.size === 0;
  }

  /** The lane to serve next. Read it only if an item is waiting. */
  get next(): Lane {
    return this.#lanes.keys().next().value as Lane;
  }

  has(lane: Lane): boolean {
    return this.#lanes.has(lane);
  }

  /** An item that is already waiting keeps its place. */
  add(lane: Lane, item: T): void {
    if (this.#lanes.get(lane)?.add(item) === undefined) this.#lanes.set(lane, new Set([item]));
  }

  delete(lane: Lane, item: T): void {
    const items = this.#lanes.get(lane);
    if (items?.delete(item) === true && items.size === 0) this.#lanes.delete(lane);
  }

  /** Removes the oldest item of a lane, which must not be empty, and moves the lane to the end. */
  take(lane: Lane): T {
    const items = this.#lanes.get(lane) as Set<T>;
    const item = items.values().next().value as T;
    items.delete(item);
    this.#lanes.delete(lane);
    if (items.size > 0) this.#lanes.set(lane, items);
    return item;
  }
}
