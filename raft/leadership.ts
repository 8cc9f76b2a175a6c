/**
 * The state that only a leader has: each follower's progress (which gives the commit index), the reads
 * that wait for a majority to confirm the leadership (ReadIndex), and any running leadership transfer.
 *
 * The event methods send nothing. `messages` returns all pending messages in one call, so entries that
 * were proposed one by one are sent together.
 */
import { FollowerProgress } from './follower-progress.ts';
import type { RaftLog } from './log.ts';
import { isMajority, reachedByMajority } from './members.ts';
import type { AppendAnswer, AppendEntries, InstallSnapshot, Message } from './message.ts';

export interface LeadershipOptions {
  readonly id: string;
  readonly term: number;
  readonly electionTicks: number;
  /** An append gets no further entry once it has this many bytes. */
  readonly appendBytesMax: number;
  readonly inFlightMax: number;
}

export class Leadership {
  readonly #options: LeadershipOptions;
  readonly #log: RaftLog;
  readonly #followers = new Map<string, FollowerProgress>();
  /** The first entry of this term. Once it is committed, the leader knows the commit index. */
  readonly #firstIndex: number;
  /** The heartbeat round. A majority's answers prove that this node still led when the round began. */
  #round = 0;
  #sentRound = 0;
  #reads: { readonly ticket: number; readonly round: number }[] = [];
  #isHeartbeatDue = true;
  transfer: { readonly to: string; ticksLeft: number; isSent: boolean } | undefined;

  constructor(log: RaftLog, options: LeadershipOptions) {
    this.#log = log;
    this.#options = options;
    this.#firstIndex = log.lastIndex + 1;
    this.updateFollowers();
  }

  /** Whether another member has the log up to `index`, and is not marked `isBehind`. */
  isCaughtUp(id: string, index: number): boolean {
    return this.#quorumValue(id, 'match') >= index;
  }

  updateFollowers(): void {
    const ids = new Set(this.#log.members.map(({ id }) => id));
    ids.delete(this.#options.id);
    for (const id of this.#followers.keys()) if (!ids.has(id)) this.#followers.delete(id);
    for (const id of ids) {
      if (this.#followers.has(id)) continue;
      this.#followers.set(
        id,
        new FollowerProgress(this.#log.lastIndex + 1, this.#options.inFlightMax),
      );
    }
  }

  tick(): void {
    if (this.transfer && --this.transfer.ticksLeft === 0) this.transfer = undefined;
    for (const follower of this.#followers.values()) {
      follower.onHeartbeatDue(2 * this.#options.electionTicks);
    }
    this.#isHeartbeatDue = true;
  }

  /** Whether a majority has answered since the last call. Members marked `isBehind` do not count. */
  checkQuorum(): boolean {
    const isActive = (id: string): boolean =>
      id === this.#options.id || this.#followers.get(id)?.isActive === true;
    const enough = isMajority(this.#log.members, isActive);
    for (const follower of this.#followers.values()) follower.isActive = false;
    return enough;
  }

  onAnswer(answer: AppendAnswer): void {
    const follower = this.#followers.get(answer.from);
    if (follower === undefined) return;
    follower.isActive = !answer.isBehind;
    if (answer.isBehind && !follower.isBehind) follower.onDataLost(this.#log.lastIndex + 1);
    follower.isBehind = answer.isBehind;
    follower.round = Math.max(follower.round, answer.round);
    if (answer.isAccepted) follower.onAccepted(answer.index);
    else {
      const shared = this.#log.lastUpTo(answer.hintIndex, answer.hintTerm);
      follower.onRejected(answer.index, shared.index + 1);
    }
  }

  /** Returns the new commit index. `commit` is the current one; `saved` is the last durable index. */
  committed(commit: number, saved: number): number {
    const reached = reachedByMajority(this.#log.members, (id) =>
      id === this.#options.id ? saved : this.#quorumValue(id, 'match'),
    );
    // Commit only entries of this term. An older entry may be replaced even if a majority has it.
    if (this.#log.termAt(reached) !== this.#options.term) return commit;
    return Math.max(commit, reached);
  }

  #quorumValue(id: string, what: 'match' | 'round'): number {
    const follower = this.#followers.get(id);
    return follower === undefined || follower.isBehind ? 0 : follower[what];
  }

  /** Members that have lost, or may have lost, data that the group relies on. */
  get behind(): string[] {
    const mayLack = ({ isBehind, match }: FollowerProgress): boolean => isBehind || match === 0;
    return [...this.#followers].filter(([, follower]) => mayLack(follower)).map(([id]) => id);
  }

  /** Whether an `isBehind` member has the whole log, and needs one more commit to catch up. */
  needsCatchUpEntry(commit: number): boolean {
    const { lastIndex } = this.#log;
    const waits = ({ isBehind, match }: FollowerProgress): boolean =>
      isBehind && match === lastIndex;
    return commit === lastIndex && [...this.#followers.values()].some(waits);
  }

  read(ticket: number): void {
    const last = this.#reads.at(-1);
    // Reads of one turn share a round, as long as that round has not been sent.
    if (last === undefined || last.round <= this.#sentRound) this.#round++;
    this.#reads.push({ ticket, round: this.#round });
  }

  /** Takes the reads for which a majority has confirmed that this node leads. */
  takeReads(commit: number): number[] {
    if (this.#reads.length === 0 || commit < this.#firstIndex) return [];
    const confirmed = reachedByMajority(this.#log.members, (id) =>
      id === this.#options.id ? this.#round : this.#quorumValue(id, 'round'),
    );
    const ready = this.#reads.filter(({ round }) => round <= confirmed);
    this.#reads = this.#reads.filter(({ round }) => round > confirmed);
    return ready.map(({ ticket }) => ticket);
  }

  messages(commit: number): Message[] {
    const messages = [...this.#followers].flatMap(([id, follower]) =>
      this.#messagesTo(id, follower, commit),
    );
    this.#isHeartbeatDue = false;
    this.#sentRound = this.#round;
    const { transfer } = this;
    const { lastIndex } = this.#log;
    if (transfer?.isSent === false && this.#followers.get(transfer.to)?.match === lastIndex) {
      transfer.isSent = true;
      messages.push({ kind: 'take-over', ...this.#envelope(transfer.to) });
    }
    return messages;
  }

  #messagesTo(to: string, follower: FollowerProgress, commit: number): Message[] {
    const messages: Message[] = [];
    while (follower.mayGetEntries && follower.next <= this.#log.lastIndex) {
      if (this.#log.termAt(follower.next - 1) === undefined) {
        messages.push(this.#install(to, follower));
        return messages;
      }
      const { appendBytesMax } = this.#options;
      const entries = this.#log.slice(follower.next, this.#log.lastIndex, appendBytesMax);
      messages.push(this.#append(to, follower, { entries, commit }));
    }
    const isDue =
      this.#isHeartbeatDue || this.#round > this.#sentRound || commit > follower.sentCommit;
    if (messages.length === 0 && isDue) {
      messages.push(this.#append(to, follower, { entries: [], commit }));
    }
    return messages;
  }

  #append(
    to: string,
    follower: FollowerProgress,
    { entries, commit }: Pick<AppendEntries, 'entries' | 'commit'>,
  ): AppendEntries {
    // While a snapshot is on its way, no entry is known to match. So use index 0, which always matches.
    const isKnown = this.#log.termAt(follower.next - 1) !== undefined;
    const previousIndex = follower.state === 'installing' || !isKnown ? 0 : follower.next - 1;
    const last = entries.at(-1);
    if (last !== undefined) follower.onSent(last.index);
    follower.sentCommit = commit;
    return {
      kind: 'append',
      ...this.#envelope(to),
      previousIndex,
      previousTerm: this.#log.termAt(previousIndex) ?? 0,
      entries,
      commit,
      lastIndex: this.#log.lastIndex,
      round: this.#round,
    };
  }

  #install(to: string, follower: FollowerProgress): InstallSnapshot {
    const { snapshot } = this.#log;
    follower.onInstall(snapshot.index);
    return { kind: 'install', ...this.#envelope(to), snapshot, round: this.#round };
  }

  #envelope(to: string) {
    return { from: this.#options.id, to, term: this.#options.term };
  }
}
