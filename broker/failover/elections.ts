/**
 * Elections by controllers (`enableControllerMode`): the broker registers, sends heartbeats, and turns
 * their decisions into events. While none can be reached, it keeps its role.
 */
import { brokerRequests, controllerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal, RemotingClient, withinGroup } from '../../remoting/mod.ts';
import {
  type Address,
  changeState,
  NetworkError,
  parseAddress,
  sleep,
  type Timer,
} from '../../runtime/mod.ts';
import { askForFacts } from '../replication/broker-facts.ts';
import type { ElectionResult, Facts, Peer } from '../replication/core-events.ts';
import type { Elections, FindOthers } from '../replication/elections.ts';
import type { Quorum } from '../replication/quorum.ts';
import type { Replication, ReplicationParts } from '../replication/replication.ts';
import { ControllerRegistration } from './controller-registration.ts';
import { Controllers, requireExpected, UNSURE_MS } from './controllers.ts';
import { ForcedCleaning } from './forced-cleaning.ts';
import { type GroupState, stateOf } from './group-state.ts';
import { recordSource } from './record-source.ts';
import { SyncStateSetUpdater } from './sync-state-set-updater.ts';

const TICK_MS = 25;
const REGISTER_RETRY_MS = 300;
const PORT_RETRY_MS = 50;
const PROBE_MS = 500;
/** A replica that has just joined tells the controllers within this time that its log is complete. */
const REPORT_MS_MAX = 500;
/** A new master registers with the name servers within this time. */
const LISTING_MS = 3000;
/** In the runtime info of a broker: its id, while a name server knows it. */
const LISTED_ID = 'listedBrokerId';

const { EXCHANGE_BROKER_HA_INFO: exchange } = brokerRequests;

type Parts = Pick<
  ReplicationParts,
  'address' | 'config' | 'ports' | 'role' | 'runtime' | 'schedule' | 'store'
>;

export class ControllerElections implements Elections {
  contact: Facts['contact'] = 'electors';
  readonly forcedCleaning: ForcedCleaning;
  readonly handlers: Elections['handlers'] = {
    NOTIFY_BROKER_ROLE_CHANGED: ({ connection, header, body }) => {
      const { brokerName } = this.#parts.config;
      const state = stateOf(header, body);
      // An old DNS record has led here. The controller looks the name up again.
      if ((header.brokerName ?? brokerName) !== brokerName) connection.destroy();
      else changeState(() => this.follow(state));
      return {};
    },
  };
  readonly #parts: Parts;
  readonly #replication: Replication;
  readonly #clients: Record<'client' | 'steadyClient', RemotingClient>;
  readonly #controllers: Controllers;
  readonly #registration: ControllerRegistration;
  readonly #updater: SyncStateSetUpdater;
  readonly #timers: Timer[] = [];
  readonly #findOthers: FindOthers = () =>
    this.#controllers.findOthers(this.#parts.config.brokerName, this.#replication.ownId);
  /** The last epoch for which this broker was elected while too few brokers had room. */
  #fullEpoch: number | undefined;
  #ignoredEpoch = -1;
  /** It had a role when the controllers stopped knowing it, and has no new one yet. */
  #isDetached = false;
  #isSyncing = false;
  #isStopped = false;
  /** The last warning about the controllers, while it still holds. */
  #warning: string | undefined;
  /** The replicas that a name server knows. Only a master that none knows asks them. */
  #listed: readonly number[] = [];

  constructor(parts: Parts, replication: Replication) {
    const { address, config, role, runtime, schedule, store } = parts;
    const { epochs } = replication;
    this.#parts = parts;
    this.#replication = replication;
    if (store.rawLog.endsWithEntries && store.rawLog.lastEntry() !== undefined) {
      epochs.adoptTerms(store);
      epochs.forgetFirstStart();
    }
    const inGroup = withinGroup(runtime, config);
    const connect = () => new RemotingClient(inGroup, { connectTimeoutMs: 500 });
    const { client } = (this.#clients = { client: connect(), steadyClient: connect() });
    const controllers = (this.#controllers = new Controllers(
      this.#clients,
      () => config.controllerAddr,
    ));
    this.#updater = new SyncStateSetUpdater({
      runtime,
      config,
      store,
      schedule,
      replication,
      controllers,
      onRefused: () => this.#sync(),
      onChanged: () => void this.forcedCleaning.findOthers(),
    });
    const { syncStateSet } = this.#updater;
    this.#registration = new ControllerRegistration({
      runtime,
      config,
      store,
      address,
      role,
      replication,
      controllers,
      syncStateSet,
    });
    // After a power cut the log may end before epochs that it had reached.
    epochs.cutAt(store.writtenEnd + 1);
    const [{ clock }, findOthers] = [runtime, this.#findOthers];
    const isStopped = (): boolean => this.#isStopped;
    store.rawLog.repairFrom(recordSource({ clock, client, findOthers, replication, isStopped }));
    this.forcedCleaning = new ForcedCleaning({ clock, store, replication, client, findOthers });
  }

  get quorum(): Quorum {
    return this.#updater.syncStateSet.quorumFor(this.#parts.config);
  }

  get peers(): Peer[] {
    return this.#updater.syncStateSet.members
      .filter((id) => id !== this.#replication.ownId)
      .map((id) => ({ id, isListed: this.#listed.includes(id), isPreferred: false }));
  }

  get runtimeInfo(): Record<string, string> {
    return this.#parts.ports.isListed() ? { [LISTED_ID]: String(this.#replication.ownId) } : {};
  }

  start(): void {
    const {
      config,
      role,
      runtime: { clock },
    } = this.#parts;
    this.#timers.push(
      clock.every(config.brokerHeartbeatInterval, () => this.#registration.sendHeartbeat()),
      clock.every(config.syncBrokerMetadataPeriod, () => this.#sync()),
      clock.every(LISTING_MS, () => void this.#findListed().catch(requireExpected)),
      clock.every(TICK_MS, () => {
        this.#replication.tick(TICK_MS);
        if (role.isMaster) this.#updater.update();
        this.#registration.reportChanges();
      }),
    );
    this.#sync();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.forcedCleaning.follow();
    await Promise.all(Object.values(this.#clients).map((client) => client.close()));
  }

  /** Takes the role that a controller has decided. Older decisions are ignored. */
  follow(state: GroupState): void {
    if (this.#isStopped || !this.#registration.isRegistered || this.#isOutdated(state)) return;
    const { core, follower } = this.#replication;
    const isElected = this.#registration.isElected(state);
    const isNew = state.masterEpoch > core.epoch;
    follower.lossEpoch = state.lossEpoch;
    if (isElected && isNew) this.#win(state);
    else if (isElected && this.#parts.role.isMaster) this.#updater.follow(state);
    else if (isNew || this.#isDetached) this.#lose(state);
    this.#isDetached = false;
  }

  async elect(successor?: number): Promise<ElectionResult> {
    const { role, runtime } = this.#parts;
    const untilMs = runtime.clock.monotonicMs() + REPORT_MS_MAX;
    for (; ; await sleep(runtime.clock, TICK_MS)) {
      const error = await this.#askForElection(successor).then(() => undefined, requireExpected);
      if (error === undefined) return role.isMaster ? { failure: 'not elected' } : {};
      // The request has reached no leader.
      if (error instanceof NetworkError && error.code === 'Refused') {
        return { failure: error.message };
      }
      const { CONTROLLER_ELECT_MASTER_FAILED: declined } = responseCodes;
      if (!(error instanceof RemoteRefusal && error.code === declined)) {
        const failure = `${error.message}; the election may still take effect`;
        return { failure, unsureMs: UNSURE_MS };
      }
      if (runtime.clock.monotonicMs() >= untilMs) return { failure: error.message };
    }
  }

  /** The live replica in sync with the lowest id, or else the master. */
  async isChosenForBackups(): Promise<boolean> {
    if (!this.#replication.hasRole) return false;
    const members = await this.#controllers.askForMembers(this.#parts.config.brokerName);
    const replicas = (members?.inSyncReplicas ?? [])
      .filter(({ brokerId, alive }) => alive !== false && brokerId !== members?.masterBrokerId)
      .map(({ brokerId }) => brokerId);
    const chosen = replicas.length > 0 ? Math.min(...replicas) : members?.masterBrokerId;
    return this.#replication.ownId === chosen;
  }

  /** Controllers must not be behind the last epoch that other brokers may know too. */
  #isOutdated({ masterEpoch, masterId }: GroupState): boolean {
    const { core, epochs, hasRole, state } = this.#replication;
    const sharedEpoch = (state.loneRank ?? epochs.last)?.epoch ?? -1;
    if (masterEpoch >= Math.max(core.epoch, sharedEpoch)) return false;
    if (hasRole || masterId === undefined || this.#ignoredEpoch === masterEpoch) return true;
    this.#ignoredEpoch = masterEpoch;
    this.#parts.runtime.log.error(
      'The group has begun again without the log of this broker: see `gantry admin broker force-election`',
      { masterEpoch, ownEpoch: epochs.last?.epoch },
    );
    return true;
  }

  /** If the disk refuses, the next state from the controllers leads here again. */
  #win(state: GroupState): void {
    const { role, runtime, store } = this.#parts;
    const { masterEpoch } = state;
    const facts = { masterEpoch, logEnd: store.writtenEnd };
    const mayUseSpare = this.#fullEpoch === masterEpoch;
    this.contact = 'electors';
    this.forcedCleaning.lead();
    this.#updater.begin(masterEpoch, state);
    this.#replication.step({ kind: 'won', epoch: masterEpoch, mayUseSpare });
    if (role.isMaster) runtime.log.info('This broker is the master', facts);
    else if (!mayUseSpare) void this.#leadIfNoneIsBetter(masterEpoch);
  }

  /** If the others could take no sends either, consumers need this broker as their master. */
  async #leadIfNoneIsBetter(masterEpoch: number): Promise<void> {
    if (await this.forcedCleaning.mayOthersServe()) return;
    this.#fullEpoch = masterEpoch;
    this.#sync();
  }

  #lose({ masterAddress, masterEpoch, masterId }: GroupState): void {
    const replication = this.#replication;
    this.#parts.runtime.log.info('This broker is a slave', {
      masterId,
      masterAddress,
      masterEpoch,
    });
    // An earlier process of this broker may have been elected.
    const address = masterId === replication.ownId ? undefined : parseAddress(masterAddress ?? '');
    this.contact = 'electors';
    this.forcedCleaning.follow();
    replication.step({ kind: 'lost', epoch: masterEpoch, master: address && { address } });
    if (address !== undefined) void this.#findReplicationPort(address);
  }

  async #findReplicationPort(master: Address): Promise<void> {
    const { config, runtime } = this.#parts;
    const [{ client }, { follower }] = [this.#clients, this.#replication];
    const header = { brokerName: config.brokerName };
    // Each election has its own object, even if the address is the same.
    const isWanted = (): boolean => follower.master === master && !this.#isStopped;
    for (; isWanted(); await sleep(runtime.clock, PORT_RETRY_MS)) {
      const answer = await client.request(master, exchange, { header }).catch(requireExpected);
      // An old DNS record may have led to a broker of another group.
      if (answer instanceof RemoteRefusal) client.disconnect(master);
      if (answer instanceof Error || !isWanted()) continue;
      const log = parseAddress(answer.header.masterHaAddress ?? '');
      follower.receiver.follow(log);
      if (log !== undefined) return;
    }
  }

  #sync(): void {
    if (this.#isSyncing || this.#isStopped) return;
    this.#isSyncing = true;
    void this.#askForState()
      .catch((error: unknown) => this.#onFailure(error))
      .finally(() => (this.#isSyncing = false));
  }

  async #askForState(): Promise<void> {
    const asOfMs = this.#parts.runtime.clock.monotonicMs();
    const { isRegistered } = this.#registration;
    const state = await this.#registration[isRegistered ? 'askForState' : 'register']();
    if (isRegistered || state.masterId !== undefined) this.follow(state);
    if (state.masterId === undefined) await this.#askForElection();
    this.#warning = undefined;
    this.contact = 'electors';
    if (!isRegistered) return;
    this.#updater.settle(asOfMs, state.syncStateSetEpoch);
    this.#replication.step({ kind: 'upToDate', asOfMs });
  }

  #onFailure(error: unknown): void {
    const { role, runtime } = this.#parts;
    const { follower, hasRole } = this.#replication;
    const reason = requireExpected(error).message;
    let message = 'The controllers refuse a request; trying again';
    if (error instanceof RemoteRefusal) this.contact = 'electors';
    else {
      message = 'Cannot reach the controllers; trying again';
      if (this.contact === 'electors') this.contact = 'master';
      void this.#probe(follower.master);
    }
    if (this.#warning !== message) runtime.log.warn(message, { reason });
    this.#warning = message;
    if (this.#isStopped || (hasRole && this.#registration.isRegistered)) return;
    // The log of a slave must stand still while controllers without a history compare the logs.
    if (hasRole && !this.#isDetached) {
      this.#isDetached = true;
      follower.distrustLog();
      if (!role.isMaster) this.#replication.step({ kind: 'noMaster' });
    }
    runtime.clock.after(REGISTER_RETRY_MS, () => this.#sync());
  }

  /** A slave that reaches no controller may still reach its master. */
  async #probe(master: Address | undefined): Promise<void> {
    const request = { header: {}, timeoutMs: PROBE_MS };
    const answer =
      master &&
      (await this.#clients.client.request(master, exchange, request).catch(requireExpected));
    if (this.contact === 'electors') return;
    this.contact = answer === undefined || answer instanceof NetworkError ? 'none' : 'master';
  }

  /** For any replica that is in sync, or only for `successor`. */
  async #askForElection(successor?: number): Promise<void> {
    const { config, runtime } = this.#parts;
    const { CONTROLLER_ELECT_MASTER: row } = controllerRequests;
    const { body, header } = await this.#controllers.ask(row, {
      header: {
        clusterName: config.brokerClusterName,
        brokerName: config.brokerName,
        brokerId: successor ?? this.#replication.ownId,
        designateElect: successor !== undefined,
        invokeTime: runtime.clock.wallMs(),
      },
      outcomes: [responseCodes.CONTROLLER_MASTER_STILL_EXIST],
    });
    this.follow(stateOf(header, body));
  }

  async #findListed(): Promise<void> {
    const { config, ports, role } = this.#parts;
    const hasNameServers = config.namesrvAddr.length > 0 || config.fetchNamesrvAddrByAddressServer;
    const isUnlisted = role.isMaster && hasNameServers && !ports.isListed();
    const others = (isUnlisted ? await this.#findOthers() : undefined) ?? [];
    const ids = others.map(async ({ address }) => {
      const facts = await askForFacts(this.#clients.client, address).catch(requireExpected);
      return facts instanceof Error ? -1 : Number(facts.get(LISTED_ID));
    });
    this.#listed = await Promise.all(ids);
  }
}
