/**
 * A broker's membership in a group with controllers: it gets an id, sends heartbeats, and becomes
 * the master or a slave as the controllers decide.
 *
 * Until a controller has answered, the broker accepts no messages and is in no route. After that it
 * keeps its role while no controller can be reached. A former master does no harm then, because its
 * senders wait for replicas that follow the new master.
 */
import { syncStateSet } from '../../protocol/bodies/mod.ts';
import { brokerRequests, controllerRequests, Failure, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal, RemotingClient } from '../../remoting/mod.ts';
import {
  type Address,
  formatAddress,
  parseAddress,
  type Runtime,
  type Timer,
} from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { ElectedMasterReplication } from '../replication/elected-master.ts';
import type { Epoch } from '../replication/epochs.ts';
import type { BrokerRole } from '../role.ts';
import type { Admission } from '../storing/admission.ts';
import { restoreTopics } from '../topics/restore-topics.ts';
import type { Topics } from '../topics/topics.ts';
import { Controllers, requireExpected } from './controllers.ts';
import { handOver } from './hand-over.ts';
import { Identity } from './identity.ts';
import { SyncStateSetUpdater } from './sync-state-set-updater.ts';

/** Time between two checks of the other brokers of the group. */
const CHECK_MS = 25;
const FIND_MASTER_MS = 500;
const RETRY_MS = 50;
const REGISTER_RETRY_MS = 300;
const FULL_DISK_RETRY_MS = 10_000;

/** The state of the group, as a controller reports it. */
export interface GroupState {
  readonly masterId: number | undefined;
  readonly masterAddress: string | undefined;
  readonly masterEpoch: number;
  readonly syncStateSet: readonly number[];
  readonly syncStateSetEpoch: number;
}

export interface MembershipParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly address: Address;
  readonly role: BrokerRole;
  readonly replication: ElectedMasterReplication;
  readonly admission: Admission;
  readonly topics: Topics;
  readonly ports: MembershipPorts;
}

/** Ports to the registration and the group port, which are created after the membership. */
export interface MembershipPorts {
  /** The broker has its first role, so clients may find it from now on. */
  readonly onAssigned: () => void;
  /** The group has a new master, which may be this broker. */
  readonly onMaster: () => void;
  /** This broker can reach neither the controllers nor the other brokers of its group. */
  readonly onCutOff: () => void;
}

const { BROKER_HEARTBEAT: heartbeat, CONTROLLER_ELECT_MASTER: elect } = controllerRequests;

export class Membership {
  readonly #parts: MembershipParts;
  readonly #identity: Identity;
  readonly #client: RemotingClient;
  readonly #controllers: Controllers;
  readonly #syncStateSetUpdater: SyncStateSetUpdater;
  readonly #timers: Timer[] = [];
  #masterEpoch = -1;
  #master: Address | undefined;
  #isRegistered = false;
  /** The controllers do not know this broker's id. */
  #isUnknown = false;
  #isSyncing = false;
  #nextHandOverMs = 0;
  #isStopped = false;
  #hasWarned = false;
  #reachesControllers = true;
  /** On a slave: whether its master answers. Checked only while no controller answers. */
  #reachesMaster = true;
  #isCutOff = false;

  constructor(parts: MembershipParts) {
    const { admission, config, replication, runtime, store } = parts;
    this.#parts = parts;
    this.#client = new RemotingClient(runtime, { connectTimeoutMs: 500 });
    this.#controllers = new Controllers(this.#client, () => config.controllerAddr);
    this.#identity = new Identity({
      disk: runtime.disk,
      clock: runtime.clock,
      config,
      controllers: this.#controllers,
      address: formatAddress(parts.address),
    });
    this.#syncStateSetUpdater = new SyncStateSetUpdater({
      runtime,
      config,
      store,
      replication,
      admission,
      controllers: this.#controllers,
      onRefused: () => this.#syncWithControllers(),
    });
  }

  get hasRole(): boolean {
    return this.#masterEpoch >= 0;
  }

  /** Where each master of the log began to write. */
  get epochs(): readonly Epoch[] {
    return this.#parts.replication.epochs.all;
  }

  /** Where clients reach the master; undefined if this broker is the master, or knows none. */
  get master(): Address | undefined {
    return this.#master;
  }

  /**
   * Whether clients should use another broker of the group: messages sent here would wait for
   * replicas forever, or be lost.
   */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  start(): void {
    const { clock } = this.#parts.runtime;
    const { brokerHeartbeatInterval, syncBrokerMetadataPeriod } = this.#parts.config;
    this.#timers.push(
      clock.every(brokerHeartbeatInterval, () => {
        if (this.#isRegistered) this.#controllers.broadcast(heartbeat, this.#heartbeat);
      }),
      clock.every(syncBrokerMetadataPeriod, () => this.#syncWithControllers()),
      clock.every(CHECK_MS, () => this.#checkGroup()),
    );
    this.#syncWithControllers();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    await this.#client.close();
  }

  /** Takes the role that a controller has decided. Older decisions are ignored. */
  follow(state: GroupState): void {
    const { ownId } = this.#parts.replication;
    if (this.#isStopped || ownId === 0 || state.masterEpoch < this.#masterEpoch) return;
    if (state.masterEpoch > this.#masterEpoch) {
      const isFirst = !this.hasRole;
      this.#masterEpoch = state.masterEpoch;
      if (state.masterId === ownId) this.#lead(state);
      else this.#followMaster(state);
      if (isFirst) this.#parts.ports.onAssigned();
    } else if (state.masterId === ownId) {
      this.#syncStateSetUpdater.follow(state);
    }
  }

  /** Lets a replica that is in sync become the master; see `handOver`. */
  handOver(wanted?: number): Promise<number> {
    const { admission, replication, role, runtime, store } = this.#parts;
    const elect = (id: number): Promise<void> => this.#elect(id);
    return handOver({ runtime, store, replication, role, admission, elect }, wanted);
  }

  #lead(state: GroupState): void {
    const { replication, role, runtime, store, topics } = this.#parts;
    const { masterEpoch } = state;
    runtime.log.info('This broker is the master', { masterEpoch, logEnd: store.writtenEnd });
    this.#master = undefined;
    replication.followElected(undefined, undefined);
    replication.lead(masterEpoch);
    this.#syncStateSetUpdater.begin(masterEpoch, state);
    // The last copy of the old master's table may be older than its messages.
    restoreTopics(topics, store, runtime.log);
    topics.beginEpoch(masterEpoch);
    role.become(0);
    store.confirm();
    this.#parts.ports.onMaster();
  }

  #followMaster({ masterAddress, masterEpoch, masterId }: GroupState): void {
    const { admission, config, replication, role, runtime } = this.#parts;
    runtime.log.info('This broker is a slave', { masterId, masterAddress, masterEpoch });
    // A slave refuses messages for another reason.
    admission.inSync(Number.MAX_VALUE, config.minInSyncReplicas);
    role.become(replication.ownId);
    const master = parseAddress(masterAddress ?? '');
    this.#master = master;
    this.#reachesMaster = true;
    replication.followElected(master, undefined);
    if (master !== undefined) void this.#findReplicationPort(master, masterEpoch);
    this.#parts.ports.onMaster();
  }

  /** Asks the master for the address of its replication port. */
  async #findReplicationPort(master: Address, epoch: number): Promise<void> {
    const { runtime, replication } = this.#parts;
    const { EXCHANGE_BROKER_HA_INFO: row } = brokerRequests;
    try {
      const { header } = await this.#client.request(master, row, { header: {} });
      const log = parseAddress(header.masterHaAddress ?? '');
      if (epoch !== this.#masterEpoch) return;
      if (log !== undefined) {
        replication.followElected(master, log);
        return;
      }
    } catch (error) {
      requireExpected(error);
    }
    runtime.clock.after(RETRY_MS, () => {
      if (epoch === this.#masterEpoch && !this.#isStopped) {
        void this.#findReplicationPort(master, epoch);
      }
    });
  }

  get #heartbeat() {
    const { address, config, replication, store } = this.#parts;
    return {
      clusterName: config.brokerClusterName,
      brokerName: config.brokerName,
      brokerAddr: formatAddress(address),
      brokerId: replication.ownId,
      epoch: replication.epochs.last?.epoch ?? -1,
      maxOffset: store.writtenEnd,
      confirmOffset: store.confirmOffset,
      heartbeatTimeoutMills: config.controllerHeartBeatTimeoutMills,
      electionPriority: config.brokerElectionPriority,
    };
  }

  /** Registers, or asks for the state of the group. */
  #syncWithControllers(): void {
    if (this.#isSyncing || this.#isStopped) return;
    this.#isSyncing = true;
    const asked = this.#isRegistered ? this.#askForState() : this.#register();
    void asked
      .then(
        () => {
          this.#hasWarned = false;
          this.#reachesControllers = true;
          this.#reachesMaster = true;
        },
        (error: unknown) => this.#onFailure(error),
      )
      .finally(() => {
        this.#isSyncing = false;
      });
  }

  #onFailure(error: unknown): void {
    const reason = requireExpected(error).message;
    this.#reachesControllers = error instanceof RemoteRefusal;
    if (!this.#reachesControllers && !this.#parts.role.isMaster) void this.#probeMaster();
    const isUnknown =
      error instanceof RemoteRefusal &&
      [
        responseCodes.CONTROLLER_BROKER_METADATA_NOT_EXIST as number,
        responseCodes.CONTROLLER_BROKER_NEED_TO_BE_REGISTERED,
      ].includes(error.code);
    // The controllers have lost their state, or this broker was removed from the group.
    if (isUnknown) {
      this.#isRegistered = false;
      this.#isUnknown = true;
    }
    const { clock, log } = this.#parts.runtime;
    if (!this.#hasWarned) log.warn('Cannot reach the controllers; trying again', { reason });
    this.#hasWarned = true;
    if (!this.hasRole && !this.#isStopped) {
      clock.after(REGISTER_RETRY_MS, () => this.#syncWithControllers());
    }
  }

  async #register(): Promise<void> {
    const { address, config, replication, runtime } = this.#parts;
    const { brokerClusterName: clusterName, brokerName } = config;
    const brokerId = await this.#identity.obtain(this.#isUnknown);
    const { CONTROLLER_REGISTER_BROKER: row } = controllerRequests;
    const brokerAddress = formatAddress(address);
    const invokeTime = runtime.clock.wallMs();
    const { body, header } = await this.#controllers.ask(row, {
      header: { clusterName, brokerName, brokerId, brokerAddress, invokeTime },
    });
    replication.ownId = brokerId;
    // An election needs to know how long this log is.
    await this.#controllers.ask(heartbeat, { header: this.#heartbeat });
    this.#isRegistered = true;
    this.#isUnknown = false;
    if (header.masterBrokerId === undefined) await this.#elect();
    else this.follow(stateOf(header, body));
  }

  async #askForState(): Promise<void> {
    const { config, runtime } = this.#parts;
    const { CONTROLLER_GET_REPLICA_INFO: row } = controllerRequests;
    const askedMs = runtime.clock.monotonicMs();
    const { body, header } = await this.#controllers.ask(row, {
      header: { brokerName: config.brokerName },
    });
    const state = stateOf(header, body);
    this.follow(state);
    if (state.masterId === undefined) await this.#elect();
    this.#syncStateSetUpdater.settle(askedMs, state.syncStateSetEpoch);
  }

  /** Elects any replica that is in sync, or only `successor`. */
  async #elect(successor?: number): Promise<void> {
    const { config, replication, runtime } = this.#parts;
    const { body, header } = await this.#controllers.ask(elect, {
      header: {
        clusterName: config.brokerClusterName,
        brokerName: config.brokerName,
        brokerId: successor ?? replication.ownId,
        designateElect: successor !== undefined,
        invokeTime: runtime.clock.wallMs(),
      },
      outcomes: [responseCodes.CONTROLLER_MASTER_STILL_EXIST],
    });
    this.follow(stateOf(header, body));
  }

  #checkGroup(): void {
    const { role, store } = this.#parts;
    if (role.isMaster) {
      if (!store.isWritable) this.#handOverFullDisk();
      this.#syncStateSetUpdater.update();
    }
    const isCutOff = this.hasRole && !this.#reachesControllers && this.#isAlone;
    if (isCutOff === this.#isCutOff) return;
    this.#isCutOff = isCutOff;
    if (!isCutOff) return;
    this.#parts.runtime.log.warn('Cut off from the group: clients should go to another broker');
    this.#parts.ports.onCutOff();
  }

  /** Whether the group has other brokers, and none of them answers. */
  get #isAlone(): boolean {
    return this.#parts.role.isMaster ? this.#syncStateSetUpdater.isAlone : !this.#reachesMaster;
  }

  /** A slave that reaches no controller may still reach its master. */
  async #probeMaster(): Promise<void> {
    const master = this.#master;
    this.#reachesMaster = master !== undefined && (await this.#answers(master));
  }

  async #answers(master: Address): Promise<boolean> {
    const { EXCHANGE_BROKER_HA_INFO: row } = brokerRequests;
    try {
      await this.#client.request(master, row, { header: {}, timeoutMs: FIND_MASTER_MS });
      return true;
    } catch (error) {
      return requireExpected(error) instanceof RemoteRefusal;
    }
  }

  /** Hands over, because a replica may still have free disk space. */
  #handOverFullDisk(): void {
    const { clock, log } = this.#parts.runtime;
    if (clock.monotonicMs() < this.#nextHandOverMs) return;
    this.#nextHandOverMs = clock.monotonicMs() + FULL_DISK_RETRY_MS;
    void this.handOver().catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      log.warn('No other broker takes over from this one, whose disk is full', {
        reason: error.message,
      });
    });
  }
}

interface MasterHeader {
  readonly masterBrokerId?: number | undefined;
  readonly masterAddress?: string | undefined;
  readonly masterEpoch?: number | undefined;
  readonly syncStateSetEpoch?: number | undefined;
}

export function stateOf(header: MasterHeader, body: Buffer): GroupState {
  const set = body.length === 0 ? syncStateSet.fallback() : syncStateSet.decode(body);
  return {
    masterId: header.masterBrokerId,
    masterAddress: header.masterAddress,
    masterEpoch: header.masterEpoch ?? 0,
    syncStateSet: set.syncStateSet,
    syncStateSetEpoch: header.syncStateSetEpoch ?? set.syncStateSetEpoch,
  };
}
