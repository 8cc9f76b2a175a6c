/**
 * Carries out what `rules.ts` decides. Each change between serving and standing by is an election: this
 * broker names a `minEpoch` in its heartbeats, and the controllers elect a master again. This makes a
 * change as safe as a failover, and the controllers need to know nothing about sites.
 */

import { ConfigError } from '../../../config/mod.ts';
import {
  firstEpochOf,
  generationOf,
  type SiteReport,
  type SiteStatus,
} from '../../../protocol/bodies/mod.ts';
import { RemotingClient } from '../../../remoting/mod.ts';
import { formatAddress, SampledWarning, sleep } from '../../../runtime/mod.ts';
import { adoptMissed } from '../../replication/missed-log.ts';
import type { Replication } from '../../replication/replication.ts';
import { SiteUpstream } from '../../replication/upstream.ts';
import { LogStream, UNLIMITED_MS } from './log-stream.ts';
import { LostTails } from './lost/lost-tails.ts';
import { type Contact, OtherSite } from './other-site.ts';
import { RecoveryPoint } from './recovery-point.ts';
import {
  type Decision,
  decide,
  decideStart,
  isNewGroup,
  type OwnSite,
  PROBLEMS,
  promotedGeneration,
} from './rules.ts';
import type { Surroundings } from './surroundings.ts';

/**
 * How often a broker asks the other site. Replicas ask too, because the next master must know that
 * there is a standby or a newer primary.
 */
const ASK_MS = { elected: 200, replica: 2000 };
/** A problem is logged only after this time, so that a normal switchover causes no warning. */
const WARN_AFTER_MS = 3000;
/** A switchover that is blocked for this long is cancelled. */
const BLOCKED_MS_MAX = 10_000;
const ELECTION_MS = 2000;
const CHECK_MS = 2;

export class Site {
  readonly other: OtherSite;
  readonly recoveryPoint: RecoveryPoint;
  readonly lost: LostTails;
  /** The switchover or promotion that is waiting for its election. */
  request: { readonly minEpoch: number; readonly isPromotion: boolean } | undefined;
  /** Set before the broker listens. */
  surroundings: Surroundings | undefined;
  /** Asks the controllers for this site's generation; see `Neighbours`. */
  askForGeneration = (): Promise<number> => Promise.resolve(0);
  readonly #replication: Replication;
  readonly #stream: LogStream;
  readonly #upstream: SiteUpstream;
  readonly #warning: SampledWarning;
  /** One client per purpose, so that each has its own connections. Empty with only one site. */
  readonly #clients: Partial<Record<'reports' | 'requests' | 'log', RemotingClient>> = {};
  /** The last generation in which this process was a serving master, or followed one. */
  #activeGeneration: number | undefined;
  #wantedEpoch = 0;
  #recheckedEpoch = -1;
  /** Identifies the current copy of the log by the epochs of both sites and the source address. */
  #copying = '';
  #problemSinceMs: number | undefined;
  #blockedSinceMs: number | undefined;

  constructor(replication: Replication) {
    const { config, runtime } = replication;
    this.#replication = replication;
    this.recoveryPoint = new RecoveryPoint(replication);
    this.#stream = new LogStream(replication, (use) => this.#client(use));
    this.#upstream = new SiteUpstream(replication.parts, replication.state, this.#stream);
    this.#warning = new SampledWarning(runtime, 'The two sites do not work together');
    this.lost = new LostTails(replication);
    this.other = new OtherSite({
      clock: runtime.clock,
      config,
      client: () => this.#client('reports'),
      ownReport: () => this.report,
    });
    this.#claimStore();
    replication.role.isStandby = this.isUsed;
    replication.follower.onPrepared = (answer) => {
      const { generation, isStandby, logGeneration = 0 } = answer;
      adoptMissed(replication.state, answer);
      if (generation !== undefined && (this.isUsed || isStandby === true)) {
        this.#remember(generation);
      }
      // Use the log's generation: the master may not know yet of the latest election.
      if (isStandby !== true) this.#activeGeneration = logGeneration;
    };
  }

  /** Whether the group has two sites. Stays true on a standby even if the site options are removed. */
  get isUsed(): boolean {
    const { config, epochs, state } = this.#replication;
    if (config.siteName !== '') return true;
    return (state.saved.generation ?? 0) > Math.max(0, generationOf(epochs.last?.epoch ?? 0));
  }

  get name(): string | undefined {
    return this.#replication.state.saved.siteName;
  }

  /** The lowest epoch to ask for in heartbeats. It is saved, because controllers may lose their data. */
  get minEpoch(): number | undefined {
    const saved = firstEpochOf(this.#replication.state.saved.generation ?? 0);
    return Math.max(saved, this.#wantedEpoch, this.request?.minEpoch ?? 0) || undefined;
  }

  /** How to reach the primary's master from either site. Not for use on that master itself. */
  get pathToPrimary() {
    const { follower, role } = this.#replication;
    const address = role.isStandby ? this.other.contact?.address : follower.master;
    return { address, client: this.#client('requests') };
  }

  get report(): SiteReport {
    const { config, core, role, runtime, store } = this.#replication;
    const { epoch, isPrimary, logEnd, logEpoch } = this.#ownIn(core.epoch);
    // Whether the other site wrote the end of this log (generations alternate between the sites). A
    // former primary's own records say nothing about how current its log is.
    const isOthers = logEpoch >= 0 && (generationOf(epoch) - generationOf(logEpoch)) % 2 === 1;
    const isCopy = isOthers && !isPrimary;
    const completeUntilMs = isCopy ? this.recoveryPoint.findMs() : undefined;
    return {
      clusterName: config.brokerClusterName,
      brokerName: config.brokerName,
      siteName: this.name ?? '',
      isElected: this.#isElected,
      epoch,
      logEpoch,
      logEnd,
      isPrimary,
      isServing: role.isMaster,
      isConfirmed: this.#hasQuorum && store.confirmOffset >= logEnd,
      nowMs: runtime.clock.wallMs(),
      completeUntilMs,
      idleAtMs: this.recoveryPoint.idleAtMs,
      obstacles: this.#isElected ? this.#findObstacles(isPrimary, completeUntilMs) : [],
      setup: this.surroundings?.setup,
    };
  }

  get status(): SiteStatus {
    const { core, state } = this.#replication;
    const { contact, last } = this.other;
    return {
      own: this.report,
      peer: last?.report,
      peerAddress: contact && formatAddress(contact.address),
      problem: this.#isElected ? this.#explain(this.#decide(core.epoch)) : undefined,
      missed: state.saved.missed,
      peerGroups: this.surroundings?.otherSite.groups ?? [],
      lostMessages: this.lost.messageCount,
    };
  }

  /** Called when this broker has won the election for `epoch`. Returns whether it becomes the master. */
  mayServe(epoch: number): boolean {
    const isPromotion = this.request?.isPromotion === true && !this.#isOutdated(epoch);
    if (this.isUsed && !isPromotion && this.#decide(epoch).action !== 'serve') return false;
    if (isPromotion) {
      this.#remember(generationOf(epoch));
      this.#replication.mayLackTail = true;
    } else if (!this.#ownIn(epoch).isPrimary) {
      this.#replication.switchedGeneration = generationOf(epoch);
    }
    this.#activeGeneration = generationOf(epoch);
    return true;
  }

  /** Requests a promotion. Resolves after the resulting election, or after `ELECTION_MS`. */
  async promote(): Promise<void> {
    const { core, runtime, store } = this.#replication;
    const generation = promotedGeneration(this.#ownIn(core.epoch), this.#neighbours?.last);
    const { completeUntilMs } = this.report;
    const logEnd = store.writtenEnd;
    runtime.log.warn('Promoting this site', { generation, completeUntilMs, logEnd });
    await this.elect(Math.max(core.epoch + 1, firstEpochOf(generation)), true);
  }

  /** Resolves when the controllers have elected in `minEpoch` or later, or after `ELECTION_MS`. */
  async elect(minEpoch: number, isPromotion: boolean): Promise<void> {
    this.request = { minEpoch, isPromotion };
    await this.waitUntil(ELECTION_MS, () => this.#replication.core.epoch >= minEpoch);
    this.request = undefined;
  }

  async waitUntil(limitMs: number, isMet: () => boolean): Promise<void> {
    const { clock } = this.#replication.runtime;
    const untilMs = clock.monotonicMs() + limitMs;
    do await sleep(clock, CHECK_MS);
    while (!isMet() && clock.monotonicMs() < untilMs);
  }

  /** Handles the report in a call from the other site. This works even if outgoing calls fail. */
  onCalled(peer: SiteReport): void {
    if (!peer.isElected) return;
    this.#learnFrom(peer);
    this.tick();
    if (this.request === undefined) this.recoveryPoint.mark();
  }

  /** Call this often, and after each election. */
  tick(): void {
    const { core, role } = this.#replication;
    const own = this.isUsed ? this.#ownIn(core.epoch) : undefined;
    role.isStandby = own?.isActive === false;
    if (own === undefined && !core.isStandingBy) return;
    this.#recheckMaster();
    this.other.askEvery(this.#isElected ? ASK_MS.elected : ASK_MS.replica);
    if (own?.pairing === 'paired') this.#remember(generationOf(core.epoch));
    const { contact } = this.other;
    if (contact !== undefined) this.#onAnswer(contact.report);
    const decision = this.#cancelIfBlocked(this.#isElected ? this.#decide(core.epoch) : undefined);
    if (decision !== undefined) this.#carryOut(decision, contact);
    this.surroundings?.tick();
  }

  /** Resets the generation if the disk was copied from the other site, or the pairing has ended. */
  #claimStore(): void {
    const { config, state } = this.#replication;
    const siteName = config.siteName || (this.isUsed ? this.name : undefined);
    if (siteName === this.name) return;
    if (this.name === undefined) return state.note({ siteName });
    if (siteName !== undefined && state.saved.generation !== undefined && !config.startAsStandby) {
      const message = `found "${siteName}", expected "${this.name}" as in the store, or startAsStandby=true for a copy of that store`;
      throw new ConfigError('broker', [{ place: 'siteName', message }]);
    }
    // Forget the copied group size, or a smaller site's controllers would wait for too many brokers.
    if (siteName !== undefined) state.note({ groupSize: undefined });
    state.note({ siteName, generation: undefined, missed: undefined, otherSiteName: undefined });
  }

  /** Asks the master again, because it may have answered as a standby just before it began to serve. */
  #recheckMaster(): void {
    const { core, epochs, follower } = this.#replication;
    if (this.#isElected || follower.answer.isStandby !== true) return;
    if (epochs.last?.epoch !== core.epoch || this.#recheckedEpoch === core.epoch) return;
    this.#recheckedEpoch = core.epoch;
    follower.reconnect('it has begun to serve');
  }

  #onAnswer(peer: SiteReport): void {
    const { state } = this.#replication;
    if (peer.siteName !== state.saved.otherSiteName) state.note({ otherSiteName: peer.siteName });
    this.#learnFrom(peer);
  }

  get #isElected(): boolean {
    return this.#replication.role.isMaster || this.#replication.core.isStandingBy;
  }

  get #hasQuorum(): boolean {
    const { core, elections } = this.#replication;
    return core.countInSync(elections.quorum) >= elections.quorum.inSyncMin;
  }

  #isOutdated(epoch: number): boolean {
    return generationOf(epoch) < (this.#replication.state.saved.generation ?? 0);
  }

  #ownIn(epoch: number): OwnSite {
    const { epochs, store } = this.#replication;
    const [generation, pairing] = [generationOf(epoch), this.#pairingIn(epoch)];
    const isCurrent = !this.#isOutdated(epoch);
    const isActive = isCurrent && this.#activeGeneration === generation;
    const hasWritten = pairing !== 'new' && generationOf(epochs.last?.epoch ?? -1) === generation;
    const logEnd = store.writtenEnd;
    const logEpoch = logEnd === 0 ? -1 : (epochs.at(logEnd - 1)?.epoch ?? -1);
    const isPrimary = isActive || (isCurrent && hasWritten);
    return { epoch, logEpoch, logEnd, pairing, isActive, isPrimary };
  }

  #pairingIn(epoch: number): OwnSite['pairing'] {
    const { config, epochs, state } = this.#replication;
    if (state.saved.generation !== undefined) return 'paired';
    if (config.startAsStandby) return 'new';
    return generationOf(epoch) > generationOf(epochs.last?.epoch ?? 0) ? 'paired' : 'none';
  }

  #decide(epoch: number): Decision {
    if (!this.isUsed) return { action: 'serve' };
    if (this.#isOutdated(epoch)) {
      return { action: 'wait', problem: 'The controllers have not made this site the standby yet' };
    }
    const [own, peer] = [this.#ownIn(epoch), this.other.contact?.report];
    const isInformed = own.isActive || peer !== undefined || this.other.wasAsked;
    if (!isInformed) return { action: 'wait' };
    if (peer !== undefined || !isNewGroup(own)) return decide(own, peer);
    const { brokerName } = this.#replication.config;
    return decideStart({ brokerName, epoch }, this.#neighbours?.last);
  }

  /** Cancels a stuck switchover. The other site then serves again, and its replicas catch up. */
  #cancelIfBlocked(decision: Decision | undefined): Decision | undefined {
    const { clock, log } = this.#replication.runtime;
    const nowMs = clock.monotonicMs();
    this.#blockedSinceMs = decision?.isBlocked ? (this.#blockedSinceMs ?? nowMs) : undefined;
    const isOverdue = nowMs - (this.#blockedSinceMs ?? nowMs) >= BLOCKED_MS_MAX;
    if (!isOverdue || !this.report.isConfirmed) return decision;
    log.warn('Cancelling the switchover', { reason: PROBLEMS.unconfirmed });
    return { action: 'yield' };
  }

  get #neighbours() {
    return this.surroundings?.neighbours;
  }

  /** Notes what the other site's report means for the recovery point and for this site's generation. */
  #learnFrom(peer: SiteReport): void {
    this.recoveryPoint.note(peer);
    const { epoch } = this.#replication.core;
    const [ours, theirs] = [generationOf(epoch), generationOf(peer.epoch)];
    if (epoch < 0 || theirs <= ours) return;
    if (peer.isPrimary) this.#remember(theirs + 1);
    else if (this.#pairingIn(epoch) === 'none' || this.#activeGeneration === ours) {
      this.#remember(ours);
    }
  }

  #remember(generation: number): void {
    const { state } = this.#replication;
    if (generation > (state.saved.generation ?? -1)) state.note({ generation });
  }

  /** Saves the generation that the decision needs, and asks for the election that changes the role. */
  #prepare({ action }: Decision, contact: Contact | undefined): void {
    const { core, role, state } = this.#replication;
    if (!role.isMaster && state.saved.generation === undefined) this.#neighbours?.keepCurrent();
    if (action === 'yield' && contact) this.#remember(generationOf(contact.report.epoch) + 1);
    if (action === 'copy') this.#remember(generationOf(core.epoch));
    if (action === 'promote' && this.request === undefined) void this.promote();
    if ((action === 'serve') !== role.isMaster) this.#wantedEpoch = core.epoch + 1;
  }

  #carryOut(decision: Decision, contact: Contact | undefined): void {
    const { role, runtime } = this.#replication;
    const { action } = decision;
    this.#warn(this.#explain(decision));
    this.#prepare(decision, contact);
    // Keep copying without a recent report, because a saturated link delays reports.
    if (contact === undefined && this.#stream.isCopying) return;
    if (!role.isMaster) this.#copyFrom(action === 'copy' ? contact : undefined);
    else if (action !== 'serve') {
      runtime.log.warn('The other site has been promoted: this site takes no more messages');
      role.isStandby = true;
      this.#replication.step({ kind: 'lost' });
    }
  }

  #copyFrom(contact: Contact | undefined): void {
    const { core, follower, ownId } = this.#replication;
    // If the primary's log has a later epoch, ask for a higher one, or our controllers seem outdated.
    const { address, report } = contact ?? {};
    if (report && report.logEpoch > core.epoch) this.#wantedEpoch = report.logEpoch + 1;
    const copying = address ? `${core.epoch} ${report?.epoch} ${formatAddress(address)}` : '';
    if (copying === this.#copying) return;
    this.#copying = copying;
    const upstream = address && this.#upstream;
    follower.followElected(address && { address, log: address }, core.epoch, ownId, upstream);
  }

  #client(use: 'reports' | 'requests' | 'log'): RemotingClient {
    const { atStop, runtime } = this.#replication;
    if (this.#clients[use] !== undefined) return this.#clients[use];
    const options = use === 'log' ? { idleMs: UNLIMITED_MS } : {};
    const client = (this.#clients[use] = new RemotingClient(runtime, options));
    if (atStop === undefined) void client.close();
    else atStop.push(() => client.close());
    return client;
  }

  #findObstacles(isPrimary: boolean, completeUntilMs: number | undefined): string[] {
    const { follower, journal, store } = this.#replication;
    const isComplete = completeUntilMs !== undefined && journal().isInstalled;
    const checks = [
      [this.other.contact !== undefined, 'cannot call the other site'],
      [this.#hasQuorum, 'has too few brokers in sync'],
      [isPrimary || follower.link !== undefined, 'does not copy the log'],
      [isPrimary || isComplete, 'has no complete copy yet'],
      [isPrimary || !store.isFull, 'has a full disk'],
    ] as const;
    const own = checks.flatMap(([isMet, obstacle]) => (isMet ? [] : obstacle));
    return [...own, ...(this.surroundings?.obstacles ?? [])];
  }

  #explain({ action, problem }: Decision): string | undefined {
    const { contact, failure } = this.other;
    const { refusal } = this.#replication.follower;
    const isStuck = refusal !== undefined && contact?.report.isPrimary === false;
    if (action === 'copy') return isStuck ? `${refusal}. ${PROBLEMS.lostLog}` : refusal;
    if (contact !== undefined || failure === undefined) return problem;
    return problem === undefined ? failure : `${problem}. ${failure}`;
  }

  #warn(reason: string | undefined): void {
    const nowMs = this.#replication.runtime.clock.monotonicMs();
    this.#problemSinceMs = reason === undefined ? undefined : (this.#problemSinceMs ?? nowMs);
    if (nowMs - (this.#problemSinceMs ?? nowMs) > WARN_AFTER_MS) this.#warning.raise({ reason });
  }
}
