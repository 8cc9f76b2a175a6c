/**
 * Decides which replicas keep up with the master. With controllers, they become the SyncStateSet.
 *
 * - The set grows when a replica has caught up: it has reached the master's epoch, and has all messages
 *   that were acknowledged or confirmed.
 * - It shrinks when a member disconnects, or has not caught up for `haMaxTimeSlaveNotCatchup`.
 *   Otherwise a slow member would delay all senders.
 */
import type { Facts } from './core-events.ts';

export interface WantedSet {
  /** The members that the set should have. */
  readonly members: readonly number[];
  /**
   * Replicas that follow closely but are not members yet, including those that may join now.
   * Unless members may lag, senders must already wait for them. Otherwise, under load, a replica
   * would never have all acknowledged messages.
   */
  readonly joining: readonly number[];
}

/** One object serves one master epoch. */
export class SyncStateSetPolicy {
  /** When each replica last had all that was written. */
  readonly #caughtUpMs = new Map<number, number>();
  /** The end of the log at earlier calls, the oldest first, as far as a member may still reach it. */
  #marks: { readonly nowMs: number; readonly writtenEnd: number }[] = [];

  /** Call this regularly, with the present members. */
  decide(members: readonly number[], facts: Facts, epochStart: number, lagMsMax: number) {
    const { nowMs, ownId, promisedEnd, replicas } = facts;
    const last = this.#marks.at(-1) ?? facts.log;
    this.#noteProgress(members, facts, lagMsMax);
    const wanted = { members: [ownId], joining: [] as number[] };
    for (const [id, end] of replicas.ends()) {
      const lagMs = nowMs - (this.#caughtUpMs.get(id) ?? Number.NEGATIVE_INFINITY);
      if (id === ownId || lagMs > lagMsMax) continue;
      const isMember = members.includes(id);
      if (isMember || end >= Math.max(epochStart, promisedEnd)) wanted.members.push(id);
      const isNear = end >= promisedEnd || end >= last.writtenEnd;
      if (!isMember && isNear && end >= epochStart) wanted.joining.push(id);
    }
    wanted.members.sort((one, other) => one - other);
    return wanted;
  }

  /** A member may be several checks behind under load. Other replicas count only within one. */
  #noteProgress(members: readonly number[], { log, nowMs, replicas }: Facts, lagMsMax: number) {
    const ends = replicas.ends();
    const marks = [...this.#marks, { nowMs, writtenEnd: log.writtenEnd }];
    for (const id of this.#caughtUpMs.keys()) if (!ends.has(id)) this.#caughtUpMs.delete(id);
    for (const [id, end] of ends) {
      const reachable = members.includes(id) && this.#caughtUpMs.has(id) ? marks : marks.slice(-2);
      const reached = reachable.findLast((mark) => mark.writtenEnd <= end);
      if (reached !== undefined) this.#caughtUpMs.set(id, reached.nowMs);
    }
    const oldestMs = Math.min(nowMs, ...this.#caughtUpMs.values());
    const fromMs = Math.max(nowMs - lagMsMax, oldestMs);
    this.#marks = marks.filter((mark) => mark.nowMs >= fromMs);
  }
}
