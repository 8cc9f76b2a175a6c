/**
 * Topics, groups and offsets on disk, in the `config` folder of the store.
 *
 * Topics and groups are saved when they change. One save includes all changes made before it began,
 * and callers of `saved` continue when their change is on disk. Consumer offsets and the progress
 * of delayed messages are saved every few seconds, or with the topics after `noteUrgentOffsets`.
 * All saves run in the background, so that a large table does not block requests.
 *
 * A failed save is repeated at the next change and every second. Callers of `saved` get the error,
 * so that their request is not answered as successful.
 */
import {
  type ConsumerOffsetTable,
  consumerOffsetTable,
  type DelayOffsetTable,
  delayOffsetTable,
  type LockOwners,
  lockOwners,
  type OrderInfoTable,
  orderInfoTable,
  type RemovedUnreadTable,
  type RequestModeTable,
  removedUnreadTable,
  requestModeTable,
  type SubscriptionGroupTable,
  subscriptionGroupTable,
  type TierCatalogTable,
  type TimerMetrics,
  type TopicConfigTable,
  type TopicQueueMappingTable,
  tierCatalogTable,
  timerMetrics,
  topicConfigTable,
  topicQueueMappingTable,
  type UserTable,
  userTable,
} from '../../protocol/bodies/mod.ts';
import { type DiskError, type Runtime, sleep, type Timer } from '../../runtime/mod.ts';
import { StoreError } from '../../store/mod.ts';
import { DamageNote } from './damage-note.ts';
import {
  type ChangingGroups,
  type ChangingModes,
  type ChangingTopics,
  type ChangingUsers,
  groupLines,
  modeLines,
  topicLines,
  userLines,
} from './line-formats.ts';
import { type Line, LinedFile, type LineFormat, type Versioned } from './lined-file.ts';
import { MetadataFile, type TableCodec } from './metadata-file.ts';
import type { Changes } from './recent-changes.ts';
import { type Saved, TableFile } from './table-file.ts';

const OFFSETS_FILE = 'consumerOffset.json';
const RETRY_MS = 1000;
const POLL_MS = 2;

export type SavedTables = Pick<Metadata, 'saved'>;

export interface MetadataTables {
  readonly topics: Saved<TopicConfigTable> & ChangingTopics;
  readonly mappings: Saved<TopicQueueMappingTable>;
  readonly groups: Saved<SubscriptionGroupTable> & ChangingGroups;
  readonly offsets: Saved<ConsumerOffsetTable> & {
    readonly onlyInFile?: Partial<ConsumerOffsetTable>;
  };
  readonly delays: Saved<DelayOffsetTable>;
  readonly timerCounts: Saved<TimerMetrics>;
  readonly modes: Saved<RequestModeTable> & ChangingModes;
  readonly users: Saved<UserTable> & ChangingUsers;
  readonly tier: Saved<TierCatalogTable>;
  readonly losses: Saved<RemovedUnreadTable>;
  readonly orders: Saved<OrderInfoTable>;
  /** Undefined if locks are not saved. */
  readonly locks: Saved<LockOwners> | undefined;
}

export interface MetadataParts {
  readonly runtime: Runtime;
  readonly folder: string;
  readonly schedule: () => void;
}

/** Copies the maps: a save takes several turns, and users and deletions must stay consistent. */
const usersCodec: TableCodec<UserTable> = {
  decode: (bytes) => userTable.decode(bytes),
  encodeInParts: ({ access, deletedUsers, tenants, users, ...rest }) =>
    userTable.encodeInParts({
      ...rest,
      access: access?.size ? new Map(access) : undefined,
      deletedUsers: new Map(deletedUsers),
      tenants: tenants?.size ? new Map(tenants) : undefined,
      users: new Map(users),
    }),
};

/** Writes queue ids without quotes. RocketMQ reads quoted ids as strings, and then cannot register. */
const mappingsCodec: TableCodec<TopicQueueMappingTable> = {
  decode: (bytes) => topicQueueMappingTable.decode(bytes),
  encodeInParts: (table) => topicQueueMappingTable.encodeInParts(table, 'legacy'),
};

/** Queue ids and offsets without quotes, as RocketMQ writes them. */
const ordersCodec: TableCodec<OrderInfoTable> = {
  decode: (bytes) => orderInfoTable.decode(bytes),
  encodeInParts: (table) => orderInfoTable.encodeInParts(table, 'legacy'),
};

export class Metadata {
  /** `stop` saves this value as `journalOffset`, if all other files can be saved. */
  journalOffsetAtStop: number | undefined;

  readonly #runtime: Pick<Runtime, 'clock' | 'log'>;
  readonly #topics: TableFile<TopicConfigTable>;
  /** Tables that are saved as soon as they change. */
  readonly #settings: readonly (
    | TableFile<TopicConfigTable>
    | TableFile<TopicQueueMappingTable>
    | TableFile<SubscriptionGroupTable>
    | TableFile<RequestModeTable>
    | TableFile<UserTable>
    | TableFile<TierCatalogTable>
    | TableFile<RemovedUnreadTable>
  )[];
  /** Tables whose changed keys are kept until they are saved. */
  readonly #lined: readonly { readonly changes: Changes }[];
  /** Offsets, saved every few seconds. */
  readonly #offsets: readonly (
    | TableFile<ConsumerOffsetTable>
    | TableFile<DelayOffsetTable>
    | TableFile<TimerMetrics>
    | TableFile<OrderInfoTable>
    | TableFile<LockOwners>
  )[];
  readonly #offsetsFile: TableFile<ConsumerOffsetTable>;
  readonly #offsetsTable: MetadataTables['offsets'];
  /** Whether a version of `consumerOffset.json` could be read. */
  #hasOffsets = false;
  /** The files that every broker with a metadata journal has. */
  readonly #journalled: readonly Pick<TableFile<unknown>, 'ensure' | 'isLost'>[];
  /** This file exists only after the first change of users. */
  readonly #usersFile: TableFile<UserTable>;
  /** This file exists only after the first upload. */
  readonly #tierFile: TableFile<TierCatalogTable>;
  /** The optional files (users, tier) that existed when the offsets were last saved. */
  #expected: readonly Pick<TableFile<unknown>, 'isLost'>[] = [];
  /** This file exists only after the first lock. */
  readonly #locksFile: TableFile<LockOwners> | undefined;
  #journalOffset: number | undefined;
  readonly #damage: DamageNote;
  readonly #schedule: () => void;
  #timer: Timer | undefined;
  #retry: Timer | undefined;
  #isSaving = false;
  #urgentOffsets = 0;
  #savedUrgentOffsets = 0;
  #isStopped = false;
  readonly #waiting: PromiseWithResolvers<void>[] = [];

  constructor({ runtime, folder, schedule }: MetadataParts, tables: MetadataTables) {
    this.#runtime = runtime;
    this.#schedule = schedule;
    this.#damage = new DamageNote(runtime.disk, folder);
    const { topics, mappings, groups, offsets, delays, timerCounts, locks, modes, users } = tables;
    const fileOf = <T>(name: string, codec: TableCodec<T>) =>
      new MetadataFile(runtime, `${folder}/${name}`, codec);
    const open = <T>(name: string, codec: TableCodec<T>, table: Saved<T>): TableFile<T> =>
      new TableFile(table, fileOf(name, codec), runtime.log);
    const openLined = <T extends Versioned, L extends Line>(
      file: MetadataFile<T>,
      table: Saved<T>,
      format: LineFormat<T, L>,
    ): TableFile<T> => new TableFile(table, new LinedFile(runtime, file, format), runtime.log);
    this.#topics = openLined(fileOf('topics.json', topicConfigTable), topics, topicLines(topics));
    this.#usersFile = openLined(fileOf('gantry-users.json', usersCodec), users, userLines(users));
    this.#lined = [groups, modes, ...Object.values(users.tables)];
    this.#tierFile = open('gantry-tier.json', tierCatalogTable, tables.tier);
    const always = [
      this.#topics,
      open('topicQueueMapping.json', mappingsCodec, mappings),
      openLined(
        fileOf('subscriptionGroup.json', subscriptionGroupTable),
        groups,
        groupLines(groups),
      ),
      openLined(fileOf('messageRequestMode.json', requestModeTable), modes, modeLines(modes)),
    ];
    const lossesFile = open('gantry-removed-unread.json', removedUnreadTable, tables.losses);
    this.#settings = [...always, this.#usersFile, this.#tierFile, lossesFile];
    this.#offsetsTable = offsets;
    const delaysFile = open('delayOffset.json', delayOffsetTable, delays);
    const offsetsFile = open(OFFSETS_FILE, this.#offsetsCodec(), offsets);
    this.#offsetsFile = offsetsFile;
    this.#journalled = [...always, delaysFile, offsetsFile];
    this.#locksFile = locks && open('gantry-locks.json', lockOwners, locks);
    this.#offsets = [
      delaysFile,
      offsetsFile,
      open('timermetrics', timerMetrics, timerCounts),
      open('consumerOrderInfo.json', ordersCodec, tables.orders),
      ...(this.#locksFile === undefined ? [] : [this.#locksFile]),
    ];
  }

  load(): void {
    for (const file of [...this.#settings, ...this.#offsets]) {
      try {
        file.load();
      } catch (error) {
        if (error instanceof StoreError) this.#damage.note(file.path);
        throw error;
      }
    }
    // What was loaded is no change.
    for (const { changes } of this.#lined) changes.takeUnsaved();
  }

  /** False if the loaded table may lack the newest topics. */
  get hasAllTopics(): boolean {
    return this.#topics.isWhole;
  }

  /**
   * The metadata files include all journal records before this offset. Undefined if the files are not
   * based on the journal. The offset is in `consumerOffset.json`; other programs omit it when they
   * save.
   */
  get journalOffset(): number | undefined {
    return this.#journalOffset;
  }

  set journalOffset(offset: number | undefined) {
    this.#offsetsTable.isUnsaved ||= offset !== this.#journalOffset;
    // The offset advances only when all tables are on disk, so any damage is repaired by now.
    if ((offset ?? 0) > (this.#journalOffset ?? Infinity)) this.#damage.forget();
    this.#journalOffset = offset;
  }

  /** Whether a damaged file may lack entries that the journal has. */
  get lacksJournalled(): boolean {
    if (!this.#hasOffsets || this.#damage.has(OFFSETS_FILE)) return true;
    const lacksLocks = this.#locksFile?.isOutdated === true;
    const isDamaged =
      lacksLocks ||
      this.#damage.has() ||
      [...this.#journalled, ...this.#expected].some(({ isLost }) => isLost);
    return this.#journalOffset !== undefined && isDamaged;
  }

  /** Creates the files of all the journal's tables, so that a missing file later indicates damage. */
  ensureJournalled(): void {
    for (const file of this.#journalled) file.ensure();
    this.#schedule();
  }

  /** Returns a function that tells whether the present state of all tables has reached the disk. */
  watchSaves(): () => boolean {
    const watches = [...this.#settings, ...this.#offsets].map((file) => file.watch());
    return () => watches.every((isSaved) => isSaved());
  }

  async saveOffsets(): Promise<void> {
    const failed = await this.#saveOffsets();
    if (failed !== undefined) throw failed;
  }

  /** Saves offsets and locks in this turn, so that a change survives a crash if there is no journal. */
  noteUrgentOffsets(): void {
    this.#urgentOffsets++;
    this.#schedule();
  }

  get urgentOffsets(): number {
    return this.#urgentOffsets;
  }

  start(periodMs: number): void {
    this.#timer = this.#runtime.clock.every(periodMs, () => {
      for (const file of this.#offsets) if (file.isUnsaved) void file.save();
    });
  }

  /** Resolves when the current topics and groups are on disk; rejects with a `DiskError`. */
  saved(): Promise<void> {
    const waiting = Promise.withResolvers<void>();
    this.#waiting.push(waiting);
    this.#schedule();
    return waiting.promise;
  }

  /** Starts to save changed topics and groups. Called once a turn; cheap if nothing changed. */
  settle(): void {
    if (this.#isSaving || this.#isStopped) return;
    const changed =
      this.#urgentOffsets > this.#savedUrgentOffsets ||
      this.#settings.some((file) => file.isUnsaved);
    if (!changed && this.#waiting.length === 0) return;
    // A save has just failed. Wait for the retry timer, unless a caller of `saved` is waiting.
    if (this.#retry !== undefined && this.#waiting.length === 0) return;
    void this.#saveSettings();
  }

  /** Saves everything. Returns false if the disk refuses. */
  stop(): boolean {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#retry?.cancel();
    const errors = [...this.#settings, ...this.#offsets]
      .filter((file) => file !== this.#offsetsFile)
      .map((file) => file.saveNow());
    const isSaved = errors.every((error) => error === undefined);
    if (isSaved && this.journalOffsetAtStop !== undefined) {
      this.journalOffset = this.journalOffsetAtStop;
    }
    const failed = [...errors, this.#offsetsFile.saveNow()].find((error) => error !== undefined);
    if (failed === undefined) this.#damage.forget();
    this.#settleWaiting(this.#waiting.splice(0), failed);
    return failed === undefined;
  }

  #offsetsCodec(): TableCodec<ConsumerOffsetTable> {
    return {
      decode: (bytes) => {
        const table = consumerOffsetTable.decode(bytes);
        this.#journalOffset = table.journalOffset;
        this.#expected = [
          ...(table.hasUsers === true ? [this.#usersFile] : []),
          ...(table.hasTier === true ? [this.#tierFile] : []),
        ];
        this.#hasOffsets = true;
        return table;
      },
      encodeInParts: (table) =>
        consumerOffsetTable.encodeInParts({
          ...table,
          hasUsers: this.#usersFile.isWhole || undefined,
          hasTier: this.#tierFile.isWhole || undefined,
          journalOffset: this.#journalOffset,
          ...this.#offsetsTable.onlyInFile,
        }),
    };
  }

  async #saveSettings(): Promise<void> {
    const waiting = this.#waiting.splice(0);
    this.#isSaving = true;
    this.#retry?.cancel();
    this.#retry = undefined;
    const changed = this.#settings.filter((file) => file.isUnsaved);
    const saves = [...changed.map((file) => file.save()), this.#saveUrgentOffsets()];
    const errors = await Promise.all(saves);
    this.#isSaving = false;
    const failed = errors.find((error) => error !== undefined);
    if (failed !== undefined && !this.#isStopped) {
      this.#retry = this.#runtime.clock.after(RETRY_MS, () => {
        this.#retry = undefined;
        this.#schedule();
      });
    }
    // Run another turn, for changes made during the save and for the answers that waited for it.
    this.#schedule();
    this.#settleWaiting(waiting, failed);
  }

  async #saveUrgentOffsets(): Promise<DiskError | undefined> {
    const count = this.#urgentOffsets;
    if (count === this.#savedUrgentOffsets) return undefined;
    const failed = await this.#saveOffsets();
    if (failed === undefined) this.#savedUrgentOffsets = count;
    return failed;
  }

  async #saveOffsets(): Promise<DiskError | undefined> {
    const watches = this.#offsets.map((file) => file.watch());
    while (!this.#isStopped && !watches.every((isSaved) => isSaved())) {
      const changed = this.#offsets.filter((file) => file.isUnsaved);
      const errors = await Promise.all(changed.map((file) => file.save()));
      const failed = errors.find((error) => error !== undefined);
      if (failed !== undefined) return failed;
      // Nothing new to save, but an earlier save is still running. Wait for it.
      if (changed.length === 0) await sleep(this.#runtime.clock, POLL_MS);
    }
    return undefined;
  }

  #settleWaiting(
    waiting: readonly PromiseWithResolvers<void>[],
    failed: DiskError | undefined,
  ): void {
    for (const { resolve, reject } of waiting) {
      if (failed === undefined) resolve();
      else reject(failed);
    }
  }
}
