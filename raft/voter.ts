/**
 * The part of a Raft node that decides who leads: its term, its vote, its election timeout and its
 * campaigns. `Raft` and `StreamRaft` differ in how they replicate the log, and supply their rules.
 */
import { Election, type ElectionKind } from './leader-election-and-pre-vote.ts';
import { votersOf } from './members.ts';
import type {
  LogPosition,
  Member,
  Message,
  StreamMessage,
  Vote,
  VoteAnswer,
  VoteRequest,
} from './message.ts';

export interface VoterOptions {
  readonly id: string;
  readonly electionTicks: number;
  /** A whole number from 0 up to, but not including, `limit`. */
  readonly random: (limit: number) => number;
}

export interface VoterRules {
  readonly members: () => readonly Member[];
  readonly position: () => LogPosition;
  readonly nextTerm: () => number;
  readonly mayVoteFor: (request: VoteRequest) => boolean;
  readonly isWon: (election: Election) => boolean;
  readonly onElected: () => void;
  readonly onFollower: () => void;
  /** Queues a message, which may be sent only when the vote is durable. */
  readonly send: (message: VoteRequest | VoteAnswer) => void;
}

export class Voter {
  readonly #options: VoterOptions;
  readonly #rules: VoterRules;
  #election: Election | undefined;
  #timeoutTicks: number;
  vote: Vote;
  leader: string | undefined;
  /** Ticks since the last message of a leader, or of a candidate that got this node's vote. */
  elapsedTicks = 0;

  constructor(options: VoterOptions, rules: VoterRules, vote: Vote) {
    this.#options = options;
    this.#rules = rules;
    this.vote = vote;
    this.#timeoutTicks = options.electionTicks + options.random(options.electionTicks);
  }

  get hasTimedOut(): boolean {
    return this.elapsedTicks >= this.#timeoutTicks;
  }

  /** Makes the election timeout end after `ticks`, and allows this node to vote for other candidates. */
  timeOutAfter(ticks: number): void {
    this.elapsedTicks = this.#options.electionTicks;
    this.#timeoutTicks = this.elapsedTicks + ticks;
  }

  follow(leader: string | undefined): void {
    const { electionTicks, random } = this.#options;
    this.leader = leader;
    this.#election = undefined;
    this.elapsedTicks = 0;
    this.#timeoutTicks = electionTicks + random(electionTicks);
    this.#rules.onFollower();
  }

  /**
   * Handles the messages of a newer term that must not change this node's term: pre-votes, and vote
   * requests while a leader is alive. Returns whether it has handled the message.
   */
  keepsTerm(message: Message | StreamMessage): boolean {
    if (message.kind === 'vote') {
      const hasLiveLeader =
        this.leader !== undefined && this.elapsedTicks < this.#options.electionTicks;
      if (hasLiveLeader && !message.isTransfer) return true;
      if (!message.isPreVote) return false;
      const isGranted = this.#rules.mayVoteFor(message);
      this.#answer(message, isGranted, isGranted ? message.term : this.vote.term);
      return true;
    }
    // A granted pre-vote carries the term that the candidate would have.
    if (message.kind !== 'vote-answer' || !message.isPreVote || !message.isGranted) return false;
    this.onAnswer(message);
    return true;
  }

  /** Answers a request of this term or of an older term. */
  onRequest(request: VoteRequest): void {
    const { term, votedFor } = this.vote;
    const isFree = votedFor === undefined ? this.leader === undefined : votedFor === request.from;
    const isGranted = request.term === term && isFree && this.#rules.mayVoteFor(request);
    if (isGranted && !request.isPreVote) {
      if (votedFor === undefined) this.vote = { term, votedFor: request.from };
      this.elapsedTicks = 0;
    }
    this.#answer(request, isGranted, term);
  }

  onAnswer({ from, isPreVote, isGranted, mayLackEntries }: VoteAnswer): void {
    const election = this.#election;
    if (election === undefined || election.isPreVote !== isPreVote) return;
    election.add(from, isGranted, mayLackEntries);
    this.#countVotes(election);
  }

  campaign(kind: ElectionKind): void {
    this.follow(undefined);
    const election = (this.#election = new Election(kind));
    const { id } = this.#options;
    const term = this.#rules.nextTerm();
    if (!election.isPreVote) this.vote = { term, votedFor: id };
    election.add(id, true);
    this.#ask(election, term);
    this.#countVotes(election);
  }

  /** Repeats the vote requests, because a lost answer would leave the group leaderless for a timeout. */
  askAgain(): void {
    if (this.#election?.isPreVote === false) this.#ask(this.#election, this.vote.term);
  }

  #ask(election: Election, term: number): void {
    const { id: from } = this.#options;
    const { members, position, send } = this.#rules;
    const { isPreVote, isTransfer } = election;
    const { lastIndex, lastTerm } = position();
    for (const to of votersOf(members())) {
      if (election.hasAnswerOf(to)) continue;
      send({ kind: 'vote', from, to, term, isPreVote, isTransfer, lastIndex, lastTerm });
    }
  }

  #answer({ from: to, isPreVote }: VoteRequest, isGranted: boolean, term: number): void {
    const { id: from } = this.#options;
    this.#rules.send({ kind: 'vote-answer', from, to, term, isPreVote, isGranted });
  }

  #countVotes(election: Election): void {
    if (!this.#rules.isWon(election)) {
      if (election.isLost(this.#rules.members())) this.#election = undefined;
    } else if (election.isPreVote) {
      this.campaign('real');
    } else {
      this.#election = undefined;
      this.leader = this.#options.id;
      this.elapsedTicks = 0;
      this.#rules.onElected();
    }
  }
}

/** Whether a log that ends at `theirs` is at least as up to date as a log that ends at `ours`. */
export function covers(theirs: LogPosition, ours: LogPosition): boolean {
  if (theirs.lastTerm !== ours.lastTerm) return theirs.lastTerm > ours.lastTerm;
  return theirs.lastIndex >= ours.lastIndex;
}
