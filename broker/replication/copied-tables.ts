/**
 * Applies the tables of a master without a journal to this slave's. Entries are added and changed at
 * once. They are removed in a step of its own, because that needs more than the master's word.
 *
 * An entry counts as deleted if it came from a master or from the files, and is not in the newest
 * list. A new master may not have copied the last changes, and one whose table has gone back to an
 * older version has lost some. Then nothing that this slave has so far counts as deleted.
 */
import {
  type ConsumerOffsetTable,
  type DataVersion,
  isSameVersion,
  type RequestModeTable,
  type SubscriptionGroupTable,
  type TopicConfigTable,
} from '../../protocol/bodies/mod.ts';
import {
  halvesOf,
  isSystemGroup,
  isSystemTopic,
  POP_JOURNAL_TOPIC,
  REVIVE_GROUP,
} from '../../protocol/mod.ts';
import { flatMap, inParts, type Log, type Slices, visitInSlices } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { RequestModes } from '../clients/request-modes.ts';
import type { SubscriptionGroups } from '../clients/subscription-groups.ts';
import type { DelayProgress } from '../delays/delay-progress.ts';
import type { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import type { QueueMappings } from '../static-topics/queue-mappings.ts';
import type { Timers } from '../timers/timers.ts';
import type { Topics } from '../topics/topics.ts';

/** About a millisecond of work. */
const ENTRIES_PER_SLICE = 256;

/** The tables that a slave copies. */
export interface CopiedTables {
  readonly topics: Topics;
  readonly mappings: QueueMappings;
  readonly groups: SubscriptionGroups;
  readonly offsets: ConsumerOffsets;
  readonly delays: DelayProgress;
  readonly modes: RequestModes;
  /** A function, because timers need the intake, which is created after replication. */
  readonly timers: () => Timers | undefined;
  /** The topics that this broker's own settings create. The master may not have them. */
  readonly ownTopics: readonly string[];
  /** Port to all parts: removes the topic and what they keep for it, except for its queues. */
  readonly dropTopic: (name: string) => void;
}

export interface TableCopyParts {
  readonly log: Log;
  readonly store: MessageStore;
  readonly tables: CopiedTables;
}

type TableName = 'topics' | 'groups' | 'forbidden' | 'modes' | 'offsets';

export class TableCopy {
  readonly #parts: TableCopyParts;
  /** The keys that came from a master, and those that it has listed in this round. */
  readonly #copied: Record<TableName, Set<string>>;
  #listed: Partial<Record<TableName, Set<string>>> = {};
  #versions: Partial<Record<TableName, DataVersion>>;
  /** The master's version of the groups that were copied last, and this table's changes until then. */
  #copiedGroups: { readonly version: DataVersion; readonly changes: number } | undefined;
  /** Not taken over yet, because this log lacks the pops that led to them. */
  #earlyOffsets: ConsumerOffsetTable | undefined;

  constructor(parts: TableCopyParts) {
    const { groups, modes, offsets, topics } = parts.tables;
    this.#parts = parts;
    this.#versions = { groups: groups.version, offsets: offsets.version };
    this.#copied = {
      topics: new Set(topics.toBody().topicConfigTable.keys()),
      groups: new Set(groups.names()),
      forbidden: new Set(groups.toBody().forbiddenTable.keys()),
      modes: new Set(modes.keys()),
      offsets: new Set(offsets.toBody().offsetTable.keys()),
    };
  }

  /** Earlier lists show no deletions from now on. */
  beginRound(): void {
    this.#listed = {};
  }

  onOtherMaster(): void {
    this.#earlyOffsets = undefined;
    this.#versions = {};
    this.#keepAll();
  }

  *copyTopics(pages: readonly TopicConfigTable[]): Slices {
    const { mappings, topics } = this.#parts.tables;
    for (const { dataVersion, topicConfigTable } of pages) {
      this.#noteVersion('topics', dataVersion);
      for (const entries of inParts(topicConfigTable, ENTRIES_PER_SLICE)) {
        topics.putAll(entries.map(([topicName, config]) => ({ ...config, topicName })));
        yield 'pause';
      }
    }
    mappings.copy(pages);
    const names = flatMap(pages, (page) => page.topicConfigTable.keys());
    yield* this.#noteList('topics', names);
  }

  *copyGroups(pages: readonly SubscriptionGroupTable[]): Slices {
    const { groups } = this.#parts.tables;
    const { dataVersion: version } = pages[0] as SubscriptionGroupTable;
    const last = this.#copiedGroups;
    const isCopied = last?.changes === groups.changes.count && isSameVersion(last.version, version);
    this.#noteVersion('groups', version);
    for (const { forbiddenTable, subscriptionGroupTable } of pages) {
      // RocketMQ clears these bits without a new version.
      yield* visitInSlices(forbiddenTable, ([group, bits]) => groups.copyForbidden(group, bits));
      for (const entries of isCopied ? [] : inParts(subscriptionGroupTable, ENTRIES_PER_SLICE)) {
        groups.copy(version, entries);
        yield 'pause';
      }
    }
    this.#copiedGroups = { version, changes: groups.changes.count };
    const names = flatMap(pages, (page) => page.subscriptionGroupTable.keys());
    yield* this.#noteList('groups', names);
    const forbidden = flatMap(pages, (page) => page.forbiddenTable.keys());
    yield* this.#noteList('forbidden', forbidden);
  }

  /** A POP group's offset is past its unacknowledged messages, which only the log knows about. */
  *copyOffsets(newest: ConsumerOffsetTable): Slices {
    const { offsets } = this.#parts.tables;
    const usable = [newest, this.#earlyOffsets].find(
      (table) => table !== undefined && this.#hasPopsOf(table),
    );
    if (usable !== undefined) this.#earlyOffsets = undefined;
    if (usable !== newest) this.#earlyOffsets ??= newest;
    if (usable === undefined) return;
    this.#noteVersion('offsets', usable.dataVersion);
    offsets.load(usable);
    offsets.isUnsaved ||= usable.offsetTable.size > 0;
    yield* this.#noteList('offsets', usable.offsetTable.keys());
  }

  *copyModes({ messageRequestModeMap }: RequestModeTable): Slices {
    const { modes } = this.#parts.tables;
    const settings = () => flatMap(messageRequestModeMap.values(), (groups) => groups.values());
    yield* visitInSlices(settings(), (setting) => modes.put(setting));
    const keys = flatMap(settings(), ({ topic, consumerGroup }) => [`${topic}@${consumerGroup}`]);
    yield* this.#noteList('modes', keys);
  }

  /** Removes what the lists of this round lack, except for topics. Returns those. */
  *removeUnlisted(): Generator<'pause', Set<string>> {
    const { groups, modes, offsets, ownTopics, topics } = this.#parts.tables;
    const missing = new Set<string>();
    const removals: Record<TableName, (key: string) => unknown> = {
      groups: (group) => isSystemGroup(group) || groups.dropCopy(group),
      forbidden: (group) => groups.copyForbidden(group, undefined),
      modes: (key) => modes.remove(...halvesOf(key)),
      offsets: (key) => isSystemTopic(halvesOf(key)[0]) || offsets.setEntry(key, undefined),
      topics: (name) => isSystemTopic(name) || ownTopics.includes(name) || missing.add(name),
    };
    for (const table of Object.keys(removals) as TableName[]) {
      yield* visitInSlices(this.#copied[table], (key) => {
        if (this.#listed[table]?.has(key) !== false) return;
        removals[table](key);
        if (table !== 'topics') this.#copied[table].delete(key);
      });
    }
    // A topic that lived only between two lists has left queues without settings.
    yield* visitInSlices(this.#parts.store.topicNames, (name) => {
      if (!topics.find(name) && this.#listed.topics?.has(name) === false) removals.topics(name);
    });
    return missing;
  }

  /** Does nothing if the topic has messages from `logOffset` on: it may have been made again. */
  removeTopic(topic: string, logOffset: number): void {
    const { log, store, tables } = this.#parts;
    if (logOffset > store.confirmOffset) return;
    const older = store.misalignedQueues(topic, new Map(), logOffset - 1);
    const used = store.queuesOf(topic).filter(({ nextOffset }) => nextOffset > 0);
    if (older.length < used.length) return;
    this.#copied.topics.delete(topic);
    tables.dropTopic(topic);
    store.removeTopic(topic);
    log.info('Removed a topic that the master has deleted', { topic });
  }

  #hasPopsOf({ offsetTable }: ConsumerOffsetTable): boolean {
    const { store } = this.#parts;
    const last = offsetTable.get(`${POP_JOURNAL_TOPIC}@${REVIVE_GROUP}`)?.get(0) ?? -1;
    if (last < 0) return true;
    const journal = store.topic(POP_JOURNAL_TOPIC).queue(0);
    return journal.maxOffset > last && journal.logOffsetOf(last) < store.flushedEnd;
  }

  #noteVersion(table: TableName, version: DataVersion): void {
    const former = this.#versions[table]?.counter ?? 0;
    this.#versions[table] = version;
    if (version.counter >= former) return;
    const { log } = this.#parts;
    log.warn("The master's table is older than this slave's: keeping what it lacks", { table });
    this.#keepAll();
  }

  *#noteList(table: TableName, keys: Iterable<string>): Slices {
    const listed = new Set<string>();
    yield* visitInSlices(keys, (key) => {
      listed.add(key);
      this.#copied[table].add(key);
    });
    this.#listed[table] = listed;
  }

  #keepAll(): void {
    this.#listed = {};
    for (const keys of Object.values(this.#copied)) keys.clear();
  }
}
