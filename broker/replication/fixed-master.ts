/**
 * The replication mode in which the configuration says which broker is the master (`brokerRole`).
 * With SYNC_MASTER, a sender is answered when `inSyncReplicas` brokers have its message. Consumers
 * do not wait for slaves, so a failover by hand can remove messages that they have read
 * (`../offsets/lost-offsets.ts`).
 */
import { type Address, parseAddress, type Timer } from '../../runtime/mod.ts';
import type { MasterAddresses } from '../registration/registration.ts';
import { findMessage } from '../storing/store-message.ts';
import { FRAME_BYTES_MAX } from './log-receiver.ts';
import { LogTrust } from './log-trust.ts';
import { AcknowledgedEnd } from './markers/acknowledged-end.ts';
import { noteLoss } from './markers/log-loss.ts';
import { LogOrigin } from './markers/log-origin.ts';
import { MasterSlaveReplication, type Prepared, type ReplicationParts } from './master-slave.ts';
import { PlainMaster, PlainReplica } from './plain-protocol.ts';
import type { MasterProtocol, ReplicaProtocol } from './protocols.ts';
import type { Offer } from './replica-gate.ts';
import { isInSync } from './replicas.ts';

const HOUR_MS = 3_600_000;

export interface FollowedMaster {
  /** Where it serves clients. */
  readonly address: Address;
  /** Undefined for RocketMQ and older versions of Gantry. */
  readonly startMs: number | undefined;
}

const SAVE_MS = 1000;

const OLDER_MASTER =
  'The master lacks all messages that this broker took as master: make this one the master again, and the other its slave. To give these messages up, remove this store';

const SHORTER_MASTER =
  'The master lacks messages that may have been acknowledged: make this slave the master. To give these messages up, remove this store';

export class FixedMasterReplication extends MasterSlaveReplication {
  override readonly hasElections = false;
  override readonly mayLackTail: boolean;
  /** A slave has one too, because it may be made the master. */
  readonly #trust: LogTrust | undefined;
  readonly #origin: LogOrigin;
  readonly #acknowledged: AcknowledgedEnd;
  readonly #saving: Timer | undefined;
  /** Tells this process from earlier ones, whose log may have had another end. */
  readonly startMs: number;
  #aliveCount = Number.POSITIVE_INFINITY;

  constructor(parts: ReplicationParts) {
    super(parts);
    const { config, runtime, store } = parts;
    this.startMs = runtime.clock.wallMs();
    if (this.exit.leaveAt(store.writtenEnd)) {
      runtime.log.warn(
        'This store leaves its group, because enableControllerMode is off. If the group goes on, it replaces what is stored here from now on',
      );
    }
    this.#origin = new LogOrigin(runtime.disk, config.storePathRootDir);
    const isPromoted = config.brokerRole !== 'SLAVE' && this.#origin.noteMaster(store.writtenEnd);
    this.lastLoss = noteLoss(runtime, config.storePathRootDir, store, isPromoted);
    const { clock, disk } = runtime;
    this.#acknowledged = new AcknowledgedEnd(disk, config.storePathRootDir, store.writtenEnd);
    if (config.brokerRole === 'SYNC_MASTER') {
      this.#saving = clock.every(SAVE_MS, () => this.#saveAcknowledged());
    }
    if (config.brokerRole !== 'ASYNC_MASTER') {
      this.#trust = new LogTrust(runtime.disk, config.storePathRootDir, store);
    }
    if (config.brokerRole === 'SYNC_MASTER' && !this.isSync) {
      runtime.log.warn(
        'This SYNC_MASTER waits for no slave, unlike one of RocketMQ 4. Set inSyncReplicas=2 to make it wait',
      );
    }
    const hasSyncedAll = config.flushDiskType === 'SYNC_FLUSH' && this.#trust?.isRestored !== true;
    this.mayLackTail = this.isSync && !hasSyncedAll && this.#trust?.state === 'mayLackTail';
    this.logReceiver.follow(parseAddress(config.haMasterAddress));
  }

  override get isSync(): boolean {
    const { brokerRole, inSyncReplicas } = this.parts.config;
    return brokerRole === 'SYNC_MASTER' && inSyncReplicas > 1;
  }

  /**
   * A slave follows this master from now on, but `haMasterAddress` takes precedence for the log. An
   * answer without a master changes nothing, because another name server may know one.
   */
  override onRegistered({ masterAddr = '', haServerAddr = '' }: MasterAddresses): void {
    const { haMasterAddress } = this.parts.config;
    const [master, log] = [parseAddress(masterAddr), parseAddress(haServerAddr)];
    const isOther = master !== undefined && this.followMaster(master);
    if (log !== undefined && haMasterAddress === '') this.logReceiver.follow(log);
    // A connection that began without this address brings no metadata.
    if (isOther && haMasterAddress !== '') this.logReceiver.reconnect();
  }

  override offer(isForBroker: boolean): Offer & Prepared {
    return { ...super.offer(isForBroker), isSync: this.isSync, startMs: this.startMs };
  }

  /** On a slave: the master whose log it is connected to. That log begins with all of this one. */
  get followed(): FollowedMaster | undefined {
    const { address, answer } = this.master;
    return address && this.masterConnection && { address, startMs: answer.startMs };
  }

  /** On a slave: it does not follow, because it has messages that the master has lost. */
  get hasOnlyCopy(): boolean {
    return this.lackingMaster !== undefined;
  }

  /**
   * A connection to an earlier process of the master may seem open for a long time. And what that
   * process lacked, this one may have.
   */
  leaveOtherThan(startMs: number): void {
    const known = this.followed ?? this.lackingMaster;
    if (known === undefined || known.startMs === startMs) return;
    this.lackingMaster = undefined;
    this.logReceiver.reconnect();
  }

  /** The name servers know so many brokers of the group, including this one. */
  countAlive(count: number): void {
    if (count === this.#aliveCount) return;
    this.#aliveCount = count;
    this.recheckWaiting();
  }

  /** The brokers that are in sync, including this master. */
  get inSyncCount(): number {
    return Math.min(this.#aliveCount, 1 + this.replicas.facts().filter(isInSync).length);
  }

  /** The brokers that must have a message before its sender is answered. */
  get neededCount(): number {
    const { config } = this.parts;
    const { inSyncReplicas, minInSyncReplicas } = config;
    if (!config.enableSlaveActingMaster || !config.enableAutoInSyncReplicas) return inSyncReplicas;
    return Math.max(minInSyncReplicas, Math.min(inSyncReplicas, this.inSyncCount));
  }

  override close(): Promise<void> {
    this.#saving?.cancel();
    return super.close();
  }

  override onLastSync(): void {
    this.#saving?.cancel();
    this.#saveAcknowledged();
    this.#trust?.noteStop(this.parts.store.writtenEnd);
  }

  protected override onFollowing(): void {
    this.#trust?.noteComplete();
    // A slave may have cut its log.
    this.exit.leaveAt(this.parts.store.writtenEnd);
  }

  protected override onSameRecords(): void {
    this.#acknowledged.forget();
    this.#origin.noteFollowing(this.master.answer.isSync === true);
  }

  /** Refuses a cut that could remove the only copy of acknowledged messages. */
  protected override findObjectionToCut(cut: number | undefined): string | undefined {
    const { isCopy, promotedAt, wasAwaited } = this.#origin;
    if (cut === undefined) return undefined;
    if (cut < this.#acknowledged.offset && this.hasMessagesFrom(cut)) return SHORTER_MASTER;
    if (cut > (promotedAt ?? cut)) return undefined;
    if (promotedAt !== undefined && this.hasMessagesFrom(promotedAt)) return OLDER_MASTER;
    // A master of RocketMQ does not say whether it waits, so the new master's setting counts too.
    const mayBeAcknowledged = wasAwaited || (isCopy && this.master.answer.isSync === true);
    return mayBeAcknowledged && this.hasMessagesFrom(cut) ? SHORTER_MASTER : undefined;
  }

  /** With SYNC_FLUSH only synced bytes: a slave that is ahead after a power cut would not follow. */
  protected override get sendableEnd(): number {
    const { config, store } = this.parts;
    const isSyncedFirst = this.isSync && config.flushDiskType === 'SYNC_FLUSH';
    return isSyncedFirst ? store.flushedEnd : store.writtenEnd;
  }

  protected override get replicatedEnd(): number {
    return this.replicas.heldBy(this.neededCount - 1);
  }

  protected override get confirmLimit(): number {
    return Number.POSITIVE_INFINITY;
  }

  /**
   * Without epochs there is no proof. So only a store that has been in a group is given up, and only
   * when its own retention would remove all its messages.
   */
  protected override isPastOf(): Promise<boolean> {
    const { config, journal, runtime, store } = this.parts;
    const newestMs = findMessage(store, store.rawLog.lastRecord() ?? -1)?.storeTimestamp ?? 0;
    const hasExpired = newestMs + config.fileReservedTime * HOUR_MS <= runtime.clock.wallMs();
    const isPast = journal().hasRecords && hasExpired;
    if (!isPast) {
      runtime.log.error(
        "The master's log begins after the end of this slave's: remove the store of the slave",
      );
    }
    return Promise.resolve(isPast);
  }

  protected override replicaProtocol(): ReplicaProtocol {
    return new PlainReplica();
  }

  protected override masterProtocol(): MasterProtocol {
    return new PlainMaster(FRAME_BYTES_MAX);
  }

  /** Counts only what a slave has. Records written without a slave must not prevent a failover. */
  #saveAcknowledged(): void {
    const end = Math.min(this.acknowledgedEnd, this.replicas.heldBy(1));
    if (this.isSync) this.#acknowledged.advance(end);
  }
}
