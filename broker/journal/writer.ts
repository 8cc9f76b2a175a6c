/**
 * Appends what has changed in the tables to the journal, as the new value of each changed key. A
 * snapshot is the same for all keys. It is written over several turns, between other changes: each
 * value is read when it is appended, so the last record of a key is always right.
 *
 * A spare snapshot has only the tables, and is read only to repair a damaged file. Each log file gets
 * one, so that the retention never removes the last snapshot.
 */
import type { JournalRecord } from '../../protocol/bodies/mod.ts';
import { METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import { flatMap, inParts, type Log, take } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { QueueChanges } from './queue-changes.ts';
import { AUDIENCE, type Audience, type Place, type Records } from './records.ts';
import { type TableName, type Tables, tableNames } from './tables.ts';

/** A record of this many entries is a few milliseconds of work, and about 100 KiB. */
const ENTRIES_PER_TURN = 256;
/** The queues of each must be opened. */
const STORED_TOPICS_PER_TURN = 16;
const NO_QUEUES: ReadonlyMap<number, number> = new Map();

type Entry = readonly [table: TableName, key: string];
type Keys = ReadonlyMap<TableName, Set<string>>;

export interface WriterParts {
  readonly log: Log;
  readonly store: MessageStore;
  readonly records: Records;
  readonly tables: Tables;
  readonly queueChanges: QueueChanges;
}

export interface WrittenSnapshot {
  readonly snapshotOffset: number;
  readonly snapshotEnd: number;
}

export class Writer {
  readonly #parts: WriterParts;
  /** The keys whose values differ from the log. */
  readonly #urgent: Keys = keysByTable();
  readonly #batched: Keys = keysByTable();
  readonly #deleted = new Set<string>();
  /** The end of the last record with a new owner of a lock. */
  #locksEnd = 0;
  /** The log offsets of the last whole snapshot, and its size without the messages between. */
  #snapshot = { start: 0, end: 0, bytes: 0 };

  constructor(parts: WriterParts) {
    this.#parts = parts;
  }

  get hasUrgent(): boolean {
    return this.#deleted.size > 0 || hasAny(this.#urgent);
  }

  get hasBatched(): boolean {
    return hasAny(this.#batched);
  }

  hasUnsafeLocks(safeEnd: number): boolean {
    return this.#urgent.get('locks')?.size !== 0 || this.#locksEnd > safeEnd;
  }

  /** What was safe once stays so, although the safe end falls when replicas leave. */
  noteSafe(safeEnd: number): void {
    if (this.#locksEnd <= safeEnd) this.#locksEnd = 0;
  }

  note(table: TableName, key: string, isUrgent: boolean): void {
    (isUrgent ? this.#urgent : this.#batched).get(table)?.add(key);
  }

  forget(table: TableName, key: string): void {
    this.#urgent.get(table)?.delete(key);
    this.#batched.get(table)?.delete(key);
  }

  /** The topic takes no messages from now on, until its queues are removed. */
  noteDeletion(topic: string): void {
    this.#deleted.add(topic);
    this.#parts.store.topic(topic).isClosed = true;
  }

  isDeleting(topic: string): boolean {
    return this.#deleted.has(topic);
  }

  /** This broker is no longer the master: its deletions that are not in the log will not happen. */
  cancelDeletions(): void {
    for (const topic of this.#deleted) this.#parts.store.topic(topic).isClosed = false;
    this.#deleted.clear();
  }

  /** Appends one turn's share of the changes. Returns false if the store refuses them. */
  writeChanges(withBatched: boolean): boolean {
    const { queueChanges, records, store } = this.#parts;
    if (this.#deleted.size > 0) {
      const deletedTopics = take(this.#deleted, ENTRIES_PER_TURN);
      const place = records.append({ deletedTopics });
      if (typeof place === 'string') return false;
      for (const topic of deletedTopics) {
        this.#deleted.delete(topic);
        queueChanges.add({ topic, ends: NO_QUEUES, at: place.logOffset, place, isDeletion: true });
      }
      // The entries of a topic that was created again must come after its deletion.
      if (this.#deleted.size > 0) return true;
    }
    const changed = entriesOf(withBatched ? [this.#urgent, this.#batched] : [this.#urgent]);
    const entries = take(changed, ENTRIES_PER_TURN);
    if (!this.#appendEntries(entries)) return false;
    if (this.#urgent.get('locks')?.size !== 0) this.#locksEnd = store.appendedEnd;
    for (const [table, key] of entries) this.forget(table, key);
    return true;
  }

  /** Appends one part of a snapshot at each step. Returns undefined if the store refuses one. */
  *writeSnapshot(audience: Audience): Generator<void, WrittenSnapshot | undefined> {
    const { records, store } = this.#parts;
    const { appendedBytes } = records;
    const begin = records.append({ beginsSnapshot: true }, audience);
    if (typeof begin === 'string' || !(yield* this.#appendTables(audience))) return undefined;
    for (const names of inParts(store.topicNames, STORED_TOPICS_PER_TURN)) {
      const queueEnds = new Map(names.flatMap((name) => this.#endsOf(name)));
      const result = queueEnds.size > 0 && records.append({ queueEnds }, audience);
      if (typeof result === 'string') return undefined;
      if (names.length === STORED_TOPICS_PER_TURN) yield;
    }
    if (typeof records.append({ endsSnapshot: true }, audience) === 'string') return undefined;
    this.#noteSnapshot(begin, appendedBytes);
    return { snapshotOffset: begin.queueOffset, snapshotEnd: store.appendedEnd };
  }

  /** Appends one part of a spare snapshot at each step. Ends early if the store refuses one. */
  *writeSpare(): Generator<void, void> {
    const { records } = this.#parts;
    const { appendedBytes } = records;
    const begin = records.append({ beginsSpare: true }, AUDIENCE.repair);
    if (typeof begin === 'string' || !(yield* this.#appendTables(AUDIENCE.repair))) return;
    if (typeof records.append({ endsSpare: true }, AUDIENCE.repair) === 'string') return;
    this.#noteSnapshot(begin, appendedBytes);
  }

  /** The log has lost its records from `logOffset` on. */
  onLost(logOffset: number): void {
    this.#locksEnd = Math.min(this.#locksEnd, logOffset);
    if (logOffset < this.#snapshot.end) this.#snapshot = { start: 0, end: 0, bytes: 0 };
  }

  /** Whether the last snapshot is not in the last log file, which the retention always keeps. */
  canSnapshotExpire(fileBytes: number): boolean {
    const { appendedEnd } = this.#parts.store;
    const { start, end, bytes } = this.#snapshot;
    const lastFile = appendedEnd - (appendedEnd % fileBytes);
    // Large snapshots would fill one file after another by themselves.
    return (2 * bytes > fileBytes ? end : start) < lastFile;
  }

  #noteSnapshot({ logOffset: start }: Place, bytesBefore: number): void {
    const { records, store } = this.#parts;
    this.#snapshot = { start, end: store.appendedEnd, bytes: records.appendedBytes - bytesBefore };
  }

  *#appendTables(audience: Audience): Generator<void, boolean> {
    const { tables } = this.#parts;
    const all = flatMap(tableNames, (name) => keysOf(name, tables[name].keys()));
    for (const entries of inParts(all, ENTRIES_PER_TURN)) {
      if (!this.#appendEntries(entries, audience)) return false;
      if (entries.length === ENTRIES_PER_TURN) yield;
    }
    return true;
  }

  #endsOf(name: string): [topic: string, ends: ReadonlyMap<number, number>][] {
    const { queueChanges, store } = this.#parts;
    if (name === METADATA_JOURNAL_TOPIC || this.#deleted.has(name)) return [];
    const used = store.queuesOf(name).filter(({ nextOffset }) => nextOffset > 0);
    const present = new Map(used.map(({ queueId, nextOffset }) => [queueId, nextOffset]));
    const ends = queueChanges.endsAfter(name, present);
    return ends.size === 0 ? [] : [[name, ends]];
  }

  /** Entries that are too large for one message are split over several. */
  #appendEntries(entries: readonly Entry[], audience: Audience = AUDIENCE.all): boolean {
    if (entries.length === 0) return true;
    const result = this.#append(entries, audience);
    if (typeof result !== 'string') return true;
    if (result !== 'bodyTooLarge' && result !== 'recordTooLarge') return false;
    if (entries.length === 1) {
      const facts = { entry: entries[0]?.join(' ') };
      this.#parts.log.error('Replicas do not get this entry: it is too large for the log', facts);
      return true;
    }
    const half = Math.ceil(entries.length / 2);
    const halves = [entries.slice(0, half), entries.slice(half)];
    return halves.every((part) => this.#appendEntries(part, audience));
  }

  #append(entries: readonly Entry[], audience: Audience): Place | string {
    const { records, tables } = this.#parts;
    const record: Record<string, { key: string; value: unknown }[]> = {};
    for (const [name, key] of entries) {
      (record[name] ??= []).push({ key, value: tables[name].get(key) });
    }
    return records.append(record as JournalRecord, audience);
  }
}

function keysByTable(): Keys {
  return new Map(tableNames.map((name) => [name, new Set<string>()]));
}

function hasAny(keys: Keys): boolean {
  for (const { size } of keys.values()) if (size > 0) return true;
  return false;
}

function* entriesOf(groups: readonly Keys[]): Generator<Entry> {
  for (const group of groups) for (const [name, keys] of group) yield* keysOf(name, keys);
}

function* keysOf(name: TableName, keys: Iterable<string>): Generator<Entry> {
  for (const key of keys) yield [name, key];
}
