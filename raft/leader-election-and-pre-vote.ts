/**
 * Leader election: the votes that a candidate collects, in a pre-vote or in a real election.
 *
 * A node whose election timeout has passed first holds a pre-vote (Ongaro's thesis, §9.6): it asks
 * whether the voters would elect it, and no node changes its term or its vote. Only after winning
 * the pre-vote does it raise its term and hold the real election. So a node that was cut off cannot
 * end the term of a healthy leader. A leadership transfer skips the pre-vote.
 *
 * `voter.ts` starts elections and answers the requests for votes.
 */
import { isMajority } from './members.ts';
import type { Member } from './message.ts';

export type ElectionKind = 'pre-vote' | 'real' | 'transfer';

export class Election {
  readonly isPreVote: boolean;
  readonly isTransfer: boolean;
  readonly #votes = new Map<string, boolean>();
  /** Voters that may have lost entries. */
  readonly #doubtful = new Set<string>();

  /** A `transfer` is the election that the leader has asked for. */
  constructor(kind: ElectionKind) {
    this.isPreVote = kind === 'pre-vote';
    this.isTransfer = kind === 'transfer';
  }

  add(from: string, isGranted: boolean, mayLackEntries = false): void {
    if (this.#votes.has(from)) return;
    this.#votes.set(from, isGranted);
    if (mayLackEntries) this.#doubtful.add(from);
  }

  hasAnswerOf(id: string): boolean {
    return this.#votes.has(id);
  }

  hasVoteOf(id: string): boolean {
    return this.#votes.get(id) === true;
  }

  mayLackEntries(id: string): boolean {
    return this.#doubtful.has(id);
  }

  isWon(members: readonly Member[]): boolean {
    return isMajority(members, (id) => this.hasVoteOf(id));
  }

  isLost(members: readonly Member[]): boolean {
    return isMajority(members, (id) => this.#votes.get(id) === false);
  }
}
