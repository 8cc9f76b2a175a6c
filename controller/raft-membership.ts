/**
 * Changes the members of the Raft group to match `controllerDLegerPeers`. That option may change
 * while the leader runs, for instance by `mqadmin updateControllerConfig`.
 *
 * One member is added or removed at a time. A new member is a learner, without a vote, until it has
 * caught up. A member whose address has changed keeps its vote.
 *
 * A list that the group has once matched is done. If the members change after that, another leader
 * had a newer list, and this controller does not undo it.
 */
import { type Member, RaftRefusal } from '../raft/mod.ts';
import { peersOf } from './config.ts';
import type { ControllerParts } from './parts.ts';

export class RaftMembership {
  readonly #parts: ControllerParts;
  #list = '';
  #state: 'open' | 'done' | 'outdated' = 'open';

  constructor(parts: ControllerParts) {
    this.#parts = parts;
  }

  /** Call it regularly. */
  reconcile(): void {
    const { config, node } = this.#parts;
    this.#compareLists();
    if (!node.isLeader || this.#state !== 'open') return;
    const next = nextMembers(node.members, peersOf(config), {
      ownId: config.controllerDLegerSelfId,
      isCaughtUp: (id) => node.isCaughtUp(id),
    });
    if (next !== undefined) void this.#change(next);
  }

  #compareLists(): void {
    const { config, log, node } = this.#parts;
    const [list, members] = [textOf(peersOf(config)), textOf(node.members)];
    if (list !== this.#list) this.#state = 'open';
    this.#list = list;
    if (node.leader === undefined || node.isBehind) return;
    if (list === members) this.#state = 'done';
    else if (this.#state === 'done') {
      this.#state = 'outdated';
      log.warn('The controllers have changed: update controllerDLegerPeers of this one', {
        members,
      });
    }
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

function textOf(members: readonly Member[]): string {
  const texts = members.map(
    ({ address, id, isLearner }) => `${id}-${address}${isLearner ? ' (no vote yet)' : ''}`,
  );
  return texts.toSorted((one, other) => one.localeCompare(other)).join(';');
}

interface LeaderView {
  readonly ownId: string;
  readonly isCaughtUp: (id: string) => boolean;
}

/** The members after the next step towards `wanted`; undefined if no step is possible now. */
export function nextMembers(
  members: readonly Member[],
  wanted: readonly Member[],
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
