/**
 * Copies topics, groups and offsets from the master to a slave, so that the slave can replace it.
 * Deletions are not copied: such entries stay until this broker is the master and gets the request
 * to delete them.
 */
import {
  type ConsumerOffsetTable,
  consumerOffsetTable,
  type DelayOffsetTable,
  delayOffsetTable,
  haRuntimeInfo,
  requestModeTable,
  subscriptionGroupTable,
  type TopicConfig,
  topicConfigTable,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure, POP_JOURNAL_TOPIC, REVIVE_GROUP } from '../../protocol/mod.ts';
import { RemoteRefusal, type RemotingClient } from '../../remoting/mod.ts';
import {
  type Address,
  type Clock,
  endOfTurn,
  formatAddress,
  type Log,
  NetworkError,
  type Slices,
  type Timer,
} from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { RequestModes } from '../clients/request-modes.ts';
import type { SubscriptionGroups } from '../clients/subscription-groups.ts';
import type { DelayProgress } from '../delays/delay-progress.ts';
import { CopyCursor, type CopyRequest } from '../metadata/recent-changes.ts';
import type { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import type { QueueMappings } from '../static-topics/queue-mappings.ts';
import type { Timers } from '../timers/timers.ts';
import type { Topics } from '../topics/topics.ts';

const PERIOD_MS = 3000;
/** About a millisecond of work. */
const TOPICS_PER_SLICE = 256;

const TABLE_REQUESTS = {
  topics: brokerRequests.GET_ALL_TOPIC_CONFIG,
  groups: brokerRequests.GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
  offsets: brokerRequests.GET_ALL_CONSUMER_OFFSET,
};

/** The tables that a slave copies. */
export interface CopiedTables {
  readonly topics: Topics;
  readonly mappings: Pick<QueueMappings, 'copy'>;
  readonly groups: SubscriptionGroups;
  readonly offsets: ConsumerOffsets;
  readonly delays: DelayProgress;
  readonly modes: RequestModes;
  /** A function, because timers need the intake, which is created after replication. */
  readonly timers: () => Timers | undefined;
}

export interface MetadataCopyParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly client: Pick<RemotingClient, 'request'>;
  readonly store: Pick<MessageStore, 'flushedEnd' | 'topic' | 'writtenEnd'>;
  readonly tables: CopiedTables;
}

/** The master's progress with delayed messages, when its log ended at `logEnd`. */
interface Delivered {
  readonly table: DelayOffsetTable;
  readonly logEnd: number;
}

/** A table of the master, and the cursor that came with it. */
interface Fetched<T> {
  readonly request: CopyRequest;
  readonly table: T;
  readonly cursor: string | undefined;
}
type Offsets = Fetched<ConsumerOffsetTable>;

export class MetadataCopy {
  readonly #parts: MetadataCopyParts;
  readonly #cursors: Readonly<Record<keyof typeof TABLE_REQUESTS, CopyCursor>>;
  #master: Address | undefined;
  #timer: Timer | undefined;
  #isCopying = false;
  #hasFailed = false;
  /** Not taken over yet, because this log may lack some of the delivered messages. */
  #delivered: Delivered | undefined;
  /** Not taken over yet, because this log lacks the pops that led to them. */
  #earlyOffsets: Offsets | undefined;

  constructor(parts: MetadataCopyParts) {
    this.#parts = parts;
    this.#cursors = {
      topics: new CopyCursor(parts.tables.topics.changes),
      groups: new CopyCursor(parts.tables.groups.changes),
      offsets: new CopyCursor(parts.tables.offsets.changes),
    };
  }

  /** Where the master serves clients; undefined: there is no master. */
  follow(master: Address | undefined): void {
    const former = this.#master;
    this.#master = master;
    if (master === undefined || !isSame(former, master)) {
      for (const cursor of Object.values(this.#cursors)) cursor.reset();
    }
    if (master === undefined || this.#timer === undefined) return;
    if (former === undefined || !isSame(former, master)) {
      this.#earlyOffsets = undefined;
      this.#delivered = undefined;
      void this.#copyAll();
    }
  }

  get master(): Address | undefined {
    return this.#master;
  }

  start(): void {
    this.#timer = this.#parts.clock.every(PERIOD_MS, () => void this.#copyAll());
    void this.#copyAll();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#earlyOffsets = undefined;
  }

  async #copyAll(): Promise<void> {
    const master = this.#master;
    if (master === undefined || this.#isCopying) return;
    this.#isCopying = true;
    try {
      await this.#copy(master);
      this.#hasFailed = false;
    } catch (error) {
      const isTheirs = error instanceof RemoteRefusal || error instanceof Failure;
      if (!isTheirs && !(error instanceof NetworkError)) throw error;
      const facts = { master: formatAddress(master), reason: error.message };
      if (!this.#hasFailed) this.#parts.log.warn('Cannot copy metadata; trying again', facts);
      this.#hasFailed = true;
    } finally {
      this.#isCopying = false;
    }
  }

  async #copy(master: Address): Promise<void> {
    const { client, clock } = this.#parts;
    const fetch = async (name: keyof typeof TABLE_REQUESTS): Promise<Fetched<Buffer>> => {
      const request = this.#cursors[name].next();
      const { header, body } = await client.request(master, TABLE_REQUESTS[name], {
        header: { changesCursor: request.cursor },
      });
      return { request, table: body, cursor: header.changesCursor };
    };
    const tables = await Promise.all([fetch('topics'), fetch('groups'), fetch('offsets')]);
    const slices = this.#copyTables(...tables);
    while (this.#isFollowing(master) && slices.next().done !== true) await endOfTurn(clock);
    if (!this.#isFollowing(master)) return;
    await this.#copyDelays(master);
    await this.#copyTimers(master);
    await this.#copyModes(master);
  }

  /** False if this broker has become a master, or has another one. */
  #isFollowing(master: Address): boolean {
    return this.#timer !== undefined && isSame(this.#master, master);
  }

  /** Works in slices, because senders may wait for this slave. */
  *#copyTables(topics: Fetched<Buffer>, groups: Fetched<Buffer>, offsets: Fetched<Buffer>): Slices {
    yield* this.#copyTopics(topics);
    yield* this.#copyGroups(groups);
    const table = yield* consumerOffsetTable.decodeInSlices(offsets.table, 'offsetTable');
    this.#copyOffsets({ ...offsets, table });
  }

  *#copyTopics({ request, cursor, table: body }: Fetched<Buffer>): Slices {
    const { mappings, topics } = this.#parts.tables;
    const table = yield* topicConfigTable.decodeInSlices(body, 'topicConfigTable');
    const configs: TopicConfig[] = [];
    for (const [topicName, config] of table.topicConfigTable) {
      if (configs.push({ ...config, topicName }) < TOPICS_PER_SLICE) continue;
      // The cursor moves only with the last slice.
      this.#cursors.topics.advance(request, request.cursor, () => topics.putAll(configs.splice(0)));
      yield 'pause';
    }
    this.#cursors.topics.advance(request, cursor, () => {
      topics.putAll(configs);
      mappings.copy(table);
    });
  }

  *#copyGroups({ request, cursor, table: body }: Fetched<Buffer>): Slices {
    const { groups } = this.#parts.tables;
    const table = yield* subscriptionGroupTable.decodeInSlices(body, 'subscriptionGroupTable');
    this.#cursors.groups.advance(request, cursor, () => groups.load(table));
    groups.isUnsaved ||= table.subscriptionGroupTable.size + table.forbiddenTable.size > 0;
  }

  async #copyModes(master: Address): Promise<void> {
    const { client } = this.#parts;
    const header = {};
    const modes = await client.request(master, brokerRequests.GET_ALL_MESSAGE_REQUEST_MODE, {
      header,
    });
    if (this.#timer === undefined) return;
    this.#parts.tables.modes.copy(requestModeTable.decode(modes.body));
  }

  /** A POP group's offset is past its unacknowledged messages, which only the log knows about. */
  #copyOffsets(newest: Offsets): void {
    const { offsets } = this.#parts.tables;
    const usable = [newest, this.#earlyOffsets].find(
      (one) => one !== undefined && this.#hasPopsOf(one.table),
    );
    if (usable !== undefined) {
      this.#cursors.offsets.advance(usable.request, usable.cursor, () =>
        offsets.load(usable.table),
      );
      offsets.isUnsaved ||= usable.table.offsetTable.size > 0;
      this.#earlyOffsets = undefined;
    }
    if (usable !== newest) this.#earlyOffsets ??= newest;
  }

  #hasPopsOf({ offsetTable }: ConsumerOffsetTable): boolean {
    const { store } = this.#parts;
    const last = offsetTable.get(`${POP_JOURNAL_TOPIC}@${REVIVE_GROUP}`)?.get(0) ?? -1;
    if (last < 0) return true;
    const journal = store.topic(POP_JOURNAL_TOPIC).queue(0);
    return journal.maxOffset > last && journal.logOffsetOf(last) < store.flushedEnd;
  }

  /**
   * The progress says which delayed messages are delivered. A new master must have them, or they
   * would be lost, so the progress waits until this log is as long as the master's was.
   */
  async #copyDelays(master: Address): Promise<void> {
    const { client, store } = this.#parts;
    const { delays } = this.#parts.tables;
    if (this.#delivered === undefined) {
      const header = {};
      const progress = await client.request(master, brokerRequests.GET_ALL_DELAY_OFFSET, {
        header,
      });
      const status = await client.request(master, brokerRequests.GET_BROKER_HA_STATUS, { header });
      if (!this.#isFollowing(master)) return;
      this.#delivered = {
        table: delayOffsetTable.decode(progress.body),
        logEnd: haRuntimeInfo.decode(status.body).masterCommitLogMaxOffset,
      };
    }
    if (store.writtenEnd < this.#delivered.logEnd) return;
    delays.load(this.#delivered.table);
    delays.isUnsaved = true;
    this.#delivered = undefined;
  }

  async #copyTimers(master: Address): Promise<void> {
    const timers = this.#parts.tables.timers();
    if (timers === undefined) return;
    const request = brokerRequests.GET_TIMER_CHECK_POINT;
    try {
      const { body } = await this.#parts.client.request(master, request, { header: {} });
      if (this.#timer !== undefined) timers.adopt(body);
    } catch (error) {
      // Timers may be turned off there.
      if (!(error instanceof RemoteRefusal)) throw error;
    }
  }
}

function isSame(one: Address | undefined, other: Address): boolean {
  return one !== undefined && formatAddress(one) === formatAddress(other);
}
