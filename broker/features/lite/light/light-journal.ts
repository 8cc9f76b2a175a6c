/**
 * Writes the commits and removals of light queues to the log, in one message for each turn. The store
 * applies them, on replicas too, so they are as safe as a sent message.
 *
 * A commit may expire with its log file. That is harmless: the consumed messages are older and have
 * expired too, and a group without an offset starts at the oldest remaining message. With tiered
 * storage, those messages remain, so `Upkeep` writes the commit again.
 */
import { Failure, LIGHT_JOURNAL_TOPIC } from '../../../../protocol/mod.ts';
import { inParts } from '../../../../runtime/mod.ts';
import { encodeJournal, type JournalChange, type LightQueue } from '../../../../store/mod.ts';
import { requirePutOk } from '../../../storing/append-failures.ts';
import type {
  Answers,
  LogTable,
  SafetyWaiter,
  Written,
} from '../../../storing/journal/log-tables.ts';
import { NO_CLIENT, ownRecord } from '../../../storing/journal/own-records.ts';
import { storeMessage } from '../../../storing/store-message.ts';
import { Topic } from '../../../tables/topics/topic.ts';
import { newTopic } from '../../../tables/topics/topic-config.ts';
import type { LightParts } from './parts.ts';

/** Upper bound on the size of one change. It is used to make a record fit into a file of the log. */
const CHANGE_BYTES_MAX = 600;
const CHANGES_PER_RECORD = 1024;
/** Limited because each commit searches the offsets of its queue linearly. */
const GROUPS_PER_QUEUE_MAX = 1024;

export class LightJournal implements LogTable {
  readonly #parts: LightParts;
  readonly #topic: Topic;
  /** Commits that are not in the log yet, by group and queue. */
  #unsaved = new Map<string, Map<string, JournalChange>>();
  readonly #answers: Answers;
  #hasAppended = false;
  #mustMark = false;

  constructor(parts: LightParts) {
    this.#parts = parts;
    this.#answers = parts.logTables.add('light queues', this);
    this.#topic = new Topic(newTopic(LIGHT_JOURNAL_TOPIC, 1), parts.store);
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.size > 0;
  }

  requireWritable(): void {
    const { admission, config, role, store } = this.#parts;
    const reason = role.isMaster ? admission.whyUnsafe : 'this broker is a slave, ask its master';
    if (reason !== undefined) {
      throw new Failure('ServiceNotAvailable', `Cannot serve consumers of light queues: ${reason}`);
    }
    if (!store.hasReserve) requirePutOk('notWritable', config);
  }

  offsetOf(queue: LightQueue, group: string): number | undefined {
    return this.#unsaved.get(group)?.get(queue.name)?.[3] ?? queue.offsetOf(group);
  }

  hasRoom(queue: LightQueue, group: string): boolean {
    return queue.offsetOf(group) !== undefined || queue.listOffsets().length < GROUPS_PER_QUEUE_MAX;
  }

  requireRoom(queue: LightQueue, group: string): void {
    if (this.hasRoom(queue, group)) return;
    throw new Failure(
      'InvalidParameter',
      `Cannot keep an offset of ${group} in ${queue.name}: ${GROUPS_PER_QUEUE_MAX} groups have one there, which is the limit`,
    );
  }

  /** Does nothing on a slave, whose log is a copy. */
  commit(name: string, group: string, offset: number): void {
    const { role, store } = this.#parts;
    const end = store.light.nextOffset(name);
    if (role.isMaster && end > 0) this.#add(name, group, Math.min(offset, end));
  }

  /** A faster `commit` without a lookup. Only for a master, and for an offset within the queue. */
  commitConfirmed(queue: LightQueue, group: string, offset: number): void {
    this.#add(queue.name, group, Math.min(offset, queue.maxOffset));
  }

  /**
   * Appends an empty record at the end of the turn. This creates the journal's queue even on a replica
   * whose version does not know light queues. When that replica is upgraded and finds the queue, it
   * searches its log for light queues.
   */
  mark(): void {
    this.#mustMark = true;
    this.#parts.schedule();
  }

  /** Appends `changes` at once, so that no message comes in between. False if the store refuses. */
  append(changes: readonly JournalChange[]): boolean {
    if (!this.#parts.role.isMaster) return false;
    if (this.#unsaved.size > 0 && !this.#appendCommits()) return false;
    this.#hasAppended = true;
    return this.#appendInParts(changes);
  }

  /** Tells `waiter` when the changes of this turn are safe, perhaps at once. */
  tellWhenSafe(waiter: SafetyWaiter): void {
    if (this.#isSafe) waiter.onSafety('safe');
    else this.#answers.tell(waiter);
  }

  whenSafe<T>(answer: T): T | Promise<T> {
    return this.#isSafe ? answer : this.#answers.whenSafe(answer);
  }

  write(isAwaited: boolean): Written {
    this.#hasAppended = false;
    if (!isAwaited && !this.hasUnsaved && !this.#mustMark) return 'all';
    this.#mustMark = false;
    const isStored = this.hasUnsaved ? this.#appendCommits() : this.#appendRecord([]);
    return isStored ? 'all' : 'refused';
  }

  /** Call it when this broker is no longer the master. */
  giveUp(): void {
    this.#unsaved.clear();
    this.#mustMark = false;
  }

  get #isSafe(): boolean {
    return !this.hasUnsaved && !this.#hasAppended && !this.#parts.logTables.mayBeElected;
  }

  #add(name: string, group: string, offset: number): void {
    let commits = this.#unsaved.get(group);
    if (commits === undefined) this.#unsaved.set(group, (commits = new Map()));
    commits.set(name, ['commit', name, group, offset]);
    this.#parts.schedule();
  }

  /** Commits that the store refuses stay in `#unsaved`. */
  #appendCommits(): boolean {
    const { light } = this.#parts.store;
    const commits = [...this.#unsaved.values()].flatMap((ofGroup) =>
      Array.from(ofGroup.values(), (commit) => light.withPosition(commit)),
    );
    if (!this.#appendInParts(commits)) return false;
    this.#unsaved = new Map();
    return true;
  }

  #partsOf(changes: Iterable<JournalChange>): Generator<JournalChange[]> {
    const fitting = Math.floor(this.#parts.config.mappedFileSizeCommitLog / 2 / CHANGE_BYTES_MAX);
    return inParts(changes, Math.max(1, Math.min(CHANGES_PER_RECORD, fitting)));
  }

  #appendInParts(changes: readonly JournalChange[]): boolean {
    for (const part of this.#partsOf(changes)) if (!this.#appendRecord(part)) return false;
    return true;
  }

  #appendRecord(changes: readonly JournalChange[]): boolean {
    const origin = { clock: this.#parts.clock, host: NO_CLIENT };
    const record = ownRecord(origin, this.#topic, encodeJournal(changes));
    return storeMessage(this.#parts.intake, record) === 'stored';
  }
}
