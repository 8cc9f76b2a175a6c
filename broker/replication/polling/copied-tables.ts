/**
 * Updates this slave's tables from the lists that a master sends if it keeps no journal. New and
 * changed entries are applied at once. Entries are removed in a separate step, because the master's
 * list alone does not prove a deletion.
 *
 * An entry counts as deleted if it came from a master or from the files, and the newest list lacks it.
 * In two cases, no existing entry counts as deleted. A new master may not have copied the last changes.
 * And a master whose table has gone back to an older version has lost changes.
 */
import { isDeepStrictEqual } from 'node:util';
import type {
  ConsumerOffsetTable,
  DataVersion,
  GroupSettings,
  RequestModeTable,
  SubscriptionGroupTable,
  TopicConfigTable,
} from '../../../protocol/bodies/mod.ts';
import { brokerRequests, halvesOf, isSystemGroup, isSystemTopic } from '../../../protocol/mod.ts';
import { backOffMs, type Log, type Slices, visitInSlices } from '../../../runtime/mod.ts';
import type { ReplicaStore } from '../../../store/mod.ts';
import type { PolledTables } from '../../storing/journal/tables.ts';
import { isShared } from '../comparison/log-comparison.ts';
import { type PolledMaster, requireFollowed, runFor } from './master-tables.ts';

/** A slice of this many entries is about a millisecond of work. */
const ENTRIES_PER_SLICE = 256;
/** Maximum number of topic deletions to verify per list. Each check costs two requests. */
const PROOFS_PER_LIST = 256;
const RETRY = { firstMs: 2000, maxMs: 600_000 };

export interface CopyParts extends Pick<PolledMaster, 'client' | 'clock'> {
  readonly log: Log;
  readonly store: ReplicaStore;
  /** This is a function because the tables need the intake, which is created after replication. */
  readonly tables: () => PolledTables;
  /** Whether this slave is connected to the master's log. */
  readonly followsLog: () => boolean;
}

type ListName = 'topics' | 'groups' | 'forbidden' | 'modes' | 'offsets';
type Entries<V> = Iterable<readonly [string, V]>;

interface MissingTopic {
  /** All messages of the topic are before this log offset. */
  logEnd: number;
  /** Number of checks that did not prove the deletion, and the time of the next check. */
  doubts: number;
  retryMs: number;
}

export class CopiedTables {
  readonly #parts: CopyParts;
  readonly #tables: PolledTables;
  /** `#copied`: the keys that came from a master. `#listed`: the keys in this round's lists. */
  readonly #copied: Record<ListName, Set<string>>;
  #listed: Partial<Record<ListName, Set<string>>> = {};
  #versions: Partial<Record<ListName, DataVersion>>;
  #missing = new Map<string, MissingTopic>();
  /** The master's table version and the local change count, when the groups were last copied. */
  #copiedGroups: readonly unknown[] = [];

  constructor(parts: CopyParts) {
    const { groups, modes, offsets, topics } = (this.#tables = parts.tables());
    this.#parts = parts;
    this.#versions = { groups: groups.version, offsets: offsets.version };
    this.#copied = {
      topics: new Set(topics.keys()),
      groups: new Set(groups.names()),
      forbidden: new Set(groups.toBody().forbiddenTable.keys()),
      modes: new Set(modes.keys()),
      offsets: new Set(offsets.keys()),
    };
  }

  /** Forgets the earlier lists, so that they cannot cause deletions. */
  beginRound(): void {
    this.#listed = {};
  }

  onOtherMaster(): void {
    this.#versions = {};
    this.#keepAll();
  }

  *copyTopics(pages: readonly TopicConfigTable[]): Slices {
    const { topics } = this.#tables;
    const { dataVersion, topicQueueMappingDetailMap: hasMappings } = pages[0] as TopicConfigTable;
    const mappings = new Map(
      pages.values().flatMap((page) => page.topicQueueMappingDetailMap ?? []),
    );
    const configs = pages.values().flatMap((page) => page.topicConfigTable);
    this.#noteVersion('topics', dataVersion);
    yield* this.#list('topics', configs, (name, config) => {
      const mappingDetail = hasMappings ? mappings.get(name) : topics.entryOf(name)?.mappingDetail;
      topics.setEntry(name, { ...config, topicName: name, mappingDetail });
    });
  }

  *copyGroups(pages: readonly SubscriptionGroupTable[]): Slices {
    const { dataVersion } = pages[0] as SubscriptionGroupTable;
    const forbidden = pages.values().flatMap((page) => page.forbiddenTable);
    const configs = pages.values().flatMap((page) => page.subscriptionGroupTable);
    const { groups } = this.#tables;
    const isCopied = isDeepStrictEqual(this.#copiedGroups, [dataVersion, groups.changes.count]);
    this.#noteVersion('groups', dataVersion);
    groups.adoptVersion(dataVersion);
    // Always copy the forbidden bits, because RocketMQ clears them without changing the version.
    yield* this.#list('forbidden', forbidden, (group, bits) => {
      this.#setOfGroup(group, 'forbidden', bits.size === 0 ? undefined : bits);
    });
    yield* this.#list('groups', configs, (groupName, config) => {
      if (!isCopied) this.#setOfGroup(groupName, 'config', { ...config, groupName });
    });
    this.#copiedGroups = [dataVersion, groups.changes.count];
  }

  /** Loads all offsets in one step, because they all belong to one position in the POP journal. */
  *copyOffsets(table: ConsumerOffsetTable): Slices {
    this.#noteVersion('offsets', table.dataVersion);
    this.#tables.offsets.load(table);
    this.#tables.offsets.isUnsaved ||= table.offsetTable.size > 0;
    yield* this.#list('offsets', table.offsetTable);
  }

  copyModes({ messageRequestModeMap }: RequestModeTable): Slices {
    const modes = messageRequestModeMap.values().flatMap((groups) => groups.values());
    const entries = modes.map((one) => [`${one.topic}@${one.consumerGroup}`, one] as const);
    return this.#list('modes', entries, (key, mode) => this.#tables.modes.setEntry(key, mode));
  }

  /** Removes entries that this round's lists lack. The lists date from log offsets `from` to `to`. */
  async removeUnlisted(master: PolledMaster, from: number, to: number): Promise<void> {
    const { log, store } = this.#parts;
    await runFor(master, this.#removeEntries(to));
    const nowMs = master.clock.monotonicMs();
    const due = [...this.#missing].filter(
      ([, { logEnd, retryMs }]) => retryMs <= nowMs && logEnd <= store.confirmOffset,
    );
    for (const [topic, missing] of due.slice(0, PROOFS_PER_LIST)) {
      const isDeleted = await this.#isDeleted(master, topic);
      requireFollowed(master);
      if (isDeleted) this.#removeTopic(topic, from);
      else missing.retryMs = nowMs + backOffMs(RETRY, missing.doubts++);
      // Warn only at the second failed check: at the first, the master may still be deleting.
      if (isDeleted || missing.doubts !== 2) continue;
      log.warn('Keeps a topic that the master lacks but may not have deleted', { topic });
    }
  }

  /** Removes unlisted entries, except topics, which are only marked as missing. */
  *#removeEntries(logEnd: number): Slices {
    const { modes, offsets, topics } = this.#tables;
    const missing = new Map<string, MissingTopic>();
    const removals: Record<ListName, (key: string) => unknown> = {
      groups: (group) => isSystemGroup(group) || this.#setOfGroup(group, 'config', undefined),
      forbidden: (group) => this.#setOfGroup(group, 'forbidden', undefined),
      modes: (key) => modes.setEntry(key, undefined),
      offsets: (key) => isSystemTopic(halvesOf(key)[0]) || offsets.setEntry(key, undefined),
      topics: (name) => {
        if (isSystemTopic(name) || topics.own.includes(name)) return;
        const former = this.#missing.get(name) ?? { logEnd, doubts: 0, retryMs: 0 };
        missing.set(name, { ...former, logEnd: Math.min(former.logEnd, logEnd) });
      },
    };
    for (const name of Object.keys(removals) as ListName[]) {
      yield* visitInSlices(this.#copied[name], (key) => {
        if (this.#listed[name]?.has(key) !== false) return;
        removals[name](key);
        if (name !== 'topics') this.#copied[name].delete(key);
      });
    }
    // Also handle queues without a topic entry: their topic came and went between two lists.
    yield* visitInSlices(this.#parts.store.topicNames, (name) => {
      if (this.#listed.topics?.has(name) === false && !topics.entryOf(name)) removals.topics(name);
    });
    this.#missing = missing;
  }

  /**
   * Whether the master has really deleted the topic. The master may instead have lost its topics file,
   * or have been elected before it copied the topic. A deletion is proven if the master's log has the
   * topic's last message, but the master reports that message's queue as empty.
   */
  async #isDeleted({ address, client }: PolledMaster, topic: string): Promise<boolean> {
    const { store } = this.#parts;
    const used = store.queuesOf(topic).filter((queue) => queue.minOffset < queue.maxOffset);
    const { queueId = 0, lastRecord = -1 } =
      used.toSorted((a, b) => b.lastRecord - a.lastRecord)[0] ?? {};
    const request = { header: { topic, queueId } };
    const { header } = await client.request(address, brokerRequests.GET_MAX_OFFSET, request);
    if (header.offset !== 0) return false;
    return lastRecord < 0 || isShared({ client, store }, address, lastRecord);
  }

  /** Keeps the topic if it has messages at or after `logOffset`: it may have been created again. */
  #removeTopic(topic: string, logOffset: number): void {
    const { log, store } = this.#parts;
    if (logOffset > store.confirmOffset) return;
    const older = store.misalignedQueues(topic, new Map(), logOffset - 1);
    const used = store.queuesOf(topic).filter(({ nextOffset }) => nextOffset > 0);
    if (older.length < used.length) return;
    this.#copied.topics.delete(topic);
    this.#tables.topics.drop(topic);
    store.removeTopic(topic);
    log.info('Removed a topic that the master has deleted', { topic });
  }

  *#list<V>(name: ListName, entries: Entries<V>, set?: (key: string, value: V) => void): Slices {
    const listed = new Set<string>();
    for (const [key, value] of entries) {
      set?.(key, value);
      this.#copied[name].add(key);
      if (listed.add(key).size % ENTRIES_PER_SLICE === 0) yield 'pause';
    }
    this.#listed[name] = listed;
  }

  /** Sets either a group's config or its forbidden bits, without changing the table's version. */
  #setOfGroup<H extends keyof GroupSettings>(name: string, half: H, value: GroupSettings[H]): void {
    const { groups } = this.#tables;
    const entry = groups.entryOf(name);
    const version = groups.version;
    if (isDeepStrictEqual(entry?.[half], value)) return;
    groups.setEntry(name, { ...entry, [half]: value });
    groups.adoptVersion(version);
  }

  #noteVersion(table: ListName, version: DataVersion): void {
    const former = this.#versions[table]?.counter ?? 0;
    this.#versions[table] = version;
    if (version.counter >= former) return;
    const { log } = this.#parts;
    log.warn("The master's table is older than this slave's: keeping what it lacks", { table });
    this.#keepAll();
  }

  #keepAll(): void {
    this.#listed = {};
    for (const keys of Object.values(this.#copied)) keys.clear();
  }
}
