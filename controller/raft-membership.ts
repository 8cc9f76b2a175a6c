/**
 * Changes the members of the Raft group to match `controllerDLegerPeers`. That option may change while
 * the leader runs, for instance by `mqadmin updateControllerConfig`.
 *
 * One member is added or removed at a time. A new member is a learner, without a vote, until it has
 * caught up. A member whose address has changed keeps its vote.
 *
 * Each list of peers is applied only once. If the members change after they have matched the list,
 * another leader had a newer list, and this controller does not undo the change.
 */
import { type Member, type RaftNode, RaftRefusal } from '../raft/mod.ts';
import { findOwnPeer, peersOf } from './config.ts';
import type { ControllerParts } from './parts.ts';

const OUTDATED = 'The controllers have changed: update controllerDLegerPeers of this one';
const NO_LEADER =
  'This controller finds no leader, and controllerDLegerPeers differs from the stored members: start most of these. If they are gone for good, remove the data of all controllers';
/** Warn after this many election timeouts without a leader. A normal start or election needs fewer. */
const LEADERLESS_TIMEOUTS = 10;

export class RaftMembership {
  readonly #parts: ControllerParts;
  /** The configured list of peers, if the members have matched that list at least once. */
  #done: string | undefined;
  #warning: string | undefined;
  #ledMs: number;

  constructor(parts: ControllerParts) {
    this.#parts = parts;
    this.#ledMs = parts.clock.monotonicMs();
  }

  /** Starts the next membership change, if one is needed. Call this regularly. */
  reconcile(): void {
    const { config, log, node } = this.#parts;
    const list = textOf(peersOf(config));
    const members = textOf(node.members);
    if (list !== this.#done) this.#done = list === members && node.isInQuorum ? list : undefined;
    const problem = this.#findProblem();
    const warning = list === members || node.isBehind ? undefined : problem;
    if (warning && warning !== this.#warning) log.warn(warning, { members });
    this.#warning = warning;
    const wanted = node.isLeader && !this.#done ? nextMembers(node, peersOf(config)) : undefined;
    if (wanted === undefined) return;
    node.changeMembers(wanted).then(
      () => log.info('Other controllers belong to the group', { members: textOf(wanted) }),
      (error: unknown) => {
        // Another change is under way, or the leader has changed: the next call tries again.
        if (!(error instanceof RaftRefusal)) throw error;
      },
    );
  }

  /** The problem to report when the list of peers differs from the members. */
  #findProblem(): string | undefined {
    const { clock, config, node } = this.#parts;
    if (node.leader) this.#ledMs = clock.monotonicMs();
    if (this.#done) return OUTDATED;
    const isLong = clock.monotonicMs() - this.#ledMs > LEADERLESS_TIMEOUTS * config.electionMs;
    // Do not warn if this controller was removed from the peers, because no leader contacts it then.
    return isLong && findOwnPeer(config) ? NO_LEADER : undefined;
  }
}

function textOf(members: readonly Member[]): string {
  const all = members.map((it) => `${it.id}-${it.address}${it.isLearner ? ' (no vote yet)' : ''}`);
  return all.toSorted((one, other) => one.localeCompare(other)).join(';');
}

/** The members after the next step towards `wanted`; undefined if no step is possible now. */
export function nextMembers(
  node: Pick<RaftNode, 'isCaughtUp' | 'leader' | 'members'>,
  wanted: readonly Member[],
): readonly Member[] | undefined {
  const { leader, members } = node;
  const addresses = new Map(wanted.map(({ id, address }) => [id, address]));
  const moved = members.map((it) => ({ ...it, address: addresses.get(it.id) ?? it.address }));
  if (textOf(moved) !== textOf(members)) return moved;
  const learner = wanted.find(({ id }) => members.some((it) => it.id === id && it.isLearner));
  if (learner && !node.isCaughtUp(learner.id)) return undefined;
  if (learner) return members.map((member) => (member.id === learner.id ? learner : member));
  const added = wanted.find(({ id }) => members.every((member) => member.id !== id));
  if (added !== undefined) return [...members, { ...added, isLearner: true }];
  // The leader leaves last, because it has to make the other changes.
  const leaving = members.filter(({ id }) => !addresses.has(id));
  const removed = leaving.find(({ id }) => id !== leader?.id) ?? leaving[0];
  return removed && members.filter((member) => member !== removed);
}
