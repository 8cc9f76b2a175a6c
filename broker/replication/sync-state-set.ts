/**
 * The SyncStateSet: the brokers of a group that have every acknowledged message. Controllers elect
 * the master only from this set, and the master waits for every member before it answers a sender.
 *
 * - It grows when a replica has caught up: it has reached the master's epoch, and has all messages
 *   that were acknowledged or confirmed.
 * - It shrinks when a member disconnects, or has not caught up for `haMaxTimeSlaveNotCatchup`.
 *   Otherwise a slow member would delay all senders.
 *
 * `SyncStateSetPolicy` decides these changes, `../failover/sync-state-set-updater.ts` proposes them
 * to the controllers, and `SyncStateSet` is the master's view of the result.
 *
 * Invariant: senders wait for every replica that the controllers may elect. So while a proposal is
 * on its way, or its answer was lost, they wait for both the old set and the new one. And
 * while brokers outside the set can be elected (`controller/safety.ts`), no sender is answered.
 */
import { assert } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Quorum } from './quorum.ts';

type Durability = Pick<
  BrokerConfig,
  'allAckInSyncStateSet' | 'inSyncReplicas' | 'minInSyncReplicas'
>;

export class SyncStateSet {
  #members: readonly number[] = [];
  #epoch = -1;
  /** The members and all replicas proposed since the last change: a proposal may have succeeded. */
  #electable: readonly number[] = [];
  #awaited: readonly number[] = [];
  #joining: readonly number[] = [];
  #hasEligibleReplicas = false;
  readonly #quorum = {
    voters: this.#awaited,
    votes: 0,
    copies: 1,
    inSyncMin: 1,
    electable: this.#members,
  };

  /** The same object at each call. Nothing is confirmed while the set is too small. */
  quorumFor({ allAckInSyncStateSet, inSyncReplicas, minInSyncReplicas }: Durability): Quorum {
    const quorum = this.#quorum;
    const isEnough = this.#members.length >= minInSyncReplicas && !this.#hasEligibleReplicas;
    quorum.voters = this.#awaited;
    quorum.votes = allAckInSyncStateSet ? this.#awaited.length + Number(!isEnough) : 0;
    quorum.copies = allAckInSyncStateSet ? 1 : inSyncReplicas;
    quorum.inSyncMin = minInSyncReplicas;
    quorum.electable = this.#members;
    return quorum;
  }

  get members(): readonly number[] {
    return this.#members;
  }

  /** Increases with each change of the members. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Senders wait for these: all that may be elected, and those that are about to join. */
  get awaited(): readonly number[] {
    return this.#awaited;
  }

  /** Whether the controllers may elect brokers outside the set, for which senders do not wait. */
  get hasEligibleReplicas(): boolean {
    return this.#hasEligibleReplicas;
  }

  /** Takes the set that a controller reports. A report with an older epoch is ignored. */
  follow(members: readonly number[], epoch: number, hasEligibleReplicas = false): void {
    // Within an epoch, brokers only stop being eligible.
    if (epoch === this.#epoch) this.#hasEligibleReplicas &&= hasEligibleReplicas;
    if (epoch <= this.#epoch) return;
    this.#hasEligibleReplicas = hasEligibleReplicas;
    this.#members = members;
    this.#epoch = epoch;
    this.#setElectable(members);
  }

  /** Another master was elected, and with it another set. */
  reset(members: readonly number[], epoch: number, hasEligibleReplicas = false): void {
    this.#epoch = -1;
    this.#joining = [];
    this.follow(members, epoch, hasEligibleReplicas);
  }

  propose(members: readonly number[]): void {
    this.#setElectable([...this.#electable, ...members]);
  }

  /** Replicas that are about to join. The controller does not know of them yet. */
  get joining(): readonly number[] {
    return this.#joining;
  }

  expect(joining: readonly number[]): void {
    this.#joining = joining;
    this.#setElectable(this.#electable);
  }

  /** Call this when it is certain that no open proposal has succeeded or will succeed. */
  withdraw(): void {
    this.#setElectable(this.#members);
  }

  #setElectable(ids: readonly number[]): void {
    assert(
      this.#members.every((id) => ids.includes(id)),
      'that senders wait for every member',
    );
    this.#electable = [...new Set(ids)];
    this.#awaited = [...new Set([...ids, ...this.#joining])];
  }
}

export interface ReplicaProgress {
  readonly nowMs: number;
  readonly writtenEnd: number;
  /** Messages before this log offset were acknowledged, or consumers may have seen them. */
  readonly promisedEnd: number;
  /** The log offset at which the epoch of this master begins. */
  readonly epochStart: number;
  /** The end of the log of each connected replica, by its id. */
  readonly ends: ReadonlyMap<number, number>;
}

export interface WantedSet {
  /** The members that the set should have. */
  readonly members: readonly number[];
  /**
   * Replicas that follow closely but are not members yet, including those that may join now.
   * Senders must already wait for them. Otherwise, under load, a replica would never have all
   * acknowledged messages.
   */
  readonly joining: readonly number[];
}

type Mark = Pick<ReplicaProgress, 'nowMs' | 'writtenEnd'>;

/** Decides when the set shrinks and grows. One object serves one master epoch. */
export class SyncStateSetPolicy {
  readonly #ownId: number;
  readonly #lagMsMax: () => number;
  /** When each replica last had all that was written. */
  readonly #caughtUpMs = new Map<number, number>();
  /** The end of the log at earlier calls, the oldest first, as far as a member may still reach it. */
  #marks: Mark[] = [];

  constructor(ownId: number, lagMsMax: () => number) {
    this.#ownId = ownId;
    this.#lagMsMax = lagMsMax;
  }

  /** Call this regularly, with the present members. */
  decide(members: readonly number[], progress: ReplicaProgress): WantedSet {
    const { ends, epochStart, nowMs, promisedEnd } = progress;
    const last = this.#marks.at(-1) ?? progress;
    this.#noteProgress(members, progress);
    const keepsUp = (id: number): boolean => {
      const caughtUpMs = this.#caughtUpMs.get(id);
      return caughtUpMs !== undefined && nowMs - caughtUpMs <= this.#lagMsMax();
    };
    const followers = [...ends].filter(([id, end]) => keepsUp(id) && end >= epochStart);
    const others = new Set([
      ...members.filter((id) => id !== this.#ownId && keepsUp(id)),
      ...followers.filter(([, end]) => end >= promisedEnd).map(([id]) => id),
    ]);
    const isNear = ([id, end]: [number, number]): boolean =>
      others.has(id) || end >= last.writtenEnd;
    return {
      members: [this.#ownId, ...others].sort((one, other) => one - other),
      joining: followers
        .filter((follower) => isNear(follower) && !members.includes(follower[0]))
        .map(([id]) => id),
    };
  }

  /** A member may be several checks behind under load. Other replicas count only within one. */
  #noteProgress(members: readonly number[], { ends, nowMs, writtenEnd }: ReplicaProgress): void {
    const marks = [...this.#marks, { nowMs, writtenEnd }];
    for (const id of this.#caughtUpMs.keys()) if (!ends.has(id)) this.#caughtUpMs.delete(id);
    for (const [id, end] of ends) {
      const reachable = members.includes(id) && this.#caughtUpMs.has(id) ? marks : marks.slice(-2);
      const reached = reachable.findLast((mark) => mark.writtenEnd <= end);
      if (reached !== undefined) this.#caughtUpMs.set(id, reached.nowMs);
    }
    const fromMs = Math.max(
      nowMs - this.#lagMsMax(),
      Math.min(nowMs, ...this.#caughtUpMs.values()),
    );
    this.#marks = marks.filter((mark) => mark.nowMs >= fromMs);
  }
}
