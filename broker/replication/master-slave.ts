/**
 * What the modes with one master and its slaves share: the master sends its log, and each slave
 * appends it and reports how much it has. A subclass supplies the wire protocol and decides which
 * slaves senders wait for.
 */
import { responseCodes } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { MasterAddresses } from '../registration/registration.ts';
import type { RoleService } from '../role.ts';
import type { SendTimeout } from '../storing/intake.ts';
import { Epochs } from './epochs.ts';
import { cutToCommonLog } from './log-comparison.ts';
import { LogReceiver, type MasterConnection } from './log-receiver.ts';
import { type CopiedTables, MetadataCopy } from './metadata-copy.ts';
import type { MasterProtocol, ReplicaProtocol } from './protocols.ts';
import { type ReplicaFacts, Replicas } from './replicas.ts';
import type { Replication } from './replication.ts';

export interface ReplicationParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly tables: CopiedTables;
  /** Port to the server: requests the end-of-turn work, which answers senders. */
  readonly schedule: () => void;
}

export abstract class MasterSlaveReplication implements Replication {
  readonly replicas: Replicas;
  /** Empty unless this store has been in a group with elections. */
  readonly epochs: Epochs;
  protected readonly parts: ReplicationParts;
  protected readonly logReceiver: LogReceiver;
  protected readonly metadataCopy: MetadataCopy;
  readonly #client: RemotingClient;
  #isSlave = false;
  #acknowledgedEnd = 0;

  readonly slaveSide: RoleService = {
    start: () => this.startSlave(),
    stop: () => this.stopSlave(),
  };

  constructor(parts: ReplicationParts) {
    const { config, runtime, store, tables } = parts;
    const { clock, disk, log, network } = runtime;
    this.parts = parts;
    this.#client = new RemotingClient(runtime);
    this.epochs = new Epochs(disk, `${config.storePathRootDir}/epochFileCheckpoint`);
    this.replicas = new Replicas({
      clock,
      log,
      network,
      config,
      store,
      protocol: () => this.replicaProtocol(),
      onReport: () => this.#onReport(),
      onEnd: () => this.recheckWaiting(),
    });
    this.logReceiver = new LogReceiver({
      clock,
      log,
      network,
      config,
      store,
      prepare: () => this.#compareLogs(),
      protocol: () => this.masterProtocol(),
    });
    this.metadataCopy = new MetadataCopy({ clock, log, client: this.#client, store, tables });
    store.observe({ onWatermark: () => this.replicas.send() });
  }

  abstract readonly hasElections: boolean;
  abstract get isSync(): boolean;
  abstract onRegistered(master: MasterAddresses): void;

  /** The log offset up to which all slaves that senders wait for have the log. */
  protected abstract get replicatedEnd(): number;
  /** The log offset up to which the slaves' progress lets consumers read; it may be infinite. */
  protected abstract get confirmLimit(): number;
  /** The protocol for a new connection from a slave. */
  protected abstract replicaProtocol(): ReplicaProtocol;
  /** The protocol for a new connection to the master. */
  protected abstract masterProtocol(): MasterProtocol;

  get masterSide(): RoleService {
    return this.replicas;
  }

  get masterConnection(): MasterConnection | undefined {
    return this.logReceiver.connection;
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
    this.#acknowledgedEnd = Math.max(this.#acknowledgedEnd, end);
    return end;
  }

  neededFrom(): number {
    return this.replicas.neededFrom();
  }

  replicaFacts(): ReplicaFacts[] {
    return this.replicas.facts();
  }

  /** Call this when slaves have more of the log, or other slaves count: senders may be answered. */
  recheckWaiting(): void {
    this.parts.schedule();
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  protected startSlave(): void {
    this.#isSlave = true;
    this.logReceiver.start();
    this.metadataCopy.start();
  }

  protected stopSlave(): void {
    this.#isSlave = false;
    this.logReceiver.stop();
    this.metadataCopy.stop();
  }

  /** A new master must assume that its predecessor has acknowledged the whole log. */
  protected assumeAllAcknowledged(): void {
    this.#acknowledgedEnd = this.parts.store.writtenEnd;
  }

  /** The log offset up to which the log is on disk and on slaves, as far as the options ask. */
  get #safeEnd(): number {
    const { flushDiskType } = this.parts.config;
    const { flushedEnd, writtenEnd } = this.parts.store;
    const stored = flushDiskType === 'SYNC_FLUSH' ? flushedEnd : writtenEnd;
    return this.isSync ? Math.min(stored, this.replicatedEnd) : stored;
  }

  /** Most reports release no sender and no consumer, and then no end-of-turn work is needed. */
  #onReport(): void {
    const { confirmOffset, writtenEnd } = this.parts.store;
    const confirmsMore = Math.min(this.confirmLimit, writtenEnd) > confirmOffset;
    if (confirmsMore || this.#safeEnd > this.#acknowledgedEnd) this.recheckWaiting();
  }

  /**
   * Resolves with whether this log can follow the master's. A log with epochs needs no comparison
   * of records: epochs are compared in the handshake.
   */
  #compareLogs(): Promise<boolean> {
    const { runtime, store } = this.parts;
    const { master } = this.metadataCopy;
    const hasEpochs = this.epochs.last !== undefined;
    if (master === undefined || hasEpochs) return Promise.resolve(true);
    const isSlave = (): boolean => this.#isSlave;
    return cutToCommonLog({ log: runtime.log, client: this.#client, store, isSlave }, master);
  }
}
