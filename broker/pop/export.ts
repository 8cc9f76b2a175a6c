/**
 * Repeats the state in RocketMQ's formats, a moment after the journal: revive notes, committed offsets
 * and order locks. Tools and pull consumers read the offsets, and a Java broker can take over from
 * all three. A pop that is acknowledged before the next round needs no note.
 *
 * Invariant: an offset is committed only when the notes and retry messages before it are on disk and
 * confirmed.
 */
import type { OrderInfo } from '../../protocol/bodies/mod.ts';
import { POP_JOURNAL_TOPIC, REVIVE_GROUP, reviveTopic } from '../../protocol/mod.ts';
import { isJournalExported, type Journal, journalQueue } from './journal.ts';
import type { PopParts } from './parts.ts';
import { CHECKPOINT_LEAD_MS, storeNote } from './revive-notes.ts';
import { type GroupQueue, type PopState, visibleMsOf } from './state.ts';

interface Position {
  readonly queue: GroupQueue;
  readonly next: number | undefined;
  readonly committed: number | undefined;
  readonly lock: OrderInfo | undefined;
}

/** The last note of each revive queue. All checkpoints up to there are visible by `visibleMs`. */
interface Arrived {
  readonly last: readonly (readonly [queueId: number, offset: number])[];
  readonly visibleMs: number;
}

/** What may be committed when the log is safe up to `logEnd`. */
interface Round {
  readonly logEnd: number;
  readonly journalEnd: number;
  readonly positions: readonly Position[];
  readonly revived: Arrived['last'];
}

export class Export {
  readonly #parts: PopParts;
  readonly #state: PopState;
  readonly #journal: Journal;
  readonly #reviveTopic: string;
  #round: Round | undefined;
  #arrived: Arrived | undefined;

  constructor(parts: PopParts, state: PopState, journal: Journal) {
    this.#parts = parts;
    this.#state = state;
    this.#journal = journal;
    this.#reviveTopic = reviveTopic(parts.config.brokerClusterName);
  }

  /** Whether RocketMQ's formats have the whole state. */
  get isSettled(): boolean {
    const { checkpoints, moved } = this.#state.unexported;
    return this.#round === undefined && checkpoints.size + moved.size === 0;
  }

  get hasWork(): boolean {
    return !this.isSettled || this.#arrived !== undefined;
  }

  /** Stores the missing notes, commits the last round if it is safe, and begins the next one. */
  run(): void {
    const { store } = this.#parts;
    const round = this.#round;
    if (round !== undefined && round.logEnd <= Math.min(store.flushedEnd, store.confirmedEnd)) {
      this.#commit(round);
      this.#round = undefined;
    }
    const isNoted = this.#storeNotes();
    this.#journal.write();
    if (!isNoted || this.#journal.hasUnsaved || this.#round !== undefined) return;
    const { moved } = this.#state.unexported;
    const revived = this.#takeRevived();
    if (moved.size + revived.length === 0 && isJournalExported(this.#parts)) return;
    const positions = Array.from(moved, (queue) => ({
      queue,
      next: queue.next,
      committed: queue.committed,
      lock: queue.lock,
    }));
    moved.clear();
    this.#round = {
      logEnd: store.appendedEnd,
      journalEnd: journalQueue(store).nextOffset,
      positions,
      revived,
    };
  }

  /** Checkpoints come first: a change of the invisible time is a new one and an acknowledgement. */
  #storeNotes(): boolean {
    for (const areNew of [true, false]) {
      for (const checkpoint of this.#state.unexported.checkpoints) {
        if ((checkpoint.noted === undefined) !== areNew) continue;
        if (!storeNote(this.#parts, checkpoint)) return false;
        this.#state.note(checkpoint, checkpoint.acked);
      }
    }
    return true;
  }

  /** How far the revive queues have only finished checkpoints, if that has changed. */
  #takeRevived(): Arrived['last'] {
    const { clock, config, offsets, store } = this.#parts;
    const committed = offsets.queues(this.#reviveTopic, REVIVE_GROUP);
    this.#arrived ??= {
      // RocketMQ commits the offset of the last finished note, not of the next one.
      last: store
        .queuesOf(this.#reviveTopic)
        .map(({ queueId, maxOffset }) => [queueId, maxOffset - 1] as const)
        .filter(([queueId, offset]) => offset !== (committed.get(queueId) ?? -1)),
      visibleMs: clock.wallMs() + CHECKPOINT_LEAD_MS + config.timerPrecisionMs,
    };
    const { last, visibleMs } = this.#arrived;
    const { firstDue } = this.#state;
    if (last.length > 0 && firstDue !== undefined && visibleMsOf(firstDue) <= visibleMs) return [];
    this.#arrived = undefined;
    return last;
  }

  #commit({ journalEnd, positions, revived }: Round): void {
    const { offsets, orders } = this.#parts;
    for (const { queue, next, committed, lock } of positions) {
      const { topic, group, queueId } = queue;
      orders.set(queue, lock);
      this.#state.follow(queue, offsets.find(topic, group, queueId));
      // The offset may have been reset or deleted since the round began.
      const isValid =
        next !== undefined && queue.committed === committed && next <= (queue.next ?? -1);
      if (!isValid) continue;
      offsets.commit(topic, group, queueId, next);
      queue.committed = next;
    }
    for (const [queueId, offset] of revived) {
      offsets.commit(this.#reviveTopic, REVIVE_GROUP, queueId, offset);
    }
    // Tells slaves how much of the log they need before they may copy these offsets. It names
    // the last record, so the journal never looks drained to an operator that cannot count pops.
    offsets.commit(POP_JOURNAL_TOPIC, REVIVE_GROUP, 0, journalEnd - 1);
  }
}
