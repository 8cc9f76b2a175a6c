/**
 * Roles without elections: `brokerRole` says which broker is the master, and name servers give its
 * address. A SYNC_MASTER answers a sender when `inSyncReplicas` brokers have the message. Consumers do
 * not wait for slaves, so a manual failover can remove messages that consumers have already read
 * (`../clients/lost-offsets/`).
 */
import { Failure, METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import { type Address, parseAddress } from '../../runtime/mod.ts';
import type { LogLoss } from '../clients/lost-offsets/loss-watch.ts';
import type { ElectionParts } from './driver.ts';
import type { Elections } from './elections.ts';
import type { Others } from './other-members.ts';
import type { Quorum } from './quorum.ts';
import type { MasterAddresses } from './registration/registration.ts';

const SAVE_MS = 1000;

export interface FollowedMaster {
  readonly address: Address;
  /** Start time of the master's process. RocketMQ does not report it. */
  readonly startMs: number | undefined;
}

/** Asks the name servers for the brokers of a group, except the one with `ownId`. */
export type FindMembers = (
  group: { readonly brokerName: string; readonly clusterName: string },
  ownId: number,
) => Promise<Others>;

/** What a master and its slaves may use to replace each other without elections. */
export type ConfiguredPort = Omit<ConfiguredRoles, keyof Elections> &
  Pick<ConfiguredRoles, 'isSync' | 'mayLackTail' | 'startMs'>;

export class ConfiguredRoles implements Elections {
  readonly ownId = 0;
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
  readonly lossAtStart: LogLoss | undefined;
  readonly quorum: Quorum;
  readonly #parts: ElectionParts;
  readonly #findMembers: FindMembers;
  #aliveCount = Number.POSITIVE_INFINITY;

  constructor(parts: ElectionParts, findMembers: FindMembers) {
    const { config, follower, runtime, state } = parts;
    this.#parts = parts;
    this.startMs = runtime.clock.wallMs();
    this.#findMembers = findMembers;
    const countCopies = (): number => this.copies;
    this.quorum = {
      voters: [],
      votes: 0,
      inSyncMin: 1,
      electable: [],
      get copies() {
        return countCopies();
      },
    };
    this.lossAtStart = this.#noteStart();
    parts.lifetime.atStop(() => this.#saveAcknowledged());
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
    const { brokerRole, inSyncReplicas } = this.#parts.config;
    return brokerRole === 'SYNC_MASTER' && inSyncReplicas > 1;
  }

  /** Number of brokers that must have a message before its sender is answered. */
  get copies(): number {
    const { config } = this.#parts;
    const { inSyncReplicas, minInSyncReplicas } = config;
    if (!this.isSync) return 1;
    return config.enableSlaveActingMaster && config.enableAutoInSyncReplicas
      ? Math.max(minInSyncReplicas, Math.min(inSyncReplicas, this.inSyncCount))
      : inSyncReplicas;
  }

  /** Number of brokers that are in sync, including this master. */
  get inSyncCount(): number {
    return Math.min(this.#aliveCount, 1 + this.#parts.driver.replicas.countInSync());
  }

  get lacksSlaves(): boolean {
    return 1 + this.#parts.driver.replicas.countInSync() < this.copies;
  }

  /** The master that this slave is connected to. This slave's log is a prefix of that master's log. */
  get followed(): FollowedMaster | undefined {
    const { answer, link, master } = this.#parts.follower;
    return master && link && { address: master, startMs: answer.startMs };
  }

  /** Infinite if this slave has no connection to its master. */
  get masterSilentMs(): number {
    return this.#parts.follower.link?.pulse.silentMs ?? Number.POSITIVE_INFINITY;
  }

  /** Whether this slave has messages that its master has lost. */
  get hasOnlyCopy(): boolean {
    return this.#parts.follower.lackingMaster !== undefined;
  }

  /** Whether the log has more than metadata. */
  hasMessages(): boolean {
    return this.#parts.follower.hasMessagesFrom(0);
  }

  /** A master without a journal has never had a slave, so it needs no name server to know that. */
  async findOthers(): Promise<Others> {
    const { config, store } = this.#parts;
    const { brokerClusterName: clusterName, brokerId, brokerName } = config;
    const listed = await this.#findMembers({ brokerName, clusterName }, brokerId);
    const isAlone = brokerId === 0 && !store.topicNames.has(METADATA_JOURNAL_TOPIC);
    return listed ?? (isAlone ? [] : undefined);
  }

  start(): void {
    const { config, lifetime } = this.#parts;
    if (config.brokerRole === 'SYNC_MASTER') {
      lifetime.every(SAVE_MS, () => this.#saveAcknowledged());
    }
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
    const { config, follower } = this.#parts;
    const master = parseAddress(masterAddr);
    const log = parseAddress(haServerAddr);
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
    const { follower } = this.#parts;
    const known = this.followed ?? follower.lackingMaster;
    if (known === undefined || known.startMs === startMs) return;
    follower.forgetLackingMaster();
    follower.reconnect();
  }

  /** Notes that the name servers know `count` brokers of the group, including this broker. */
  countAlive(count: number): void {
    if (count === this.#aliveCount) return;
    this.#aliveCount = count;
    this.#parts.schedule();
  }

  /** Saves whether this former slave has been made master, and whether the log's end was lost. */
  #noteStart(): LogLoss | undefined {
    const { config, state, store } = this.#parts;
    const { origin, promotedAt } = state.saved;
    const { lacksLastFiles, maxOffset: logEnd, wasCrash } = store.facts();
    const isPromoted =
      config.brokerRole !== 'SLAVE' && origin !== undefined && promotedAt === undefined;
    const isNew = isPromoted || lacksLastFiles || (wasCrash && state.isNewBoot);
    const loss = isNew ? { logEnd, wallMs: Math.floor(this.startMs) } : state.saved.loss;
    state.note({ loss, promotedAt: isPromoted ? logEnd : promotedAt });
    return loss && { ...loss, isNew };
  }

  /**
   * Saves the acknowledged offset, limited to what a slave has copied. Without this limit, records that
   * were written while no slave was connected would block a failover.
   */
  #saveAcknowledged(): void {
    const { state } = this.#parts;
    const { acknowledgedEnd, replicas } = this.#parts.driver;
    if (this.isSync) state.noteAcknowledged(Math.min(acknowledgedEnd, replicas.heldBy(1)));
  }
}
