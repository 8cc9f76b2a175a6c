/**
 * A broker's membership in a DLedger group: it is the master while it is Raft's leader, and otherwise
 * a slave. Until it has known a leader it is in no route.
 */
import { Failure } from '../../protocol/mod.ts';
import { RemotingClient, withinGroup } from '../../remoting/mod.ts';
import { type Address, DiskError, formatAddress, SampledWarning } from '../../runtime/mod.ts';
import { ForcedCleaning } from '../failover/forced-cleaning.ts';
import type {
  FindOthers,
  GroupMembership,
  Members,
  MembershipPorts,
  OpenPort,
} from '../failover/group-membership.ts';
import { recordSource } from '../failover/record-source.ts';
import { peersOf } from '../options/dledger.ts';
import type { Epoch } from '../replication/epochs.ts';
import type { BrokerRole } from '../role.ts';
import { restoreTopics } from '../topics/restore-topics.ts';
import type { Topics } from '../topics/topics.ts';
import { ELECTION_TICKS, Elections } from './elections.ts';
import { Leadership, type LeadershipParts } from './leadership.ts';

/** Election timeouts without a master, after which the log says what the group waits for. */
const WARN_TIMEOUTS = 5;

export interface DledgerMembershipParts extends Omit<LeadershipParts, 'elections' | 'isListed'> {
  readonly role: BrokerRole;
  readonly topics: Topics;
  readonly ports: MembershipPorts;
}

export class DledgerMembership implements GroupMembership {
  hasRole = false;
  master: Address | undefined;
  readonly #parts: DledgerMembershipParts;
  readonly #client: RemotingClient;
  readonly #elections: Elections;
  readonly forcedCleaning: ForcedCleaning;
  readonly #noMaster: SampledWarning;
  #leadership: Leadership | undefined;
  /** The term of the leader that this broker is or follows; undefined without one. */
  #termOfRole: number | undefined;
  #leaderlessTicks = 0;
  #isStopped = false;

  constructor(parts: DledgerMembershipParts) {
    const { config, replication, runtime, store } = parts;
    const { clock } = runtime;
    const client = new RemotingClient(withinGroup(runtime, config), { connectTimeoutMs: 500 });
    const findOthers: FindOthers = () => Promise.resolve(this.#findOthers());
    this.#parts = parts;
    this.#client = client;
    this.#noMaster = new SampledWarning(runtime, 'The DLedger group has no master');
    this.#elections = new Elections({
      runtime,
      config,
      store,
      replication,
      isListed: parts.ports.isListed,
      takeRole: () => this.#takeRole(),
      onTick: () => this.#check(),
    });
    this.forcedCleaning = new ForcedCleaning({ clock, store, replication, client, findOthers });
    store.rawLog.repairFrom(
      recordSource({
        clock,
        client,
        findOthers,
        // A slave may know no other broker than its master.
        replication: {
          epochAt: (offset) => replication.epochAt(offset),
          requiredCopies: Math.min(2, replication.requiredCopies),
        },
        isStopped: () => this.#isStopped,
      }),
    );
  }

  get isCatchingUp(): boolean {
    const { replication, role } = this.#parts;
    return !role.isMaster && replication.logState !== 'complete';
  }

  get inSyncCount(): number {
    return this.#leadership?.inSync.length ?? 0;
  }

  get inSyncMin(): number {
    return this.#parts.replication.requiredCopies;
  }

  get term(): number {
    return this.#elections.raft.term;
  }

  get epochs(): readonly Epoch[] {
    return this.#parts.replication.epochs.all;
  }

  get mayBeDeposed(): boolean {
    return this.#elections.raft.mayBeDeposed;
  }

  get isCutOff(): boolean {
    return this.hasRole && this.#leaderlessTicks >= ELECTION_TICKS;
  }

  async listen(open: OpenPort): Promise<void> {
    await this.#elections.port.listen(open);
    // A master without this port would be elected again and again, and confirm nothing.
    await this.#parts.replication.replicas.holdPort();
  }

  start(): void {
    this.#elections.start();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.forcedCleaning.follow();
    await Promise.all([this.#elections.stop(), this.#client.close()]);
    await this.#parts.replication.replicas.releasePort();
  }

  describeMembers(): Members {
    const { config, replication, role } = this.#parts;
    if (this.master !== undefined) {
      const reason = `this is a slave; ask the master at ${formatAddress(this.master)}`;
      throw new Failure('ServiceNotAvailable', `Cannot list the replicas: ${reason}`);
    }
    const { ownId, replicas } = replication;
    const all = peersOf(config).map(({ brokerId, id, place: { host } }) => {
      const port = this.#elections.port.addressesOf(id)?.master.port ?? config.listenPort;
      const alive = brokerId === ownId || replicas.ends().has(brokerId);
      const brokerAddress = formatAddress({ host, port });
      return { alive, brokerAddress, brokerId, brokerName: config.brokerName };
    });
    const inSync = this.#leadership?.inSync ?? [];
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

  isChosenForBackups(): Promise<boolean> {
    return Promise.resolve(this.#parts.role.isMaster);
  }

  handOver(wanted?: number): Promise<number> {
    const refusal = `Cannot hand over to ${wanted ?? 'a replica'}: this is a slave`;
    return (
      this.#leadership?.handOver(wanted) ?? Promise.reject(new Failure('IllegalOperation', refusal))
    );
  }

  #findOthers() {
    return this.#parts.replication.others.flatMap(({ id }) => {
      const known = this.#elections.port.addressesOf(id);
      return known === undefined ? [] : [{ address: formatAddress(known.master), isDead: false }];
    });
  }

  #takeRole(): void {
    const { config, ports } = this.#parts;
    const { raft } = this.#elections;
    const id = raft.isLeader ? config.dLegerSelfId : raft.leaderToFollow;
    const term = id === undefined ? undefined : raft.term;
    if (term === this.#termOfRole) return;
    this.#termOfRole = term;
    this.#follow(raft.leaderToFollow, raft.term);
    if (raft.isLeader && !this.#lead(raft.term)) {
      raft.stepDown();
      this.#termOfRole = undefined;
    }
    ports.onMaster();
    if (this.#termOfRole === undefined) return;
    this.#leaderlessTicks = 0;
    if (this.hasRole) return;
    this.hasRole = true;
    ports.onAssigned();
  }

  #follow(leader: string | undefined, term: number): void {
    const { admission, replication, role, runtime } = this.#parts;
    const addresses = leader === undefined ? undefined : this.#elections.port.addressesOf(leader);
    if (leader !== undefined) runtime.log.info('This broker is a slave', { leader, term });
    else if (role.isMaster) runtime.log.info('This broker is no longer the master', { term });
    this.#leadership = undefined;
    // A slave refuses messages for another reason.
    admission.inSync(Number.MAX_VALUE, replication.requiredCopies);
    role.become(replication.ownId);
    this.master = addresses?.master;
    replication.follow(term, addresses);
    this.forcedCleaning.follow();
  }

  /** Returns false if the disk refuses. */
  #lead(term: number): boolean {
    const { admission, config, journal, replication, role, runtime, store, topics } = this.#parts;
    // First, because a full disk may refuse the new term.
    this.forcedCleaning.lead();
    try {
      if (!replication.lead(term)) return false;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      runtime.log.error('Cannot become the master', { term, error });
      return false;
    }
    runtime.log.info('This broker is the master', { term, logEnd: store.writtenEnd });
    this.#leadership = new Leadership({
      runtime,
      config,
      store,
      replication,
      admission,
      journal,
      elections: this.#elections,
      isListed: this.#parts.ports.isListed,
    });
    // The last copy of the tables of RocketMQ's master may be older than its messages.
    if (!journal().isOn) restoreTopics(topics, store, runtime.log);
    topics.beginEpoch(term);
    role.become(0);
    store.confirm();
    return true;
  }

  #check(): void {
    const { ports, replication } = this.#parts;
    // Reading the state notes that the log has become complete.
    const mayLackTail = replication.logState === 'mayLackTail';
    this.#leadership?.check();
    if (this.#termOfRole !== undefined) return;
    this.#leaderlessTicks++;
    if (this.hasRole && this.#leaderlessTicks === ELECTION_TICKS) ports.onCutOff();
    if (this.#leaderlessTicks % (WARN_TIMEOUTS * ELECTION_TICKS) !== 0) return;
    const needs = mayLackTail
      ? 'this store is new or may have lost messages, so an election needs all brokers, or a majority without this one'
      : 'an election needs a majority of brokers whose stores have lost nothing, or all brokers';
    this.#noMaster.raise({ needs });
  }
}
