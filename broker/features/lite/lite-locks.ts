/**
 * A pop locks a lite topic: the group gets no more of its messages until the popped ones are
 * acknowledged or visible again. Locks are only in memory, so a new master redelivers those messages.
 *
 * An expired lock is kept, because it holds the count of deliveries. Bound: at `LOCKS_MAX`, expired
 * locks are dropped. If that frees no room, no more lite topics are popped.
 */
import type { OrderInfo } from '../../../protocol/bodies/mod.ts';
import { type Clock, dueClockOf, type Timer } from '../../../runtime/mod.ts';

const LOCKS_MAX = 200_000;
const TICK_MS = 50;

export interface LiteLock {
  readonly group: string;
  readonly liteTopic: string;
  /** Undefined if nothing was popped, and the lock only delays the next attempt to read. */
  readonly info: OrderInfo | undefined;
  /** By the wall clock. */
  readonly untilMs: number;
}

export class LiteLocks {
  size = 0;
  readonly #clock: Clock;
  readonly #onOver: (lock: LiteLock) => void;
  readonly #byGroup = new Map<string, Map<string, LiteLock>>();
  readonly #over = new Set<LiteLock>();
  /** No lock expires before this time. Locks are not sorted by time, because few of them expire. */
  #dueMs = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(clock: Clock, onOver: (lock: LiteLock) => void) {
    this.#clock = clock;
    this.#onOver = onOver;
  }

  /** Whether one more lock fits. If the table is full, drops the expired locks first. */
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
    return lock !== undefined && this.holds(lock, this.#clock.wallMs());
  }

  /** Whether the lock is in force. An expired lock stays expired, even if the clock is set back. */
  holds(lock: LiteLock, nowMs: number): boolean {
    return lock.untilMs > nowMs && !this.#over.has(lock);
  }

  hasHeld(group: string): boolean {
    const nowMs = this.#clock.wallMs();
    const locks = this.#byGroup.get(group)?.values();
    return locks?.some(({ untilMs }) => untilMs > nowMs) ?? false;
  }

  set(lock: LiteLock): void {
    const { group, liteTopic, untilMs } = lock;
    let locks = this.#byGroup.get(group);
    if (locks === undefined) this.#byGroup.set(group, (locks = new Map()));
    this.#forgetOver(locks, liteTopic);
    const before = locks.size;
    this.size += locks.set(liteTopic, lock).size - before;
    this.#dueMs = Math.min(this.#dueMs, untilMs);
    this.#timer ??= dueClockOf(this.#clock).every(TICK_MS, () => this.#endDue());
  }

  remove(group: string, liteTopic: string): void {
    const locks = this.#byGroup.get(group);
    if (locks === undefined) return;
    this.#forgetOver(locks, liteTopic);
    if (locks.delete(liteTopic)) this.size--;
  }

  removeGroup(group: string): void {
    for (const liteTopic of this.#byGroup.get(group)?.keys() ?? []) this.remove(group, liteTopic);
    this.#byGroup.delete(group);
    if (this.size === 0) this.#stopTimer();
  }

  #forgetOver(locks: ReadonlyMap<string, LiteLock>, liteTopic: string): void {
    const lock = this.#over.size === 0 ? undefined : locks.get(liteTopic);
    if (lock !== undefined) this.#over.delete(lock);
  }

  #endDue(): void {
    const nowMs = this.#clock.wallMs();
    const due = nowMs < this.#dueMs ? [] : this.#findDue(nowMs);
    for (const lock of due) this.#over.add(lock);
    if (this.size === this.#over.size) this.#stopTimer();
    for (const lock of due) this.#onOver(lock);
  }

  #findDue(nowMs: number): LiteLock[] {
    const due: LiteLock[] = [];
    let nextMs = Number.POSITIVE_INFINITY;
    for (const locks of this.#byGroup.values()) {
      for (const lock of locks.values()) {
        if (lock.untilMs > nowMs) nextMs = Math.min(nextMs, lock.untilMs);
        else if (!this.#over.has(lock)) due.push(lock);
      }
    }
    this.#dueMs = nextMs;
    return due;
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
