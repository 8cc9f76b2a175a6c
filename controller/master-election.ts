/**
 * Keeps a working master in each broker group while this controller is the leader. It notices the
 * occasions for an election, and carries out what `election-rules.ts` decides.
 */
import { syncStateSet } from '../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../protocol/mod.ts';
import { assert, sleep } from '../runtime/mod.ts';
import { type Outcome, UNKNOWN_GROUP } from './broker-groups.ts';
import type { BrokerGroup } from './commands.ts';
import { causeOf, type Occasion } from './election-history.ts';
import {
  type Choice,
  commandFor,
  commandWithoutMaster,
  decide,
  isNew,
  type Situation,
} from './election-rules.ts';
import { type Heartbeat, isMasterOf } from './live-brokers.ts';
import { isOutdated } from './lost-history.ts';
import type { ControllerParts } from './parts.ts';
import { masterFieldsOf } from './safety.ts';
import { StalledMasters } from './stalled-masters.ts';

/** A new leader may not have received heartbeats from all brokers yet. */
const GRACE_MS = 3000;
/** A scan that is later than this shows that the controller itself did not run. */
const PAUSE_MS_MIN = 200;
const LONG_PAUSE_MS = 1000;
const RETRY_MS = 3000;
const LOSSES = { silent: 'it is silent', closed: 'its connection is closed' };

/** What this controller remembers of a group beside the replicated state. */
interface Notes {
  isElecting?: boolean;
  /** Since when the group has needed a master, and the reason that was logged last. */
  waitingSinceMs?: number | undefined;
  warned?: string;
  /** Elections after the first, by the state of the master that they replaced. */
  readonly replacements: Record<'alive' | 'lost', number>;
}

export class MasterElection {
  readonly #parts: ControllerParts;
  readonly #stalled = new StalledMasters();
  readonly #notes = new Map<string, Notes>();
  /** When this controller became the leader; undefined while it is not the leader. */
  #leaderSinceMs: number | undefined;
  #scannedMs: number;
  #wokeMs = Number.NEGATIVE_INFINITY;
  electionCount = 0;

  constructor(parts: ControllerParts) {
    this.#parts = parts;
    this.#scannedMs = parts.clock.monotonicMs();
  }

  /** Whether requests that it reads now may have waited so long that their senders have given up. */
  get hasJustWoken(): boolean {
    const awakeMs = this.#parts.clock.monotonicMs() - this.#wokeMs;
    return this.#pauseMs > LONG_PAUSE_MS || awakeMs < LONG_PAUSE_MS;
  }

  notesOn({ brokerName }: BrokerGroup): Notes {
    const notes = this.#notes.get(brokerName) ?? { replacements: { alive: 0, lost: 0 } };
    this.#notes.set(brokerName, notes);
    return notes;
  }

  /** Expires silent brokers, and starts an election for each group without a working master. */
  scan(): void {
    const { clock, groups, internalErrors, live, node } = this.#parts;
    const [nowMs, pauseMs] = [clock.monotonicMs(), this.#pauseMs];
    this.#scannedMs = nowMs;
    if (pauseMs > LONG_PAUSE_MS) this.#wokeMs = nowMs;
    if (pauseMs > PAUSE_MS_MIN) live.discount(pauseMs, nowMs);
    if (pauseMs > PAUSE_MS_MIN || !node.isLeader) this.#stalled.clear();
    for (const name of this.#notes.keys()) if (!groups.find(name)) this.#notes.delete(name);
    this.onBrokersLost(live.expire(nowMs), 'silent');
    this.#leaderSinceMs = node.isLeader ? (this.#leaderSinceMs ?? nowMs) : undefined;
    if (this.#leaderSinceMs === undefined) return;
    const isNewLeader = nowMs - this.#leaderSinceMs < GRACE_MS;
    for (const group of groups.all) {
      const check = (): void => this.#begin(group, this.#findOccasion(group, isNewLeader));
      // A bug that one group meets must not stop the elections of the others.
      internalErrors.attempt('checking a broker group', check, { brokerName: group.brokerName });
    }
  }

  /** Brokers have died, or have lost their connection to this controller. */
  onBrokersLost(brokers: readonly Heartbeat[], why: keyof typeof LOSSES): void {
    const { groups, log, node } = this.#parts;
    for (const broker of brokers) {
      const { brokerName, brokerId, address } = broker;
      log.warn('Lost a broker', { brokerName, brokerId, address, reason: LOSSES[why] });
      const group = groups.find(brokerName);
      if (node.isLeader && group && isMasterOf(group, broker)) this.#begin(group, { why });
    }
  }

  /** Holds an election with the current state. `MasterNotAvailable` ends the master's term. */
  hold(brokerName: string, occasion: Occasion): Promise<Outcome> {
    const { clock, groups, log, proposals } = this.#parts;
    return proposals.decide(brokerName, async (propose) => {
      const group = groups.find(brokerName);
      if (group === undefined) return new Failure('BrokerNotRegistered', UNKNOWN_GROUP);
      const situation = this.#situationOf(group);
      if (isOutdated(group, situation.alive)) {
        log.warn('The brokers know a later state: learning the group again', { brokerName });
        this.#notes.delete(brokerName);
        await propose({ kind: 'clean-brokers', brokerName, alive: [], mayBeAlive: true });
        return new Failure('BrokerNotRegistered', UNKNOWN_GROUP);
      }
      const choice = this.choose(situation, occasion);
      const cause = causeOf(group, occasion, clock.wallMs());
      if (choice instanceof Failure) {
        const hasEnded = choice.name === 'MasterNotAvailable' && group.masterId !== undefined;
        if (hasEnded) await propose({ ...commandWithoutMaster(group), cause });
        return choice;
      }
      if (occasion.why === 'stalled') {
        const facts = { brokerName, masterId: group.masterId };
        log.warn('The master reaches too few replicas: trying another one', facts);
      }
      const elected = await propose({ ...commandFor(situation, choice, cause.timestamp), cause });
      assert(!(elected instanceof Failure), 'an election on the state that has decided it');
      this.#announce(situation, choice, elected);
      return elected;
    });
  }

  /** Decides, and notes since when and why the group waits. */
  choose(situation: Situation, occasion: Occasion): Choice | Failure {
    const choice = decide(situation, occasion, this.#parts.config.enableElectUncleanMaster);
    if (!(choice instanceof Failure) || choice.name !== 'MasterNotAvailable') return choice;
    this.notesOn(situation.group).waitingSinceMs ??= this.#parts.clock.monotonicMs();
    this.warnOnce(situation.group, 'Cannot elect a master', choice.message);
    return choice;
  }

  warnOnce(group: BrokerGroup, message: string, reason: string): void {
    const [notes, { brokerName }] = [this.notesOn(group), group];
    if (notes.warned !== reason) this.#parts.log.warn(message, { brokerName, reason });
    notes.warned = reason;
  }

  /** A broker that misses the notice asks for the master a little later. */
  notify(group: BrokerGroup, { address, brokerName }: Heartbeat): void {
    const { client, config } = this.#parts;
    if (!config.notifyBrokerRoleChanged) return;
    const { code, request } = brokerRequests.NOTIFY_BROKER_ROLE_CHANGED;
    const fields = request.encode({ ...masterFieldsOf(group), brokerName });
    const body = syncStateSet.encode(group);
    client.notify(address, { code, fields, body }).catch(() => undefined);
  }

  get #pauseMs(): number {
    const { clock, config } = this.#parts;
    return clock.monotonicMs() - this.#scannedMs - config.scanNotActiveBrokerInterval;
  }

  #findOccasion(group: BrokerGroup, isNewLeader: boolean): Occasion | undefined {
    const { clock, live } = this.#parts;
    const { brokerName, masterId } = group;
    const situation = this.#situationOf(group);
    const occasion = { why: 'notAlive' } as const;
    if (isOutdated(group, situation.alive)) return occasion;
    if (live.hasMaster(group)) {
      const next = this.#stalled.findSuccessor(group, live.of(brokerName), clock.monotonicMs());
      return next && { why: 'stalled', brokerId: next.brokerId, seen: group };
    }
    if (isNewLeader && !live.isSurelyLost(brokerName, masterId)) return undefined;
    if (masterId !== undefined) return occasion;
    // The brokers of a new group ask for its first election.
    const waits = isNew(group) || this.choose(situation, occasion) instanceof Failure;
    return waits ? undefined : occasion;
  }

  #begin(group: BrokerGroup, occasion: Occasion | undefined): void {
    const [notes, { brokerName }] = [this.notesOn(group), group];
    if (occasion === undefined || notes.isElecting === true) return;
    const held = this.hold(brokerName, occasion);
    notes.isElecting = true;
    void held
      .catch((error: unknown) => {
        // This controller has lost the leadership: the next leader holds the election.
        if (error instanceof Failure) return undefined;
        // Only Raft changes a group. The pause keeps repeated attempts from filling its log.
        this.#parts.internalErrors.contain('an election', error, { brokerName });
        return sleep(this.#parts.clock, RETRY_MS);
      })
      .then(() => (notes.isElecting = false));
  }

  #announce(before: Situation, { master, acceptsLoss }: Choice, group: BrokerGroup): void {
    const { live, log } = this.#parts;
    const { brokerName, masterEpoch, masterId } = group;
    assert(masterId === master.brokerId, 'the chosen master');
    const notes = this.notesOn(group);
    const wasAlive = before.alive.some((broker) => isMasterOf(before.group, broker));
    if (before.group.masterEpoch > 0) notes.replacements[wasAlive ? 'alive' : 'lost']++;
    notes.waitingSinceMs = undefined;
    notes.warned = '';
    this.electionCount++;
    log.info('Elected a master', { brokerName, masterId, masterEpoch });
    if (acceptsLoss) log.warn('The new master may lack messages', { brokerName, masterId });
    for (const broker of live.of(brokerName)) this.notify(group, broker);
  }

  #situationOf(group: BrokerGroup): Situation {
    const { clock, live } = this.#parts;
    const nowMs = clock.monotonicMs();
    return {
      group,
      alive: live.membersOf(group),
      waitedMs: nowMs - (this.notesOn(group).waitingSinceMs ?? nowMs),
      confirmed: live.lastOfStoppedMaster(group),
    };
  }
}
