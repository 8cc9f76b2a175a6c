/**
 * What the modes with one master and its slaves share: the master sends its log, and each slave
 * appends it and reports how much it has. A subclass supplies the wire protocol and decides which
 * slaves senders wait for.
 */
import {
  brokerRequests,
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
import type { ConsumeQueue, MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import type { LogLoss } from '../offsets/lost-offsets.ts';
import type { MasterAddresses } from '../registration/registration.ts';
import type { RoleService } from '../role.ts';
import type { SendTimeout } from '../storing/intake.ts';
import { askForFacts } from './broker-facts.ts';
import { copyCompacted } from './compacted-copy.ts';
import type { CopiedTables } from './copied-tables.ts';
import { type Epoch, Epochs } from './epochs.ts';
import { cutToCommonLog } from './log-comparison.ts';
import { LogReceiver } from './log-receiver.ts';
import { GroupExit } from './markers/group-exit.ts';
import type { MasterConnection } from './master-link.ts';
import { TABLE_BYTES_MAX } from './master-tables.ts';
import { MetadataCopy } from './metadata-copy.ts';
import type { MasterProtocol, ReplicaProtocol } from './protocols.ts';
import { type Offer, ReplicaGate, replicaDialer, replicationTlsOf } from './replica-gate.ts';
import { type ReplicaFacts, Replicas } from './replicas.ts';
import type { Replication } from './replication.ts';
import { sharedOptionsOf } from './shared-options.ts';

/** A master with large tables needs some seconds for a snapshot. */
const PREPARE_MS = 10_000;

const MASTER_LACKS_TAIL =
  'The master has lost messages in a power cut or a restore: make this slave the master';

export type Prepared = ResponseHeader<typeof brokerRequests, 'PREPARE_REPLICA'>;

export interface ReplicationParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly tables: CopiedTables;
  /** A function, because the journal needs the intake, which is created after replication. */
  readonly journal: () => MetadataJournal;
  /** Port to the server: requests the end-of-turn work, which answers senders. */
  readonly schedule: () => void;
}

export abstract class MasterSlaveReplication implements Replication {
  readonly replicas: Replicas;
  /** Empty unless this store has been in a group with elections. */
  readonly epochs: Epochs;
  protected readonly exit: GroupExit;
  protected readonly parts: ReplicationParts;
  protected readonly logReceiver: LogReceiver;
  protected readonly client: RemotingClient;
  /** For masters that keep no journal. */
  readonly #metadataCopy: MetadataCopy;
  /** Where the master serves clients. */
  #master: Address | undefined;
  /** Of the master's last answer. */
  #offer: Prepared = {};
  lastLoss: LogLoss | undefined;
  protected isSlave = false;
  /** The master of the last comparison, if it lacks messages of this log, and they were kept. */
  protected lackingMaster: { readonly startMs: number | undefined } | undefined;
  #acknowledgedEnd = 0;
  /** Where the master's log began when it wrote the snapshot that this replica expects. */
  #minOffsetAtSnapshot = 0;

  readonly slaveSide: RoleService = {
    start: () => this.startSlave(),
    stop: () => this.stopSlave(),
  };

  constructor(parts: ReplicationParts) {
    const { config, runtime, store, tables } = parts;
    const { clock, disk, log, network, random } = runtime;
    this.parts = parts;
    this.client = new RemotingClient(withinGroup(runtime, config), {
      frameBytesMax: TABLE_BYTES_MAX,
    });
    this.epochs = new Epochs(disk, `${config.storePathRootDir}/epochFileCheckpoint`);
    this.exit = new GroupExit(disk, config.storePathRootDir, this.epochs);
    this.replicas = new Replicas({
      clock,
      log,
      network,
      gate: new ReplicaGate({ clock, log, random, config, tls: replicationTlsOf(runtime, config) }),
      config,
      store,
      sendableEnd: () => this.sendableEnd,
      protocol: () => this.replicaProtocol(),
      onReport: () => this.#onReport(),
      onEnd: () => this.recheckWaiting(),
    });
    this.logReceiver = new LogReceiver({
      clock,
      log,
      dial: replicaDialer(runtime, config, () => this.#offer),
      config,
      store,
      prepare: (isWanted) => this.#prepare(isWanted),
      protocol: () => this.masterProtocol(),
    });
    this.#metadataCopy = new MetadataCopy({
      clock,
      log,
      client: this.client,
      store,
      tables,
      followsLog: () => this.logReceiver.connection !== undefined,
    });
    store.observe({ onWatermark: () => this.replicas.send() });
    // The next connection copies what is missing.
    store.compaction.onLack = () => {
      clock.endOfTurn(() => void (this.isSlave && this.logReceiver.reconnect()));
    };
  }

  abstract readonly hasElections: boolean;
  abstract readonly mayLackTail: boolean;
  abstract get isSync(): boolean;
  abstract onRegistered(master: MasterAddresses): void;
  abstract onLastSync(): void;

  /** The log offset up to which all slaves that senders wait for have the log. */
  protected abstract get replicatedEnd(): number;
  /** The log offset up to which the slaves' progress lets consumers read; it may be infinite. */
  protected abstract get confirmLimit(): number;
  /** The protocol for a new connection from a slave. */
  protected abstract replicaProtocol(): ReplicaProtocol;
  /** The protocol for a new connection to the master. */
  protected abstract masterProtocol(): MasterProtocol;

  /** How much of the log slaves may get. */
  protected get sendableEnd(): number {
    return this.parts.store.writtenEnd;
  }

  /** This broker has a slave or a master with the same log. */
  protected onFollowing(): void {}

  /** This log is empty, and the master's has lost its beginning: only a snapshot gives the tables. */
  protected onGap(): void {}

  /** Whether the handshake finds the common part of the logs. Otherwise their records are compared. */
  protected comparesEpochs(_master: Address, _isWanted: () => boolean): Promise<boolean> {
    return Promise.resolve(false);
  }

  /** Why the comparison of records must not cut this log at `cut`. */
  protected findObjectionToCut(_cut: number | undefined): string | undefined {
    return undefined;
  }

  /** The comparison of records has shown that the master has all of this log. */
  protected onSameRecords(): void {}

  /** Whether this broker must not follow a master without a snapshot. */
  protected get lacksTables(): boolean {
    return this.parts.store.writtenEnd === 0;
  }

  /** Whether this log may begin later than it should. */
  protected get mayLackStart(): boolean {
    return false;
  }

  /** Whether this log, which the master has no longer, is from the past of the same group. */
  protected abstract isPastOf(master: Address): Promise<boolean>;

  get masterSide(): RoleService {
    return this.replicas;
  }

  get masterConnection(): MasterConnection | undefined {
    return this.logReceiver.connection;
  }

  async askForSnapshot(): Promise<number | undefined> {
    return this.#master && (await this.#askMaster(this.#master, true))?.snapshotEnd;
  }

  async askForLogStart(): Promise<number> {
    const facts = this.#master && (await askForFacts(this.client, this.#master));
    return Number(facts?.get('commitLogMinOffset') ?? 0);
  }

  get sendTimeout(): SendTimeout {
    const { slaveTimeout, syncFlushTimeout } = this.parts.config;
    const lacksSlaves = this.isSync && this.replicatedEnd < this.parts.store.flushedEnd;
    return lacksSlaves
      ? { timeoutMs: slaveTimeout, code: responseCodes.FLUSH_SLAVE_TIMEOUT }
      : { timeoutMs: syncFlushTimeout, code: responseCodes.FLUSH_DISK_TIMEOUT };
  }

  /** The highest log offset that this master has acknowledged, whichever slaves were in sync then. */
  get acknowledgedEnd(): number {
    return this.#acknowledgedEnd;
  }

  takeSafeEnd(): number {
    const end = this.#safeEnd;
    assert(end <= this.parts.store.writtenEnd, 'acknowledgements only of what is written');
    this.#acknowledgedEnd = Math.max(this.#acknowledgedEnd, end);
    return end;
  }

  neededFrom(): number {
    return this.replicas.neededFrom();
  }

  epochAt(offset: number): Epoch | undefined {
    const isOfGroup = offset < (this.exit.offset ?? Number.POSITIVE_INFINITY);
    return this.hasElections && isOfGroup ? this.epochs.at(offset) : undefined;
  }

  replicaFacts(): ReplicaFacts[] {
    return this.replicas.facts();
  }

  /** Call this when slaves have more of the log, or other slaves count: senders may be answered. */
  recheckWaiting(): void {
    this.parts.schedule();
  }

  close(): Promise<void> {
    return this.client.close();
  }

  /** Where the master serves clients, and its answer before the last connection. */
  protected get master(): { readonly address: Address | undefined; readonly answer: Prepared } {
    return { address: this.#master, answer: this.#offer };
  }

  /** Sets where the master serves clients. Returns whether that is a change. */
  protected followMaster(master: Address | undefined): boolean {
    const [before, now] = [this.#master, master].map((one) => one && formatAddress(one));
    if (before === now) return false;
    this.#master = master;
    this.#metadataCopy.follow(undefined);
    if (before !== undefined) this.#metadataCopy.onOtherMaster();
    this.parts.journal().onOtherMaster();
    return true;
  }

  protected startSlave(): void {
    this.isSlave = true;
    this.logReceiver.start();
    this.#metadataCopy.start();
  }

  protected stopSlave(): void {
    this.isSlave = false;
    this.logReceiver.stop();
    this.#metadataCopy.stop();
  }

  /**
   * A new master must assume that its predecessor has acknowledged the whole log. `isLoss`: the log
   * may lack messages that consumers have read.
   */
  protected takeOver(isLoss: boolean): void {
    const { runtime, store } = this.parts;
    const logEnd = store.writtenEnd;
    this.#acknowledgedEnd = logEnd;
    this.lastLoss = isLoss ? { logEnd, wallMs: runtime.clock.wallMs(), isNew: true } : undefined;
    this.#metadataCopy.onOtherMaster();
  }

  /** The log offset up to which the log is on disk and on slaves, as far as the options ask. */
  get #safeEnd(): number {
    // A former master must not answer the senders that still wait.
    if (this.isSlave) return 0;
    const { flushDiskType } = this.parts.config;
    const { flushedEnd, writtenEnd } = this.parts.store;
    const stored = flushDiskType === 'SYNC_FLUSH' ? flushedEnd : writtenEnd;
    return this.isSync ? Math.min(stored, this.replicatedEnd) : stored;
  }

  /** Most reports release no sender and no consumer, and then no end-of-turn work is needed. */
  #onReport(): void {
    this.onFollowing();
    const { confirmOffset, writtenEnd } = this.parts.store;
    const confirmsMore = Math.min(this.confirmLimit, writtenEnd) > confirmOffset;
    if (confirmsMore || this.#safeEnd > this.#acknowledgedEnd) this.recheckWaiting();
  }

  offer(isForBroker: boolean): Offer {
    return this.replicas.offer(isForBroker);
  }

  /** Resolves with whether this log can follow the master's. */
  async #prepare(isWanted: () => boolean): Promise<boolean> {
    const { journal, store } = this.parts;
    const master = this.#master;
    this.#offer = {};
    if (master === undefined) return true;
    const prepared = await this.#askMaster(master, false);
    if (!isWanted()) return false;
    this.#offer = prepared ?? {};
    if (prepared?.hasCompacted !== true) store.compactedTransfer.takenFor = undefined;
    if (prepared === undefined) journal().switchOff();
    this.#metadataCopy.follow(prepared === undefined ? master : undefined);
    if (!(await this.#fitLog(master, prepared ?? {}, isWanted))) return false;
    this.onFollowing();
    if (prepared !== undefined) await this.#catchUp(master, prepared, isWanted);
    return true;
  }

  /** Gets from the master what its log no longer has. */
  async #catchUp(master: Address, prepared: Prepared, isWanted: () => boolean): Promise<void> {
    const { journal, runtime, store } = this.parts;
    this.#checkForGap(prepared);
    if (prepared.hasCompacted === true) {
      await copyCompacted({ log: runtime.log, client: this.client, store }, master, isWanted);
    }
    const mustAsk = journal().needsSnapshot && prepared.snapshotEnd === undefined;
    const answer = mustAsk ? await this.#askMaster(master, true) : prepared;
    if (isWanted()) await this.#expectSnapshot(answer);
  }

  #checkForGap({ minOffset = 0 }: Prepared): void {
    if (this.parts.store.writtenEnd > 0 || minOffset === 0) return;
    this.onGap();
    // The snapshot may have expired before this replica could connect.
    if (minOffset !== this.#minOffsetAtSnapshot) this.parts.journal().forgetSnapshot();
  }

  /** Undefined if the master keeps no journal. */
  async #askMaster(master: Address, needsSnapshot: boolean): Promise<Prepared | undefined> {
    try {
      const { code, header } = await this.client.request(master, brokerRequests.PREPARE_REPLICA, {
        header: { needsSnapshot, ...sharedOptionsOf(this.parts.config) },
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

  /** Removes from this log what prevents it from following; resolves with false if it must not. */
  async #fitLog(
    master: Address,
    { minOffset, mayLackTail, startMs }: Prepared,
    isWanted: () => boolean,
  ): Promise<boolean> {
    const { runtime, store } = this.parts;
    const gap = this.#findGap(minOffset);
    if (gap !== undefined) {
      if (!(await this.isPastOf(master)) || !isWanted()) return false;
      this.#startAnew(gap);
    }
    if (await this.comparesEpochs(master, isWanted)) return true;
    const parts = {
      log: runtime.log,
      client: this.client,
      store,
      isSlave: isWanted,
      findObjection: (cut: number | undefined) =>
        mayLackTail === true ? MASTER_LACKS_TAIL : this.findObjectionToCut(cut),
    };
    const fits = await cutToCommonLog(parts, master);
    if (!isWanted()) return fits;
    const hasOnlyCopy = !fits && (mayLackTail === true || this.hasMessagesFrom(0));
    this.lackingMaster = hasOnlyCopy ? { startMs } : undefined;
    if (hasOnlyCopy) return false;
    if (fits) this.onSameRecords();
    else this.#startAnew('it has only metadata, and nothing in common with the master');
    return true;
  }

  /** Why this log must be copied again from a master whose log begins at `masterStart`. */
  #findGap(masterStart: number | undefined): string | undefined {
    const { minOffset, writtenEnd } = this.parts.store;
    if (masterStart === undefined || writtenEnd === 0) return undefined;
    if (writtenEnd < masterStart) return 'the master has deleted what it lacks';
    return this.mayLackStart && minOffset > masterStart ? 'its first files are missing' : undefined;
  }

  /** Whether the log has more than metadata from `offset` on. */
  hasMessagesFrom(offset: number): boolean {
    const { store } = this.parts;
    const topics = [...store.topicNames].filter((name) => name !== METADATA_JOURNAL_TOPIC);
    const isLater = (queue: ConsumeQueue): boolean =>
      queue.nextOffset > 0 && (offset === 0 || queue.logOffsetOf(queue.maxOffset - 1) >= offset);
    return topics.some((name) => store.queuesOf(name).some(isLater));
  }

  async #expectSnapshot({
    minOffset = 0,
    snapshotEnd,
    snapshotOffset,
  }: Prepared = {}): Promise<void> {
    const journal = this.parts.journal();
    if (snapshotOffset !== undefined && snapshotEnd !== undefined) {
      this.#minOffsetAtSnapshot = minOffset;
      await journal.expect({ snapshotOffset, snapshotEnd });
    } else if (!journal.isOn || (journal.needsSnapshot && this.lacksTables)) {
      throw new NetworkError('Refused', 'The master cannot write a snapshot now');
    }
  }

  #startAnew(reason: string): void {
    const { runtime, store } = this.parts;
    assert(this.isSlave, 'that only a slave removes its log');
    runtime.log.warn("Removed this replica's log: copying that of the master", {
      reason,
      logEnd: store.writtenEnd,
    });
    store.clear();
    this.epochs.cutAt(0);
    this.exit.forget();
  }
}
