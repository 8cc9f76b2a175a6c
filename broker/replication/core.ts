/**
 * The state machine that leads, follows and hands over. It is pure: an event and the present facts go
 * in, effects come out, and `driver.ts` carries them out. The electors (controllers or Raft)
 * choose the master and supply a quorum rule. A broker with a configured role gets no events.
 *
 * A failover:
 *
 * 1. A master confirms a record when its quorum has it (`confirmLimit`): a majority, or with some
 *    settings all of the SyncStateSet. Only then is the sender answered, and only then do consumers see
 *    it. Elections choose a broker with all confirmed records, except with `Async` or by force.
 * 2. The master's heartbeats stop. If the quorum is a majority, the brokers first get `lost` without a
 *    master, so that their logs stop growing and can be compared. The winner gets `won` with a higher
 *    epoch. It saves where its epoch begins, and only then becomes master and gets the clients.
 * 3. The other brokers get `lost` and leave the former master. That master cannot shrink its quorum by
 *    itself, so it confirms nothing more, even if it never hears of the election. The brokers truncate
 *    what the new master lacks, and copy the rest. `log-fit.ts` protects acknowledged messages.
 * 4. At each `tick` the new master lists the brokers that have caught up (`caughtUp`). When enough of
 *    them are in the SyncStateSet (`quorumChanged`), it admits sends and confirms the inherited log.
 *    With Raft, it does so when a majority has a record of the new epoch.
 * 5. The former master returns, gets `lost`, refuses the senders that still wait, and does step 3.
 *
 * A hand-over is a failover that the master begins: it holds sends back, waits until its successor has
 * the whole log, and asks for the successor's election.
 *
 * The newest log wins even if its store lacks its first files or its tables. Such a winner only *feeds*
 * its replicas: it sends them its log, stays a slave, writes nothing, and hands over to the first
 * replica in sync. It writes no snapshot, so only replicas with complete stores can follow it. It
 * becomes master if no other broker has more data (`other-members.ts`).
 *
 * The elected broker of a standby site stays a slave too, and begins no epoch. It copies the log of the
 * other site (`../features/site/`), passes it on to its replicas, and confirms it by the same quorum rule.
 *
 * Replicas report what they have written, not synced, so a power failure may lose confirmed records.
 * `state/replica-state.ts` detects the power failure. Elections then wait for more brokers: see
 * `chooseRestarted` in `controller/election-rules.ts` and `#isWon` in `raft/stream-raft.ts`.
 */
import { assert } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Effect, ElectionResult, Event, Facts, Master, Peer } from './core-events.ts';
import { type Quorum, type Reports, reachedBy } from './quorum.ts';
import { SyncStateSetPolicy, type WantedSet } from './sync-state-policy.ts';

/** Maximum time that the successor in a hand-over may take to catch up. */
const CATCH_UP_MS_MAX = 3000;
/** Minimum time between two automatic hand-overs. */
const RETRY_MS = 10_000;
/**
 * A master resigns if no majority has copied its log for this long. Replicas may wait for a snapshot
 * before they connect, so the limit must exceed the time to write a large snapshot.
 */
const ALONE_MS_MAX = 15_000;
/** A master hands over after this long outside the routes. A normal re-registration is faster. */
const UNLISTED_MS_MAX = 15_000;
/** How long a broker with an incomplete store waits for replicas, if its election accepted a loss. */
const UNFED_MS_MAX = 3000;
const UNFIT = 'it lacks metadata, its disk is full, or too few brokers could copy its log lately';

type Settings = Pick<
  BrokerConfig,
  'dLegerElectionTimeoutMillis' | 'flushDiskType' | 'haMaxTimeSlaveNotCatchup' | 'syncFlushTimeout'
>;

type SavedEpoch = Omit<Extract<Event, { kind: 'epochSaved' }>, 'kind'>;

/** The state of this broker during an epoch for which it was elected. */
interface Office {
  readonly start: number;
  readonly isStandby: boolean;
  /** The time to stop waiting for absent replicas. Set only while the broker is feeding them. */
  feedsUntilMs: number | undefined;
  readonly policy: SyncStateSetPolicy;
  caughtUp: WantedSet;
  /** Brokers that a hand-over may still elect. The election's result is known from `knownFromMs` on. */
  successors: readonly { readonly id: number; readonly knownFromMs: number }[];
  nextPreferenceMs: number;
  /** How long each problem has lasted, summed over ticks so that process pauses do not count. */
  readonly troubleMs: { stalled: number; unlisted: number; alone: number };
  /** The flushed end of the log at the last tick. */
  flushedEnd: number;
  majorityEnd: number;
}

interface HandOver {
  readonly successor: number;
  readonly office: Office;
  /** The end of the log when sends were held back. */
  readonly heldEnd: number;
  readonly untilMs: number;
}

export class ReplicaCore {
  /** The newest epoch in which this process has had a role; -1 before the first. */
  epoch: number;
  /** True once this broker is elected, even while a full disk keeps it from taking its role. */
  isElected = false;
  /** Whether clients should use another broker, because a send here would hang or be lost. */
  isCutOff = false;
  readonly #settings: Settings;
  #office: Office | undefined;
  #handOver: HandOver | undefined;
  #nextFaultMs = 0;

  constructor(settings: Settings, epoch = -1) {
    this.#settings = settings;
    this.epoch = epoch;
  }

  step(event: Event, facts: Facts): Effect[] {
    switch (event.kind) {
      case 'won':
        return this.#win(event, facts);
      case 'epochSaved':
        return this.#lead(event, facts);
      case 'noneHasMore':
        return this.#serve();
      case 'epochRefused':
        return this.#follow(this.epoch, undefined, true);
      case 'lost':
        return this.#follow(event.epoch, event.master);
      case 'quorumChanged':
        return [{ kind: 'recheckWaiting' }, ...this.#admitSends(facts)];
      case 'tick':
        return [...this.#checkOffice(event.elapsedMs, facts), ...this.#checkContact(facts)];
      case 'handOver':
        return this.#onHandOverRequest(event.wanted, facts);
      case 'woken':
        return this.#awaitSuccessor(facts);
      case 'electionEnded':
        return this.#endHandOver(event, facts);
      case 'upToDate':
        return this.#forgetSuccessors(event.asOfMs);
    }
  }

  /** The log offset up to which a master may confirm; it may be infinite. Allocates nothing. */
  confirmLimit(quorum: Quorum, ownId: number, replicas: Reports): number {
    const { electable, next, voters, votes } = quorum;
    let limit = reachedBy(votes, voters, ownId, replicas);
    const office = this.#office;
    if (office === undefined) return votes > 0 ? 0 : limit;
    // Confirm nothing until a majority has a record of this epoch. Until then, a log with a newer epoch
    // could win an election and replace older records.
    if (electable === 'majority') return limit > office.start ? limit : 0;
    if (votes > 0 && next !== undefined) {
      for (const rule of next) {
        limit = Math.min(limit, reachedBy(rule.votes, rule.voters, ownId, replicas));
      }
    }
    // Wait for possible successors too: controllers elect a successor without comparing logs.
    for (const { id } of office.successors) limit = Math.min(limit, replicas.endOf(id));
    return limit;
  }

  /** Without a role, a broker accepts no messages and is in no route. */
  get hasRole(): boolean {
    return this.epoch >= 0;
  }

  get isFeeding(): boolean {
    return this.#office?.feedsUntilMs !== undefined;
  }

  get isStandingBy(): boolean {
    return this.isAtStandby && !this.isFeeding;
  }

  /** Whether this is the elected broker of a standby site, even if it only feeds its replicas. */
  get isAtStandby(): boolean {
    return this.#office?.isStandby === true;
  }

  get isHandingOver(): boolean {
    return this.#handOver !== undefined;
  }

  /** On a master: the brokers that keep up with the log. The electors may not know this yet. */
  get caughtUp(): WantedSet {
    return this.#office?.caughtUp ?? { members: [], joining: [] };
  }

  /** Uses the lower in-sync count, because a master notices lost replicas before the electors do. */
  countInSync(quorum: Quorum): number {
    return Math.min(this.caughtUp.members.length, this.#inSync(quorum).length);
  }

  /** Whether another master may have been elected, and this broker has no way to find out. */
  mayBeDeposed({ contact, quorum }: Pick<Facts, 'contact' | 'quorum'>): boolean {
    if (contact === 'electors') return false;
    if (quorum.electable === 'majority' || this.#isInMinority(quorum)) return true;
    return quorum.electable.length - this.caughtUp.members.length >= quorum.inSyncMin;
  }

  // Roles

  #win({ epoch, mayUseReserve, standby }: Extract<Event, { kind: 'won' }>, facts: Facts): Effect[] {
    assert(epoch > this.epoch, 'one election for an epoch');
    this.isElected = true;
    const leave = { kind: 'copyFrom', master: undefined } as const;
    if (standby === undefined) return [leave, { kind: 'saveEpoch', epoch, mayUseReserve }];
    const office = { ...standby, epoch, start: 0, acceptsLoss: true };
    return [{ kind: 'becomeSlave' }, leave, ...this.#lead(office, facts, true)];
  }

  #lead(saved: SavedEpoch, { log, nowMs, ownId }: Facts, isStandby = false): Effect[] {
    const { acceptsLoss, epoch, isWhole, start } = saved;
    assert(this.isElected, 'an election before an epoch');
    assert(start <= log.writtenEnd, 'an epoch that begins within the log');
    this.#office = {
      start,
      isStandby,
      feedsUntilMs: acceptsLoss ? nowMs + UNFED_MS_MAX : Infinity,
      policy: new SyncStateSetPolicy(),
      caughtUp: { members: [ownId], joining: [] },
      successors: [],
      // Delay a hand-over to a preferred broker, or two that prefer each other would swap nonstop.
      nextPreferenceMs: nowMs + this.#settings.dLegerElectionTimeoutMillis,
      troubleMs: { stalled: 0, unlisted: 0, alone: 0 },
      flushedEnd: 0,
      majorityEnd: -1,
    };
    return isWhole ? this.#serve(epoch) : [{ kind: 'feedReplicas' }, this.#enter(epoch)];
  }

  #serve(epoch = this.epoch): Effect[] {
    assert(this.#office !== undefined, 'an office to serve in');
    this.#office.feedsUntilMs = undefined;
    if (this.#office.isStandby) return [{ kind: 'standBy' }, this.#enter(epoch)];
    return [{ kind: 'admitSends', inSync: 1 }, { kind: 'becomeMaster' }, this.#enter(epoch)];
  }

  #follow(epoch = this.epoch, master?: Master, isElected = false): Effect[] {
    this.isElected = isElected;
    this.#office = undefined;
    return [{ kind: 'becomeSlave' }, { kind: 'copyFrom', master }, this.#enter(epoch)];
  }

  #enter(epoch: number): Effect {
    assert(epoch >= this.epoch, 'an epoch that does not fall');
    const isFirst = this.epoch < 0 && epoch >= 0;
    this.epoch = epoch;
    this.isCutOff = false;
    return { kind: 'moveClients', isFirst };
  }

  /**
   * A broker that cannot reach the electors keeps its role. It serves clients as long as it reaches
   * enough brokers of its group.
   */
  #checkContact({ contact, quorum }: Facts): Effect[] {
    const wasCutOff = this.isCutOff;
    const lacksOthers =
      this.#office === undefined ? contact === 'none' : this.#isInMinority(quorum);
    this.isCutOff = this.epoch >= 0 && contact !== 'electors' && lacksOthers;
    return this.isCutOff && !wasCutOff ? [{ kind: 'sendClientsAway' }] : [];
  }

  #isInMinority({ electable, inSyncMin }: Quorum): boolean {
    const count = this.caughtUp.members.length;
    return count < inSyncMin || (electable !== 'majority' && 2 * count <= electable.length);
  }

  // Leading

  #checkOffice(elapsedMs: number, facts: Facts): Effect[] {
    const office = this.#office;
    if (office === undefined) return [];
    const { log, nowMs, promisedEnd, quorum, replicas } = facts;
    const hasWaited = nowMs >= (office.feedsUntilMs ?? Infinity);
    if (hasWaited && [...replicas.ends().values()].every((end) => end < 0)) return this.#serve();
    assert(promisedEnd <= log.writtenEnd, 'a master with all that it has promised');
    const isMajority = quorum.electable === 'majority';
    const progress = isMajority ? { ...facts, promisedEnd: 0 } : facts;
    const lagMsMax = this.#settings.haMaxTimeSlaveNotCatchup;
    office.caughtUp = office.policy.decide(this.#inSync(quorum), progress, office.start, lagMsMax);
    const effects = isMajority ? this.#checkMajority(office, elapsedMs, facts) : [];
    if (office.troubleMs.alone >= ALONE_MS_MAX) {
      // Truncate this epoch's records if no client relies on them. Otherwise this broker would keep the
      // longest log, and would be the only candidate that every voter accepts.
      return [{ kind: 'resign', cutAt: promisedEnd <= office.start ? office.start : undefined }];
    }
    return effects.concat(this.#admitSends(facts), this.#handOverIfDue(office, elapsedMs, facts));
  }

  #admitSends({ ownId, quorum, replicas }: Facts): Effect[] {
    if (this.#office?.isStandby !== false) return [];
    const { start } = this.#office;
    const ends = replicas.ends();
    // With Raft, count only voters that have a record of this epoch. This ensures that a log with
    // messages always shares an epoch with the next master's log, unless disks were lost.
    const inEpoch = quorum.voters.filter((id) => id === ownId || (ends.get(id) ?? 0) > start);
    const inSync = quorum.electable === 'majority' ? inEpoch.length : this.countInSync(quorum);
    return [{ kind: 'admitSends', inSync }];
  }

  #inSync({ electable }: Quorum): readonly number[] {
    return electable === 'majority' ? this.caughtUp.members : electable;
  }

  /** Measures the time since a majority last copied the log, which the Raft elections cannot see. */
  #checkMajority(office: Office, elapsedMs: number, facts: Facts): Effect[] {
    const { log, ownId, peers, quorum, replicas } = facts;
    const connected = replicas.ends();
    const ends = quorum.voters.filter((id) => id !== ownId).map((id) => connected.get(id) ?? -1);
    const end = [log.writtenEnd, ...ends].sort((one, other) => other - one)[quorum.votes - 1] ?? -1;
    // Require progress, not just a connection: a network may pass heartbeats but drop large packets.
    if (end >= 0 && (end !== office.majorityEnd || end >= log.writtenEnd)) {
      office.majorityEnd = end;
      office.troubleMs.alone = 0;
    } else if (peers.length > 0) office.troubleMs.alone += elapsedMs;
    const lacksOwnRecord = log.appendedEnd === office.start && quorum.votes > 1;
    return lacksOwnRecord ? [{ kind: 'appendEmptyRecord' }] : [];
  }

  // Handing over

  #handOverIfDue(office: Office, elapsedMs: number, facts: Facts): Effect[] {
    const { isListed, nowMs, ownId } = facts;
    // Order the ids cyclically, so that two brokers with full disks do not keep electing each other.
    const placeOf = (id: number): number => (id > ownId ? id : id + 2 ** 32);
    // Skip peers with full disks, which would hand over again. A feeding broker accepts any peer.
    const candidates = this.#findCandidates(facts, placeOf).filter(
      ({ isFull }) => isFull !== true || this.isFeeding,
    );
    const [next] = candidates;
    // If this master is missing from the routes, hand over only to a successor that is in the routes.
    // When the whole group is missing, clients keep their old routes and would not find a new master.
    const isUnlisted = !isListed && next?.isListed === true;
    office.troubleMs.unlisted = isUnlisted ? office.troubleMs.unlisted + elapsedMs : 0;
    const fault = this.#findFault(office, elapsedMs, facts);
    if (next === undefined || this.#handOver !== undefined) return [];
    if (fault !== undefined && nowMs >= this.#nextFaultMs) {
      this.#nextFaultMs = nowMs + RETRY_MS;
      return this.#beginHandOver(office, next.id, facts, fault);
    }
    const preferred = candidates.find((peer) => peer.isPreferred && (peer.isListed || !isListed));
    if (preferred === undefined || nowMs < office.nextPreferenceMs) return [];
    office.nextPreferenceMs = nowMs + RETRY_MS;
    return this.#beginHandOver(office, preferred.id, facts, 'that broker is preferred');
  }

  /** Returns why another broker would be a better master; undefined if there is no reason. */
  #findFault(office: Office, elapsedMs: number, { log }: Facts): string | undefined {
    const { flushDiskType, syncFlushTimeout } = this.#settings;
    const { troubleMs } = office;
    const isWaiting = flushDiskType === 'SYNC_FLUSH' && log.flushedEnd < log.writtenEnd;
    const isStalled = isWaiting && log.flushedEnd === office.flushedEnd;
    office.flushedEnd = log.flushedEnd;
    troubleMs.stalled = isStalled ? troubleMs.stalled + elapsedMs : 0;
    if (this.isFeeding) return 'this broker lacks its first log files or metadata';
    if (log.isFull) return 'the disk is full';
    if (isStalled && troubleMs.stalled >= syncFlushTimeout) return 'the disk is stalled';
    return troubleMs.unlisted < UNLISTED_MS_MAX ? undefined : 'this broker reaches no name server';
  }

  #findCandidates({ peers, quorum }: Facts, placeOf: (id: number) => number): Peer[] {
    return peers
      .filter(({ id }) => this.#inSync(quorum).includes(id))
      .sort((a, b) => Number(b.isListed) - Number(a.isListed) || placeOf(a.id) - placeOf(b.id));
  }

  #onHandOverRequest(wanted: number | undefined, facts: Facts): Effect[] {
    const refuse = (reason: string): Effect[] => [
      { kind: 'refuseHandOver', reason: `Cannot hand over to ${wanted ?? 'a replica'}: ${reason}` },
    ];
    const isWanted = (id: number): boolean => (wanted ?? id) === id;
    if (this.#office === undefined) return refuse('this is a slave');
    if (wanted === facts.ownId) return refuse('it is the master already');
    if (this.#handOver !== undefined) {
      return isWanted(this.#handOver.successor) ? [] : refuse('a hand-over is under way');
    }
    // Prefer the replica with the longest log, because a replica that is behind may be frozen.
    const candidates = this.#findCandidates(facts, (id) => -facts.replicas.endOf(id));
    const successor = candidates.find(({ id }) => isWanted(id));
    if (successor !== undefined) return this.#beginHandOver(this.#office, successor.id, facts);
    const inSync = this.#inSync(facts.quorum);
    return refuse(
      inSync.includes(wanted ?? -1) ? UNFIT : `in sync are brokers ${inSync.join(', ')}`,
    );
  }

  #beginHandOver(office: Office, successor: number, facts: Facts, why?: string): Effect[] {
    assert(this.#handOver === undefined, 'one hand-over at a time');
    assert(successor !== facts.ownId, 'another broker as the successor');
    const untilMs = facts.nowMs + CATCH_UP_MS_MAX;
    this.#handOver = { successor, office, heldEnd: facts.log.appendedEnd, untilMs };
    office.successors = [...office.successors, { id: successor, knownFromMs: Infinity }];
    return [{ kind: 'holdSends', successor, why }, { kind: 'wakeSoon' }];
  }

  #awaitSuccessor(facts: Facts): Effect[] {
    assert(this.#handOver !== undefined, 'a hand-over to wake for');
    const { heldEnd, office, successor, untilMs } = this.#handOver;
    const { log, nowMs, ownId, quorum, replicas } = facts;
    const fail = (failure: string): Effect[] => this.#endHandOver({ failure }, facts);
    if (office !== this.#office) return fail('this broker is no longer the master');
    // Try to answer waiting senders before the election. Afterwards they would be refused.
    const limit = Math.max(log.confirmOffset, this.confirmLimit(quorum, ownId, replicas));
    const isAnswered = this.isFeeding || (limit >= log.appendedEnd && log.confirmOffset >= heldEnd);
    const isStalled = office.troubleMs.stalled >= this.#settings.syncFlushTimeout;
    const isInVain = isStalled || quorum.votes > quorum.voters.length || nowMs >= untilMs;
    const isCopied = replicas.endOf(successor) >= log.appendedEnd;
    if (isCopied && (isAnswered || isInVain)) return [{ kind: 'elect', successor }];
    if (nowMs < untilMs) return [{ kind: 'wakeSoon' }];
    return fail(`broker ${successor} lacked messages after ${CATCH_UP_MS_MAX} ms`);
  }

  #endHandOver({ failure, unsureMs }: ElectionResult, { nowMs }: Facts): Effect[] {
    assert(this.#handOver !== undefined, 'a hand-over to end');
    const { office, successor } = this.#handOver;
    assert(failure !== undefined || office !== this.#office, 'no office after a hand-over');
    this.#handOver = undefined;
    // If the answer to the election request timed out, the successor may still be elected.
    const unsure = unsureMs === undefined ? [] : [{ id: successor, knownFromMs: nowMs + unsureMs }];
    office.successors = [...office.successors.slice(0, -1), ...unsure];
    return [{ kind: 'recheckWaiting' }, { kind: 'endHandOver', successor, failure }];
  }

  #forgetSuccessors(asOfMs: number): Effect[] {
    const office = this.#office;
    if (office === undefined || office.successors.length === 0) return [];
    office.successors = office.successors.filter(({ knownFromMs }) => asOfMs < knownFromMs);
    return [{ kind: 'recheckWaiting' }];
  }
}
