/**
 * Polls a master without a journal for its topics, groups and offsets, so that this slave can replace
 * it. Each round fetches one table after another. A table that fails does not stop the others.
 */
import {
  consumerOffsetTable,
  type DelayOffsetTable,
  delayOffsetTable,
  haRuntimeInfo,
  requestModeTable,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../../protocol/mod.ts';
import { RemoteRefusal, type RemotingClient, type TypedRow } from '../../remoting/mod.ts';
import {
  type Address,
  type Clock,
  DiskError,
  formatAddress,
  NetworkError,
  type Timer,
} from '../../runtime/mod.ts';
import { TableCopy, type TableCopyParts } from './copied-tables.ts';
import { DeletedTopics } from './deleted-topics.ts';
import {
  fetchGroups,
  fetchTopics,
  type PolledMaster,
  requireFollowed,
  runFor,
  TABLE_MS,
} from './master-tables.ts';

const PERIOD_MS = 3000;
const EXPECTED_ERRORS = [RemoteRefusal, Failure, NetworkError, DiskError];

export interface MetadataCopyParts extends TableCopyParts {
  readonly clock: Clock;
  readonly client: Pick<RemotingClient, 'request'>;
  /** Whether this slave is connected to the master's log. */
  readonly followsLog: () => boolean;
}

export class MetadataCopy {
  readonly #parts: MetadataCopyParts;
  readonly #deletedTopics: DeletedTopics;
  #master: Address | undefined;
  #timer: Timer | undefined;
  /** Made at the first start, when the files are loaded. A slave also starts when it gets its id. */
  #tables: TableCopy | undefined;
  /** One with a former master may still wait for its timeout. */
  #round: PolledMaster | undefined;
  /** The steps that failed in their last round. */
  readonly #failed = new Set<string>();
  /** Not taken over yet, because this log may lack some of the delivered messages. */
  #delivered: { readonly table: DelayOffsetTable; readonly logEnd: number } | undefined;

  constructor(parts: MetadataCopyParts) {
    this.#parts = parts;
    this.#deletedTopics = new DeletedTopics(parts);
  }

  /** Where the master serves clients; undefined: there is no master. */
  follow(master: Address | undefined): void {
    const [before, now] = [this.#master, master].map((one) => one && formatAddress(one));
    if (before === now) return;
    this.#master = master;
    this.#endRound();
    void this.#copyAll();
  }

  /** The group has another master than before, or none. It may be this broker. */
  onOtherMaster(): void {
    this.#endRound();
    this.#tables?.onOtherMaster();
  }

  start(): void {
    this.#tables ??= new TableCopy(this.#parts);
    this.#timer = this.#parts.clock.every(PERIOD_MS, () => void this.#copyAll());
    void this.#copyAll();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#endRound();
  }

  #endRound(): void {
    this.#round = undefined;
    this.#delivered = undefined;
    this.#failed.clear();
  }

  async #copyAll(): Promise<void> {
    const { client, clock } = this.#parts;
    const [address, tables] = [this.#master, this.#tables];
    if (this.#timer === undefined || this.#round !== undefined) return;
    if (address === undefined || tables === undefined) return;
    const isFollowed = (): boolean => this.#round === master;
    const master: PolledMaster = { client, clock, address, isFollowed };
    this.#round = master;
    tables.beginRound();
    for (const [name, step] of Object.entries(this.#stepsOf(master, tables))) {
      await this.#attempt(master, name, step);
      if (!isFollowed()) return;
    }
    this.#round = undefined;
  }

  async #attempt(master: PolledMaster, table: string, step: () => Promise<void>): Promise<void> {
    const { log } = this.#parts;
    const facts = { master: formatAddress(master.address), table };
    try {
      await step();
      if (this.#failed.delete(table)) log.info('Copies a table from the master again', facts);
    } catch (error) {
      if (!EXPECTED_ERRORS.some((kind) => error instanceof kind)) throw error;
      if (!master.isFollowed() || this.#failed.has(table)) return;
      this.#failed.add(table);
      const reason = (error as Error).message;
      log.warn('Cannot copy a table from the master; trying again', { ...facts, reason });
    }
  }

  #stepsOf(master: PolledMaster, copy: TableCopy) {
    const { client, followsLog, store, tables } = this.#parts;
    const confirmedBefore = store.confirmOffset;
    const fetch = async (name: keyof typeof brokerRequests, timeoutMs?: number) => {
      const row = brokerRequests[name] as TypedRow<unknown, unknown>;
      return (await client.request(master.address, row, { header: {}, timeoutMs })).body;
    };
    const fetchStatus = async () => haRuntimeInfo.decode(await fetch('GET_BROKER_HA_STATUS'));
    return {
      topics: async () => runFor(master, copy.copyTopics(await fetchTopics(master))),
      groups: async () => runFor(master, copy.copyGroups(await fetchGroups(master))),
      offsets: async () => {
        const body = await fetch('GET_ALL_CONSUMER_OFFSET', TABLE_MS);
        const table = await runFor(master, consumerOffsetTable.decodeInSlices(body, 'offsetTable'));
        await runFor(master, copy.copyOffsets(table));
      },
      // A new master must have the messages that count as delivered, or they would be lost.
      delays: async () => {
        if (this.#delivered === undefined) {
          const table = delayOffsetTable.decode(await fetch('GET_ALL_DELAY_OFFSET'));
          const logEnd = (await fetchStatus()).masterCommitLogMaxOffset;
          requireFollowed(master);
          this.#delivered = { table, logEnd };
        }
        if (store.writtenEnd < this.#delivered.logEnd) return;
        tables.delays.load(this.#delivered.table);
        tables.delays.isUnsaved = true;
        this.#delivered = undefined;
      },
      timers: async () => {
        if (tables.timers() === undefined) return;
        const body = await fetch('GET_TIMER_CHECK_POINT').catch((error: unknown) => {
          // Timers may be turned off there.
          if (!(error instanceof RemoteRefusal)) throw error;
        });
        if (body instanceof Buffer && master.isFollowed()) tables.timers()?.adopt(body);
      },
      modes: async () => {
        const body = await fetch('GET_ALL_MESSAGE_REQUEST_MODE');
        await runFor(master, copy.copyModes(requestModeTable.decode(body)));
      },
      deletions: async () => {
        const { master: isMaster, masterCommitLogMaxOffset: logEnd } = await fetchStatus();
        // The lists of a broker that is no master, or that has another log, show no deletions.
        if (!isMaster || logEnd < confirmedBefore || !followsLog()) return;
        const unlisted = await runFor(master, copy.removeUnlisted());
        for await (const topic of this.#deletedTopics.among(unlisted, master, logEnd)) {
          requireFollowed(master);
          copy.removeTopic(topic, confirmedBefore);
        }
      },
    };
  }
}
