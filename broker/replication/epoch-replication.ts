/**
 * What the modes with elections share. Each master writes in its own epoch (`epochs.ts`), and a slave
 * cuts from its log what its master does not have. A subclass decides how far the log is confirmed,
 * and where a slave cuts.
 */
import { epochCache } from '../../protocol/bodies/mod.ts';
import { brokerRequests, type LogState } from '../../protocol/mod.ts';
import { type Address, assert } from '../../runtime/mod.ts';
import type { LogOffset } from '../../store/mod.ts';
import { EpochMaster, EpochReplica } from './epoch-protocol.ts';
import type { LogHistory } from './epochs.ts';
import { FRAME_BYTES_MAX } from './log-receiver.ts';
import { LogTrust } from './log-trust.ts';
import { MasterSlaveReplication, type ReplicationParts } from './master-slave.ts';
import type { MasterProtocol, ReplicaProtocol } from './protocols.ts';

export abstract class EpochReplication extends MasterSlaveReplication {
  override readonly hasElections = true;
  /** Such a broker is elected only if no other has more. */
  override readonly mayLackTail = false;
  /** The id of this broker as a slave; 0 until it has one. */
  ownId = 0;
  protected readonly trust: LogTrust;
  /** The end of the master's log when this broker last connected; infinite before that. */
  #masterEnd: number = Number.POSITIVE_INFINITY;
  /** The log before this offset has the snapshot for missing tables. The next master may cut it. */
  #tablesEnd = 0;

  constructor(parts: ReplicationParts) {
    super(parts);
    const { config, runtime, store } = parts;
    this.trust = new LogTrust(runtime.disk, config.storePathRootDir, store);
    // Like a broker without tables, it is elected only if no other can be. It copies the log again.
    if (store.facts().lacksStart) this.trust.noteLostTables();
  }

  /** Cuts from this log what the master does not have. Throws a `StoreError` if it must not follow. */
  protected abstract truncateTo(theirs: LogHistory): void;
  protected abstract onMasterConfirmed(offset: number): void;

  /** Whether a replica that has accepted the history may copy the log. */
  protected admit(_replicaId: number): boolean {
    return true;
  }

  /** What an election may assume about this log. */
  get logState(): LogState {
    // All that was confirmed before this broker connected is before that offset.
    if (this.parts.store.writtenEnd >= this.#masterEnd) {
      if (this.trust.lacksTables) this.#tablesEnd = this.#masterEnd;
      this.trust.noteComplete();
    }
    return this.trust.state;
  }

  override onLastSync(): void {
    this.trust.noteStop(this.parts.store.writtenEnd);
  }

  onTablesLost(): void {
    this.parts.runtime.log.warn(
      'Metadata is missing: this broker is elected only if no other can be',
    );
    this.trust.noteLostTables();
  }

  /** The controllers do not know this process, so its log may have missed confirmed records. */
  distrustLog(): void {
    this.#masterEnd = Number.POSITIVE_INFINITY;
    this.trust.noteDoubt();
  }

  /** Ignored: a name server may still know a former master. */
  override onRegistered(): void {}

  /** Follows the elected master, which serves clients at `master` and sends its log from `log`. */
  followElected(master: Address | undefined, log: Address | undefined): void {
    this.followMaster(master);
    // The same address may have been the master in an earlier epoch.
    this.parts.journal().onOtherMaster();
    this.logReceiver.follow(log);
  }

  /** From now on the store confirms up to `confirmLimit`. */
  protected limitConfirmation(): void {
    const { config, store } = this.parts;
    const isSynced = config.flushDiskType === 'SYNC_FLUSH';
    store.confirmBy((log) =>
      Math.min(this.confirmLimit, isSynced ? log.flushedEnd : log.writtenEnd),
    );
  }

  /** The terms of a DLedger log are its epochs. RocketMQ does not note them in the file of epochs. */
  protected adoptTerms(): void {
    const { store } = this.parts;
    const { rawLog } = store;
    const noted = this.epochs.at(rawLog.lastRecord() ?? 0)?.epoch;
    if (store.facts().wasOurs && noted === (rawLog.lastEntry()?.term ?? 0)) return;
    this.epochs.replace(rawLog.findTerms().map(({ term, start }) => ({ epoch: term, start })));
  }

  protected override onGap(): void {
    this.#masterEnd = Number.POSITIVE_INFINITY;
    if (!this.trust.lacksTables) this.trust.noteLostTables();
  }

  protected override get mayLackStart(): boolean {
    return this.trust.lacksTables;
  }

  protected override get lacksTables(): boolean {
    return this.trust.lacksTables || this.parts.store.confirmOffset < this.#tablesEnd;
  }

  protected override replicaProtocol(): ReplicaProtocol {
    const { store } = this.parts;
    return new EpochReplica({
      epochs: this.epochs,
      logEnd: () => store.writtenEnd,
      confirmOffset: () => store.confirmOffset,
      admit: (replicaId) => this.admit(replicaId),
    });
  }

  protected override masterProtocol(): MasterProtocol {
    return new EpochMaster({
      ownId: this.ownId,
      frameBytesMax: FRAME_BYTES_MAX,
      onHistory: (theirs) => {
        assert(this.isSlave, 'that only a slave cuts its log');
        this.truncateTo(theirs);
        this.#masterEnd = theirs.end;
      },
      onEpoch: ({ epoch, start }) => this.epochs.begin(epoch, start),
      // The receiver commits at the end of the turn, after its report.
      onConfirmed: (offset) => this.onMasterConfirmed(offset),
    });
  }

  protected async askForHistory(master: Address): Promise<LogHistory> {
    const { GET_BROKER_EPOCH_CACHE: row } = brokerRequests;
    const { body } = await this.client.request(master, row, { header: {} });
    const { epochList, maxOffset: end } = epochCache.decode(body);
    return { epochs: epochList.map(({ epoch, startOffset: start }) => ({ epoch, start })), end };
  }

  protected cutAt(offset: LogOffset): void {
    const { runtime, store } = this.parts;
    if (offset < this.#tablesEnd && this.lacksTables) this.trust.noteLostTables();
    const savedAs = store.rawLog.saveTail(offset);
    store.truncate(offset);
    this.#tablesEnd = Math.min(this.#tablesEnd, offset);
    assert(store.confirmOffset <= store.writtenEnd, 'a confirm offset within the log');
    runtime.log.warn('Removed messages that the master does not have', { from: offset, savedAs });
  }
}
