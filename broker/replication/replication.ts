/**
 * The interface of replication to the rest of the broker, in every mode. It drives the state machine in
 * `core.ts`: it adds the current facts to each event, and carries out the effects.
 */
import { Failure, responseCodes } from '../../protocol/mod.ts';
import { RemotingClient, withinGroup } from '../../remoting/mod.ts';
import { type Address, assert, type Facts } from '../../runtime/mod.ts';
import type { LogLoss } from '../clients/lost-offsets/loss-watch.ts';
import type { Admission } from '../storing/admission.ts';
import type { SendTimeout } from '../storing/intake.ts';
import type { BrokerRole } from '../storing/role.ts';
import { restoreTopics } from '../tables/topics/restore-topics.ts';
import type { Topics } from '../tables/topics/topics.ts';
import { ReplicaCore } from './core.ts';
import type { Effect, Event } from './core-events.ts';
import type { Elections } from './elections.ts';
import type { Epochs } from './epochs.ts';
import { Follower } from './follower.ts';
import type { LinkParts } from './link.ts';
import { LISTED_ID, NEEDS_SNAPSHOT, type Others, whenNoneHasMore } from './members.ts';
import { Replicas } from './replicas.ts';
import { ReplicaState } from './state/replica-state.ts';
import { findDiskError } from './state/reserve-file.ts';

const WAKE_MS = 2;
const CONNECT = { connectTimeoutMs: 500 };
const NO_QUORUM = 'in-sync replicas not enough: no quorum has stored the message in time';
const TOO_FEW_REPLICAS =
  'The controllers had no history of this group: replicas copy when there are enough for a send';
const ALONE =
  'Too few brokers copy the log: stepping down. See their logs, and check that they reach these ports';

/** Callbacks to the registration and to the group address's server, which are created later. */
export interface MembershipPorts {
  /** Called for each new master, which may be this broker. The first call lets this broker register. */
  readonly onMaster: (isFirst: boolean) => void;
  readonly onCutOff: () => void;
  /** Whether a name server has this broker in its routes. */
  readonly isListed: () => boolean;
}

export interface ReplicationParts extends LinkParts {
  readonly address: Address;
  readonly role: BrokerRole;
  readonly admission: Admission;
  readonly topics: Topics;
  readonly ports: MembershipPorts;
}

type Performers = {
  readonly [E in Effect as E['kind']]: (effect: E, parts: ReplicationParts) => void;
};

export class Replication<Source extends Elections = Elections> {
  /** Whether another broker can become the master while this broker still believes that it is master. */
  readonly hasElections: boolean;
  readonly runtime: ReplicationParts['runtime'];
  readonly config: ReplicationParts['config'];
  readonly store: ReplicationParts['store'];
  readonly address: ReplicationParts['address'];
  readonly role: ReplicationParts['role'];
  readonly journal: ReplicationParts['journal'];
  readonly schedule: ReplicationParts['schedule'];
  readonly isListed: () => boolean;
  readonly elections: Source;
  readonly core: ReplicaCore;
  readonly state: ReplicaState;
  readonly epochs: Epochs;
  /** `replicas` runs while this broker is the master, `follower` while it is a slave. */
  readonly replicas: Replicas;
  readonly follower: Follower;
  /** For short requests to the controllers and the other brokers. */
  readonly client: RemotingClient;
  /** Set by the part that knows the other brokers: the elections, or the client of the name servers. */
  findOthers = (): Promise<Others> => Promise.resolve(undefined);
  /** The broker id to use as the slave of an elected master; 0 until the id is assigned. */
  ownId = 0;
  /** The highest log offset that this master has ever acknowledged, whichever slaves were in sync. */
  acknowledgedEnd = 0;
  /** The last takeover, if any, that may have lost messages that consumers had already read. */
  lastLoss: LogLoss | undefined;
  /** Whether the next takeover may lose consumed messages, even if the election reports no loss. */
  mayLackTail = false;
  readonly #parts: ReplicationParts;
  /** Functions that stop the timers, clients and ports of the elections; undefined after `stop`. */
  atStop: (() => Promise<void> | void)[] | undefined = [];
  /** The replicas that have accepted this log in this epoch. Used while the log has a `formerRank`. */
  readonly #accepters = new Set<number>();
  #handOver = Promise.withResolvers<number>();

  constructor(parts: ReplicationParts, Kind: new (replication: Replication) => Source) {
    const { config, runtime, store } = parts;
    this.#parts = parts;
    this.runtime = runtime;
    this.config = config;
    this.store = store;
    this.address = parts.address;
    this.role = parts.role;
    this.journal = parts.journal;
    this.schedule = parts.schedule;
    this.isListed = parts.ports.isListed;
    this.hasElections = parts.logKind.protocol.hasEpochs;
    this.core = new ReplicaCore(config);
    this.state = new ReplicaState(runtime, config.storePathRootDir, store);
    this.epochs = this.state.epochs;
    this.follower = new Follower(parts, this.state);
    this.replicas = new Replicas(parts, {
      epochs: this.epochs,
      // With SYNC_FLUSH, send only synced bytes. Otherwise a slave could be ahead of this master after
      // a power failure, and would refuse to follow.
      sendableEnd: () => (this.elections.isSync ? this.#storedEnd : store.writtenEnd),
      // If no copies are required, a lagging replica may be elected, so all must get the log at once.
      quorumEnd: () => (this.requiredCopies > 0 ? this.#replicatedEnd : 0),
      admit: (replicaId) => this.#admit(replicaId),
      onReport: () => this.#onReport(),
    });
    store.observe({ onLost: (from) => this.#onLost(from) });
    const hasNoRecord = store.minOffset > 0 && store.minOffset === store.writtenEnd;
    if (store.facts().lacksStart || hasNoRecord) this.follower.noteLostTables();
    this.client = this.createClient();
    this.elections = new Kind(this);
    // Save the new boot id last, because the elections need the old id to detect a power failure.
    this.state.note({});
  }

  get switchedGeneration(): number | undefined {
    return this.#parts.site()?.switchedGeneration;
  }

  get parts(): LinkParts {
    return this.#parts;
  }

  readonly isStopped = (): boolean => this.atStop === undefined;

  readonly every = (periodMs: number, run: () => void): void => {
    const timer = this.runtime.clock.every(periodMs, run);
    this.atStop?.push(() => timer.cancel());
  };

  createClient(): RemotingClient {
    const client = new RemotingClient(withinGroup(this.runtime, this.config), CONNECT);
    this.atStop?.push(() => client.close());
    return client;
  }

  async stop(): Promise<void> {
    const { atStop = [] } = this;
    this.atStop = undefined;
    if (this.isLeading && !this.role.isMaster) this.replicas.stop();
    await Promise.all(atStop.map(async (end) => await end()));
  }

  /** Called when this broker has won an election. Returns false if its disk keeps it from leading. */
  lead(epoch: number, mayUseReserve: boolean, logged: Facts): boolean {
    const { role, runtime, store } = this;
    const logEnd = store.writtenEnd;
    if (this.core.isAtStandby) this.replicas.stop();
    this.step({ kind: 'won', epoch, mayUseReserve });
    if (role.isMaster) runtime.log.info('This broker is the master', { ...logged, logEnd });
    return this.isLeading;
  }

  /** Called when this broker has won an election, but its site may not write. */
  standBy(epoch: number): void {
    const { follower, runtime, state, store } = this;
    this.mayLackTail ||= state.logState === 'mayLackTail' || (follower.lossEpoch ?? epoch) >= epoch;
    store.write();
    const isWhole = state.saved.lack !== 'tables' || store.writtenEnd === 0;
    this.step({ kind: 'won', epoch, mayUseReserve: false, standby: { isWhole } });
    this.acknowledgedEnd = store.writtenEnd;
    this.#accepters.clear();
    follower.cutOffset = undefined;
    // Reset the offset: this broker may truncate its log, and then copy unconfirmed records.
    follower.confirmedByMaster = 0;
    runtime.log.info('This broker leads a standby', {
      masterEpoch: epoch,
      logEnd: store.writtenEnd,
    });
  }

  /** The end of the log that this broker had at its election. */
  get inheritedEnd(): number {
    return this.core.isAtStandby ? this.acknowledgedEnd : (this.epochs.last?.start ?? 0);
  }

  /** Whether replicas may copy this log. */
  get isLeading(): boolean {
    return this.role.isMaster || this.core.isFeeding || this.core.isStandingBy;
  }

  get runtimeInfo(): Record<string, string> {
    const needsSnapshot = this.hasElections && (this.follower.lacksTables || !this.journal().isOn);
    const listed = this.hasElections && this.isListed() && { [LISTED_ID]: String(this.ownId) };
    const { awaitedCount = 0, inSyncMin } = this.elections.quorum;
    const awaited = this.isLeading && awaitedCount > 1 && { awaitedBrokers: String(awaitedCount) };
    const needed = this.hasElections && { inSyncMin: String(inSyncMin), ...awaited };
    return { ...listed, ...needed, ...(needsSnapshot && { [NEEDS_SNAPSHOT]: 'true' }) };
  }

  step(event: Event): void {
    const { ownId, promisedEnd, replicas, runtime, store: log } = this;
    const { contact, peers, quorum } = this.elections;
    const [nowMs, isListed] = [runtime.clock.monotonicMs(), this.isListed()];
    const facts = { nowMs, ownId, quorum, peers, isListed, contact, replicas, promisedEnd, log };
    for (const effect of this.core.step(event, facts)) {
      this.#performers[effect.kind](effect as never, this.#parts);
    }
  }

  tick(elapsedMs: number): void {
    const { replicas, role, state, store } = this;
    this.step({ kind: 'tick', elapsedMs });
    if (!role.isMaster && !this.core.isStandingBy) return;
    for (const sender of replicas.senders) sender.announce(store.confirmOffset, elapsedMs);
    // Records written outside the group become the group's records once a quorum has any of them.
    const { exit } = state.saved;
    const isShared = role.isMaster && this.#confirmLimit > (exit?.offset ?? Infinity);
    if (isShared) state.note({ exit: undefined });
  }

  /** Lets a replica that is in sync become the master. Resolves with its id; rejects with a `Failure`. */
  async handOver(wanted?: number): Promise<number> {
    this.step({ kind: 'handOver', wanted });
    return await this.#handOver.promise;
  }

  /** Whether the broker has a role. Without one, it accepts no messages and is in no route. */
  get hasRole(): boolean {
    return this.core.epoch >= 0;
  }

  /** Whether this replica has not yet caught up with its elected master since the process started. */
  isCatchingUp(): boolean {
    return this.hasElections && !this.role.isMaster && this.follower.checkLog() !== 'complete';
  }

  /** Minimum number of copies of each confirmed record; 0 if an election may lose records. */
  get requiredCopies(): number {
    const { inSyncMin, votes } = this.elections.quorum;
    return votes > 0 ? inSyncMin : 0;
  }

  get promisedEnd(): number {
    return this.requiredCopies > 0 ? Math.max(this.store.confirmOffset, this.acknowledgedEnd) : 0;
  }

  readonly findConfirmed = (): number => Math.min(this.#confirmLimit, this.#storedEnd);

  /** Returns the log offset up to which senders may be answered. The caller must answer all of them. */
  takeSafeEnd(): number {
    const end = this.safeEnd;
    assert(end <= this.store.writtenEnd, 'acknowledgements only of what is written');
    this.acknowledgedEnd = Math.max(this.acknowledgedEnd, end);
    return end;
  }

  get safeEnd(): number {
    return Math.min(this.#storedEnd, this.#replicatedEnd);
  }

  /** The current timeout for waiting senders, and the answer that they get when it expires. */
  get sendTimeout(): SendTimeout {
    const { config, store } = this;
    const { FLUSH_DISK_TIMEOUT, FLUSH_SLAVE_TIMEOUT, SYSTEM_ERROR } = responseCodes;
    if (this.elections.lacksSlaves === true) return this.#withoutSlaves;
    const awaitsSlaves = this.#replicatedEnd < store.flushedEnd;
    const timeoutMs = awaitsSlaves ? config.slaveTimeout : config.syncFlushTimeout;
    // Use SYSTEM_ERROR if the next master may lack the message, because clients treat a flush timeout
    // as success.
    return this.hasElections && this.#replicatedEnd < store.writtenEnd
      ? { timeoutMs, code: SYSTEM_ERROR, remark: NO_QUORUM }
      : { timeoutMs, code: awaitsSlaves ? FLUSH_SLAVE_TIMEOUT : FLUSH_DISK_TIMEOUT };
  }

  readonly epochAt = (offset: number) => this.#parts.logKind.epochAt(this.state, offset);

  onTablesLost(): void {
    this.follower.noteLostTables();
    if (this.state.saved.lack !== 'tables') return;
    this.runtime.log.warn('Metadata is missing: this broker serves only if no other can');
  }

  /** Nobody waits for a slave that is not there. With `SYNC_FLUSH`, senders still wait for the disk. */
  get #withoutSlaves(): SendTimeout {
    const { FLUSH_DISK_TIMEOUT, SLAVE_NOT_AVAILABLE } = responseCodes;
    const atOnce = { logEnd: this.#storedEnd, code: SLAVE_NOT_AVAILABLE };
    return atOnce.logEnd < this.store.writtenEnd
      ? { timeoutMs: this.config.syncFlushTimeout, code: FLUSH_DISK_TIMEOUT, atOnce }
      : { timeoutMs: 0, code: SLAVE_NOT_AVAILABLE, atOnce };
  }

  get #storedEnd(): number {
    const { config, store } = this;
    return config.flushDiskType === 'SYNC_FLUSH' ? store.flushedEnd : store.writtenEnd;
  }

  get #confirmLimit(): number {
    return this.role.isMaster || this.core.isStandingBy
      ? this.core.confirmLimit(this.elections.quorum, this.ownId, this.replicas)
      : this.follower.confirmedByMaster;
  }

  get #replicatedEnd(): number {
    // A former master must not answer the senders that still wait.
    if (!this.role.isMaster) return 0;
    return Math.min(this.#confirmLimit, this.replicas.heldBy(this.elections.quorum.copies - 1));
  }

  readonly #performers: Performers = {
    copyFrom: ({ master }) => this.follower.followElected(master, this.core.epoch, this.ownId),
    saveEpoch: ({ epoch, mayUseReserve }) => this.step(this.#saveEpoch(epoch, mayUseReserve)),
    becomeMaster: (_, { admission, journal, role, runtime, store, topics }) => {
      assert(this.follower.master === undefined, 'a master that follows no other');
      const hasLostTables = this.state.saved.lack === 'tables' && this.lastLoss !== undefined;
      this.state.noteComplete();
      this.follower.metadataCopy.onOtherMaster();
      admission.onElected();
      // Restore topics that have messages, but are missing from the copy of the old master's table.
      if (!journal().isOn || hasLostTables) restoreTopics(topics, store, runtime.log);
      topics.beginEpoch(this.core.epoch);
      role.become(0);
      store.confirm();
    },
    feedReplicas: (_, { role }) => {
      const { epoch } = this.core;
      const isFeeding = () => this.core.isFeeding && this.core.epoch === epoch && !this.isStopped();
      role.become(this.ownId);
      this.replicas.start();
      void whenNoneHasMore(this, isFeeding).then(() => {
        if (isFeeding()) this.step({ kind: 'noneHasMore' });
      });
    },
    standBy: (_, { store, topics }) => {
      topics.beginEpoch(this.core.epoch);
      // If the tables are missing, the log is incomplete until a snapshot from the primary arrives.
      if (this.state.saved.lack !== 'tables') this.state.noteComplete();
      this.replicas.start();
      store.confirm();
    },
    becomeSlave: (_, { admission, role }) => {
      // Switch off the in-sync check. A slave refuses all messages anyway.
      admission.inSync(1, 1);
      if (!role.isMaster) this.replicas.stop();
      role.become(this.ownId);
    },
    moveClients: ({ isFirst }, { ports }) => ports.onMaster(isFirst),
    sendClientsAway: (_, { ports, runtime }) => {
      runtime.log.warn('Cut off from the group: clients should go to another broker');
      ports.onCutOff();
    },
    admitSends: ({ inSync }, { admission }) => {
      const { awaitedCount = 0, inSyncMin } = this.elections.quorum;
      admission.inSync(inSync, Math.max(inSyncMin, awaitedCount));
    },
    appendEmptyRecord: (_, { journal }) => journal().appendEmpty(),
    resign: ({ cutAt }, { config: { haListenPort, listenPort }, role, runtime, store }) => {
      runtime.log.warn(ALONE, { listenPort, haListenPort });
      void this.elections.elect();
      if (role.isMaster || cutAt === undefined || cutAt >= store.writtenEnd) return;
      findDiskError(() => {
        this.follower.cutAt(cutAt);
        this.epochs.cutAt(cutAt);
      });
    },
    refuseHandOver: ({ reason }) => {
      throw new Failure('IllegalOperation', reason);
    },
    holdSends: ({ successor, why }, { admission, journal, runtime: { log }, store }) => {
      this.#handOver = Promise.withResolvers();
      admission.beginHandOver();
      // Skip the flush if the store is not writable. A full disk is one reason for a hand-over.
      if (store.isWritable) journal().flush();
      if (why === undefined) return;
      log.warn('Handing over', { successor, why });
      this.#handOver.promise.catch((error: unknown) =>
        log.warn('No other broker has taken over', { reason: (error as Failure).message }),
      );
    },
    wakeSoon: (_, { runtime }) =>
      void runtime.clock.after(WAKE_MS, () => this.step({ kind: 'woken' })),
    elect: ({ successor }) => {
      const election = this.elections.elect(successor);
      void election.then((result) => this.step({ kind: 'electionEnded', ...result }));
    },
    endHandOver: ({ failure, successor }, { admission, role, runtime }) => {
      admission.endHandOver(role.isMaster);
      if (failure === undefined) {
        runtime.log.info('Handed over', { successor });
        this.#handOver.resolve(successor);
      } else {
        this.#handOver.reject(new Failure('ElectMasterFailed', `Cannot hand over: ${failure}`));
      }
    },
    recheckWaiting: (_, { schedule }) => schedule(),
  };

  /** Begins and saves a new epoch. The whole log of this broker becomes the log of the group. */
  #saveEpoch(epoch: number, mayUseReserve: boolean): Event {
    const { logKind, runtime, store } = this.#parts;
    const { epochs, follower, state } = this;
    assert(epoch >= (epochs.last?.epoch ?? 0), 'an epoch that is not older than the log');
    const acceptsLoss = (follower.lossEpoch ?? epoch) >= epoch;
    const isLossAccepted = epochs.last !== undefined && acceptsLoss;
    const error = findDiskError(() => {
      // Apply the journal from its start, because the awaited snapshot was in the lost log tail.
      const hasEarlierTables = state.saved.lack === 'tables' && this.journal().hasRecords;
      if (this.mayLackTail && hasEarlierTables) this.journal().applyFromStart();
      this.journal().prepareToLead(isLossAccepted);
      const start = logKind.beginEpoch(state, store, epoch, this.requiredCopies);
      epochs.begin(epoch, start, mayUseReserve);
      epochs.shorten(store.minOffset);
    });
    if (error !== undefined) {
      runtime.log.error('Cannot become the master; trying again', { masterEpoch: epoch, error });
      return { kind: 'epochRefused' };
    }
    const loss = { logEnd: store.writtenEnd, wallMs: runtime.clock.wallMs(), isNew: true };
    this.lastLoss = isLossAccepted || this.#isTailUnsure ? loss : undefined;
    this.mayLackTail = false;
    // Count the whole log as acknowledged, because the former master may have acknowledged it.
    this.acknowledgedEnd = store.writtenEnd;
    this.#accepters.clear();
    const isWhole = state.saved.lack !== 'tables';
    return { kind: 'epochSaved', epoch, start: epochs.last?.start ?? 0, isWhole, acceptsLoss };
  }

  get #isTailUnsure(): boolean {
    const { isFeeding = false, isStandby = false } = this.follower.answer;
    return this.mayLackTail || this.state.logState === 'mayLackTail' || (isFeeding && !isStandby);
  }

  /** Makes the replicas compare logs again, after a standby's elected broker has truncated its log. */
  #onLost(from: number): void {
    if (!this.core.isStandingBy) return;
    this.acknowledgedEnd = Math.min(this.acknowledgedEnd, from);
    this.replicas.dropAll('its log must be compared again');
  }

  /** Schedules end-of-turn work only if the report releases a sender or consumer. Most do not. */
  #onReport(): void {
    const { schedule, store } = this;
    // Without elections, a slave's report proves that this master has lost no records.
    if (!this.hasElections) this.state.noteComplete();
    const confirmsMore = Math.min(this.#confirmLimit, store.writtenEnd) > store.confirmOffset;
    if (confirmsMore || Math.min(this.#storedEnd, this.#replicatedEnd) > this.acknowledgedEnd) {
      schedule();
    }
  }

  /** Whether a replica that has accepted the epochs may copy the log; see `ReplicaState.formerRank`. */
  #admit(replicaId: number): boolean {
    const { clock, log } = this.runtime;
    const { requiredCopies, state } = this;
    if (state.formerRank === undefined) return true;
    const haveOthersWaited = this.#accepters.size > 0;
    const areEnough = this.#accepters.add(replicaId).size + 1 >= requiredCopies;
    const isAdmitted = areEnough && !findDiskError(() => state.save({ lone: undefined }));
    if (!isAdmitted && !haveOthersWaited) log.warn(TOO_FEW_REPLICAS, { requiredCopies });
    // Make the waiting replicas reconnect. Otherwise they would report again only after some seconds.
    if (isAdmitted && haveOthersWaited) clock.endOfTurn(() => this.replicas.dropNewcomers());
    return isAdmitted;
  }
}
