/**
 * The tables of a broker. Each is declared once, with its file and its members of the journal's
 * records. Loading, saving, replication and snapshots follow from that. A new table of the journal also
 * needs a member in `journalRecord`, which is the stored format.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type DelayOffsetTable,
  JOURNAL_TABLES,
  type JournalRecord,
} from '../../../protocol/bodies/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import type { Changes } from '../../tables/files/changes.ts';
import type { Line, Versioned } from '../../tables/files/lined-file.ts';
import type { FileDeclaration, Metadata } from '../../tables/files/metadata.ts';
import type { Saved, TableFile } from '../../tables/files/table-file.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { QueueMappings } from '../../tables/topics/queue-mappings.ts';
import type { Topics } from '../../tables/topics/topics.ts';

/** The one key of the table `timers`. */
export const TIMERS_KEY = 'checkpoint';

/** A replica changes its metadata only through this interface. */
export interface Table<V = unknown> {
  readonly changes: Changes;
  /** May be iterated over several turns, while the table changes. */
  keys(): Iterable<string>;
  entryOf(key: string): V | undefined;
  /** If `value` is undefined, the key is removed. */
  setEntry(key: string, value: V | undefined): void;
  /** Called after `setEntry`, with the log offset of the record that has the entry. */
  noteRecord?(key: string, logOffset: number): void;

  // The rest is for a table that counts deliveries. Its file may not be ahead of the log on disk.

  /** False while a restart would have to replay some of its changes. */
  readonly isSettled?: boolean;
  /** Lets the file have what the log has on disk. */
  settle?(store: LogStore): void;
  /** Called when the log has lost deliveries. */
  goBack?(): void;
  /** Called a few times a second while the journal is on. */
  tick?(isMaster: boolean): void;
}

export type TableName = (typeof JOURNAL_TABLES)[number];
type ValueOf<Entries> = Entries extends readonly { readonly value?: infer V }[] ? V : never;
type JournalTables = { readonly [N in TableName]?: Table<ValueOf<JournalRecord[N]>> };

export interface Declaration<T, L extends Line> extends FileDeclaration<T, L> {
  readonly journal?: JournalTables;
}

/** The tables that a replica fetches from a master without a journal. */
export interface PolledTables extends Pick<JournalTables, 'timers'> {
  readonly topics: ReturnType<typeof topicsTable>;
  readonly groups: SubscriptionGroups;
  readonly modes: NonNullable<JournalTables['modes']>;
  readonly offsets: ConsumerOffsets;
  readonly delays: Saved<DelayOffsetTable>;
}

/** A table of the journal, and its keys whose values differ from the log. */
export interface Row {
  readonly name: TableName;
  readonly table: Table;
  readonly urgent: Set<string>;
  readonly batched: Set<string>;
}

export class Tables {
  /** In the order that they have in a record. */
  readonly rows: Row[] = [];
  readonly #metadata: Metadata;
  readonly #listeners: ((row: Row, key: string, isUrgent: boolean) => void)[] = [];

  constructor(metadata: Metadata) {
    this.#metadata = metadata;
  }

  /** Loads the table from its file. Throws a `StoreError` if that is damaged. */
  declare<T extends Versioned, L extends Line>(declaration: Declaration<T, L>): TableFile<T> {
    const file = this.#metadata.open(declaration);
    this.declareInJournal(declaration.journal ?? {});
    return file;
  }

  /** For tables that have no metadata file. */
  declareInJournal(tables: JournalTables): void {
    for (const [name, table] of Object.entries(tables) as [TableName, Table][]) {
      assert(!this.rows.some((row) => row.name === name), `one table for ${name}`);
      const row: Row = { name, table, urgent: new Set(), batched: new Set() };
      this.rows.push(row);
      table.changes.listeners.push((key, isUrgent) => {
        for (const listener of this.#listeners) listener(row, key, isUrgent);
      });
    }
    this.rows.sort((a, b) => JOURNAL_TABLES.indexOf(a.name) - JOURNAL_TABLES.indexOf(b.name));
  }

  onChange(listener: (row: Row, key: string, isUrgent: boolean) => void): void {
    this.#listeners.push(listener);
  }

  get polled(): PolledTables {
    return Object.fromEntries(this.rows.map(({ name, table }) => [name, table])) as never;
  }
}

/**
 * `own` are the topics that this broker's own settings create. The master may not have them. `drop`
 * removes a topic and all that the broker keeps for it, except for its queues.
 */
export function topicsTable(
  topics: Topics,
  mappings: QueueMappings,
  own: readonly string[],
  drop: (name: string) => void,
) {
  return {
    changes: topics.changes,
    keys: () => topics.toBody().topicConfigTable.keys(),
    entryOf(name: string) {
      const topic = topics.find(name);
      return topic && { ...topic.config, mappingDetail: topic.mapping };
    },
    setEntry(name: string, value: ValueOf<JournalRecord['topics']> | undefined): void {
      if (value === undefined) {
        if (!own.includes(name)) drop(name);
        return;
      }
      const { mappingDetail, ...config } = value;
      if (mappingDetail === undefined) mappings.remove(name);
      else if (!isDeepStrictEqual(mappingDetail, mappings.find(name))) {
        mappings.put(mappingDetail);
        topics.announce(config);
      }
      topics.put(config);
    },
    own,
    drop,
  };
}
