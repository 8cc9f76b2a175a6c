/**
 * The work queue of one kind. It is a set, so many changes of an object lead to one reconcile, and two
 * workers never reconcile the same object.
 *
 * An item is queued, in progress, or both. An item that is both is handed out again after its
 * reconcile. The queue is only in memory, because it can be rebuilt from the objects. It holds at most
 * one key for each object.
 */
import { backOffMs, type Clock, jittered, type Random } from '../../../runtime/mod.ts';
import { DelayQueue } from './delay-queue.ts';
import { FairQueue, type Priority, priorities } from './fair-queue.ts';

export interface WorkqueueHooks {
  readonly onAdded?: () => void;
  readonly onTaken?: (waitedMs: number) => void;
  readonly onDone?: (workedMs: number) => void;
  readonly onRetried?: () => void;
  /** Resolves when the next item may be taken; by default at once. */
  readonly waitForCapacity?: () => Promise<void>;
}

const RETRY = { firstMs: 100, maxMs: 60_000 };
const RETRY_JITTER = 0.2;

export class Workqueue {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #groupOf: (item: string) => string;
  readonly #hooks: WorkqueueHooks;
  readonly #lines = new FairQueue();
  readonly #delayed: DelayQueue;
  readonly #addedMs = new Map<string, number>();
  readonly #working = new Map<string, number>();
  /** Items that were added again while in progress. */
  readonly #again = new Map<string, Priority>();
  readonly #failures = new Map<string, number>();
  readonly #takers: (() => void)[] = [];
  #onIdle: (() => void)[] = [];
  #isShut = false;

  /** `groupOf` returns the cluster of an item. The queue serves the clusters in turn. */
  constructor(
    { clock, random }: { readonly clock: Clock; readonly random: Random },
    groupOf: (item: string) => string = () => '',
    hooks: WorkqueueHooks = {},
  ) {
    this.#clock = clock;
    this.#random = random;
    this.#groupOf = groupOf;
    this.#hooks = hooks;
    this.#delayed = new DelayQueue(clock, (item) => this.add(item, priorities.periodic));
  }

  /** Number of queued items, without those that are due later. */
  get depth(): number {
    return this.#lines.size;
  }

  get workingMs(): readonly number[] {
    const nowMs = this.#clock.monotonicMs();
    return Array.from(this.#working.values(), (sinceMs) => nowMs - sinceMs);
  }

  add(item: string, priority: Priority = priorities.urgent): void {
    if (this.#isShut) return;
    if (this.#working.has(item)) {
      const known = this.#again.get(item) ?? priority;
      this.#again.set(item, known < priority ? known : priority);
      return;
    }
    if (this.#lines.add(item, this.#groupOf(item), priority)) {
      this.#addedMs.set(item, this.#clock.monotonicMs());
      this.#hooks.onAdded?.();
    }
    this.#takers.shift()?.();
  }

  addAfter(item: string, delayMs: number): void {
    if (this.#isShut) return;
    if (delayMs <= 0) this.add(item, priorities.periodic);
    else this.#delayed.add(item, delayMs);
  }

  /**
   * Adds an item with a delay after a failure. The delay grows with each call until `forget` is called.
   */
  addRateLimited(item: string): void {
    if (this.#isShut) return;
    const failures = this.failuresOf(item) + 1;
    this.#failures.set(item, failures);
    this.#hooks.onRetried?.();
    this.#delayed.add(item, jittered(this.#random, backOffMs(RETRY, failures - 1), RETRY_JITTER));
  }

  forget(item: string): void {
    this.#failures.delete(item);
  }

  failuresOf(item: string): number {
    return this.#failures.get(item) ?? 0;
  }

  /** Waits for the next item, which the caller owns until `done`. Undefined after a shutdown. */
  async take(): Promise<string | undefined> {
    while (!this.#isShut) {
      if (this.#lines.size === 0) {
        await new Promise<void>((resolve) => {
          this.#takers.push(resolve);
        });
        continue;
      }
      await this.#hooks.waitForCapacity?.();
      // Choose the item after the wait, because another worker may have taken items meanwhile.
      const item = this.#takeNow();
      if (item !== undefined) return item;
    }
    return undefined;
  }

  done(item: string): void {
    const sinceMs = this.#working.get(item);
    if (sinceMs === undefined) return;
    this.#working.delete(item);
    this.#hooks.onDone?.(this.#clock.monotonicMs() - sinceMs);
    const again = this.#again.get(item);
    this.#again.delete(item);
    if (again !== undefined) this.add(item, again);
    if (this.#working.size === 0) this.#notifyIdle();
  }

  /** Stops handing out items. Resolves when the items in progress are done. */
  shutDown(): Promise<void> {
    this.#isShut = true;
    this.#lines.clear();
    this.#delayed.clear();
    this.#again.clear();
    this.#addedMs.clear();
    for (const wake of this.#takers.splice(0)) wake();
    if (this.#working.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onIdle.push(resolve);
    });
  }

  #takeNow(): string | undefined {
    const item = this.#lines.take();
    if (item === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    this.#hooks.onTaken?.(nowMs - (this.#addedMs.get(item) ?? nowMs));
    this.#addedMs.delete(item);
    this.#working.set(item, nowMs);
    // Cancel any delayed reconcile of the item. This reconcile schedules the next one itself.
    this.#delayed.remove(item);
    return item;
  }

  #notifyIdle(): void {
    const callbacks = this.#onIdle;
    this.#onIdle = [];
    for (const callback of callbacks) callback();
  }
}
