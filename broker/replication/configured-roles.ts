/**
 * In place of elections, `brokerRole` says which broker is the master, and name servers say where it
 * is. With SYNC_MASTER, a sender is answered when `inSyncReplicas` brokers have its message. Consumers
 * do not wait for slaves, so a failover by hand can remove messages that they have read
 * (`../offsets/lost-offsets.ts`).
 */
import { Failure } from '../../protocol/mod.ts';
import { type Address, parseAddress, type Timer } from '../../runtime/mod.ts';
import type { MasterAddresses } from '../registration/registration.ts';
import type { Elections } from './elections.ts';
import type { Quorum } from './quorum.ts';
import type { Replication, ReplicationParts } from './replication.ts';

const SAVE_MS = 1000;

export interface FollowedMaster {
  /** Where it serves clients. */
  readonly address: Address;
  /** Undefined for RocketMQ and older versions of Gantry. */
  readonly startMs: number | undefined;
}

type Parts = Pick<ReplicationParts, 'config' | 'runtime' | 'schedule' | 'store'>;

export class ConfiguredRoles implements Elections {
  readonly contact = 'electors';
  readonly peers = [];
  readonly handlers: Elections['handlers'] = {
    HAND_OVER: () => this.elect(),
    GET_BROKER_EPOCH_CACHE: () => {
      throw new Failure('InternalError', 'this request only for controllerMode ');
    },
  };
  readonly #parts: Parts;
  readonly #replication: Replication;
  readonly #quorum = { voters: [], votes: 0, copies: 1, inSyncMin: 1, electable: [] };
  #saving: Timer | undefined;
  #aliveCount = Number.POSITIVE_INFINITY;

  constructor(parts: Parts, replication: Replication) {
    const { config, runtime } = parts;
    const { follower, isSync, state } = replication;
    this.#parts = parts;
    this.#replication = replication;
    this.#noteStart();
    if (state.noteExit()) {
      runtime.log.warn(
        'This store leaves its group, because enableControllerMode is off. If the group goes on, it replaces what is stored here from now on',
      );
    }
    if (config.brokerRole === 'SYNC_MASTER' && !isSync) {
      runtime.log.warn(
        'This SYNC_MASTER waits for no slave, unlike one of RocketMQ 4. Set inSyncReplicas=2 to make it wait',
      );
    }
    // It has promised nobody a second copy, so its log is the measure.
    if (config.brokerRole === 'ASYNC_MASTER' && state.epochs.last === undefined) {
      state.noteComplete();
    }
    const { lack } = state.saved;
    const hasSyncedAll = config.flushDiskType === 'SYNC_FLUSH' && lack === 'lost';
    replication.mayLackTail = isSync && lack !== undefined && !hasSyncedAll;
    follower.receiver.follow(parseAddress(config.haMasterAddress));
  }

  get quorum(): Quorum {
    const { config } = this.#parts;
    const { inSyncReplicas, minInSyncReplicas } = config;
    const copies =
      config.enableSlaveActingMaster && config.enableAutoInSyncReplicas
        ? Math.max(minInSyncReplicas, Math.min(inSyncReplicas, this.inSyncCount))
        : inSyncReplicas;
    this.#quorum.copies = this.#replication.isSync ? copies : 1;
    return this.#quorum;
  }

  /** The brokers that are in sync, including this master. */
  get inSyncCount(): number {
    return Math.min(this.#aliveCount, 1 + this.#replication.replicas.countInSync());
  }

  /** On a slave: the master whose log it is connected to. That log begins with all of this one. */
  get followed(): FollowedMaster | undefined {
    const { answer, master, receiver } = this.#replication.follower;
    return master && receiver.connection && { address: master, startMs: answer.startMs };
  }

  start(): void {
    const { config, runtime } = this.#parts;
    if (config.brokerRole !== 'SYNC_MASTER') return;
    this.#saving = runtime.clock.every(SAVE_MS, () => this.#saveAcknowledged());
  }

  stop(): Promise<void> {
    this.#saving?.cancel();
    this.#saveAcknowledged();
    return Promise.resolve();
  }

  elect(): never {
    const reason = 'this group has no controller (enableControllerMode)';
    throw new Failure('IllegalOperation', `Cannot hand over: ${reason}`);
  }

  isChosenForBackups(): Promise<boolean> {
    return Promise.resolve(true);
  }

  /**
   * A slave follows this master from now on, but `haMasterAddress` takes precedence for the log. An
   * answer without a master changes nothing, because another name server may know one.
   */
  onRegistered({ masterAddr = '', haServerAddr = '' }: MasterAddresses): void {
    const { haMasterAddress } = this.#parts.config;
    const { follower } = this.#replication;
    const [master, log] = [parseAddress(masterAddr), parseAddress(haServerAddr)];
    const isOther = master !== undefined && follower.follow(master);
    if (log !== undefined && haMasterAddress === '') follower.receiver.follow(log);
    // A connection that began without this address brings no metadata.
    if (isOther && haMasterAddress !== '') follower.receiver.reconnect();
  }

  /**
   * A connection to an earlier process of the master may seem open for a long time. And what that
   * process lacked, this one may have.
   */
  leaveOtherThan(startMs: number): void {
    const { follower } = this.#replication;
    const known = this.followed ?? follower.lackingMaster;
    if (known === undefined || known.startMs === startMs) return;
    follower.lackingMaster = undefined;
    follower.receiver.reconnect();
  }

  /** The name servers know so many brokers of the group, including this one. */
  countAlive(count: number): void {
    if (count === this.#aliveCount) return;
    this.#aliveCount = count;
    this.#parts.schedule();
  }

  /** Notes whether a person has made this slave the master, and whether the log has lost its end. */
  #noteStart(): void {
    const { config, runtime, store } = this.#parts;
    const { state } = this.#replication;
    const { bootId, origin, promotedAt } = state.atStart;
    const { lacksLastFiles, maxOffset: logEnd, wasCrash } = store.facts();
    const isPromoted =
      config.brokerRole !== 'SLAVE' && origin !== undefined && promotedAt === undefined;
    const isNew = isPromoted || lacksLastFiles || (wasCrash && bootId !== runtime.disk.bootId);
    const loss = isNew ? { logEnd, wallMs: Math.floor(runtime.clock.wallMs()) } : state.saved.loss;
    state.note({ loss, promotedAt: isPromoted ? logEnd : promotedAt });
    this.#replication.lastLoss = loss && { ...loss, isNew };
  }

  /** Counts only what a slave has. Records written without a slave must not prevent a failover. */
  #saveAcknowledged(): void {
    const { acknowledgedEnd, isSync, replicas, state } = this.#replication;
    if (isSync) state.noteAcknowledged(Math.min(acknowledgedEnd, replicas.heldBy(1)));
  }
}
