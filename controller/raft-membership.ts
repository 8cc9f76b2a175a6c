/**
 * Changes the members of the Raft group to match `controllerDLegerPeers`. That option may change
 * while the leader runs, for instance by `mqadmin updateControllerConfig`.
 *
 * One member is added or removed at a time. A new member is a learner, without a vote, until it has
 * caught up. A member whose address has changed keeps its vote.
 */
import { type Member, type RaftNode, RaftRefusal } from '../raft/mod.ts';
import type { Log } from '../runtime/mod.ts';
import type { Peer } from './config.ts';

export interface RaftMembershipParts {
  readonly log: Log;
  readonly node: Pick<RaftNode, 'changeMembers' | 'isCaughtUp' | 'isLeader' | 'members'>;
  readonly ownId: string;
  readonly wanted: () => readonly Peer[];
}

export class RaftMembership {
  readonly #parts: RaftMembershipParts;
  #isChanging = false;

  constructor(parts: RaftMembershipParts) {
    this.#parts = parts;
  }

  /** Call it regularly. */
  reconcile(): void {
    const { node, ownId, wanted } = this.#parts;
    if (!node.isLeader || this.#isChanging) return;
    const next = nextMembers(node.members, wanted(), {
      ownId,
      isCaughtUp: (id) => node.isCaughtUp(id),
    });
    if (next === undefined) return;
    this.#isChanging = true;
    void this.#change(next).finally(() => {
      this.#isChanging = false;
    });
  }

  async #change(members: readonly Member[]): Promise<void> {
    try {
      await this.#parts.node.changeMembers(members);
      const names = members.map(({ id, isLearner }) => (isLearner ? `${id} (no vote yet)` : id));
      this.#parts.log.info('Other controllers belong to the group', { members: names });
    } catch (error) {
      // Another change is under way, or the leader has changed: the next call tries again.
      if (!(error instanceof RaftRefusal)) throw error;
    }
  }
}

interface LeaderView {
  readonly ownId: string;
  readonly isCaughtUp: (id: string) => boolean;
}

/** The members after the next step towards `wanted`; undefined if no step is possible now. */
export function nextMembers(
  members: readonly Member[],
  wanted: readonly Peer[],
  { ownId, isCaughtUp }: LeaderView,
): readonly Member[] | undefined {
  const isWanted = ({ id }: Member): boolean => wanted.some((peer) => peer.id === id);
  const addressOf = ({ address, id }: Member): string =>
    wanted.find((peer) => peer.id === id)?.address ?? address;
  if (members.some((member) => member.address !== addressOf(member))) {
    return members.map((member) => ({ ...member, address: addressOf(member) }));
  }
  const learner = members.find((member) => member.isLearner === true && isWanted(member));
  if (learner !== undefined) {
    if (!isCaughtUp(learner.id)) return undefined;
    const { id, address } = learner;
    return members.map((member) => (member === learner ? { id, address } : member));
  }
  const added = wanted.find(({ id }) => members.every((member) => member.id !== id));
  if (added !== undefined) return [...members, { ...added, isLearner: true }];
  // The leader leaves last, because it has to make the other changes.
  const leaving = members.filter((member) => !isWanted(member));
  const removed = leaving.find(({ id }) => id !== ownId) ?? leaving[0];
  return removed && members.filter((member) => member !== removed);
}
