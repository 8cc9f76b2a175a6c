/** Applies the records of the journal to the tables, in order. Applying records again does no harm. */
import type { JournalRecord } from '../../protocol/bodies/mod.ts';
import { METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import { assert, type InternalErrors, type Log } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { QueueChanges } from './queue-changes.ts';
import type { Place, Records, Span } from './records.ts';
import { type Table, type TableName, type Tables, tableNames } from './tables.ts';

const NO_QUEUES: ReadonlyMap<number, number> = new Map();

export interface ReaderParts {
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly store: MessageStore;
  readonly records: Records;
  readonly tables: Tables;
  readonly queueChanges: QueueChanges;
  readonly dropTopic: (name: string) => void;
  /** The log has set this key, so a local change of it is void. */
  readonly onSet: (table: TableName, key: string) => void;
}

/** A snapshot whose end has not come yet, and what it has named so far. */
interface OpenSnapshot {
  readonly begin: Place;
  readonly keys: ReadonlyMap<TableName, Set<string>>;
  readonly storedTopics: Set<string>;
}

export class Reader {
  readonly #parts: ReaderParts;
  /** The journal offset of the next record. */
  #next = 0;
  #snapshot: OpenSnapshot | undefined;
  /** True while the tables are changed by a record, and not by this broker. */
  isApplying = false;
  /** The spare snapshot that a repair applies. */
  #spare: Span | undefined;
  #hasReadSnapshot = false;

  constructor(parts: ReaderParts) {
    this.#parts = parts;
  }

  get next(): number {
    return this.#next;
  }

  /** The tables need no record before this offset again. */
  get doneOffset(): number {
    return this.#snapshot?.begin.queueOffset ?? this.#next;
  }

  moveTo(offset: number): void {
    this.#next = offset;
    this.#snapshot = undefined;
  }

  /** Applies up to `count` confirmed records; returns whether there are more. */
  read(count: number): boolean {
    const { records, store } = this.#parts;
    const { queue } = records;
    if (this.#next < queue.minOffset) this.moveTo(queue.minOffset);
    for (let left = count; this.#next < queue.maxOffset; left--) {
      if (left === 0) return true;
      // The store reports an arrival when it has repaired the queue.
      if (!store.isIntact(queue, this.#next)) return false;
      this.#applyAt(queue.logOffsetOf(this.#next));
      this.#next++;
    }
    return false;
  }

  /** Applies all confirmed records, with the last spare snapshot. False if no snapshot is whole. */
  repair(): boolean {
    this.#spare = this.#parts.records.findLastSpare();
    this.read(Number.POSITIVE_INFINITY);
    this.#spare = undefined;
    return this.#hasReadSnapshot;
  }

  /**
   * Applies all records, confirmed or not: the log of a new master is the log of its group. Returns
   * false if it must write a snapshot: records were skipped, or the last snapshot has no end.
   */
  readAll(): boolean {
    const { log, records, store } = this.#parts;
    const { queue } = records;
    this.read(Number.POSITIVE_INFINITY);
    const isDamaged = this.#next < queue.maxOffset;
    if (isDamaged) log.error('The metadata journal is damaged: its last changes may be missing');
    const pending = queue.nextOffset > queue.maxOffset;
    for (const logOffset of pending ? store.rawLog.pendingRecords(METADATA_JOURNAL_TOPIC) : []) {
      this.#applyAt(logOffset);
    }
    const isWhole = !isDamaged && this.#snapshot === undefined;
    this.moveTo(queue.nextOffset);
    return isWhole;
  }

  #applyAt(logOffset: number): void {
    const { log, records } = this.#parts;
    const spare = this.#spare;
    const isSpareWanted =
      spare !== undefined && this.#next >= spare.first && this.#next <= spare.last;
    const found = records.find(logOffset, isSpareWanted);
    if (found === undefined) {
      log.warn('Skipped a message in the metadata journal that no master wrote', { logOffset });
      return;
    }
    if (found.place.queueOffset < this.#next) return;
    assert(!this.isApplying, 'one record at a time');
    this.isApplying = true;
    this.#apply(found.record, found.place);
    this.isApplying = false;
  }

  #apply(record: JournalRecord, place: Place): void {
    const { dropTopic, queueChanges } = this.#parts;
    const at = place.logOffset;
    if (record.beginsSnapshot === true || record.beginsSpare === true) {
      const keys = new Map(tableNames.map((name) => [name, new Set<string>()]));
      this.#snapshot = { begin: place, keys, storedTopics: new Set([METADATA_JOURNAL_TOPIC]) };
    }
    const snapshot = this.#snapshot;
    for (const topic of record.deletedTopics ?? []) {
      dropTopic(topic);
      queueChanges.add({ topic, ends: NO_QUEUES, at, place, isDeletion: true });
    }
    for (const name of tableNames) this.#setEntries(name, record);
    for (const [topic, ends] of record.queueEnds ?? []) {
      queueChanges.add({ topic, ends, at, place, isDeletion: false });
      snapshot?.storedTopics.add(topic);
    }
    if (snapshot !== undefined) this.#endSnapshot(snapshot, record, place);
  }

  /** At the end of a snapshot, removes what the master does not have. */
  #endSnapshot(snapshot: OpenSnapshot, record: JournalRecord, place: Place): void {
    if (record.endsSnapshot !== true && record.endsSpare !== true) return;
    this.#removeOtherKeys(snapshot);
    if (record.endsSnapshot === true) this.#removeOtherQueues(snapshot, place);
    this.#hasReadSnapshot = true;
    this.#snapshot = undefined;
  }

  #setEntries(name: TableName, record: JournalRecord): void {
    for (const { key, value } of record[name] ?? []) {
      this.#set(name, key, value);
      this.#snapshot?.keys.get(name)?.add(key);
    }
  }

  /** All replicas read an entry. After a bug they keep the former value, and do not end together. */
  #set(name: TableName, key: string, value: unknown): void {
    const { internalErrors, onSet, tables } = this.#parts;
    const table: Table<unknown> = tables[name];
    try {
      table.set(key, value);
    } catch (error) {
      internalErrors.contain('an entry of the journal', error, { table: name, key });
    }
    onSet(name, key);
  }

  #removeOtherKeys({ keys }: OpenSnapshot): void {
    const { tables } = this.#parts;
    for (const name of tableNames) {
      const others = [...tables[name].keys()].filter((key) => keys.get(name)?.has(key) !== true);
      for (const key of others) this.#set(name, key, undefined);
    }
  }

  #removeOtherQueues({ begin, storedTopics }: OpenSnapshot, place: Place): void {
    const { queueChanges, store } = this.#parts;
    // A start must apply the whole snapshot again, until these changes are made.
    const whole = { ...place, queueOffset: begin.queueOffset };
    for (const topic of store.topicNames) {
      if (storedTopics.has(topic)) continue;
      const at = begin.logOffset;
      queueChanges.add({ topic, ends: NO_QUEUES, at, place: whole, isDeletion: false });
    }
  }
}
