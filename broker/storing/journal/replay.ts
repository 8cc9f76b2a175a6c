/** Applies the records of the journal to the tables and queues. Applying a record twice does no harm. */
import type { JournalRecord } from '../../../protocol/bodies/mod.ts';
import { type DecodedRecord, METADATA_JOURNAL_TOPIC } from '../../../protocol/mod.ts';
import { assert, type Slices, visitInSlices } from '../../../runtime/mod.ts';
import type { JournalParts } from './parts.ts';
import type { QueueChanges } from './queue-changes.ts';
import { AUDIENCE, type Place, readBack, recordOf } from './records.ts';
import type { Row } from './tables.ts';

/** This many bytes of a record count as one unit of work in a slice. */
const BYTES_PER_ITEM = 128;

/** A snapshot that is being read, and the keys that it has listed so far. */
interface OpenSnapshot {
  readonly begin: Place;
  readonly keys: ReadonlyMap<Row, Set<string>>;
  readonly storedTopics: Set<string>;
}

export class Replay {
  /** True while a record is applied. The journal must not write the resulting changes again. */
  isApplying = false;
  snapshot: OpenSnapshot | undefined;
  hasReadSnapshot = false;
  readonly #parts: JournalParts;
  readonly #rows: readonly Row[];
  readonly #queueChanges: QueueChanges;
  /** The journal offset of the last record that was read. */
  #last = -1;
  /** During a repair: the range of journal offsets of the repair snapshot to apply. */
  #repairSnapshot: { readonly first: number; readonly last: number } | undefined;

  constructor(parts: JournalParts, queueChanges: QueueChanges) {
    this.#parts = parts;
    this.#rows = parts.tables.rows;
    this.#queueChanges = queueChanges;
  }

  /** Makes the replay also apply the last complete repair snapshot, which it normally skips. */
  includeRepairSnapshot(): void {
    let last: number | undefined;
    for (const { offset, record } of readBack(this.#parts.store)) {
      if (record?.endsSpare === true) last ??= offset;
      if (record?.beginsSpare !== true || last === undefined) continue;
      this.#repairSnapshot = { first: offset, last };
      break;
    }
  }

  /** Implements `ReadTable.apply`. Snapshots meant for new replicas are skipped from `snapshotEnd`. */
  apply(message: DecodedRecord, snapshotEnd = Number.POSITIVE_INFINITY): number | Slices {
    const { logOffset, queueOffset } = message;
    // If a record is missing, abandon the snapshot. Finishing it would remove the keys in that record.
    if (queueOffset !== this.#last + 1) this.snapshot = undefined;
    this.#last = queueOffset;
    if (!this.#needs(message, snapshotEnd)) return 0;
    const record = recordOf(message);
    if (record === undefined) {
      const text = 'Skipped a message in the metadata journal that no master wrote';
      this.#parts.log.warn(text, { logOffset });
      return 0;
    }
    this.#applyRecord(record, { logOffset, queueOffset });
    const isEnd = record.endsSnapshot === true || record.endsSpare === true;
    if (!isEnd || this.snapshot === undefined) return message.size / BYTES_PER_ITEM;
    return this.#removeUnnamed(this.snapshot, record, logOffset);
  }

  #needs({ flag, logOffset, queueOffset }: DecodedRecord, snapshotEnd: number): boolean {
    if (flag === AUDIENCE.newcomer) return logOffset < snapshotEnd;
    const { first = 0, last = -1 } = this.#repairSnapshot ?? {};
    if (queueOffset >= last) this.#repairSnapshot = undefined;
    return flag !== AUDIENCE.repair || (queueOffset >= first && queueOffset <= last);
  }

  #applyRecord(record: JournalRecord, place: Place): void {
    if (record.beginsSnapshot === true || record.beginsSpare === true) {
      const keys = new Map(this.#rows.map((row) => [row, new Set<string>()]));
      this.snapshot = { begin: place, keys, storedTopics: new Set([METADATA_JOURNAL_TOPIC]) };
    }
    for (const topic of record.deletedTopics ?? []) {
      this.#asLog('topics', topic, () => this.#parts.tables.polled.topics.drop(topic));
      this.#queueChanges.addDeletion(topic, place);
    }
    for (const row of this.#rows) {
      for (const { key, value } of record[row.name] ?? []) {
        this.#set(row, key, value);
        row.table.noteRecord?.(key, place.logOffset);
      }
    }
    for (const [topic, ends] of record.queueEnds ?? []) {
      this.#queueChanges.add({ topic, ends, at: place.logOffset, place, isDeletion: false });
      this.snapshot?.storedTopics.add(topic);
    }
  }

  /** At the end of a snapshot, removes the keys and queues that the snapshot did not list. */
  *#removeUnnamed(snapshot: OpenSnapshot, end: JournalRecord, logOffset: number): Slices {
    for (const [row, named] of snapshot.keys) {
      yield* visitInSlices(row.table.keys(), (key) => {
        if (!named.has(key)) this.#set(row, key, undefined);
      });
    }
    // Give the removals the journal offset at which the snapshot begins. A restart then replays the
    // whole snapshot if some removals are not done yet.
    const { logOffset: at, queueOffset } = snapshot.begin;
    const removal = { ends: new Map(), at, place: { logOffset, queueOffset }, isDeletion: false };
    yield* visitInSlices(end.endsSnapshot === true ? this.#parts.store.topicNames : [], (topic) => {
      if (!snapshot.storedTopics.has(topic)) this.#queueChanges.add({ ...removal, topic });
    });
    this.hasReadSnapshot = true;
    this.snapshot = undefined;
  }

  #set(row: Row, key: string, value: unknown): void {
    this.#asLog(row.name, key, () => row.table.setEntry(key, value));
    this.snapshot?.keys.get(row)?.add(key);
    // The value from the log replaces any local change of this key that is not written yet.
    row.urgent.delete(key);
    row.batched.delete(key);
  }

  /** Applies one entry. An entry that triggers a bug is skipped, or it would crash every replica. */
  #asLog(table: string, key: string, change: () => void): void {
    assert(!this.isApplying, 'one entry at a time');
    this.isApplying = true;
    this.#parts.internalErrors.attempt('an entry of the journal', change, { table, key });
    this.isApplying = false;
  }
}
