/**
 * The locks of popped lite topics: a group gets nothing more from one until its messages are
 * acknowledged or visible again. They are only in memory, so a new master delivers those messages again.
 *
 * A lock stays after its time, because it counts the deliveries. Bound: `LOCKS_MAX`; at that number,
 * the locks whose time is up are dropped, and then no more lite topics are popped.
 */
import type { OrderInfo } from '../../protocol/bodies/mod.ts';
import type { Clock, Timer } from '../../runtime/mod.ts';

const LOCKS_MAX = 200_000;
const TICK_MS = 50;

export interface LiteLock {
  readonly group: string;
  readonly liteTopic: string;
  /** Undefined if nothing was popped: the lite topic only waits for another attempt. */
  readonly info: OrderInfo | undefined;
  /** By the wall clock. */
  readonly untilMs: number;
}

export class LiteLocks {
  size = 0;
  readonly #clock: Clock;
  readonly #onOver: (lock: LiteLock) => void;
  readonly #byGroup = new Map<string, Map<string, LiteLock>>();
  /** By the tick in which their time is up. */
  readonly #byTick = new Map<number, Set<LiteLock>>();
  readonly #over = new Set<LiteLock>();
  #timer: Timer | undefined;

  constructor(clock: Clock, onOver: (lock: LiteLock) => void) {
    this.#clock = clock;
    this.#onOver = onOver;
  }

  /** Makes room for one more lock if it can. */
  hasRoom(): boolean {
    if (this.size >= LOCKS_MAX) {
      for (const lock of this.#over) this.remove(lock.group, lock.liteTopic);
    }
    return this.size < LOCKS_MAX;
  }

  find(group: string, liteTopic: string): LiteLock | undefined {
    return this.#byGroup.get(group)?.get(liteTopic);
  }

  isHeld(group: string, liteTopic: string): boolean {
    const lock = this.find(group, liteTopic);
    return lock !== undefined && lock.untilMs > this.#clock.wallMs();
  }

  hasHeld(group: string): boolean {
    const nowMs = this.#clock.wallMs();
    const locks = this.#byGroup.get(group)?.values();
    return locks?.some(({ untilMs }) => untilMs > nowMs) === true;
  }

  set(lock: LiteLock): void {
    const { group, liteTopic } = lock;
    this.remove(group, liteTopic);
    const locks = this.#byGroup.get(group) ?? new Map<string, LiteLock>();
    this.#byGroup.set(group, locks.set(liteTopic, lock));
    this.#byTick.set(tickOf(lock), (this.#byTick.get(tickOf(lock)) ?? new Set()).add(lock));
    this.size++;
    this.#timer ??= this.#clock.every(TICK_MS, () => this.#endDue());
  }

  remove(group: string, liteTopic: string): void {
    const lock = this.find(group, liteTopic);
    if (lock === undefined) return;
    this.#byGroup.get(group)?.delete(liteTopic);
    const others = this.#byTick.get(tickOf(lock));
    if (others?.delete(lock) !== true) this.#over.delete(lock);
    else if (others.size === 0) this.#byTick.delete(tickOf(lock));
    this.size--;
  }

  removeGroup(group: string): void {
    for (const liteTopic of this.#byGroup.get(group)?.keys() ?? []) this.remove(group, liteTopic);
    this.#byGroup.delete(group);
    if (this.size === 0) this.#stopTimer();
  }

  #endDue(): void {
    const now = Math.floor(this.#clock.wallMs() / TICK_MS);
    const due = [...this.#byTick].filter(([tick]) => tick <= now);
    for (const [tick, locks] of due) {
      this.#byTick.delete(tick);
      for (const lock of locks) this.#over.add(lock);
    }
    if (this.#byTick.size === 0) this.#stopTimer();
    for (const [, locks] of due) for (const lock of locks) this.#onOver(lock);
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

function tickOf({ untilMs }: LiteLock): number {
  return Math.ceil(untilMs / TICK_MS);
}
