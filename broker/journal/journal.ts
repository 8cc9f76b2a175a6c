/**
 * The metadata journal: topics, groups, offsets, locks and the progress of waiting messages, as
 * records of the log. So they reach replicas in order with the messages, and are as safe as those.
 * The JSON files are a copy that spares a start from reading the whole journal.
 *
 * It is switched on when a replica or a backup first asks for it: other brokers write no records.
 *
 * A master changes its tables first and appends the records in the same turn. So after a restart or
 * a lost election the tables may have changes that the log lacks. Such a broker needs a snapshot: as a
 * replica it asks for one before it connects, and as a master it writes one.
 */
import { METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import {
  assert,
  type Clock,
  type InternalErrors,
  type Log,
  type Timer,
} from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Metadata } from '../metadata/metadata.ts';
import type { RoleService } from '../role.ts';
import type { Intake } from '../storing/intake.ts';
import { logOffsetFrom } from '../storing/message-reader.ts';
import { type Answers, DEPOSED, LATE, mayBeUndone } from './answers.ts';
import type { LogTable, LogTables, Written } from './log-tables.ts';
import { QueueChanges } from './queue-changes.ts';
import { Reader } from './reader.ts';
import { AUDIENCE, Records } from './records.ts';
import { advanceSavedOffset } from './saved-offset.ts';
import { type TableParts, tableNames, tablesOf } from './tables.ts';
import { Writer, type WrittenSnapshot } from './writer.ts';

/** Ordinary commits wait this long for others. A failover repeats the consumption of that time. */
const BATCH_MS = 50;
const TICK_MS = 250;
/** A new master makes some waiting changes of queues at once, so that their topics take messages. */
const ROUNDS_AT_ELECTION = 16;

export interface JournalParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly config: Pick<BrokerConfig, 'mappedFileSizeCommitLog'>;
  readonly store: MessageStore;
  readonly intake: Intake;
  readonly metadata: Metadata;
  readonly logTables: LogTables;
  readonly tables: TableParts;
  /** Port to the server: requests the end-of-turn work of this turn. */
  readonly schedule: () => void;
}

export class MetadataJournal implements LogTable {
  readonly #parts: JournalParts;
  readonly #records: Records;
  readonly #queueChanges: QueueChanges;
  readonly #reader: Reader;
  readonly #writer: Writer;
  readonly #answers: Answers;
  #savedOffset: Generator<void, never>;
  #isMaster = false;
  #safeEnd = 0;
  /** Where the log ended when this broker was last the master. */
  #endAsMaster = 0;
  /** The end of the snapshot that the tables follow from; undefined if they need one. */
  #snapshotEnd: number | undefined;
  #snapshotSteps: ReturnType<Writer['writeSnapshot']> | undefined;
  #spareSteps: ReturnType<Writer['writeSpare']> | undefined;
  /** A replica has asked for a snapshot. Requests need not wait for that one. */
  #isSnapshotAsked = false;
  #snapshotRequests: PromiseWithResolvers<WrittenSnapshot | undefined> | undefined;
  /** The next end of a turn has something to write, and whether that includes ordinary commits. */
  #hasWork = false;
  #isBatchDue = false;
  #tick: Timer | undefined;
  #batch: Timer | undefined;
  #isRunning = false;

  readonly masterSide: RoleService = {
    start: () => this.#lead(),
    stop: () => this.#stopLeading(),
  };

  constructor(parts: JournalParts) {
    const { log, logTables, store } = parts;
    const { dropTopic, topics } = parts.tables;
    const tables = tablesOf(parts.tables);
    const records = new Records(parts);
    const queueChanges = new QueueChanges({ log, store, topics });
    const writer = new Writer({ log, store, records, tables, queueChanges });
    const onSet = writer.forget.bind(writer);
    this.#parts = parts;
    this.#records = records;
    this.#queueChanges = queueChanges;
    this.#writer = writer;
    this.#reader = new Reader({
      log,
      internalErrors: parts.internalErrors,
      store,
      records,
      tables,
      queueChanges,
      dropTopic,
      onSet,
      logTables,
      isFollowing: () => !this.#isMaster && this.isOn,
      // The end-of-turn work saves the tables and changes the queues.
      onRead: parts.schedule,
      hasSnapshotAt: (logOffset) => logOffset >= (this.#snapshotEnd ?? Number.POSITIVE_INFINITY),
    });
    this.#answers = logTables.add('the metadata journal', this);
    parts.intake.reopen = (topic) => !writer.isDeleting(topic) && queueChanges.hurry(topic);
    this.#savedOffset = this.#advanceSavedOffset();
    for (const name of tableNames) {
      tables[name].watch((key, isUrgent) => {
        if (this.#reader.isApplying) return;
        if (!this.isOn) {
          const isSavedLate = name === 'offsets' || name === 'locks';
          if (isUrgent && isSavedLate && this.#isMaster) parts.metadata.noteUrgentOffsets();
          return;
        }
        writer.note(name, key, isUrgent);
        if (isUrgent) this.#wake();
        else if (this.#isMaster) this.#batch ??= parts.clock.after(BATCH_MS, this.flush);
      });
    }
  }

  get isOn(): boolean {
    return this.#parts.metadata.journalOffset !== undefined;
  }

  /** The journal offset up to which the tables include its records. */
  get position(): number {
    return this.#reader.next;
  }

  /**
   * Applies the confirmed records that the files lack. Call it before the first request. Returns false
   * if the tables may lack entries, because a file was damaged and the log has no snapshot any more.
   */
  load(): boolean {
    const { metadata, store } = this.#parts;
    if (
      metadata.lacksJournalled &&
      store.topicNames.has(METADATA_JOURNAL_TOPIC) &&
      this.hasRecords
    ) {
      return this.#repair();
    }
    if (metadata.journalOffset === undefined) return true;
    const { maxOffset, nextOffset } = this.#records.queue;
    const { wasCrash, wasOurs, wasOwnCrash } = store.facts();
    // Another program may have made later changes without any record.
    if (!(wasCrash ? wasOwnCrash : wasOurs)) metadata.journalOffset = maxOffset;
    this.#moveBackTo(Math.min(metadata.journalOffset, nextOffset));
    this.#applyConfirmed();
    return true;
  }

  #repair(): boolean {
    const { minOffset } = this.#records.queue;
    this.#parts.log.warn('A metadata file is damaged: applying the whole metadata journal');
    this.#moveBackTo(minOffset);
    const isWhole = this.#reader.repair();
    this.#applyConfirmed();
    return isWhole;
  }

  start(): void {
    this.#isRunning = true;
    this.#armTick();
  }

  /** Call it after the last save of the timers, and before that of the other files. */
  stop(): void {
    this.#isRunning = false;
    for (const timer of [this.#tick, this.#batch]) timer?.cancel();
    const { metadata, store, tables } = this.#parts;
    if (this.isOn) this.#applyConfirmed();
    // Deliveries that are not confirmed are only in the journal, so the next start must apply it.
    const hasDeliveries = tables.delays.isSettled && tables.timers.isSaved;
    const isDurable = hasDeliveries && this.#queueChanges.lastDeletion < store.checkpointEnd;
    if (this.isOn && isDurable) metadata.journalOffsetAtStop = this.#doneOffset;
  }

  /** The log offset of the oldest record that a start would apply; or infinite. */
  neededFrom(): number {
    const { journalOffset } = this.#parts.metadata;
    const logOffset =
      journalOffset === undefined ? -1 : this.#records.queue.logOffsetOf(journalOffset);
    return logOffset < 0 ? Number.POSITIVE_INFINITY : logOffset;
  }

  /** The log has lost its records from `logOffset` on. */
  onLost(logOffset: number): void {
    const cancelled = this.#queueChanges.cancelFrom(logOffset);
    // The lost part may have delayed messages that this broker delivered as the master.
    if (!this.#isMaster && logOffset < this.#endAsMaster) this.#parts.tables.delays.goBack();
    this.#endAsMaster = Math.min(this.#endAsMaster, logOffset);
    if (!this.isOn) return;
    this.#writer.onLost(logOffset);
    const { nextOffset } = this.#records.queue;
    const hasLostRecords = this.#reader.next > nextOffset;
    if (hasLostRecords || logOffset < (this.#snapshotEnd ?? 0)) this.#snapshotEnd = undefined;
    if (hasLostRecords) this.#moveBackTo(nextOffset);
    if (!this.#isMaster) {
      if (hasLostRecords) this.#parts.tables.delays.goBack();
      return;
    }
    this.#snapshotSteps = this.#spareSteps = undefined;
    for (const topic of cancelled) this.#writer.noteDeletion(topic);
  }

  // On a replica

  /** Whether this log has records of the journal. */
  get hasRecords(): boolean {
    return this.#records.queue.nextOffset > 0;
  }

  /** Whether a record from `logOffset` on has deleted a topic. */
  hasDeletionSince(logOffset: number): boolean {
    const { queue } = this.#records;
    for (let offset = queue.maxOffset - 1; offset >= queue.minOffset; offset--) {
      const at = queue.logOffsetOf(offset);
      if (at < logOffset) break;
      if ((this.#records.find(at)?.deletedTopics?.length ?? 0) > 0) return true;
    }
    return false;
  }

  /** Whether this broker must ask its master for a snapshot. */
  get needsSnapshot(): boolean {
    return this.#snapshotEnd === undefined;
  }

  /** False while a replica has not applied the snapshot that it expects, or lacks another table. */
  get isInstalled(): boolean {
    if (this.#isMaster || !this.isOn) return true;
    const { logTables, store } = this.#parts;
    const appliedEnd = logOffsetFrom(this.#records.queue, this.#doneOffset);
    const hasSnapshot = Math.min(store.confirmOffset, appliedEnd) >= (this.#snapshotEnd ?? 0);
    return hasSnapshot && logTables.isInstalled;
  }

  /** The master has written a snapshot. Resolves when a restart would apply it too. */
  async expect({ snapshotOffset, snapshotEnd }: WrittenSnapshot): Promise<void> {
    const { metadata } = this.#parts;
    assert(!this.#isMaster, 'a replica to expect a snapshot');
    // The snapshot replaces all earlier records.
    if (!this.isOn || snapshotOffset < this.#reader.next) this.#moveBackTo(snapshotOffset);
    this.#snapshotEnd = snapshotEnd;
    this.#armTick();
    await metadata.saveOffsets();
  }

  /** A snapshot that is not confirmed yet may not be in the log of the next master. */
  onOtherMaster(): void {
    if ((this.#snapshotEnd ?? 0) > this.#parts.store.confirmOffset) this.forgetSnapshot();
  }

  forgetSnapshot(): void {
    this.#snapshotEnd = undefined;
  }

  /** The master keeps no journal, so the records in the log will soon be out of date. */
  switchOff(): void {
    assert(!this.#isMaster, 'a master to keep its journal');
    if (this.isOn) this.#reader.readConfirmed();
    this.#parts.metadata.journalOffset = undefined;
    this.#parts.metadata.ensureJournalled();
    this.#snapshotEnd = undefined;
    this.#savedOffset = this.#advanceSavedOffset();
  }

  // On a master

  /** Resolves when a snapshot is in the log, or with undefined if the log takes none now. */
  async writeSnapshot(): Promise<WrittenSnapshot | undefined> {
    assert(this.#isMaster, 'a master to write a snapshot');
    if (!this.isOn) this.#moveBackTo(this.#records.queue.nextOffset);
    this.#armTick();
    this.#isSnapshotAsked = true;
    const { promise } = (this.#snapshotRequests ??= Promise.withResolvers());
    this.#wake();
    const [written] = await Promise.all([promise, this.#parts.metadata.saveOffsets()]);
    return written;
  }

  /** Appends a record that changes nothing, as a Raft leader needs it at the start of its term. */
  appendEmpty(): void {
    if (!this.#isMaster || !this.isOn) return;
    this.#records.append({});
    this.#wake();
  }

  /** Removes the queues of a deleted topic: on a master with replicas, when that is confirmed. */
  removeQueues(topic: string): void {
    if (topic === METADATA_JOURNAL_TOPIC) return;
    if (this.#isMaster && this.isOn) {
      this.#writer.noteDeletion(topic);
      this.#wake();
    } else this.#parts.store.removeTopicDurably(topic);
  }

  /** Resolves when all changes are safe, except for the last batch of commits. */
  safe(): Promise<void> {
    if (!this.#isMaster) return Promise.reject(mayBeUndone(DEPOSED));
    if (!this.isOn) return Promise.resolve();
    this.#wake();
    return this.#answers.whenSafe(undefined, () => mayBeUndone(LATE));
  }

  /** Whether an owner of a lock is not safe yet. */
  get hasUnsafeLocks(): boolean {
    return this.#writer.hasUnsafeLocks(this.#safeEnd);
  }

  /** Lets this turn write ordinary commits too. */
  readonly flush = (): void => {
    this.#batch?.cancel();
    this.#batch = undefined;
    this.#isBatchDue = true;
    this.#wake();
  };

  /** False while this broker has changes to write. */
  get isFlushed(): boolean {
    return !this.#isMaster || (!this.#writer.hasUrgent && !this.#writer.hasBatched);
  }

  write(): Written {
    if (!this.#hasWork) return 'later';
    this.#hasWork = false;
    if (!this.#isMaster || !this.isOn) return 'refused';
    const writer = this.#writer;
    const isStored = writer.writeChanges(this.#isBatchDue) && this.#continueSnapshot();
    this.#reader.moveTo(this.#records.queue.nextOffset);
    if (!isStored) {
      // The next tick tries again.
      this.#answerSnapshotRequests(undefined);
      return 'later';
    }
    this.#isBatchDue &&= writer.hasBatched;
    if (this.#isWritingSnapshot || writer.hasUrgent || this.#isBatchDue) this.#wake();
    return this.needsSnapshot || writer.hasUrgent ? 'later' : 'all';
  }

  onSafe(safeEnd: number): number {
    this.#safeEnd = safeEnd;
    this.#writer.noteSafe(safeEnd);
    if (this.#queueChanges.oldest !== undefined) this.#changeQueues();
    // After the answer to a deletion, no request may see the old messages.
    return Math.min(safeEnd, this.#queueChanges.nextDeletion);
  }

  #applyConfirmed(): void {
    this.#reader.readConfirmed();
    while (this.#queueChanges.run());
  }

  #lead(): void {
    assert(!this.#isMaster && this.#answers.isEmpty, 'no requests of an earlier term');
    this.onOtherMaster();
    if (this.isOn && !this.#reader.readAll()) this.#snapshotEnd = undefined;
    for (let round = 0; round < ROUNDS_AT_ELECTION && this.#queueChanges.run(); round++);
    this.#isMaster = true;
    if (this.isOn) this.flush();
  }

  #stopLeading(): void {
    this.#isMaster = false;
    this.#endAsMaster = this.#parts.store.writtenEnd;
    this.#snapshotEnd = undefined;
    this.#snapshotSteps = this.#spareSteps = undefined;
    this.#isSnapshotAsked = false;
    this.#answerSnapshotRequests(undefined);
    this.#writer.cancelDeletions();
    this.#parts.logTables.onDeposed();
  }

  get #isWritingSnapshot(): boolean {
    return this.needsSnapshot || this.#isSnapshotAsked || this.#spareSteps !== undefined;
  }

  /** Returns false if the store refuses. */
  #continueSnapshot(): boolean {
    if (!this.needsSnapshot && !this.#isSnapshotAsked) {
      if (this.#spareSteps?.next().done === true) this.#spareSteps = undefined;
      return true;
    }
    this.#spareSteps = undefined;
    // If these tables follow from the log, so do those of the replicas that have a snapshot.
    const audience = this.needsSnapshot ? AUDIENCE.all : AUDIENCE.newcomer;
    const steps = (this.#snapshotSteps ??= this.#writer.writeSnapshot(audience));
    const { done, value } = steps.next();
    // A failed write of the log has cancelled it.
    if (this.#snapshotSteps !== steps) return false;
    if (done !== true) return true;
    this.#snapshotSteps = undefined;
    if (value === undefined) return false;
    this.#isSnapshotAsked = false;
    this.#snapshotEnd = value.snapshotEnd;
    this.#answerSnapshotRequests(value);
    return true;
  }

  #answerSnapshotRequests(written: WrittenSnapshot | undefined): void {
    this.#snapshotRequests?.resolve(written);
    this.#snapshotRequests = undefined;
  }

  #wake(): void {
    this.#hasWork = true;
    this.#parts.schedule();
  }

  #armTick(): void {
    if (!this.#isRunning || !this.isOn) return;
    this.#tick ??= this.#parts.clock.every(TICK_MS, () => {
      if (!this.isOn) return;
      this.#parts.tables.timers.update(this.#isMaster);
      this.#savedOffset.next();
      this.#changeQueues();
      if (this.#isMaster) this.#writeDue();
    });
  }

  #writeDue(): void {
    if (this.#writer.canSnapshotExpire(this.#parts.config.mappedFileSizeCommitLog)) {
      this.#spareSteps ??= this.#writer.writeSpare();
    }
    if (this.#isWritingSnapshot || !this.isFlushed) this.flush();
  }

  #changeQueues(): void {
    if (this.#queueChanges.run()) this.#parts.schedule();
  }

  get #doneOffset(): number {
    const { doneOffset } = this.#reader;
    return Math.min(doneOffset, this.#queueChanges.oldest?.queueOffset ?? doneOffset);
  }

  /** Reading goes on at `offset`, and so does a start at the latest. Switches the journal on. */
  #moveBackTo(offset: number): void {
    const { metadata } = this.#parts;
    metadata.ensureJournalled();
    metadata.journalOffset = Math.min(offset, metadata.journalOffset ?? offset);
    this.#reader.moveTo(offset);
    this.#savedOffset = this.#advanceSavedOffset();
  }

  #advanceSavedOffset(): Generator<void, never> {
    const { metadata, store, tables } = this.#parts;
    const doneOffset = (): number => this.#doneOffset;
    return advanceSavedOffset({ store, metadata, delays: tables.delays, doneOffset });
  }
}
