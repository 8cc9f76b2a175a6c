/** Applies the records of the journal to the tables, in order. Applying records again does no harm. */
import type { JournalRecord } from '../../protocol/bodies/mod.ts';
import { type DecodedRecord, METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import {
  assert,
  type InternalErrors,
  ITEMS_PER_SLICE,
  inParts,
  type Log,
  runAtOnce,
  type Slices,
  visitInSlices,
} from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { findMessage } from '../storing/store-message.ts';
import type { LogTables } from './log-tables.ts';
import type { QueueChanges } from './queue-changes.ts';
import { AUDIENCE, type Place, type Records, recordOf, type Span } from './records.ts';
import type { TableReader } from './table-reader.ts';
import { type Table, type TableName, type Tables, tableNames } from './tables.ts';

const NO_QUEUES: ReadonlyMap<number, number> = new Map();
/** Decoding and applying this much of a record counts as one item of a slice. */
const BYTES_PER_ITEM = 128;

export interface ReaderParts {
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly store: MessageStore;
  readonly records: Records;
  readonly logTables: LogTables;
  readonly isFollowing: () => boolean;
  readonly onRead: () => void;
  /** Whether the tables follow from a snapshot before this log offset. */
  readonly hasSnapshotAt: (logOffset: number) => boolean;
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
  readonly #log: TableReader;
  /** The journal offset of the last record that was read. */
  #last = -1;
  #snapshot: OpenSnapshot | undefined;
  /** True while the tables are changed by a record, and not by this broker. */
  isApplying = false;
  /** The spare snapshot that a repair applies. */
  #spare: Span | undefined;
  #hasReadSnapshot = false;

  constructor(parts: ReaderParts) {
    const { isFollowing, logTables, onRead } = parts;
    const apply = (message: DecodedRecord) => this.#applyMessage(message);
    this.#parts = parts;
    this.#log = logTables.follow({ topics: [METADATA_JOURNAL_TOPIC], isFollowing, apply, onRead });
  }

  get next(): number {
    return this.#log.nextOf(0);
  }

  /** The tables need no record before this offset again. */
  get doneOffset(): number {
    return this.#snapshot?.begin.queueOffset ?? this.next;
  }

  moveTo(offset: number): void {
    this.#log.moveTo(0, offset);
    this.#log.wake();
    this.#snapshot = undefined;
  }

  /** Returns false if a record must be repaired first. */
  readConfirmed(): boolean {
    return this.#log.readAll();
  }

  /** Applies all confirmed records, with the last spare snapshot. False if no snapshot is whole. */
  repair(): boolean {
    this.#spare = this.#parts.records.findLastSpare();
    this.readConfirmed();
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
    const isDamaged = !this.readConfirmed();
    if (isDamaged) log.error('The metadata journal is damaged: its last changes may be missing');
    const pending = queue.nextOffset > queue.maxOffset;
    for (const logOffset of pending ? store.rawLog.pendingRecords(METADATA_JOURNAL_TOPIC) : []) {
      const message = findMessage(store, logOffset);
      if (message === undefined || message.queueOffset < this.next) continue;
      const rest = this.#applyMessage(message);
      if (typeof rest !== 'number') runAtOnce(rest);
    }
    const isWhole = !isDamaged && this.#snapshot === undefined;
    this.moveTo(queue.nextOffset);
    return isWhole;
  }

  #applyMessage(message: DecodedRecord): number | Slices {
    const { logOffset, queueOffset } = message;
    // A snapshot that lacks a record would remove the keys of that record.
    if (queueOffset !== this.#last + 1) this.#snapshot = undefined;
    this.#last = queueOffset;
    if (!this.#needs(message)) return 0;
    const record = recordOf(message);
    if (record === undefined) {
      const text = 'Skipped a message in the metadata journal that no master wrote';
      this.#parts.log.warn(text, { logOffset });
      return 0;
    }
    const place = { logOffset, queueOffset };
    this.#asLog(() => this.#apply(record, place));
    const isEnd = record.endsSnapshot === true || record.endsSpare === true;
    if (!isEnd || this.#snapshot === undefined) return message.size / BYTES_PER_ITEM;
    return this.#endSnapshot(this.#snapshot, record, place);
  }

  #needs({ flag, logOffset, queueOffset }: DecodedRecord): boolean {
    if (flag === AUDIENCE.newcomer) return !this.#parts.hasSnapshotAt(logOffset);
    const { first = 0, last = -1 } = this.#spare ?? {};
    return flag !== AUDIENCE.repair || (queueOffset >= first && queueOffset <= last);
  }

  #asLog(change: () => void): void {
    assert(!this.isApplying, 'one record at a time');
    this.isApplying = true;
    try {
      change();
    } finally {
      this.isApplying = false;
    }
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
  }

  /** At the end of a snapshot, removes what the master does not have. */
  *#endSnapshot(snapshot: OpenSnapshot, record: JournalRecord, place: Place): Slices {
    for (const [name, named] of snapshot.keys) {
      for (const keys of inParts(this.#parts.tables[name].keys(), ITEMS_PER_SLICE)) {
        this.#asLog(() => {
          for (const key of keys) if (!named.has(key)) this.#set(name, key, undefined);
        });
        if (keys.length === ITEMS_PER_SLICE) yield 'pause';
      }
    }
    if (record.endsSnapshot === true) yield* this.#removeOtherQueues(snapshot, place);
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

  #removeOtherQueues({ begin, storedTopics }: OpenSnapshot, place: Place): Slices {
    const { queueChanges, store } = this.#parts;
    // A start must apply the whole snapshot again, until these changes are made.
    const whole = { ...place, queueOffset: begin.queueOffset };
    return visitInSlices(store.topicNames, (topic) => {
      if (storedTopics.has(topic)) return;
      const at = begin.logOffset;
      queueChanges.add({ topic, ends: NO_QUEUES, at, place: whole, isDeletion: false });
    });
  }
}
