/**
 * The side of a slave. Before each connection it compares its log with the master's, does what
 * `log-fit.ts` decides, and gets what the master's log no longer has.
 */
import { epochCache } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type LogState,
  METADATA_JOURNAL_TOPIC,
  type ResponseHeader,
  responseCodes,
} from '../../protocol/mod.ts';
import { RemoteRefusal, RemotingClient, withinGroup } from '../../remoting/mod.ts';
import {
  type Address,
  assert,
  formatAddress,
  NetworkError,
  type Runtime,
} from '../../runtime/mod.ts';
import { type ConsumeQueue, type MessageStore, StoreError } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import { findMessage } from '../storing/store-message.ts';
import { askForFacts } from './broker-facts.ts';
import { copyCompacted } from './compacted-copy.ts';
import type { CopiedTables } from './copied-tables.ts';
import type { Master } from './core-events.ts';
import { EpochMaster } from './epoch-protocol.ts';
import { type LogHistory, PLAIN_EPOCH } from './epochs.ts';
import { findCommonEnd, hasOtherStart } from './log-comparison.ts';
import { type Fit, findGap, fitLog, type MasterLog, type Mode, type OwnLog } from './log-fit.ts';
import { FRAME_BYTES_MAX, LogReceiver } from './log-receiver.ts';
import { TABLE_BYTES_MAX } from './master-tables.ts';
import { MetadataCopy } from './metadata-copy.ts';
import { PlainMaster } from './plain-protocol.ts';
import type { MasterProtocol } from './protocols.ts';
import { replicaDialer } from './replica-gate.ts';
import { sharedOptionsOf } from './shared-options.ts';
import type { ReplicaState } from './state/replica-state.ts';

/** A master with large tables needs some seconds for a snapshot. */
const PREPARE_MS = 10_000;
const HOUR_MS = 3_600_000;

export type Prepared = ResponseHeader<typeof brokerRequests, 'PREPARE_REPLICA'>;

export interface FollowerParts {
  readonly mode: Mode;
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly tables: CopiedTables;
  /** A function, because the journal needs the intake, which is created after replication. */
  readonly journal: () => MetadataJournal;
}

export class Follower {
  readonly receiver: LogReceiver;
  readonly client: RemotingClient;
  /** For masters that keep no journal. */
  readonly metadataCopy: MetadataCopy;
  /** Where the master serves clients, and its answer before the last connection. */
  master: Address | undefined;
  answer: Prepared = {};
  /** The answer of the master of the last comparison, if it lacks messages that this log has kept. */
  lackingMaster: Prepared | undefined;
  /** The master's confirm offset, which comes with each frame of the log. */
  confirmedByMaster = 0;
  /** See `MasterLog`. */
  lossEpoch: number | undefined;
  readonly #parts: FollowerParts;
  readonly #state: ReplicaState;
  #isRunning = false;
  /** Of the last election. */
  #role = { epoch: -1, ownId: 0 };
  #hasOtherStart = false;
  /** The end of the master's log when this broker last connected; infinite before that. */
  #masterEnd: number = Number.POSITIVE_INFINITY;
  /** The log before this offset has the snapshot for missing tables. The next master may cut it. */
  #tablesEnd = 0;
  /** Where the master's log began when it wrote the snapshot that this replica expects. */
  #minOffsetAtSnapshot = 0;

  constructor(parts: FollowerParts, state: ReplicaState) {
    const { config, runtime, store, tables } = parts;
    const { clock, log } = runtime;
    this.#parts = parts;
    this.#state = state;
    this.client = new RemotingClient(withinGroup(runtime, config), {
      frameBytesMax: TABLE_BYTES_MAX,
    });
    this.receiver = new LogReceiver({
      clock,
      log,
      dial: replicaDialer(runtime, config, () => this.answer),
      config,
      store,
      prepare: (isWanted) => this.#prepare(isWanted),
      protocol: () => this.#createProtocol(),
    });
    this.metadataCopy = new MetadataCopy({
      clock,
      log,
      client: this.client,
      store,
      tables,
      followsLog: () => this.receiver.connection !== undefined,
    });
    // The next connection copies what is missing.
    store.compaction.onLack = () => {
      clock.endOfTurn(() => void (this.#isRunning && this.receiver.reconnect()));
    };
  }

  start(): void {
    this.#isRunning = true;
    this.receiver.start();
    this.metadataCopy.start();
  }

  stop(): void {
    this.#isRunning = false;
    this.receiver.stop();
    this.metadataCopy.stop();
    this.confirmedByMaster = 0;
  }

  /** What an election may assume about this log. Reading it notes that the log has become complete. */
  get logState(): LogState {
    // All that was confirmed before this broker connected is before that offset.
    if (this.#parts.store.writtenEnd >= this.#masterEnd) {
      if (this.#state.saved.lack === 'tables') this.#tablesEnd = this.#masterEnd;
      this.#state.noteComplete();
    }
    return this.#state.logState;
  }

  /** Whether this broker must not follow a master without a snapshot. */
  get lacksTables(): boolean {
    const { mode, store } = this.#parts;
    if (mode === 'configured') return store.writtenEnd === 0;
    return this.#state.saved.lack === 'tables' || store.confirmOffset < this.#tablesEnd;
  }

  /** Until it has caught up again, this broker is elected only if no other can be. */
  noteLostTables(): void {
    this.distrustLog();
    if (this.#parts.mode !== 'configured') this.#state.noteLack('tables');
  }

  /** The log may have missed confirmed records. */
  distrustLog(): void {
    this.#masterEnd = Number.POSITIVE_INFINITY;
    this.#state.noteDoubt();
  }

  /** Sets where the master serves clients. Returns whether that is a change. */
  follow(master: Address | undefined): boolean {
    const [before, now] = [this.master, master].map((one) => one && formatAddress(one));
    this.master = master;
    if (before === now) return false;
    this.metadataCopy.follow(undefined);
    if (before !== undefined) this.metadataCopy.onOtherMaster();
    this.#parts.journal().onOtherMaster();
    return true;
  }

  /** Always with a new connection: the same address may have been the master in an earlier epoch. */
  followElected(master: Master | undefined, epoch: number, ownId: number): void {
    if (!this.follow(master?.address)) this.#parts.journal().onOtherMaster();
    this.receiver.follow(undefined);
    this.#role = { epoch, ownId };
    this.receiver.follow(master?.log);
  }

  /** Has the master write a snapshot, and resolves with its end if it does. */
  async askForSnapshot(): Promise<number | undefined> {
    return this.master && (await this.#askMaster(this.master, true))?.snapshotEnd;
  }

  /** The master removes what has expired by its own settings. */
  async askForCleanup(): Promise<void> {
    const { DELETE_EXPIRED_COMMITLOG: row } = brokerRequests;
    if (this.master !== undefined) await this.client.request(this.master, row, { header: {} });
  }

  async askForLogStart(): Promise<number> {
    const facts = this.master && (await askForFacts(this.client, this.master));
    return Number(facts?.get('commitLogMinOffset') ?? 0);
  }

  /** Whether the log has more than metadata from `offset` on. */
  hasMessagesFrom(offset: number): boolean {
    const { store } = this.#parts;
    const topics = [...store.topicNames].filter((name) => name !== METADATA_JOURNAL_TOPIC);
    const isLater = (queue: ConsumeQueue): boolean =>
      queue.nextOffset > 0 && (offset === 0 || queue.logOffsetOf(queue.maxOffset - 1) >= offset);
    return topics.some((name) => store.queuesOf(name).some(isLater));
  }

  /** What is cut is saved in a file. Throws `DiskError`. */
  cutAt(offset: number): void {
    const { runtime, store } = this.#parts;
    const from = store.rawLog.boundaryAt(offset);
    assert(this.#isRunning && from !== undefined, 'a slave that cuts its log between two records');
    if (from < this.#tablesEnd && this.lacksTables) this.noteLostTables();
    const savedAs = store.rawLog.saveTail(from);
    store.truncate(from);
    this.#tablesEnd = Math.min(this.#tablesEnd, from);
    this.confirmedByMaster = Math.min(this.confirmedByMaster, from);
    assert(store.confirmOffset <= store.writtenEnd, 'a confirm offset within the log');
    runtime.log.warn('Removed messages that the master does not have', { from, savedAs });
  }

  /** Resolves with whether this log can follow the master's. */
  async #prepare(isWanted: () => boolean): Promise<boolean> {
    const { journal, store } = this.#parts;
    const { master } = this;
    this.answer = {};
    if (master === undefined) return true;
    const prepared = await this.#askMaster(master, false);
    if (!isWanted()) return false;
    this.answer = prepared ?? {};
    if (prepared?.hasCompacted !== true) store.compactedTransfer.takenFor = undefined;
    if (prepared === undefined) journal().switchOff();
    this.metadataCopy.follow(prepared === undefined ? master : undefined);
    if (!(await this.#compare(master, isWanted))) return false;
    if (prepared !== undefined) await this.#catchUp(master, prepared, isWanted);
    return true;
  }

  /** Fits the log now, unless the epochs of the handshake will do. Resolves with false for a refusal. */
  async #compare(master: Address, isWanted: () => boolean): Promise<boolean> {
    const { mode, store } = this.#parts;
    const readers = { client: this.client, store };
    const fit = (found: MasterLog): boolean =>
      isWanted() && this.#fit({ ...this.answer, ...found }) !== 'refuse';
    if (findGap(this.#ownLog, this.answer) !== undefined) {
      return fit(mode === 'configured' ? {} : { history: await this.#askForHistory(master) });
    }
    const hasEpochs = mode === 'controllers' && this.#state.epochs.last !== undefined;
    const isOther = hasEpochs && (await hasOtherStart(readers, master));
    if (isWanted()) this.#hasOtherStart = isOther;
    if (isOther || (await this.#sharesEpoch(master))) return isWanted();
    // Two brokers that were a configured pair may both have led, and have only records in common.
    const sharedEnd = await findCommonEnd(readers, master);
    return hasEpochs && sharedEnd === undefined ? isWanted() : fit({ sharedEnd });
  }

  async #sharesEpoch(master: Address): Promise<boolean> {
    const { mode } = this.#parts;
    const ours = new Set(this.#state.epochs.all.map(({ epoch }) => epoch));
    // Terms say all about a log without plain records.
    if (mode === 'dledger' && !ours.delete(PLAIN_EPOCH)) return true;
    if (mode === 'configured' || ours.size === 0) return false;
    return (await this.#askForHistory(master)).epochs.some(({ epoch }) => ours.has(epoch));
  }

  #createProtocol(): MasterProtocol {
    if (this.#parts.mode === 'configured') return new PlainMaster(FRAME_BYTES_MAX);
    return new EpochMaster({
      ownId: this.#role.ownId,
      frameBytesMax: FRAME_BYTES_MAX,
      onHistory: (history) => this.#onHandshake(history),
      onEpoch: ({ epoch, start }) => this.#state.epochs.begin(epoch, start),
      // The receiver commits at the end of the turn, after its report.
      onConfirmed: (offset) => (this.confirmedByMaster = offset),
    });
  }

  #onHandshake(history: LogHistory): void {
    const { epoch } = this.#role;
    if (this.#parts.mode === 'dledger' && history.epochs.at(-1)?.epoch !== epoch) {
      throw new StoreError('Unreadable', `it is not the master of term ${epoch}`);
    }
    // A log without epochs was compared by its records.
    const fit =
      this.#state.epochs.last && this.#fit({ history, hasOtherStart: this.#hasOtherStart });
    if (fit === 'refuse') throw new StoreError('Unreadable', 'it lacks messages of this broker');
    if (fit === 'copyAnew') this.receiver.reconnect();
    else this.#masterEnd = history.end;
  }

  /** Throws `DiskError`. */
  #fit(master: MasterLog): Fit['kind'] {
    const { runtime, store } = this.#parts;
    assert(this.#isRunning, 'that only a slave changes its log');
    const fit = fitLog(this.#ownLog, { ...master, lossEpoch: this.lossEpoch });
    const facts = { logEnd: store.writtenEnd, confirmOffset: store.confirmOffset };
    const isLacking = fit.kind === 'refuse' && store.writtenEnd >= (master.minOffset ?? 0);
    this.lackingMaster = isLacking ? this.answer : undefined;
    if (fit.kind === 'refuse') {
      runtime.log.error(fit.reason, facts);
      return fit.kind;
    }
    if (fit.kind === 'cut') this.cutAt(fit.at);
    if (fit.kind === 'copyAnew') this.#clear(fit.reason);
    this.#noteFitted(master);
    return fit.kind;
  }

  #clear(reason: string): void {
    const { runtime, store } = this.#parts;
    const facts = { reason, logEnd: store.writtenEnd };
    runtime.log.warn("Removed this replica's log: copying that of the master", facts);
    this.noteLostTables();
    store.clear();
    this.confirmedByMaster = 0;
    this.#state.epochs.cutAt(0);
    this.#state.save({ exit: undefined });
  }

  /** The master has all of this log. */
  #noteFitted({ history, isSync }: MasterLog): void {
    const { mode, store } = this.#parts;
    const state = this.#state;
    if (mode === 'configured') {
      const origin = isSync === true ? 'sync' : 'async';
      state.note({ origin, lack: undefined, promotedAt: undefined, acknowledgedEnd: undefined });
      state.noteExit();
      return;
    }
    if (history !== undefined) state.epochs.cutAt(store.writtenEnd);
    // The cut may have removed plain records that hid the terms before them.
    else if (mode === 'dledger') state.epochs.adoptTerms(store);
    else state.epochs.cutAt(0);
    state.epochs.shorten(store.minOffset);
    if (state.saved.exit ?? state.saved.lone) state.save({ exit: undefined, lone: undefined });
  }

  get #ownLog(): OwnLog {
    const { config, journal, mode, runtime, store } = this.#parts;
    const { epochs, exitOffset, saved } = this.#state;
    return {
      mode,
      saved,
      exitOffset,
      epochs: epochs.all,
      start: store.minOffset,
      end: store.writtenEnd,
      confirmOffset: store.confirmOffset,
      mayLackStart: mode !== 'configured' && saved.lack === 'tables',
      hasMessagesFrom: (offset) => this.hasMessagesFrom(offset),
      hasDeletionFrom: (offset) => journal().hasDeletionSince(offset),
      isBoundary: (offset) => store.rawLog.boundaryAt(offset) !== undefined,
      hasExpired: () => {
        const newestMs = findMessage(store, store.rawLog.lastRecord() ?? -1)?.storeTimestamp ?? 0;
        const isOld = newestMs + config.fileReservedTime * HOUR_MS <= runtime.clock.wallMs();
        return journal().hasRecords && isOld;
      },
    };
  }

  /** Gets from the master what its log no longer has. */
  async #catchUp(master: Address, prepared: Prepared, isWanted: () => boolean): Promise<void> {
    const { journal, runtime, store } = this.#parts;
    this.#checkForGap(prepared);
    if (prepared.hasCompacted === true) {
      await copyCompacted({ log: runtime.log, client: this.client, store }, master, isWanted);
    }
    const mustAsk = journal().needsSnapshot && prepared.snapshotEnd === undefined;
    const answer = mustAsk ? await this.#askMaster(master, true) : prepared;
    if (isWanted()) await this.#expectSnapshot(answer);
  }

  #checkForGap({ minOffset = 0 }: Prepared): void {
    if (this.#parts.store.writtenEnd > 0 || minOffset === 0) return;
    this.noteLostTables();
    // The snapshot may have expired before this replica could connect.
    if (minOffset !== this.#minOffsetAtSnapshot) this.#parts.journal().forgetSnapshot();
  }

  async #expectSnapshot({
    minOffset = 0,
    snapshotEnd,
    snapshotOffset,
  }: Prepared = {}): Promise<void> {
    const journal = this.#parts.journal();
    if (snapshotOffset !== undefined && snapshotEnd !== undefined) {
      this.#minOffsetAtSnapshot = minOffset;
      await journal.expect({ snapshotOffset, snapshotEnd });
    } else if (!journal.isOn || (journal.needsSnapshot && this.lacksTables)) {
      throw new NetworkError('Refused', 'The master cannot write a snapshot now');
    }
  }

  /** Undefined if the master keeps no journal. */
  async #askMaster(master: Address, needsSnapshot: boolean): Promise<Prepared | undefined> {
    try {
      const { code, header } = await this.client.request(master, brokerRequests.PREPARE_REPLICA, {
        header: { needsSnapshot, ...sharedOptionsOf(this.#parts.config) },
        outcomes: [responseCodes.REQUEST_CODE_NOT_SUPPORTED],
        timeoutMs: PREPARE_MS,
      });
      return code === responseCodes.SUCCESS ? header : undefined;
    } catch (error) {
      // An old DNS record may have led to another broker.
      if (error instanceof RemoteRefusal) this.client.disconnect(formatAddress(master));
      throw error;
    }
  }

  async #askForHistory(master: Address): Promise<LogHistory> {
    const { GET_BROKER_EPOCH_CACHE: row } = brokerRequests;
    const { body } = await this.client.request(master, row, { header: {} });
    const { epochList, maxOffset: end } = epochCache.decode(body);
    return { epochs: epochList.map(({ epoch, startOffset: start }) => ({ epoch, start })), end };
  }
}
