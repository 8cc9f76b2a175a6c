/**
 * Applies the lists of a master without a journal to this slave's tables. Entries are added and changed
 * at once. They are removed in a separate step, because the master's list alone does not prove a
 * deletion.
 *
 * An entry counts as deleted if it came from a master or from the files, and is not in the newest list.
 * A new master may not have copied the last changes, and a master whose table has gone back to an older
 * version has lost some. In both cases nothing that this slave has so far counts as deleted.
 */
import { isDeepStrictEqual } from 'node:util';
import type {
  ConsumerOffsetTable,
  DataVersion,
  GroupSettings,
  RequestModeTable,
  SubscriptionGroupTable,
  TopicConfigTable,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, halvesOf, isSystemGroup, isSystemTopic } from '../../protocol/mod.ts';
import { flatMap, type Log, type Slices, visitInSlices } from '../../runtime/mod.ts';
import type { ReplicaStore } from '../../store/mod.ts';
import type { Tables } from '../journal/tables.ts';
import { isShared } from './log-comparison.ts';
import { type PolledMaster, requireFollowed, runFor } from './master-tables.ts';

/** About a millisecond of work. */
const ENTRIES_PER_SLICE = 256;
/** Each proof costs two requests. Further topics wait for the next list. */
const PROOFS_PER_LIST = 256;
const RETRY_MS = 2000;
const RETRY_MS_MAX = 600_000;

export interface CopyParts extends Pick<PolledMaster, 'client' | 'clock'> {
  readonly log: Log;
  readonly store: ReplicaStore;
  /** A function, because timers need the intake, which is created after replication. */
  readonly tables: () => Tables;
  /** Whether this slave is connected to the master's log. */
  readonly followsLog: () => boolean;
}

type ListName = 'topics' | 'groups' | 'forbidden' | 'modes' | 'offsets';
type Entries<V> = Iterable<readonly [string, V]>;

interface MissingTopic {
  /** The topic's last messages may be anywhere before this log offset. */
  logEnd: number;
  /** How often the master gave no proof, and when it is asked again. */
  doubts: number;
  retryMs: number;
}

export class CopiedTables {
  readonly #parts: CopyParts;
  readonly #tables: Tables;
  /** The keys that came from a master, and the keys that the master has listed in this round. */
  readonly #copied: Record<ListName, Set<string>>;
  #listed: Partial<Record<ListName, Set<string>>> = {};
  #versions: Partial<Record<ListName, DataVersion>>;
  #missing = new Map<string, MissingTopic>();
  /** The master's version of the groups that were copied last, and this table's changes until then. */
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

  /** Earlier lists show no deletions from now on. */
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
    const mappings = new Map(flatMap(pages, (page) => page.topicQueueMappingDetailMap ?? []));
    const configs = flatMap(pages, (page) => page.topicConfigTable);
    this.#noteVersion('topics', dataVersion);
    yield* this.#list('topics', configs, (name, config) => {
      const mappingDetail = hasMappings ? mappings.get(name) : topics.entryOf(name)?.mappingDetail;
      topics.setEntry(name, { ...config, topicName: name, mappingDetail });
    });
  }

  *copyGroups(pages: readonly SubscriptionGroupTable[]): Slices {
    const { dataVersion } = pages[0] as SubscriptionGroupTable;
    const forbidden = flatMap(pages, (page) => page.forbiddenTable);
    const configs = flatMap(pages, (page) => page.subscriptionGroupTable);
    const { groups } = this.#tables;
    const isCopied = isDeepStrictEqual(this.#copiedGroups, [dataVersion, groups.changes.count]);
    this.#noteVersion('groups', dataVersion);
    groups.adoptVersion(dataVersion);
    // RocketMQ clears these bits without a new version.
    yield* this.#list('forbidden', forbidden, (group, bits) => {
      this.#setOfGroup(group, 'forbidden', bits.size === 0 ? undefined : bits);
    });
    yield* this.#list('groups', configs, (groupName, config) => {
      if (!isCopied) this.#setOfGroup(groupName, 'config', { ...config, groupName });
    });
    this.#copiedGroups = [dataVersion, groups.changes.count];
  }

  /** In one step, because they belong to one place in the journal of POP. */
  *copyOffsets(table: ConsumerOffsetTable): Slices {
    this.#noteVersion('offsets', table.dataVersion);
    this.#tables.offsets.load(table);
    this.#tables.offsets.isUnsaved ||= table.offsetTable.size > 0;
    yield* this.#list('offsets', table.offsetTable);
  }

  copyModes({ messageRequestModeMap }: RequestModeTable): Slices {
    const modes = flatMap(messageRequestModeMap.values(), (groups) => groups.values());
    const entries = flatMap(modes, (one) => [[`${one.topic}@${one.consumerGroup}`, one] as const]);
    return this.#list('modes', entries, this.#tables.modes.setEntry);
  }

  /** Removes what this round's lists lack. They were made between the log offsets `from` and `to`. */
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
      else missing.retryMs = nowMs + Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** missing.doubts++);
      // The first time, the master may be in the middle of the deletion.
      if (isDeleted || missing.doubts !== 2) continue;
      log.warn('Keeps a topic that the master lacks but may not have deleted', { topic });
    }
  }

  /** Topics are only noted as missing. */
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
    // A topic that lived only between two lists has left queues without settings.
    yield* visitInSlices(this.#parts.store.topicNames, (name) => {
      if (this.#listed.topics?.has(name) === false && !topics.entryOf(name)) removals.topics(name);
    });
    this.#missing = missing;
  }

  /**
   * The master may have lost its file of topics, or have been elected before it had copied the topic.
   * So a deletion is proved only if the master has the topic's last message in its log, but shows that
   * queue as empty. Gantry 0.1 shows every queue of an unknown topic as empty, but in these two cases
   * it gives settings to such queues.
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

  /** Does nothing if the topic has messages from `logOffset` on: it may have been made again. */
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

  /** The master lists the two halves of a group's entry separately. The master's version is kept. */
  #setOfGroup<H extends keyof GroupSettings>(name: string, half: H, value: GroupSettings[H]): void {
    const { groups } = this.#tables;
    const [entry, version] = [groups.entryOf(name), groups.version];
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
