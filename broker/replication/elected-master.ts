/**
 * The replication mode in which controllers elect the master (`enableControllerMode`). They elect
 * only a member of the SyncStateSet (`sync-state-set.ts`). So a sender is answered when every member
 * has its message, and consumers read only up to the confirm offset (`confirm-offset.ts`).
 *
 * `../failover/` talks to the controllers and passes their decisions to this class.
 */
import type { Address } from '../../runtime/mod.ts';
import { StoreError } from '../../store/mod.ts';
import { ConfirmOffset } from './confirm-offset.ts';
import { EpochMaster, EpochReplica } from './epoch-protocol.ts';
import { commonEnd, type LogHistory } from './epochs.ts';
import { FRAME_BYTES_MAX } from './log-receiver.ts';
import { MasterSlaveReplication, type ReplicationParts } from './master-slave.ts';
import type { MasterProtocol, ReplicaProtocol } from './protocols.ts';
import { SyncStateSet } from './sync-state-set.ts';

export class ElectedMasterReplication extends MasterSlaveReplication {
  override readonly hasElections = true;
  readonly syncStateSet: SyncStateSet = new SyncStateSet();
  /** The id that the controllers gave this broker; 0 until it has one. */
  ownId = 0;
  readonly #confirmOffset: ConfirmOffset;

  constructor(parts: ReplicationParts) {
    super(parts);
    this.#confirmOffset = new ConfirmOffset({
      config: parts.config,
      syncStateSet: this.syncStateSet,
      heldByAll: (ids) => this.heldByAll(ids),
    });
    parts.store.confirmBy(() => this.#confirmOffset.limit);
  }

  override get isSync(): boolean {
    const { allAckInSyncStateSet, inSyncReplicas } = this.parts.config;
    return allAckInSyncStateSet || inSyncReplicas > 1;
  }

  /** Ignored: a name server may still know a former master. */
  override onRegistered(): void {}

  /** Follows the elected master, which serves clients at `master` and sends its log from `log`. */
  followElected(master: Address | undefined, log: Address | undefined): void {
    this.metadataCopy.follow(master);
    this.logReceiver.follow(log);
  }

  /** This broker was elected: its whole log becomes the log of the group. */
  lead(epoch: number): void {
    const { store } = this.parts;
    this.assumeAllAcknowledged();
    const isFirst = this.epochs.last === undefined;
    this.epochs.begin(epoch, isFirst ? store.minOffset : store.writtenEnd);
  }

  /** The log offset up to which all these brokers have the log; infinite for this broker alone. */
  heldByAll(ids: readonly number[]): number {
    let end = Number.POSITIVE_INFINITY;
    for (const id of ids) if (id !== this.ownId) end = Math.min(end, this.replicas.endOf(id));
    return end;
  }

  protected override get replicatedEnd(): number {
    const { allAckInSyncStateSet, inSyncReplicas } = this.parts.config;
    return allAckInSyncStateSet
      ? this.heldByAll(this.syncStateSet.awaited)
      : this.replicas.heldBy(inSyncReplicas - 1);
  }

  protected override get confirmLimit(): number {
    return this.#confirmOffset.limit;
  }

  protected override startSlave(): void {
    this.#confirmOffset.startFollowing();
    super.startSlave();
  }

  protected override stopSlave(): void {
    this.#confirmOffset.stopFollowing();
    super.stopSlave();
  }

  protected override replicaProtocol(): ReplicaProtocol {
    const { store } = this.parts;
    return new EpochReplica({
      epochs: this.epochs,
      logEnd: () => store.writtenEnd,
      confirmOffset: () => store.confirmOffset,
    });
  }

  protected override masterProtocol(): MasterProtocol {
    return new EpochMaster({
      ownId: this.ownId,
      frameBytesMax: FRAME_BYTES_MAX,
      onHistory: (theirs) => this.#truncateTo(theirs),
      onEpoch: ({ epoch, start }) => this.epochs.begin(epoch, start),
      // The receiver commits at the end of the turn, after its report.
      onConfirmed: (offset) => this.#confirmOffset.onMasterConfirmed(offset),
    });
  }

  /** Removes what this broker wrote as a master after the controllers had elected another one. */
  #truncateTo(theirs: LogHistory): void {
    const { runtime, store } = this.parts;
    const { all: epochs } = this.epochs;
    if (epochs.length === 0) return;
    const end = commonEnd({ epochs, end: store.writtenEnd }, theirs);
    const cut = end === undefined ? undefined : store.rawLog.boundaryAt(end);
    if (cut === undefined) {
      const reason = 'its log and ours have nothing in common: remove the store of this broker';
      throw new StoreError('Unreadable', reason);
    }
    if (cut < store.writtenEnd) {
      const savedAs = store.rawLog.saveTail(cut);
      store.truncate(cut);
      const facts = { from: cut, savedAs };
      runtime.log.warn('Removed messages that the master does not have', facts);
    }
    this.epochs.cutAt(cut);
  }
}
