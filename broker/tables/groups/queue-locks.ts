/**
 * Locks for ordered consumption. Only one client at a time may consume a queue, and it must keep
 * renewing its lock. In a group with elections, brokers save and replicate the owner of each lock, but
 * not the renewals. Without elections, a broker forgets its locks when it restarts, as in RocketMQ.
 *
 * The canary of a group has locks of its own, because both versions read every queue.
 */
import {
  CONSUMER_VERSIONS,
  type ConsumerVersion,
  type LockOwners,
  type MessageQueue,
} from '../../../protocol/bodies/mod.ts';
import { type Clock, changeState, endOfTurn } from '../../../runtime/mod.ts';
import { Changes } from '../files/changes.ts';

/** A lock that is not renewed for this long can be taken by another client. */
const LOCK_LIFE_MS = 60_000;
/** Number of locks to check in one turn: less than a millisecond of work. */
const LOCKS_A_TURN = 2000;

interface LockOptions {
  readonly sizeMax: number;
  readonly version: ConsumerVersion;
}

const ORDINARY: LockOptions = { sizeMax: Number.POSITIVE_INFINITY, version: 'stable' };

interface Lock {
  owner: string;
  renewedMs: number;
  /** The sequence number of the grant; 0 if another broker granted the lock. */
  grant: number;
}

export class QueueLocks {
  readonly #clock: Clock;
  readonly #groups = new Map<string, Map<string, Lock>>();
  #isPaused = false;
  #size = 0;
  #grants = 0;
  #safeGrants = 0;
  #lastGrantHeld = 0;
  isUnsaved = false;
  readonly changes = new Changes();
  readonly #listeners: ((group: string, change: number) => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `listener` whenever the number of a group's locks has changed. */
  onResize(listener: (group: string, change: number) => void): void {
    this.#listeners.push(listener);
  }

  get size(): number {
    return this.#size;
  }

  /** Whether the last `lock` call only renewed locks that are replicated (see `noteAllSafe`). */
  get wasRenewal(): boolean {
    return this.#lastGrantHeld <= this.#safeGrants;
  }

  /** Call this when the owners of all locks are replicated. */
  noteAllSafe(): void {
    this.#safeGrants = this.#grants;
  }

  /**
   * Locks the queues that are free, expired or already held by `owner`. Returns the requested queues
   * that `owner` now holds. The table does not grow beyond `sizeMax`.
   */
  lock(
    group: string,
    queues: readonly MessageQueue[],
    owner: string,
    { sizeMax, version }: LockOptions = ORDINARY,
  ): MessageQueue[] {
    const now = this.#clock.monotonicMs();
    const locks = this.#groups.get(group) ?? new Map<string, Lock>();
    const held = new Map<string, MessageQueue>();
    this.#lastGrantHeld = 0;
    for (const queue of queues) {
      const key = keyOf(queue, version);
      const lock = locks.get(key);
      const isFree = lock === undefined || isExpired(lock, now);
      if (!isFree && lock.owner !== owner) continue;
      if (lock === undefined) {
        if (this.#size >= sizeMax) continue;
        this.#resize(group, 1);
      }
      const grant = isFree ? ++this.#grants : lock.grant;
      this.#lastGrantHeld = Math.max(this.#lastGrantHeld, grant);
      if (isFree) {
        this.#groups.set(group, locks.set(key, { owner, renewedMs: now, grant }));
        // Replicate the owner even if it is the same as before. While this broker was frozen, another
        // master may have given the expired lock to a different client.
        this.#changed(group, key, true);
      } else lock.renewedMs = now;
      held.set(key, queue);
    }
    return [...held.values()];
  }

  unlock(
    group: string,
    queues: readonly MessageQueue[],
    owner: string,
    versions: readonly ConsumerVersion[] = CONSUMER_VERSIONS,
  ): void {
    const locks = this.#groups.get(group);
    if (locks === undefined || this.#isPaused) return;
    for (const key of queues.flatMap((queue) => versions.map((version) => keyOf(queue, version)))) {
      if (locks.get(key)?.owner !== owner) continue;
      locks.delete(key);
      this.#resize(group, -1);
      this.#changed(group, key, false);
    }
    if (locks.size === 0) this.#groups.delete(group);
  }

  findOwner(group: string, queue: MessageQueue, version: ConsumerVersion): string | undefined {
    const lock = this.#groups.get(group)?.get(keyOf(queue, version));
    return lock === undefined || isExpired(lock, this.#clock.monotonicMs())
      ? undefined
      : lock.owner;
  }

  /** Whether a member of the group currently consumes in order. */
  holds(group: string): boolean {
    const now = this.#clock.monotonicMs();
    const locks = this.#groups.get(group);
    return locks !== undefined && [...locks.values()].some((lock) => !isExpired(lock, now));
  }

  /** Stops locks from expiring. A replica keeps a lock until its master removes it. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Lets locks expire again. Treats all as just renewed, because renewals are not replicated. */
  resume(): void {
    this.#isPaused = false;
    const now = this.#clock.monotonicMs();
    for (const locks of this.#groups.values()) {
      for (const lock of locks.values()) lock.renewedMs = now;
    }
  }

  *keys(): Generator<string> {
    for (const [group, locks] of this.#groups) {
      for (const key of locks.keys()) yield fullKeyOf(group, key);
    }
  }

  entryOf(fullKey: string): string | undefined {
    const [group, key] = JSON.parse(fullKey) as [string, string];
    return this.#groups.get(group)?.get(key)?.owner;
  }

  setEntry(fullKey: string, owner: string | undefined): void {
    const [group, key] = JSON.parse(fullKey) as [string, string];
    const locks = this.#groups.get(group) ?? new Map<string, Lock>();
    this.#resize(group, Number(owner !== undefined) - Number(locks.has(key)));
    const renewedMs = this.#clock.monotonicMs();
    if (owner === undefined) locks.delete(key);
    else this.#groups.set(group, locks.set(key, { owner, renewedMs, grant: 0 }));
    this.isUnsaved = true;
  }

  load({ groups }: LockOwners): void {
    for (const [group, locks] of groups) {
      for (const [key, { owner }] of locks) this.setEntry(fullKeyOf(group, key), owner);
    }
    this.isUnsaved = false;
  }

  toBody(): LockOwners {
    return { groups: this.#groups };
  }

  async dropExpired(): Promise<void> {
    const now = this.#clock.monotonicMs();
    let visited = 0;
    for (const [group, locks] of this.#groups) {
      for (const [key, lock] of locks) {
        if (!this.#isPaused && isExpired(lock, now)) {
          locks.delete(key);
          this.#resize(group, -1);
          this.#changed(group, key, false);
        }
        if (++visited % LOCKS_A_TURN === 0) await endOfTurn(this.#clock);
      }
      // Look up the group's locks again, because the map may have been replaced between turns.
      if (this.#groups.get(group)?.size === 0) this.#groups.delete(group);
    }
  }

  #resize(group: string, change: number): void {
    this.#size += change;
    for (const listener of this.#listeners) listener(group, change);
  }

  #changed(group: string, key: string, isUrgent: boolean): void {
    changeState(() => {
      this.isUnsaved = true;
      this.changes.note(fullKeyOf(group, key), isUrgent);
    });
  }
}

function isExpired(lock: Lock, now: number): boolean {
  return now - lock.renewedMs > LOCK_LIFE_MS;
}

/** Uses JSON, because the names in a lock request may contain any separator character. */
function fullKeyOf(group: string, key: string): string {
  return JSON.stringify([group, key]);
}

function keyOf({ topic, brokerName, queueId }: MessageQueue, version: ConsumerVersion): string {
  return `${topic}@${brokerName}@${queueId}${version === 'canary' ? '@canary' : ''}`;
}
