/**
 * Drives the state machine in `core.ts`: adds the current facts to each event, and carries out the
 * effects. It also knows how much of the log is safe.
 */
import { Failure, responseCodes } from '../../protocol/mod.ts';
import { assert, type Facts } from '../../runtime/mod.ts';
import type { LogLoss } from '../clients/lost-offsets/loss-watch.ts';
import type { Admission } from '../storing/admission.ts';
import type { SendTimeout } from '../storing/intake.ts';
import { restoreTopics } from '../tables/topics/automatic-topics.ts';
import type { Topics } from '../tables/topics/topics.ts';
import type { Effect, Event } from './core-events.ts';
import type { Elections } from './elections.ts';
import type { Member } from './member.ts';
import { whenNoneHasMore } from './other-members.ts';
import { Replicas } from './replicas.ts';
import { findDiskError } from './state/reserve-file.ts';

const WAKE_MS = 2;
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
}

export interface DriverParts extends Member {
  readonly admission: Admission;
  readonly topics: Topics;
  readonly ports: MembershipPorts;
  /** This is a function because the elections need the driver, and so are created after it. */
  readonly elections: () => Elections;
}

/** What the elections get. */
export interface ElectionParts extends Member {
  readonly driver: Pick<Driver, Reading | 'handOver' | 'lead' | 'standBy' | 'step' | 'tick'>;
}

type Reading =
  | 'acknowledgedEnd'
  | 'inheritedEnd'
  | 'isLeading'
  | 'ownId'
  | 'promisedEnd'
  | 'replicas'
  | 'requiredCopies';

/** All parts of replication. */
export interface Replica<Source extends Elections = Elections> extends Member {
  readonly driver: Driver;
  readonly elections: Source;
}

type Performers = {
  readonly [E in Effect as E['kind']]: (effect: E, parts: DriverParts) => void;
};

export class Driver {
  /** Runs while this broker leads. */
  readonly replicas: Readonly<Replicas>;
  readonly #parts: DriverParts;
  /** The replicas that have accepted this log in this epoch. Used while the log has a `formerRank`. */
  readonly #accepters = new Set<number>();
  #acknowledgedEnd = 0;
  #lastLoss: LogLoss | undefined;
  /** Whether the next takeover may lose consumed messages, even if the election reports no loss. */
  #mayLackTail = false;
  #handOver = Promise.withResolvers<number>();

  constructor(parts: DriverParts) {
    const { epochs, store } = parts;
    this.#parts = parts;
    this.replicas = new Replicas(parts, {
      epochs,
      // With SYNC_FLUSH, send only synced bytes. Otherwise a slave could be ahead of this master after
      // a power failure, and would refuse to follow.
      sendableEnd: () => (this.#elections.isSync ? this.#storedEnd : store.writtenEnd),
      // If no copies are required, a lagging replica may be elected, so all must get the log at once.
      quorumEnd: () => (this.requiredCopies > 0 ? this.#replicatedEnd : 0),
      admit: (replicaId) => this.#admit(replicaId),
      onReport: () => this.#onReport(),
    });
    store.observe({ onLost: (from) => this.#onLost(from) });
  }

  get ownId(): number {
    return this.#elections.ownId;
  }

  /** The highest log offset that this master has ever acknowledged, whichever slaves were in sync. */
  get acknowledgedEnd(): number {
    return this.#acknowledgedEnd;
  }

  /** The last takeover, if any, that may have lost messages that consumers had already read. */
  get lastLoss(): LogLoss | undefined {
    return this.#lastLoss ?? this.#elections.lossAtStart;
  }

  /** Makes the next takeover count as a loss. */
  distrustTail(): void {
    this.#mayLackTail = true;
  }

  /** Called when this broker has won an election. Returns false if its disk keeps it from leading. */
  lead(epoch: number, mayUseReserve: boolean, logged: Facts): boolean {
    const { core, role, runtime, store } = this.#parts;
    const logEnd = store.writtenEnd;
    if (core.isAtStandby) this.replicas.stop();
    this.step({ kind: 'won', epoch, mayUseReserve });
    if (role.isMaster) runtime.log.info('This broker is the master', { ...logged, logEnd });
    return this.isLeading;
  }

  /** Called when this broker has won an election, but its site may not write. */
  standBy(epoch: number): void {
    const { follower, runtime, state, store } = this.#parts;
    this.#mayLackTail ||=
      state.logState === 'mayLackTail' || (follower.lossEpoch ?? epoch) >= epoch;
    store.write();
    const isWhole = state.saved.lack !== 'tables' || store.writtenEnd === 0;
    this.step({ kind: 'won', epoch, mayUseReserve: false, standby: { isWhole } });
    this.#acknowledgedEnd = store.writtenEnd;
    this.#accepters.clear();
    follower.forgetOffsets();
    runtime.log.info('This broker leads a standby', {
      masterEpoch: epoch,
      logEnd: store.writtenEnd,
    });
  }

  /** The end of the log that this broker had at its election. */
  get inheritedEnd(): number {
    const { core, epochs } = this.#parts;
    return core.isAtStandby ? this.#acknowledgedEnd : (epochs.last?.start ?? 0);
  }

  /** Whether replicas may copy this log. */
  get isLeading(): boolean {
    const { core, role } = this.#parts;
    return role.isMaster || core.isFeeding || core.isStandingBy;
  }

  step(event: Event): void {
    const { ownId, promisedEnd, replicas } = this;
    const { core, runtime, store: log } = this.#parts;
    const { contact, peers, quorum } = this.#elections;
    const nowMs = runtime.clock.monotonicMs();
    const isListed = this.#parts.isListed();
    const facts = { nowMs, ownId, quorum, peers, isListed, contact, replicas, promisedEnd, log };
    for (const effect of core.step(event, facts)) {
      this.#performers[effect.kind](effect as never, this.#parts);
    }
  }

  tick(elapsedMs: number): void {
    const { core, role, state, store } = this.#parts;
    this.step({ kind: 'tick', elapsedMs });
    if (!role.isMaster && !core.isStandingBy) return;
    assert(core.isElected, 'a leader that is still elected');
    for (const sender of this.replicas.senders) sender.announce(store.confirmOffset, elapsedMs);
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

  /** Minimum number of copies of each confirmed record; 0 if an election may lose records. */
  get requiredCopies(): number {
    const { inSyncMin, votes } = this.#elections.quorum;
    return votes > 0 ? inSyncMin : 0;
  }

  get promisedEnd(): number {
    return this.requiredCopies > 0
      ? Math.max(this.#parts.store.confirmOffset, this.#acknowledgedEnd)
      : 0;
  }

  readonly findConfirmed = (): number => Math.min(this.#confirmLimit, this.#storedEnd);

  /** Returns the log offset up to which senders may be answered. The caller must answer all of them. */
  takeSafeEnd(): number {
    const end = this.safeEnd;
    assert(end <= this.#parts.store.writtenEnd, 'acknowledgements only of what is written');
    this.#acknowledgedEnd = Math.max(this.#acknowledgedEnd, end);
    return end;
  }

  get safeEnd(): number {
    return Math.min(this.#storedEnd, this.#replicatedEnd);
  }

  /** The current timeout for waiting senders, and the answer that they get when it expires. */
  get sendTimeout(): SendTimeout {
    const { config, hasElections, store } = this.#parts;
    const { FLUSH_DISK_TIMEOUT, FLUSH_SLAVE_TIMEOUT, SYSTEM_ERROR } = responseCodes;
    if (this.#elections.lacksSlaves === true) return this.#withoutSlaves;
    const awaitsSlaves = this.#replicatedEnd < store.flushedEnd;
    const timeoutMs = awaitsSlaves ? config.slaveTimeout : config.syncFlushTimeout;
    // Use SYSTEM_ERROR if the next master may lack the message, because clients treat a flush timeout
    // as success.
    return hasElections && this.#replicatedEnd < store.writtenEnd
      ? { timeoutMs, code: SYSTEM_ERROR, remark: NO_QUORUM }
      : { timeoutMs, code: awaitsSlaves ? FLUSH_SLAVE_TIMEOUT : FLUSH_DISK_TIMEOUT };
  }

  get #elections(): Elections {
    return this.#parts.elections();
  }

  /** Nobody waits for a slave that is not there. With `SYNC_FLUSH`, senders still wait for the disk. */
  get #withoutSlaves(): SendTimeout {
    const { FLUSH_DISK_TIMEOUT, SLAVE_NOT_AVAILABLE } = responseCodes;
    const { config, store } = this.#parts;
    const atOnce = { logEnd: this.#storedEnd, code: SLAVE_NOT_AVAILABLE };
    return atOnce.logEnd < store.writtenEnd
      ? { timeoutMs: config.syncFlushTimeout, code: FLUSH_DISK_TIMEOUT, atOnce }
      : { timeoutMs: 0, code: SLAVE_NOT_AVAILABLE, atOnce };
  }

  get #storedEnd(): number {
    const { config, store } = this.#parts;
    return config.flushDiskType === 'SYNC_FLUSH' ? store.flushedEnd : store.writtenEnd;
  }

  get #confirmLimit(): number {
    const { core, follower, role } = this.#parts;
    return role.isMaster || core.isStandingBy
      ? core.confirmLimit(this.#elections.quorum, this.ownId, this.replicas)
      : follower.confirmedByMaster;
  }

  get #replicatedEnd(): number {
    // A former master must not answer the senders that still wait.
    if (!this.#parts.role.isMaster) return 0;
    return Math.min(this.#confirmLimit, this.replicas.heldBy(this.#elections.quorum.copies - 1));
  }

  readonly #performers: Performers = {
    copyFrom: ({ master }, { core, follower }) =>
      follower.followElected(master, core.epoch, this.ownId),
    saveEpoch: ({ epoch, mayUseReserve }) => this.step(this.#saveEpoch(epoch, mayUseReserve)),
    becomeMaster: (
      _,
      { admission, core, follower, journal, role, runtime, state, store, topics },
    ) => {
      assert(follower.master === undefined, 'a master that follows no other');
      assert(follower.link === undefined, 'a master that copies no log');
      assert(core.isElected, 'an election before a broker becomes the master');
      const hasLostTables = state.saved.lack === 'tables' && this.#lastLoss !== undefined;
      state.noteComplete();
      follower.metadataCopy.onOtherMaster();
      admission.onElected();
      // Restore topics that have messages, but are missing from the copy of the old master's table.
      if (!journal().isOn || hasLostTables) restoreTopics(topics, store, runtime.log);
      topics.beginEpoch(core.epoch);
      role.become(0);
      store.confirm();
    },
    feedReplicas: (_, parts) => {
      const { core, lifetime, role } = parts;
      const { epoch } = core;
      const isFeeding = () => core.isFeeding && core.epoch === epoch && !lifetime.isStopped;
      role.become(this.ownId);
      this.replicas.start();
      void whenNoneHasMore(parts, this.#elections, isFeeding).then(() => {
        if (isFeeding()) this.step({ kind: 'noneHasMore' });
      });
    },
    standBy: (_, { core, state, store, topics }) => {
      topics.beginEpoch(core.epoch);
      // If the tables are missing, the log is incomplete until a snapshot from the primary arrives.
      if (state.saved.lack !== 'tables') state.noteComplete();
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
      const { awaitedCount = 0, inSyncMin } = this.#elections.quorum;
      admission.inSync(inSync, Math.max(inSyncMin, awaitedCount));
    },
    appendEmptyRecord: (_, { journal }) => journal().appendEmpty(),
    resign: ({ cutAt }, { config, epochs, follower, role, runtime, store }) => {
      const { haListenPort, listenPort } = config;
      runtime.log.warn(ALONE, { listenPort, haListenPort });
      void this.#elections.elect();
      if (role.isMaster || cutAt === undefined || cutAt >= store.writtenEnd) return;
      findDiskError(() => {
        follower.cutAt(cutAt);
        epochs.cutAt(cutAt);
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
      const election = this.#elections.elect(successor);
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
    const { epochs, follower, journal, logKind, runtime, state, store } = this.#parts;
    assert(epoch >= (epochs.last?.epoch ?? 0), 'an epoch that is not older than the log');
    const acceptsLoss = (follower.lossEpoch ?? epoch) >= epoch;
    const isLossAccepted = epochs.last !== undefined && acceptsLoss;
    const error = findDiskError(() => {
      // Apply the journal from its start, because the awaited snapshot was in the lost log tail.
      const hasEarlierTables = state.saved.lack === 'tables' && journal().hasRecords;
      if (this.#mayLackTail && hasEarlierTables) journal().applyFromStart();
      journal().prepareToLead(isLossAccepted);
      const start = logKind.beginEpoch(state, store, epoch, this.requiredCopies);
      epochs.begin(epoch, start, mayUseReserve);
      epochs.shorten(store.minOffset);
    });
    if (error !== undefined) {
      runtime.log.error('Cannot become the master; trying again', { masterEpoch: epoch, error });
      return { kind: 'epochRefused' };
    }
    const loss = { logEnd: store.writtenEnd, wallMs: runtime.clock.wallMs(), isNew: true };
    this.#lastLoss = isLossAccepted || this.#isTailUnsure ? loss : undefined;
    this.#mayLackTail = false;
    // Count the whole log as acknowledged, because the former master may have acknowledged it.
    this.#acknowledgedEnd = store.writtenEnd;
    this.#accepters.clear();
    const isWhole = state.saved.lack !== 'tables';
    return { kind: 'epochSaved', epoch, start: epochs.last?.start ?? 0, isWhole, acceptsLoss };
  }

  get #isTailUnsure(): boolean {
    const { follower, state } = this.#parts;
    const { isFeeding = false, isStandby = false } = follower.answer;
    return this.#mayLackTail || state.logState === 'mayLackTail' || (isFeeding && !isStandby);
  }

  /** Makes the replicas compare logs again, after a standby's elected broker has truncated its log. */
  #onLost(from: number): void {
    if (!this.#parts.core.isStandingBy) return;
    this.#acknowledgedEnd = Math.min(this.#acknowledgedEnd, from);
    this.replicas.dropAll('its log must be compared again');
  }

  /** Schedules end-of-turn work only if the report releases a sender or consumer. Most do not. */
  #onReport(): void {
    const { hasElections, schedule, state, store } = this.#parts;
    // Without elections, a slave's report proves that this master has lost no records.
    if (!hasElections) state.noteComplete();
    const confirmsMore = Math.min(this.#confirmLimit, store.writtenEnd) > store.confirmOffset;
    if (confirmsMore || Math.min(this.#storedEnd, this.#replicatedEnd) > this.#acknowledgedEnd) {
      schedule();
    }
  }

  /** Whether a replica that has accepted the epochs may copy the log; see `ReplicaState.formerRank`. */
  #admit(replicaId: number): boolean {
    const { runtime, state } = this.#parts;
    const { clock, log } = runtime;
    const { requiredCopies } = this;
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
