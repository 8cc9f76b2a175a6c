/**
 * A broker's membership in a group with controllers: it gets an id, sends heartbeats, and becomes
 * the master or a slave as the controllers decide.
 *
 * Until a controller has answered, the broker accepts no messages and is in no route. After that it
 * keeps its role while no controller can be reached. A former master does no harm then, because its
 * senders wait for replicas that follow the new master.
 */
import { controllerRequests, Failure, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal, RemotingClient, withinGroup } from '../../remoting/mod.ts';
import {
  type Address,
  assert,
  DiskError,
  formatAddress,
  parseAddress,
  type Runtime,
  type Timer,
} from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import type { ElectedMasterReplication } from '../replication/elected-master.ts';
import type { Epoch } from '../replication/epochs.ts';
import type { BrokerRole } from '../role.ts';
import type { Admission } from '../storing/admission.ts';
import { restoreTopics } from '../topics/restore-topics.ts';
import type { Topics } from '../topics/topics.ts';
import { ControllerRegistration } from './controller-registration.ts';
import { Controllers, requireExpected } from './controllers.ts';
import { DiskWatch } from './disk-watch.ts';
import { FollowedMaster } from './followed-master.ts';
import { ForcedCleaning } from './forced-cleaning.ts';
import type { FindOthers, GroupMembership, MembershipPorts } from './group-membership.ts';
import { type GroupState, stateOf } from './group-state.ts';
import { HandOver } from './hand-over.ts';
import { recordSource } from './record-source.ts';
import { SyncStateSetUpdater } from './sync-state-set-updater.ts';
import { LISTED_ID, UnlistedMaster } from './unlisted-master.ts';

/** Time between two checks of the other brokers of the group. */
const CHECK_MS = 25;
const REGISTER_RETRY_MS = 300;
const BAD_DISK_RETRY_MS = 10_000;

export interface MembershipParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly address: Address;
  readonly role: BrokerRole;
  readonly replication: ElectedMasterReplication;
  readonly admission: Admission;
  readonly topics: Topics;
  readonly journal: () => MetadataJournal;
  readonly ports: MembershipPorts;
}

const { CONTROLLER_ELECT_MASTER: elect } = controllerRequests;

export class Membership implements GroupMembership {
  readonly #parts: MembershipParts;
  readonly #client: RemotingClient;
  readonly #steadyClient: RemotingClient;
  readonly #controllers: Controllers;
  readonly #registration: ControllerRegistration;
  readonly #master: FollowedMaster;
  readonly #syncStateSetUpdater: SyncStateSetUpdater;
  readonly forcedCleaning: ForcedCleaning;
  /** The last epoch for which this broker was elected while too few brokers had room. */
  #fullEpoch: number | undefined;
  readonly #handOver: HandOver;
  readonly #disk: DiskWatch;
  readonly #unlisted: UnlistedMaster;
  readonly #timers: Timer[] = [];
  #masterEpoch = -1;
  #ignoredEpoch = -1;
  /** It had a role when the controllers stopped knowing it, and has no new one yet. */
  #isDetached = false;
  #isSyncing = false;
  #nextHandOverMs = 0;
  #isStopped = false;
  /** The last warning about the controllers, while it still holds. */
  #warning: string | undefined;
  #reachesControllers = true;
  #isCutOff = false;

  constructor(parts: MembershipParts) {
    const { admission, config, journal, replication, role, runtime, store } = parts;
    this.#parts = parts;
    const inGroup = withinGroup(runtime, config);
    this.#client = new RemotingClient(inGroup, { connectTimeoutMs: 500 });
    this.#steadyClient = new RemotingClient(inGroup, { connectTimeoutMs: 500 });
    const clients = { client: this.#client, steadyClient: this.#steadyClient };
    this.#controllers = new Controllers(clients, () => config.controllerAddr);
    this.#master = new FollowedMaster({
      brokerName: config.brokerName,
      clock: runtime.clock,
      client: this.#client,
      replication,
    });
    this.#registration = new ControllerRegistration({
      runtime,
      config,
      store,
      replication,
      role,
      controllers: this.#controllers,
      address: formatAddress(parts.address),
      masterEpoch: () => this.#masterEpoch,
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
    this.#disk = new DiskWatch(config, store);
    this.#handOver = new HandOver({
      runtime,
      store,
      replication,
      admission,
      role,
      journal,
      elect: (id) => this.#elect(id),
    });
    const findOthers = () => this.#controllers.findOthers(config.brokerName, replication.ownId);
    store.rawLog.repairFrom(
      recordSource({
        clock: runtime.clock,
        client: this.#client,
        findOthers,
        replication,
        isStopped: () => this.#isStopped,
      }),
    );
    this.forcedCleaning = new ForcedCleaning({
      clock: runtime.clock,
      store,
      replication,
      client: this.#client,
      findOthers,
    });
    this.#unlisted = this.#watchListing(findOthers);
  }

  get runtimeInfo(): Readonly<Record<string, string>> {
    const { ports, replication } = this.#parts;
    return ports.isListed() ? { [LISTED_ID]: String(replication.ownId) } : {};
  }

  get hasRole(): boolean {
    return this.#masterEpoch >= 0;
  }

  get isCatchingUp(): boolean {
    const { replication, role } = this.#parts;
    return !role.isMaster && replication.logState !== 'complete';
  }

  get inSyncCount(): number {
    return this.#syncStateSetUpdater.inSyncCount;
  }

  get inSyncMin(): number {
    return this.#parts.config.minInSyncReplicas;
  }

  get epochs(): readonly Epoch[] {
    return this.#parts.replication.epochs.all;
  }

  get master(): Address | undefined {
    return this.#master.address;
  }

  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  get mayBeDeposed(): boolean {
    return !this.#reachesControllers && this.#syncStateSetUpdater.mayHaveRival;
  }

  start(): void {
    const { clock } = this.#parts.runtime;
    const { brokerHeartbeatInterval, syncBrokerMetadataPeriod } = this.#parts.config;
    this.#timers.push(
      clock.every(brokerHeartbeatInterval, () => this.#registration.sendHeartbeat()),
      clock.every(syncBrokerMetadataPeriod, () => this.#syncWithControllers()),
      clock.every(CHECK_MS, () => this.#checkGroup()),
    );
    this.#syncWithControllers();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#master.stop();
    this.forcedCleaning.follow();
    await Promise.all([this.#client.close(), this.#steadyClient.close()]);
  }

  follow(state: GroupState): void {
    if (this.#isStopped || !this.#registration.isRegistered) return;
    const logEpoch = this.#parts.replication.sharedEpoch;
    if (state.masterEpoch < Math.max(this.#masterEpoch, logEpoch)) this.#warnOfOlderEpoch(state);
    else this.#takeRole(state);
  }

  #takeRole(state: GroupState): void {
    const { ports, replication, role } = this.#parts;
    const { masterEpoch } = state;
    const isElected = this.#registration.isElected(state);
    const [isFirst, isNew] = [!this.hasRole, masterEpoch > this.#masterEpoch];
    if (isElected && isNew && !this.#beginEpoch(masterEpoch)) return;
    assert(masterEpoch >= this.#masterEpoch, 'a master epoch that does not fall');
    this.#masterEpoch = masterEpoch;
    replication.lossEpoch = state.lossEpoch;
    if (isElected && isNew) this.#lead(state);
    else if (isElected && role.isMaster) this.#syncStateSetUpdater.follow(state);
    else if (isNew || this.#isDetached) this.#followMaster(state);
    this.#isDetached = false;
    if (isFirst) ports.onAssigned();
  }

  #warnOfOlderEpoch({ masterEpoch, masterId }: GroupState): void {
    if (this.hasRole || masterId === undefined || this.#ignoredEpoch === masterEpoch) return;
    this.#ignoredEpoch = masterEpoch;
    this.#parts.runtime.log.error(
      'The group has begun again without the log of this broker: see `gantry admin broker force-election`',
      { masterEpoch, ownEpoch: this.#parts.replication.epochs.last?.epoch },
    );
  }

  /** The live replica in sync with the lowest id, or else the master. */
  async isChosenForBackups(): Promise<boolean> {
    if (!this.hasRole) return false;
    const { config, replication } = this.#parts;
    const members = await this.#controllers.askForMembers(config.brokerName);
    const replicas = (members?.inSyncReplicas ?? [])
      .filter(({ brokerId, alive }) => alive !== false && brokerId !== members?.masterBrokerId)
      .map(({ brokerId }) => brokerId);
    const chosen = replicas.length > 0 ? Math.min(...replicas) : members?.masterBrokerId;
    return replication.ownId === chosen;
  }

  handOver(wanted?: number): Promise<number> {
    return this.#handOver.run(wanted);
  }

  /** Returns false if the disk refuses. The next state from the controllers leads here again. */
  #beginEpoch(masterEpoch: number): boolean {
    const { replication, runtime } = this.#parts;
    this.#master.follow(undefined);
    // First, because a full disk may refuse the new epoch.
    this.forcedCleaning.lead();
    try {
      replication.lead(masterEpoch, this.#fullEpoch === masterEpoch);
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      runtime.log.error('Cannot become the master; trying again', { masterEpoch, error });
      if (this.#fullEpoch !== masterEpoch) void this.#leadIfNoneIsBetter(masterEpoch);
      return false;
    }
  }

  /** If the others could take no sends either, consumers need this broker as their master. */
  async #leadIfNoneIsBetter(masterEpoch: number): Promise<void> {
    if (await this.forcedCleaning.mayOthersServe()) return;
    this.#fullEpoch = masterEpoch;
    this.#syncWithControllers();
  }

  #lead(state: GroupState): void {
    const { admission, journal, role, runtime, store, topics } = this.#parts;
    const { masterEpoch } = state;
    admission.onElected();
    runtime.log.info('This broker is the master', { masterEpoch, logEnd: store.writtenEnd });
    this.#syncStateSetUpdater.begin(masterEpoch, state);
    this.#handOver.forget();
    this.#reachesControllers = true;
    // The last copy of the old master's table may be older than its messages.
    if (!journal().isOn) restoreTopics(topics, store, runtime.log);
    topics.beginEpoch(masterEpoch);
    role.become(0);
    assert(this.#master.address === undefined, 'a master that follows no other');
    store.confirm();
    this.#parts.ports.onMaster();
  }

  #followMaster({ masterAddress, masterEpoch, masterId }: GroupState): void {
    const { admission, config, replication, role, runtime } = this.#parts;
    runtime.log.info('This broker is a slave', { masterId, masterAddress, masterEpoch });
    // A slave refuses messages for another reason.
    admission.inSync(Number.MAX_VALUE, config.minInSyncReplicas);
    role.become(replication.ownId);
    // An earlier process of this broker may have been elected.
    this.#master.follow(
      masterId === replication.ownId ? undefined : parseAddress(masterAddress ?? ''),
    );
    this.forcedCleaning.follow();
    this.#parts.ports.onMaster();
  }

  /** Registers, or asks for the state of the group. */
  #syncWithControllers(): void {
    if (this.#isSyncing || this.#isStopped) return;
    this.#isSyncing = true;
    const asked = this.#registration.isRegistered ? this.#askForState() : this.#register();
    void asked
      .then(
        () => {
          this.#warning = undefined;
          this.#reachesControllers = true;
          this.#master.answers = true;
        },
        (error: unknown) => this.#onFailure(error),
      )
      .finally(() => {
        this.#isSyncing = false;
      });
  }

  #onFailure(error: unknown): void {
    const { replication, role, runtime } = this.#parts;
    const reason = requireExpected(error).message;
    this.#reachesControllers = error instanceof RemoteRefusal;
    if (!this.#reachesControllers && !role.isMaster) void this.#master.probe();
    const message = this.#reachesControllers
      ? 'The controllers refuse a request; trying again'
      : 'Cannot reach the controllers; trying again';
    if (this.#warning !== message) runtime.log.warn(message, { reason });
    this.#warning = message;
    if (this.#isStopped || (this.hasRole && this.#registration.isRegistered)) return;
    // The log of a slave must stand still while controllers without a history compare the logs.
    if (this.hasRole && !this.#isDetached) {
      this.#isDetached = true;
      replication.distrustLog();
      if (!role.isMaster) this.#master.follow(undefined);
    }
    runtime.clock.after(REGISTER_RETRY_MS, () => this.#syncWithControllers());
  }

  async #register(): Promise<void> {
    const state = await this.#registration.register();
    if (state.masterId === undefined) await this.#elect();
    else this.follow(state);
  }

  async #askForState(): Promise<void> {
    const askedMs = this.#parts.runtime.clock.monotonicMs();
    const state = await this.#registration.askForState();
    this.follow(state);
    if (state.masterId === undefined) await this.#elect();
    this.#syncStateSetUpdater.settle(askedMs, state.syncStateSetEpoch);
    this.#handOver.settle(askedMs);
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
    const { replication, role, store } = this.#parts;
    if (role.isMaster) {
      const fault = this.#disk.findFault(CHECK_MS);
      if (fault !== undefined) this.#handOverBadDisk(fault);
      this.#syncStateSetUpdater.update();
      replication.replicas.announce(store.confirmOffset, CHECK_MS);
    }
    this.#unlisted.check();
    this.#registration.reportChanges();
    const isCutOff = this.hasRole && !this.#reachesControllers && this.#lacksOthers;
    if (isCutOff === this.#isCutOff) return;
    this.#isCutOff = isCutOff;
    if (!isCutOff) return;
    this.#parts.runtime.log.warn('Cut off from the group: clients should go to another broker');
    this.#parts.ports.onCutOff();
  }

  /** Whether this master reaches too few replicas, or this replica does not reach its master. */
  get #lacksOthers(): boolean {
    const { isMaster } = this.#parts.role;
    return isMaster ? this.#syncStateSetUpdater.isInMinority : !this.#master.answers;
  }

  #watchListing(findOthers: FindOthers): UnlistedMaster {
    const { config, ports, replication, role, runtime } = this.#parts;
    const hasNameServers = (): boolean =>
      config.namesrvAddr.length > 0 || config.fetchNamesrvAddrByAddressServer;
    return new UnlistedMaster({
      clock: runtime.clock,
      client: this.#client,
      findOthers,
      isUnlistedMaster: () =>
        role.isMaster && !this.#isStopped && hasNameServers() && !ports.isListed(),
      onSuccessors: (ids) => {
        const successor = ids.find((id) => replication.syncStateSet.members.includes(id));
        if (successor === undefined) return;
        runtime.log.warn('This master reaches no name server: handing over', { successor });
        void this.handOver(successor).catch((error: unknown) => {
          if (!(error instanceof Failure)) throw error;
          runtime.log.warn('No other broker has taken over', { reason: error.message });
        });
      },
    });
  }

  /** Hands over, because the disk of a replica may still work. */
  #handOverBadDisk(fault: 'full' | 'stalled'): void {
    const { clock, log } = this.#parts.runtime;
    // The replicas of a new master are not in sync yet.
    const { ownId, syncStateSet } = this.#parts.replication;
    if (syncStateSet.members.length < 2 || clock.monotonicMs() < this.#nextHandOverMs) return;
    this.#nextHandOverMs = clock.monotonicMs() + BAD_DISK_RETRY_MS;
    if (fault === 'stalled') log.warn('The disk does not answer: another broker should take over');
    // In the order of the ids, so that two full brokers do not keep the role between them.
    const ids = syncStateSet.members.toSorted((one, other) => one - other);
    void this.handOver(ids.find((id) => id > ownId) ?? ids[0]).catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      log.warn(`No other broker takes over from this one, whose disk is ${fault}`, {
        reason: error.message,
      });
    });
  }
}
