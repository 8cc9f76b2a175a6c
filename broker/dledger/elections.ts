/**
 * Elections by Raft among the brokers (`enableDLegerCommitLog`). The commit log is Raft's log: terms
 * are its epochs, and the commit index is its confirm offset. After each event of Raft, in this order:
 * the vote is saved, the broker takes its role, the messages are sent.
 */
import { brokerReplicas } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import { type LogPosition, StreamRaft, type Vote } from '../../raft/mod.ts';
import { RemotingClient, withinGroup } from '../../remoting/mod.ts';
import { DiskError, formatAddress, SampledWarning, sleep, type Timer } from '../../runtime/mod.ts';
import { ForcedCleaning } from '../failover/forced-cleaning.ts';
import { recordSource } from '../failover/record-source.ts';
import { listOf, type Peer as Member, peersOf } from '../options/dledger.ts';
import type { ElectionResult, Facts, Peer } from '../replication/core-events.ts';
import type { Elections, FindOthers, Members, OpenPort } from '../replication/elections.ts';
import { PLAIN_EPOCH } from '../replication/epochs.ts';
import type { Quorum } from '../replication/quorum.ts';
import type { Replication, ReplicationParts } from '../replication/replication.ts';
import { RaftPort } from './raft-port.ts';
import { VoteFile } from './vote-file.ts';

const ELECTION_TICKS = 40;
const HEARTBEAT_TICKS = 4;
/** Without a master for so long, the log says what the group waits for. */
const WARN_TICKS = 5 * ELECTION_TICKS;
/** Then a broker is fit without its snapshot: a master that cannot send it must see a rival. */
const INSTALL_TICKS_MAX = 2 * ELECTION_TICKS;
/** A new group begins with the seconds since then as its term. Epochs have 31 bits. */
const TERMS_BEGIN_MS = Date.UTC(2020, 0);
const STAND_BACK_MS = 300_000;
const POLL_MS = 2;

type Parts = Pick<ReplicationParts, 'config' | 'journal' | 'ports' | 'role' | 'runtime' | 'store'>;

export class DledgerElections implements Elections {
  readonly quorum: Quorum;
  readonly forcedCleaning: ForcedCleaning;
  readonly handlers: Elections['handlers'] = {
    CONTROLLER_GET_SYNC_STATE_DATA: () => {
      const replicasInfoTable = new Map([[this.#parts.config.brokerName, this.#describeMembers()]]);
      return { body: brokerReplicas.encode({ replicasInfoTable }) };
    },
  };
  readonly #parts: Parts;
  readonly #replication: Replication;
  readonly #members: readonly Member[];
  readonly #raft: StreamRaft;
  readonly #port: RaftPort;
  readonly #file: VoteFile;
  readonly #client: RemotingClient;
  readonly #unsaved: SampledWarning;
  readonly #noMaster: SampledWarning;
  readonly #tickMs: number;
  /** By its file; the settings later show the elected role. */
  readonly #wasSlave: boolean;
  #timer: Timer | undefined;
  #isStopped = false;
  /** Until then, this broker becomes the master only if no other does. */
  #standsBackUntilMs = Number.NEGATIVE_INFINITY;
  /** The term of the leader that this broker is or follows; undefined without one. */
  #termOfRole: number | undefined;
  #leaderlessTicks = 0;
  #installTicks = 0;

  constructor(parts: Parts, replication: Replication) {
    const { config, runtime, store } = parts;
    this.#parts = parts;
    this.#replication = replication;
    this.#members = peersOf(config);
    replication.ownId = this.#members.find(({ id }) => id === config.dLegerSelfId)?.brokerId ?? 0;
    // Raft accepts no loss.
    replication.follower.lossEpoch = -1;
    const voters = this.#members.map(({ brokerId }) => brokerId);
    const votes = (voters.length >> 1) + 1;
    this.quorum = { voters, votes, copies: 1, inSyncMin: votes, electable: 'majority' };
    this.#wasSlave = config.brokerRole === 'SLAVE';
    this.#tickMs = config.dLegerElectionTimeoutMillis / ELECTION_TICKS;
    this.#file = new VoteFile(runtime.disk, config);
    this.#unsaved = new SampledWarning(runtime, 'Cannot save the term: this broker does not vote');
    this.#noMaster = new SampledWarning(runtime, 'The DLedger group has no master');
    this.#raft = this.#createRaft(this.#openLog());
    this.#port = new RaftPort({
      runtime,
      config,
      onMessage: (message) => this.#run(() => this.#raft.step(message)),
      onClosed: (id) => this.#raft.suspect(id),
    });
    this.#client = new RemotingClient(withinGroup(runtime, config), { connectTimeoutMs: 500 });
    const [{ clock }, client, findOthers] = [runtime, this.#client, this.#findOthers];
    this.forcedCleaning = new ForcedCleaning({ clock, client, findOthers, store, replication });
    // A slave may know no other broker than its master.
    const asked = {
      epochAt: (at: number) => replication.epochAt(at),
      requiredCopies: Math.min(2, votes),
    };
    const isStopped = (): boolean => this.#isStopped;
    store.rawLog.repairFrom(
      recordSource({ clock, client, findOthers, replication: asked, isStopped }),
    );
  }

  get term(): number {
    return this.#raft.term;
  }

  get contact(): Facts['contact'] {
    return this.#raft.mayBeDeposed || this.#leaderlessTicks >= ELECTION_TICKS ? 'none' : 'electors';
  }

  get peers(): Peer[] {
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
    await this.#port.listen(open);
    // A master without this port would be elected again and again, and confirm nothing.
    await this.#replication.replicas.holdPort();
  }

  start(): void {
    this.#timer = this.#parts.runtime.clock.every(this.#tickMs, () => this.#tick());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.forcedCleaning.follow();
    await Promise.all([this.#port.close(), this.#client.close()]);
    await this.#replication.replicas.releasePort();
  }

  async elect(successor?: number): Promise<ElectionResult> {
    const { clock } = this.#parts.runtime;
    const id = this.#members.find(({ brokerId }) => brokerId === successor)?.id;
    // Otherwise it could win again. If it is preferred, it would get the group back.
    if (id === undefined) this.#standsBackUntilMs = clock.monotonicMs() + STAND_BACK_MS;
    this.#run(() => this.#raft.stepDown(id));
    // The successor may need the vote of this broker, even if it is about to stop.
    const untilMs = clock.monotonicMs() + 3 * ELECTION_TICKS * this.#tickMs;
    while (this.#raft.leader === undefined && clock.monotonicMs() < untilMs) {
      await sleep(clock, POLL_MS);
    }
    const { leader = 'nobody' } = this.#raft;
    return leader === id ? {} : { failure: `${leader} was elected instead of ${id}` };
  }

  isChosenForBackups(): Promise<boolean> {
    return Promise.resolve(this.#parts.role.isMaster);
  }

  #openLog(): Vote {
    const { store } = this.#parts;
    const { epochs, state } = this.#replication;
    // After a crash, only the checkpoint would show that log files were removed.
    const { lacksCheckpoint, wasCrash, wasOwnCrash } = store.facts();
    const hasLostAll = store.writtenEnd === 0 && epochs.last !== undefined;
    if (hasLostAll || (wasCrash && (lacksCheckpoint || !wasOwnCrash))) state.noteLack('lost');
    // After a power cut the log may end before terms that it had reached.
    epochs.cutAt(store.writtenEnd);
    epochs.adoptTerms(store);
    const vote = this.#file.load(this.#position.lastTerm);
    // The store is new, or may replace a lost one.
    if (vote.isBehind === true) state.noteLack('lost');
    // The terms show which records are from the group.
    state.note({ exit: undefined, lone: undefined });
    return vote;
  }

  #createRaft(vote: Vote): StreamRaft {
    const { config, ports, runtime, store } = this.#parts;
    const { follower } = this.#replication;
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
      mayLackEntries: () => follower.logState === 'mayLackTail',
      isListed: ports.isListed,
      isFit: () =>
        !follower.lacksTables &&
        !store.isFull &&
        (this.#parts.journal().isInstalled || this.#installTicks >= INSTALL_TICKS_MAX) &&
        runtime.clock.monotonicMs() >= this.#standsBackUntilMs,
    };
    return new StreamRaft(options, log, vote);
  }

  /** Received bytes count before they are written, because they are acknowledged in the same turn. */
  get #position(): LogPosition {
    const { appendedEnd } = this.#parts.store;
    const last = appendedEnd === 0 ? undefined : this.#replication.epochs.at(appendedEnd - 1);
    const lastTerm = last?.epoch ?? PLAIN_EPOCH;
    // Of equal plain logs the master's wins: a slave may lack its first files and newest tables.
    const losesTie = this.#wasSlave && lastTerm === PLAIN_EPOCH && appendedEnd > 0;
    return { lastIndex: appendedEnd - Number(losesTie), lastTerm };
  }

  #tick(): void {
    this.#installTicks = this.#parts.journal().isInstalled ? 0 : this.#installTicks + 1;
    this.#run(() => this.#raft.tick());
    const needs =
      this.#replication.logState === 'mayLackTail'
        ? 'this store is new or may have lost messages, so an election needs all brokers, or a majority without this one'
        : 'an election needs a majority of brokers whose stores have lost nothing, or all brokers';
    if (this.#termOfRole === undefined && ++this.#leaderlessTicks % WARN_TICKS === 0) {
      this.#noMaster.raise({ needs });
    }
    this.#replication.tick(this.#tickMs);
  }

  #run(event: () => void): void {
    if (this.#timer === undefined || this.#isStopped) return;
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
    try {
      this.#file.save(vote);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#unsaved.raise({ reason: error.message });
      return false;
    }
    this.#raft.onSaved(vote, Math.floor((clock.monotonicMs() - startMs) / this.#tickMs));
    return true;
  }

  #takeRole(): void {
    const { role, runtime } = this.#parts;
    const { isLeader, leaderToFollow: leader, term } = this.#raft;
    const termOfRole = isLeader || leader !== undefined ? term : undefined;
    if (termOfRole === this.#termOfRole) return;
    this.#termOfRole = termOfRole;
    this.forcedCleaning.follow();
    if (isLeader) this.#win(term);
    else if (leader === undefined) {
      if (role.isMaster) runtime.log.info('This broker is no longer the master', { term });
      this.#replication.step({ kind: 'noMaster' });
    } else {
      runtime.log.info('This broker is a slave', { leader, term });
      const known = this.#port.addressesOf(leader);
      const master = known && { address: known.master, log: known.log };
      this.#replication.step({ kind: 'lost', epoch: term, master });
    }
    if (this.#termOfRole !== undefined) this.#leaderlessTicks = 0;
  }

  #win(term: number): void {
    const { role, runtime, store } = this.#parts;
    const facts = { term, logEnd: store.writtenEnd };
    this.forcedCleaning.lead();
    // Raft has let the brokers with room campaign first.
    this.#replication.step({ kind: 'won', epoch: term, mayUseSpare: true });
    if (role.isMaster) runtime.log.info('This broker is the master', facts);
    else {
      this.#raft.stepDown();
      this.#termOfRole = undefined;
    }
  }

  readonly #findOthers: FindOthers = () => {
    const known = this.#members.flatMap(({ id }) => this.#port.addressesOf(id)?.master ?? []);
    return Promise.resolve(known.map((one) => ({ address: formatAddress(one), isDead: false })));
  };

  /** The group as controllers would describe it. */
  #describeMembers(): Members {
    const { config, role } = this.#parts;
    const { core, follower, ownId, replicas } = this.#replication;
    if (follower.master !== undefined) {
      const reason = `this is a slave; ask the master at ${formatAddress(follower.master)}`;
      throw new Failure('ServiceNotAvailable', `Cannot list the replicas: ${reason}`);
    }
    const all = this.#members.map(({ brokerId, id, place: { host } }) => {
      const port = this.#port.addressesOf(id)?.master.port ?? config.listenPort;
      const alive = brokerId === ownId || replicas.ends().has(brokerId);
      const brokerAddress = formatAddress({ host, port });
      return { alive, brokerAddress, brokerId, brokerName: config.brokerName };
    });
    const inSync = core.caughtUp.members;
    const master = role.isMaster ? all.find(({ brokerId }) => brokerId === ownId) : undefined;
    return {
      masterAddress: master?.brokerAddress,
      masterBrokerId: master?.brokerId,
      masterEpoch: this.term,
      syncStateSetEpoch: this.term,
      inSyncReplicas: all.filter(({ brokerId }) => inSync.includes(brokerId)),
      notInSyncReplicas: all.filter(({ brokerId }) => !inSync.includes(brokerId)),
    };
  }
}
