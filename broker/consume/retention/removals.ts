/**
 * Decides when the oldest part of the log is removed. The store only proposes a removal, and `rule.ts`
 * says how much of it may be done. The master appends the new start of the log to the journal, together
 * with its expiry time, and counts what groups lose. Every broker removes its files when that record is
 * confirmed.
 *
 * A master does not wait for the confirmation if it needs room, or if a replica with a full disk may
 * delay the record. A replica may then miss the record. Masters of older versions write no record at
 * all. A replica without the record asks the master where its log begins.
 */
import type { RemovalsEntry } from '../../../protocol/bodies/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type {
  LogStore,
  QueueStore,
  RemovalProposal,
  RetentionStore,
  StorePolicy,
} from '../../../store/mod.ts';
import { requireExpected } from '../../replication/other-members.ts';
import type { Replication } from '../../replication/replication.ts';
import type { BrokerRole } from '../../storing/role.ts';
import { Changes } from '../../tables/files/changes.ts';
import type { Losses } from '../../tables/offsets/losses.ts';
import type { Review } from './review.ts';
import type { Verdict } from './rule.ts';

const KEY = 'log';

type Decision = Pick<RemovalsEntry, 'at' | 'logStart'>;
const NONE: Decision = { logStart: 0, at: 0 };

export interface RemovalsParts {
  readonly clock: Clock;
  readonly store: QueueStore & RetentionStore;
  readonly group: { readonly replication: Replication; readonly role: BrokerRole };
  readonly hasJournal: () => boolean;
  readonly review: Review;
  readonly losses: Losses;
}

/** The metadata journal replicates this state as a table with one entry (`KEY`). */
export class Removals {
  readonly #parts: RemovalsParts;
  readonly changes = new Changes();
  /** A new start offset of the log is first decided, then appended to the journal, then confirmed. */
  #decided = 0;
  #appended = NONE;
  #confirmed = NONE;
  #isAsking = false;
  readonly storePolicy: StorePolicy = {
    isReplica: () => !this.#parts.group.role.isMaster,
    onClockJump: () => this.changes.note(KEY),
    reviewRemoval: (proposal) => this.#review(proposal),
  };

  constructor(parts: RemovalsParts) {
    const { clock, group, store } = parts;
    this.#parts = parts;
    checkDiskAsLogGrows(clock, store);
    store.observe({ onWatermark: () => this.#confirm(), onLost: (from) => this.#onLost(from) });
    group.role.onChange(() => (this.#decided = 0));
  }

  keys(): string[] {
    return [KEY];
  }

  /** Returns the journal entry, and marks it as appended because the journal appends it at once. */
  entryOf(): RemovalsEntry {
    const { appendedEnd, expiry } = this.#parts.store;
    this.#noteAppended({ logStart: this.#decided, at: appendedEnd });
    return { ...this.#appended, ...expiry.read() };
  }

  setEntry(_key: string, entry: RemovalsEntry | undefined): void {
    if (entry === undefined) return;
    this.#parts.store.expiry.adopt(entry);
    this.#noteAppended(entry);
    this.#confirm();
  }

  get #isLeading(): boolean {
    return this.#parts.group.replication.decidesRemovals;
  }

  /** The log before this offset is removed, or its removal is decided. */
  get #start(): number {
    return Math.max(this.#decided, this.#appended.logStart, this.#parts.store.minOffset);
  }

  #review(proposal: RemovalProposal): void {
    const isLeading = this.#isLeading;
    const use = (verdict: Verdict): void => {
      if (isLeading !== this.#isLeading) return;
      if (isLeading) this.#lead(verdict);
      else this.#follow(proposal, verdict);
    };
    this.#parts.review.request({ proposal, findStart: () => this.#start, isLeading, use });
  }

  #lead(verdict: Verdict): void {
    const { expiredEnd, forcedEnd } = verdict;
    const { group, hasJournal, store } = this.#parts;
    const { countDisks } = group.replication;
    const needsRoom = forcedEnd > store.minOffset;
    const waitingEnd = Math.max(this.#decided, this.#appended.logStart);
    const isWaiting = waitingEnd > Math.max(this.#confirmed.logStart, store.minOffset);
    const makeRoom = (): void => {
      this.#decide(forcedEnd, verdict);
      store.retention.removeBefore(forcedEnd, true);
    };
    if (countDisks === undefined) {
      if (needsRoom) makeRoom();
    } else if (needsRoom || isWaiting) {
      void this.#ask(countDisks, ({ isAnyFull, isGroupFull }) => {
        if (needsRoom && isGroupFull) makeRoom();
        else if (isAnyFull) store.retention.removeBefore(waitingEnd);
      });
    }
    this.#decide(expiredEnd, verdict);
    const canRecord = hasJournal() && !store.isFull;
    store.retention.removeBefore(Math.max(this.#confirmed.logStart, canRecord ? 0 : expiredEnd));
  }

  #follow({ expiredEnd, forcedEnd }: RemovalProposal, verdict: Verdict): void {
    const { group, store } = this.#parts;
    const { logStart } = this.#confirmed;
    const remove = (end: number): void => store.retention.removeBefore(end, forcedEnd > 0);
    // A configured slave is never elected. It may keep more log than its master, or less if it is full.
    const isConfigured = !group.replication.hasElections;
    remove(isConfigured ? Math.max(Math.min(logStart, expiredEnd), verdict.forcedEnd) : logStart);
    const proposed = Math.max(expiredEnd, forcedEnd);
    if (proposed <= Math.max(logStart, store.minOffset)) return;
    const { replication } = group;
    // Ask the master to clean up now. A master with free space would wait for its `deleteWhen` hour.
    if (Math.min(expiredEnd, forcedEnd) > store.minOffset) {
      replication.askMasterForCleanup().catch(requireExpected);
    }
    void this.#ask(
      () => replication.askMasterForLogStart(),
      (masterStart) => remove(Math.min(masterStart, proposed)),
    );
  }

  /** Asks one question at a time. A failure needs no retry: the store's next proposal asks again. */
  async #ask<T>(
    question: () => Promise<T | undefined>,
    use: (answer: T) => unknown,
  ): Promise<void> {
    if (this.#isAsking) return;
    const { role } = this.#parts.group;
    const changes = role.changes;
    const wasLeading = this.#isLeading;
    this.#isAsking = true;
    const answer = await question().catch((error: unknown) => void requireExpected(error));
    this.#isAsking = false;
    const isSameRole = changes === role.changes && wasLeading === this.#isLeading;
    if (answer !== undefined && isSameRole) use(answer);
  }

  #decide(logStart: number, { losses, range }: Verdict): void {
    if (logStart <= Math.max(this.#appended.logStart, this.#parts.store.minOffset)) return;
    const isNewLoss = this.#start < range.end && range.end <= logStart;
    for (const loss of isNewLoss ? losses : []) this.#parts.losses.note(loss);
    this.#decided = Math.max(this.#decided, logStart);
    this.changes.note(KEY);
  }

  #noteAppended({ at, logStart }: Decision): void {
    if (logStart > this.#appended.logStart) this.#appended = { at, logStart };
  }

  #confirm(): void {
    const { clock, group, store } = this.#parts;
    if (this.#appended === this.#confirmed || store.confirmOffset <= this.#appended.at) return;
    this.#confirmed = this.#appended;
    if (!group.replication.hasElections && !group.role.isMaster) return;
    // Remove the files at the end of the turn, because the caller may be reading the log.
    clock.endOfTurn(() => store.retention.removeBefore(this.#confirmed.logStart));
  }

  #onLost(from: number): void {
    if (from <= this.#confirmed.at) this.#confirmed = NONE;
    if (from <= this.#appended.at) this.#appended = this.#confirmed;
    if (from < this.#decided) this.#decided = 0;
  }
}

/** The log may grow by this share of the disk between checks. The reserve is usually 16 times that. */
const UNCHECKED_SHARE = 0.005;

/**
 * Checks the disk usage whenever the log has grown by a certain amount, and not only on a timer.
 * Otherwise fast senders could use up the reserve of a small disk between two checks. The journal could
 * then record no acknowledgement and no upload, and so no file could be removed.
 */
function checkDiskAsLogGrows(clock: Clock, store: LogStore & RetentionStore): void {
  const stepBytes = store.disks.log.totalBytes * UNCHECKED_SHARE;
  let checkedEnd = store.writtenEnd;
  const onWatermark = (): void => {
    if (Math.abs(store.writtenEnd - checkedEnd) <= stepBytes) return;
    checkedEnd = store.writtenEnd;
    // Clean at the end of the turn, because the caller may be reading the log.
    clock.endOfTurn(() => store.clean());
  };
  store.observe({ onWatermark });
}
