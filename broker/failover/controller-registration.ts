/**
 * What the controllers know of this broker: its id, the start id of this process, and, from its
 * heartbeats, the state of its log.
 */
import { controllerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import { heartbeatTimeoutMs } from '../config.ts';
import type { Replication, ReplicationParts } from '../replication/replication.ts';
import type { Controllers } from './controllers.ts';
import { type GroupState, stateOf } from './group-state.ts';
import { Identity } from './identity.ts';

/** If its id is in use for this many heartbeat timeouts, the user is no earlier process of its own. */
const CONFLICT_TIMEOUTS = 3;
const UNKNOWN_CODES: readonly number[] = [
  responseCodes.CONTROLLER_BROKER_METADATA_NOT_EXIST,
  responseCodes.CONTROLLER_BROKER_NEED_TO_BE_REGISTERED,
];

const { BROKER_HEARTBEAT: heartbeat } = controllerRequests;

export interface ControllerRegistrationParts
  extends Pick<ReplicationParts, 'address' | 'config' | 'role' | 'runtime' | 'store'> {
  readonly replication: Replication;
  readonly controllers: Controllers;
  readonly syncStateSet: { readonly epoch: number };
}

export class ControllerRegistration {
  readonly #parts: ControllerRegistrationParts;
  readonly #identity: Identity;
  readonly #startId: string;
  /** The newest epoch that the log had at the start. */
  readonly #epochAtStart: number;
  isRegistered = false;
  /** The controllers do not know this broker's id. */
  #isUnknown = false;
  /** The newest state with a master that they have told. It shows them if theirs is older. */
  #seen: GroupState | undefined;
  #conflictSinceMs: number | undefined;
  #reportedNews = '';

  constructor(parts: ControllerRegistrationParts) {
    const { config, controllers, replication, runtime } = parts;
    const address = formatAddress(parts.address);
    const { clock, disk, random } = runtime;
    const log = () => {
      const { loneRank, rank } = replication.state;
      const { end, epoch } = replication.requiredCopies > 1 ? (loneRank ?? rank) : rank;
      return { logEpoch: epoch, logEnd: end };
    };
    const groupSize = () => replication.state.saved.groupSize;
    this.#parts = parts;
    this.#identity = new Identity({ disk, clock, config, controllers, address, log, groupSize });
    this.#epochAtStart = replication.epochs.last?.epoch ?? -1;
    this.#startId = random.bytes(8).toString('hex');
  }

  /** Whether the state names this process as the master. */
  isElected({ masterId, masterStartId = this.#startId }: GroupState): boolean {
    return masterId === this.#parts.replication.ownId && masterStartId === this.#startId;
  }

  async register(): Promise<GroupState> {
    const { config, controllers, replication, runtime } = this.#parts;
    const brokerAddress = formatAddress(this.#parts.address);
    const { brokerClusterName: clusterName, brokerName } = config;
    const brokerId = await this.#identity.obtain(this.#isUnknown);
    this.#isUnknown = false;
    replication.ownId = brokerId;
    try {
      // The registration may start an election, which needs the state of this log.
      await controllers.ask(heartbeat, { header: this.#heartbeat });
      const [invokeTime, startId] = [runtime.clock.wallMs(), this.#startId];
      const { body, header } = await controllers.ask(
        controllerRequests.CONTROLLER_REGISTER_BROKER,
        {
          header: { clusterName, brokerName, brokerId, brokerAddress, invokeTime, startId },
        },
      );
      this.isRegistered = true;
      this.#conflictSinceMs = undefined;
      this.sendHeartbeat();
      return stateOf(header, body);
    } catch (error) {
      if (error instanceof RemoteRefusal) await this.#onRefusal(error);
      throw error;
    }
  }

  /** If the controllers do not know this process, it rejects, and `isRegistered` becomes false. */
  async askForState(): Promise<GroupState> {
    const { config, controllers, replication } = this.#parts;
    const header = {
      brokerName: config.brokerName,
      brokerId: replication.ownId,
      startId: this.#startId,
    };
    try {
      const answer = await controllers.ask(controllerRequests.CONTROLLER_GET_REPLICA_INFO, {
        header,
      });
      const state = stateOf(answer.header, answer.body);
      const { masterEpoch = 0, syncStateSetEpoch = 0 } = this.#seen ?? {};
      const lead = state.masterEpoch - masterEpoch || state.syncStateSetEpoch - syncStateSetEpoch;
      if (state.masterId !== undefined && lead > 0) this.#seen = state;
      this.#noteGroupSize(state, answer.header.replicaCount);
      return state;
    } catch (error) {
      if (error instanceof RemoteRefusal && UNKNOWN_CODES.includes(error.code)) {
        this.isRegistered = false;
      }
      throw error;
    }
  }

  sendHeartbeat(): void {
    if (!this.isRegistered) return;
    this.#reportedNews = this.#news;
    this.#parts.controllers.broadcast(heartbeat, this.#heartbeat);
  }

  /** Call it often: an election should not wait for the next heartbeat. */
  reportChanges(): void {
    if (this.#news !== this.#reportedNews) this.sendHeartbeat();
  }

  get #news(): string {
    const { replication, syncStateSet } = this.#parts;
    return `${replication.logState} ${replication.isInstalling} ${syncStateSet.epoch}`;
  }

  /** The most brokers that were in sync together, unless some were removed from the group since. */
  #noteGroupSize({ syncStateSet: { length } }: GroupState, replicaCount?: number): void {
    const { requiredCopies, state } = this.#parts.replication;
    // Controllers without a history do not know all brokers yet, and older ones do not count them.
    if (replicaCount === undefined || length < Math.max(1, requiredCopies)) return;
    const { groupSize: before = 0 } = state.saved;
    const groupSize = Math.min(Math.max(before, length), replicaCount);
    if (groupSize !== before) state.note({ groupSize });
  }

  async #onRefusal({ code, message }: RemoteRefusal): Promise<void> {
    const { config, runtime } = this.#parts;
    // The controllers have lost their state, or this broker was removed from the group.
    this.#isUnknown = UNKNOWN_CODES.includes(code);
    if (this.#isUnknown) this.#seen = undefined;
    if (code !== responseCodes.CONTROLLER_BROKER_ID_INVALID) return;
    const nowMs = runtime.clock.monotonicMs();
    this.#conflictSinceMs ??= nowMs;
    const limitMs =
      CONFLICT_TIMEOUTS * heartbeatTimeoutMs(config, 'controllerHeartBeatTimeoutMills');
    if (nowMs - this.#conflictSinceMs < limitMs) return;
    runtime.log.warn('Another broker has the id in this store: taking a new one', {
      reason: message,
    });
    this.#conflictSinceMs = undefined;
    await this.#identity.giveUp();
  }

  get #heartbeat() {
    const { address, config, replication, role, store } = this.#parts;
    const { end, epoch } = replication.state.rank;
    return {
      clusterName: config.brokerClusterName,
      brokerName: config.brokerName,
      brokerAddr: formatAddress(address),
      brokerId: replication.ownId,
      epoch,
      maxOffset: end,
      confirmOffset: Math.min(store.confirmOffset, end),
      heartbeatTimeoutMills: heartbeatTimeoutMs(config, 'controllerHeartBeatTimeoutMills'),
      isInstalling: replication.isInstalling,
      setEpoch: this.#parts.syncStateSet.epoch,
      electionPriority: config.brokerElectionPriority,
      startId: this.#startId,
      seenSetEpoch: this.#seen?.syncStateSetEpoch,
      logState: replication.logState,
      requiredCopies: replication.requiredCopies,
      masterEpoch: Math.max(replication.core.epoch, this.#epochAtStart),
      isMaster: role.isMaster,
    };
  }
}
