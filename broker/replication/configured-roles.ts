/**
 * Roles without elections: `brokerRole` says which broker is the master, and name servers give its
 * address. A SYNC_MASTER answers a sender when `inSyncReplicas` brokers have the message. Consumers do
 * not wait for slaves, so a manual failover can remove messages that consumers have already read
 * (`../offsets/lost-offsets.ts`).
 */
import { Failure } from '../../protocol/mod.ts';
import { type Address, parseAddress } from '../../runtime/mod.ts';
import type { Elections } from './elections.ts';
import type { Quorum } from './quorum.ts';
import type { MasterAddresses } from './registration/registration.ts';
import type { Replication } from './replication.ts';

const SAVE_MS = 1000;

export interface FollowedMaster {
  readonly address: Address;
  /** Start time of the master's process. RocketMQ does not report it. */
  readonly startMs: number | undefined;
}

export class ConfiguredRoles implements Elections {
  readonly contact = 'electors';
  readonly peers = [];
  readonly handlers: Elections['handlers'] = {
    HAND_OVER: () => this.elect(),
    GET_BROKER_EPOCH_CACHE: () => {
      throw new Failure('InternalError', 'this request only for controllerMode ');
    },
  };
  readonly isChosenForBackups = (): boolean => true;
  /** This process's start time. Slaves use it to detect a restart, which may change the log's end. */
  readonly startMs: number;
  /** Whether this master may have lost acknowledged messages that only its slaves have. */
  readonly mayLackTail: boolean;
  readonly #replication: Replication;
  readonly #quorum = { voters: [], votes: 0, copies: 1, inSyncMin: 1, electable: [] };
  #aliveCount = Number.POSITIVE_INFINITY;

  constructor(replication: Replication) {
    const { config, core, follower, runtime, state } = replication;
    this.#replication = replication;
    this.startMs = runtime.clock.wallMs();
    // Configured roles count as a single election, in epoch 0.
    core.epoch = 0;
    this.#noteStart();
    replication.atStop?.push(() => this.#saveAcknowledged());
    if (state.noteExit()) {
      runtime.log.warn(
        'This store leaves its group, because enableControllerMode is off. If the group goes on, it replaces what is stored here from now on',
      );
    }
    if (config.brokerRole === 'SYNC_MASTER' && !this.isSync) {
      runtime.log.warn(
        'This SYNC_MASTER waits for no slave: remove inSyncReplicas=1 from its file',
      );
    }
    // An asynchronous master does not guarantee a second copy, so its log counts as complete.
    if (config.brokerRole === 'ASYNC_MASTER' && state.epochs.last === undefined) {
      state.noteComplete();
    }
    const { lack } = state.saved;
    const hasSyncedAll = config.flushDiskType === 'SYNC_FLUSH' && lack === 'lost';
    this.mayLackTail = this.isSync && lack !== undefined && !hasSyncedAll;
    follower.followLog(parseAddress(config.haMasterAddress));
  }

  /** Whether this is a master that waits for slaves. */
  get isSync(): boolean {
    const { brokerRole, inSyncReplicas } = this.#replication.config;
    return brokerRole === 'SYNC_MASTER' && inSyncReplicas > 1;
  }

  get quorum(): Quorum {
    const { config } = this.#replication;
    const { inSyncReplicas, minInSyncReplicas } = config;
    const copies =
      config.enableSlaveActingMaster && config.enableAutoInSyncReplicas
        ? Math.max(minInSyncReplicas, Math.min(inSyncReplicas, this.inSyncCount))
        : inSyncReplicas;
    this.#quorum.copies = this.isSync ? copies : 1;
    return this.#quorum;
  }

  /** Number of brokers that are in sync, including this master. */
  get inSyncCount(): number {
    return Math.min(this.#aliveCount, 1 + this.#replication.replicas.countInSync());
  }

  get lacksSlaves(): boolean {
    return 1 + this.#replication.replicas.countInSync() < this.quorum.copies;
  }

  /** The master that this slave is connected to. This slave's log is a prefix of that master's log. */
  get followed(): FollowedMaster | undefined {
    const { answer, link, master } = this.#replication.follower;
    return master && link && { address: master, startMs: answer.startMs };
  }

  start(): void {
    const { config, every } = this.#replication;
    if (config.brokerRole === 'SYNC_MASTER') every(SAVE_MS, () => this.#saveAcknowledged());
  }

  elect(): never {
    const reason = 'this group has no controller (enableControllerMode)';
    throw new Failure('IllegalOperation', `Cannot hand over: ${reason}`);
  }

  /**
   * Makes a slave follow the master that a name server names. If `haMasterAddress` is set, the log
   * comes from that address. An answer without a master is ignored: another name server may know the
   * master.
   */
  onRegistered({ masterAddr = '', haServerAddr = '' }: MasterAddresses): void {
    const { config, follower } = this.#replication;
    const [master, log] = [parseAddress(masterAddr), parseAddress(haServerAddr)];
    const isOther = master !== undefined && follower.follow(master);
    if (log !== undefined && config.haMasterAddress === '') follower.followLog(log);
    // Reconnect, because a connection made before the master's address was known gets no metadata.
    if (isOther && config.haMasterAddress !== '') follower.reconnect();
  }

  /**
   * Reconnects if the master has restarted. A connection to its earlier process may seem open for a
   * long time, and the new process may have messages that the earlier process lacked.
   */
  leaveOtherThan(startMs: number): void {
    const { follower } = this.#replication;
    const known = this.followed ?? follower.lackingMaster;
    if (known === undefined || known.startMs === startMs) return;
    follower.lackingMaster = undefined;
    follower.reconnect();
  }

  /** Notes that the name servers know `count` brokers of the group, including this broker. */
  countAlive(count: number): void {
    if (count === this.#aliveCount) return;
    this.#aliveCount = count;
    this.#replication.schedule();
  }

  /** Saves whether this former slave has been made master, and whether the log's end was lost. */
  #noteStart(): void {
    const { config, state, store } = this.#replication;
    const { origin, promotedAt } = state.saved;
    const { lacksLastFiles, maxOffset: logEnd, wasCrash } = store.facts();
    const isPromoted =
      config.brokerRole !== 'SLAVE' && origin !== undefined && promotedAt === undefined;
    const isNew = isPromoted || lacksLastFiles || (wasCrash && state.isNewBoot);
    const loss = isNew ? { logEnd, wallMs: Math.floor(this.startMs) } : state.saved.loss;
    state.note({ loss, promotedAt: isPromoted ? logEnd : promotedAt });
    this.#replication.lastLoss = loss && { ...loss, isNew };
  }

  /**
   * Saves the acknowledged offset, limited to what a slave has copied. Without this limit, records that
   * were written while no slave was connected would block a failover.
   */
  #saveAcknowledged(): void {
    const { acknowledgedEnd, replicas, state } = this.#replication;
    if (this.isSync) state.noteAcknowledged(Math.min(acknowledgedEnd, replicas.heldBy(1)));
  }
}
