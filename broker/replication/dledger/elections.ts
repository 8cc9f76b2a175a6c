/**
 * Elections by Raft among the brokers (`enableDLegerCommitLog`). The commit log serves as Raft's log: a
 * Raft term is an epoch, and Raft's commit index is the confirm offset. After each Raft event, the
 * broker first saves its vote, then takes its role, and then sends Raft's messages.
 */
import { brokerReplicas } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { type LogPosition, type StreamMessage, StreamRaft, type Vote } from '../../../raft/mod.ts';
import { parseProperties } from '../../../runtime/config/mod.ts';
import { type Disk, formatAddress, readText, SampledWarning, sleep } from '../../../runtime/mod.ts';
import { StoreError, type Terms } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { ElectionResult, Facts } from '../core-events.ts';
import type { ElectionParts } from '../driver.ts';
import type { Elections, OpenPort } from '../elections.ts';
import { PLAIN_EPOCH } from '../epochs.ts';
import { diskCounter, type Others } from '../other-members.ts';
import { findDiskError, finishReplacing, replaceWithReserve } from '../state/reserve-file.ts';
import { listOf, type Peer, peersOf } from './options.ts';
import { RaftPort } from './raft-port.ts';

const ELECTION_TICKS = 40;
const HEARTBEAT_TICKS = 4;
/** After this long without a master, the broker logs a warning that says what an election needs. */
const WARN_TICKS = 5 * ELECTION_TICKS;
/**
 * A broker without the metadata snapshot avoids becoming leader for this many ticks. After that it may
 * lead, so that it can replace a master that cannot send the snapshot.
 */
const INSTALL_TICKS_MAX = 2 * ELECTION_TICKS;
/**
 * A new group's first term is the number of seconds since this time, which exceeds the terms of any
 * former group. Epochs have 31 bits, so a count from 1970 would overflow in 2038.
 */
const TERMS_BEGIN_MS = Date.UTC(2020, 0);
const STAND_BACK_MS = 300_000;
const POLL_MS = 2;

export class DledgerElections implements Elections {
  readonly ownId: number;
  readonly quorum: Facts['quorum'];
  readonly countDisks: ReturnType<typeof diskCounter>;
  readonly handlers: Elections['handlers'] = {
    CONTROLLER_GET_SYNC_STATE_DATA: () => ({ body: this.#describeMembers() }),
  };
  readonly isChosenForBackups = (): boolean => this.#parts.role.isMaster;
  readonly #parts: ElectionParts;
  readonly #members: readonly Peer[];
  readonly #raft: StreamRaft;
  readonly #port: RaftPort;
  readonly #file: VoteFile;
  readonly #unsaved: SampledWarning;
  readonly #noMaster: SampledWarning;
  readonly #tickMs: number;
  /** Whether the config file says `SLAVE`. This is a copy, because elections change `brokerRole`. */
  readonly #wasSlave: boolean;
  /** Damaged log ranges in which a term may start. The epochs are unknown until these are repaired. */
  #hiddenRanges: Terms['hidden'] = [];
  #isStarted = false;
  /** Until this time, this broker becomes the master only if no other broker does. */
  #standsBackUntilMs = Number.NEGATIVE_INFINITY;
  /** The term in which this broker leads or follows a leader; undefined while there is no leader. */
  #termOfRole: number | undefined;
  #leaderlessTicks = 0;
  #installTicks = 0;

  constructor(parts: ElectionParts) {
    const { config, runtime } = parts;
    this.#parts = parts;
    const members = (this.#members = peersOf(config));
    this.ownId = members.find(({ id }) => id === config.dLegerSelfId)?.brokerId ?? 0;
    // With Raft, a follower never accepts the loss of confirmed records.
    parts.follower.noteLossEpoch(-1);
    const voters = this.#members.map(({ brokerId }) => brokerId);
    const votes = (voters.length >> 1) + 1;
    this.quorum = { voters, votes, copies: 1, inSyncMin: votes, electable: 'majority' };
    this.#wasSlave = config.brokerRole === 'SLAVE';
    this.#tickMs = config.dLegerElectionTimeoutMillis / ELECTION_TICKS;
    this.#file = new VoteFile(runtime.disk, config);
    this.#unsaved = new SampledWarning(runtime, 'Cannot save the term: this broker does not vote');
    this.#noMaster = new SampledWarning(runtime, 'The DLedger group has no master');
    this.#raft = this.#createRaft(this.#openLog());
    this.#port = new RaftPort(parts);
    this.countDisks = diskCounter(parts, () => this.findOthers());
  }

  get term(): number {
    return this.#raft.term;
  }

  get awaitsMembers(): boolean {
    return this.#awaitsRepair && this.#raft.leader === undefined && !this.#hasHeardAll;
  }

  /** Whether damage hides the end or the terms of the log. The broker then takes no role. */
  get #awaitsRepair(): boolean {
    return this.#hiddenRanges.length > 0 || this.#parts.store.damagedTail.isOpen;
  }

  get #hasHeardAll(): boolean {
    const heard = this.#members.filter(({ id }) => this.#port.heard.has(id));
    return heard.length >= this.#members.length - 1;
  }

  get contact(): Facts['contact'] {
    return this.#raft.mayBeDeposed || this.#leaderlessTicks >= ELECTION_TICKS ? 'none' : 'electors';
  }

  get peers(): Facts['peers'] {
    const { dLegerSelfId, preferredLeaderId } = this.#parts.config;
    const preferred = listOf(preferredLeaderId);
    const fit = this.#members.filter(({ id }) => this.#raft.isFit(id));
    return fit.map(({ brokerId, id }) => ({
      id: brokerId,
      isListed: this.#raft.isListed(id),
      isPreferred: preferred.includes(id) && !preferred.includes(dLegerSelfId),
    }));
  }

  async listen(open: OpenPort): Promise<void> {
    const take = (message: StreamMessage): void => {
      // A broker with a damaged log ignores all messages except heartbeats, so it cannot win an
      // election. It still campaigns, because the answers show which brokers can repair its log.
      if (this.#awaitsRepair && message.kind !== 'heartbeat') return;
      this.#run(() => this.#raft.step(message));
    };
    const server = await this.#port.listen(open, take, (id) => this.#raft.suspect(id));
    this.#parts.lifetime.atStop(() => server.close());
    // Open the replication port now, so that a failure stops the start. A master without this port
    // would be elected again and again, but could confirm nothing.
    const logPort = await this.#parts.driver.replicas.holdPort();
    this.#parts.lifetime.atStop(() => logPort.close());
  }

  start(): void {
    this.#isStarted = true;
    this.#parts.lifetime.every(this.#tickMs, () => this.#tick());
  }

  findOthers(): Promise<Others> {
    const known = this.#members.flatMap(({ id }) => this.#port.heard.get(id)?.address ?? []);
    if (this.#parts.core.isFeeding && !this.#hasHeardAll) return Promise.resolve(undefined);
    return Promise.resolve(known.map((one) => ({ address: formatAddress(one) })));
  }

  async elect(successor?: number): Promise<ElectionResult> {
    const { clock } = this.#parts.runtime;
    const id = this.#members.find(({ brokerId }) => brokerId === successor)?.id;
    // If no successor is named, avoid leading for a while. Otherwise this broker could be elected
    // again, especially if it is the preferred leader.
    if (id === undefined) this.#standsBackUntilMs = clock.monotonicMs() + STAND_BACK_MS;
    this.#run(() => this.#raft.stepDown(id));
    // Wait for the new leader. It may need this broker's vote, even if this broker is about to stop.
    const untilMs = clock.monotonicMs() + 3 * ELECTION_TICKS * this.#tickMs;
    while (this.#raft.leader === undefined && clock.monotonicMs() < untilMs) {
      await sleep(clock, POLL_MS);
    }
    const { leader = 'nobody' } = this.#raft;
    return leader === id ? {} : { failure: `${leader} was elected instead of ${id}` };
  }

  #openLog(): Vote {
    const { epochs, state, store } = this.#parts;
    // Save a note if the log may have lost records. After a crash that left no checkpoint, assume a
    // loss, because the broker cannot tell whether log files were removed.
    const { lacksCheckpoint, wasCrash, wasOwnCrash } = store.facts();
    const hasLostAll = store.writtenEnd === 0 && epochs.last !== undefined;
    if (hasLostAll || (wasCrash && (lacksCheckpoint || !wasOwnCrash))) state.noteLack('lost');
    // Drop the epochs that start after the end of the log, which a power cut may have shortened.
    epochs.cutAt(store.writtenEnd);
    // Do not guess a term's start yet, or another broker might cut the only good copy of a record.
    const mayGuess = false;
    const { hidden, terms } = epochs.adoptTerms(store, mayGuess);
    this.#hiddenRanges = hidden;
    const vote = this.#file.load(terms.at(-1)?.term ?? this.#position.lastTerm);
    // The store is new. It may replace a lost one, so assume that records are missing.
    if (vote.isBehind === true) state.noteLack('lost');
    // Clear two notes from other replication modes. `exit` marks where the store left its group to run
    // without elections. `lone` is the log's rank before an election by controllers that had lost their
    // data. Raft needs neither, because the terms show which records came from the group.
    state.note({ exit: undefined, lone: undefined });
    return vote;
  }

  #createRaft(vote: Vote): StreamRaft {
    const { config, follower, isListed, journal, runtime, store } = this.#parts;
    const options = {
      id: config.dLegerSelfId,
      members: this.#members,
      electionTicks: ELECTION_TICKS,
      heartbeatTicks: HEARTBEAT_TICKS,
      random: (limit: number) => runtime.random.below(limit),
      firstTerm: () => Math.max(1, Math.floor((runtime.clock.wallMs() - TERMS_BEGIN_MS) / 1000)),
    };
    const log = {
      position: () => this.#position,
      mayLackEntries: () => follower.checkLog() === 'mayLackTail',
      isListed,
      isFit: () =>
        !follower.lacksTables &&
        !store.isFull &&
        (journal().isInstalled || this.#installTicks >= INSTALL_TICKS_MAX) &&
        runtime.clock.monotonicMs() >= this.#standsBackUntilMs,
    };
    return new StreamRaft(options, log, vote);
  }

  /** The end of the log for Raft. It includes staged bytes, which are acknowledged in this turn. */
  get #position(): LogPosition {
    const { appendedEnd } = this.#parts.store;
    const last = appendedEnd === 0 ? undefined : this.#parts.epochs.at(appendedEnd - 1);
    const lastTerm = last?.epoch ?? PLAIN_EPOCH;
    // When a group switches to Raft and the logs have equal length, the former master must win, because
    // a slave may lack old log files and recent metadata. So a former slave reports one byte less.
    const losesTie = this.#wasSlave && lastTerm === PLAIN_EPOCH && appendedEnd > 0;
    return { lastIndex: appendedEnd - Number(losesTie), lastTerm };
  }

  /** Rereads the terms once the repair has ended, whether or not another broker had a copy. */
  #adoptRepairedTerms(): void {
    const { epochs, state, store } = this.#parts;
    if (this.#hiddenRanges.some(({ from, end }) => store.rawLog.request(from, end - from))) return;
    // Treat unrepaired damage as a loss. It may hide a term, and we could vote for a log without it.
    if (this.#hiddenRanges.some(({ from, end }) => store.rawLog.findDamage(from, end))) {
      state.noteLack('lost');
    }
    if (findDiskError(() => epochs.adoptTerms(store)) === undefined) this.#hiddenRanges = [];
  }

  #tick(): void {
    if (this.#hiddenRanges.length > 0) this.#adoptRepairedTerms();
    this.#installTicks = this.#parts.journal().isInstalled ? 0 : this.#installTicks + 1;
    this.#run(() => this.#raft.tick());
    const needs =
      this.#parts.follower.checkLog() === 'mayLackTail'
        ? 'this store is new or may have lost messages, so an election needs all brokers, or a majority without this one'
        : 'an election needs a majority of brokers whose stores have lost nothing, or all brokers';
    if (this.#termOfRole === undefined && ++this.#leaderlessTicks % WARN_TICKS === 0) {
      this.#noMaster.raise({ needs });
    }
    this.#parts.driver.tick(this.#tickMs);
  }

  #run(event: () => void): void {
    if (!this.#isStarted || this.#parts.lifetime.isStopped) return;
    event();
    const isSaved = this.#saveVote();
    if (!isSaved) this.#raft.stepDown();
    this.#takeRole();
    for (const message of this.#raft.takeMessages()) {
      const isAboutVotes = message.kind === 'vote' || message.kind === 'vote-answer';
      if (isSaved || !isAboutVotes) this.#port.send(message);
    }
  }

  #saveVote(): boolean {
    const vote = this.#raft.unsavedVote;
    if (vote === undefined) return true;
    const { clock } = this.#parts.runtime;
    const startMs = clock.monotonicMs();
    const error = findDiskError(() => this.#file.save(vote));
    if (error !== undefined) this.#unsaved.raise({ reason: error.message });
    else this.#raft.onSaved(vote, Math.floor((clock.monotonicMs() - startMs) / this.#tickMs));
    return error === undefined;
  }

  #takeRole(): void {
    const { role, runtime } = this.#parts;
    const { isLeader, leaderToFollow: leader, term } = this.#raft;
    const termOfRole = isLeader || leader !== undefined ? term : undefined;
    if (termOfRole === this.#termOfRole || this.#awaitsRepair) return;
    this.#termOfRole = termOfRole;
    // Lead even with a full disk. Brokers with free space have already had their chance to campaign.
    const mayUseReserve = true;
    if (leader !== undefined) {
      runtime.log.info('This broker is a slave', { leader, term });
      this.#parts.driver.step({ kind: 'lost', epoch: term, master: this.#port.heard.get(leader) });
    } else if (!isLeader) {
      if (role.isMaster) runtime.log.info('This broker is no longer the master', { term });
      this.#parts.driver.step({ kind: 'lost' });
    } else if (!this.#parts.driver.lead(term, mayUseReserve, { term })) {
      this.#raft.stepDown();
      this.#termOfRole = undefined;
    }
    if (this.#termOfRole !== undefined) this.#leaderlessTicks = 0;
  }

  /** Describes the group's members in the format that controllers use. */
  #describeMembers(): Buffer {
    const { config, core, follower, role } = this.#parts;
    const { ownId, replicas } = this.#parts.driver;
    if (follower.master !== undefined) {
      const reason = `this is a slave; ask the master at ${formatAddress(follower.master)}`;
      throw new Failure('ServiceNotAvailable', `Cannot list the replicas: ${reason}`);
    }
    const all = this.#members.map(({ brokerId, id, place: { host } }) => {
      const port = this.#port.heard.get(id)?.address.port ?? config.listenPort;
      const alive = brokerId === ownId || replicas.ends().has(brokerId);
      const brokerAddress = formatAddress({ host, port });
      return { alive, brokerAddress, brokerId, brokerName: config.brokerName };
    });
    const inSync = core.caughtUp.members;
    const master = role.isMaster ? all.find(({ brokerId }) => brokerId === ownId) : undefined;
    const members = {
      masterAddress: master?.brokerAddress,
      masterBrokerId: master?.brokerId,
      masterEpoch: this.term,
      syncStateSetEpoch: this.term,
      inSyncReplicas: all.filter(({ brokerId }) => inSync.includes(brokerId)),
      notInSyncReplicas: all.filter(({ brokerId }) => !inSync.includes(brokerId)),
    };
    return brokerReplicas.encode({ replicasInfoTable: new Map([[config.brokerName, members]]) });
  }
}

/**
 * The term and the vote of a broker, in RocketMQ's file `currterm`. Gantry adds two keys:
 * `gantryBehind` stores the vote's `isBehind`, and `gantryMembers` lists the member ids of the group
 * that the broker joined.
 */
export class VoteFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #members: string;

  constructor(disk: Disk, config: BrokerConfig) {
    const ids = peersOf(config).map(({ id }) => id);
    this.#members = ids.sort().join(',');
    this.#disk = disk;
    this.#path = `${config.storePathRootDir}/dledger-${config.dLegerSelfId}/currterm`;
  }

  /** Loads the vote. The saved term may be below `logTerm`, because RocketMQ never syncs the file. */
  load(logTerm: number): Vote {
    finishReplacing(this.#disk, this.#path);
    const { entries } = parseProperties(readText(this.#disk, this.#path));
    const values = new Map(entries.map(({ key, value }) => [key, value]));
    const members = values.get('gantryMembers') ?? this.#members;
    // Refuse a changed member list. The old and the new list could each elect a master.
    if (members !== this.#members) {
      throw new StoreError(
        'BadOption',
        `dLegerPeers names ${this.#members}, but this store belongs to a group of ${members}. Name those. To change the members, stop all brokers and remove ${this.#path} in each store`,
      );
    }
    const term = Number(values.get('currTerm') ?? Number.NaN);
    if (!Number.isSafeInteger(term) || term < logTerm) {
      return { term: logTerm, votedFor: undefined, isBehind: true };
    }
    const votedFor = values.get('voteLeader') || undefined;
    return { term, votedFor, ...(values.has('gantryBehind') && { isBehind: true }) };
  }

  /** The vote is on disk when this method returns. Throws `DiskError`. */
  save({ term, votedFor = '', isBehind }: Vote): void {
    const ours = isBehind === true ? 'gantryBehind=true' : `gantryMembers=${this.#members}`;
    const text = `currTerm=${term}\nvoteLeader=${votedFor}\n${ours}\n`;
    replaceWithReserve(this.#disk, this.#path, text);
  }
}
