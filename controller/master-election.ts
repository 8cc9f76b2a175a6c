/**
 * Keeps a working master in one broker group while this controller is the leader. It detects when an
 * election is needed, and carries out what `election-rules.ts` decides.
 *
 * The group's commands go to Raft one after another, so a decision is applied to exactly the state from
 * which it was made. Promises reject with a `RaftRefusal` if this controller is not the leader.
 */

import { syncStateSet } from '../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../protocol/mod.ts';
import { RaftRefusal } from '../raft/mod.ts';
import { assert, backOffMs, sleep } from '../runtime/mod.ts';
import { type Outcome, UNKNOWN_GROUP } from './broker-groups.ts';
import type { BrokerGroup, Command } from './commands.ts';
import { causeOf, type Occasion } from './election-history.ts';
import * as rules from './election-rules.ts';
import { chooseBest, chooseSafely } from './election-rules.ts';
import { markLagging, mayConfirm, needsNotice } from './fencing.ts';
import { type Heartbeat, hasMaster, LiveBrokers } from './live-brokers.ts';
import type { ControllerParts } from './parts.ts';
import { laggingMaxOf, masterFieldsOf, safetyOf } from './safety.ts';
import { requireRoom } from './table-limits.ts';

/** How long a new leader waits for heartbeats before it treats a silent master as dead. */
const GRACE_MS = 3000;
const RETRY_MS = 3000;
/** `maxMs` is enough for a master to learn of a requested hand-over and to wait for its successor. */
const HAND_OVER = { maxMs: 8000, checkMs: 20 };
const LOSSES = { silent: 'it is silent', closed: 'its connection is closed' };

export class MasterElection {
  readonly live: LiveBrokers;
  /** Counts the elections that replaced a live master, and those that replaced a lost master. */
  readonly replacements = { alive: 0, lost: 0 };
  readonly #parts: ControllerParts;
  readonly #name: string;
  #stalled = new StalledMasters();
  /** Resolves when the last queued task ends; undefined if no task is queued. */
  #turn: Promise<unknown> | undefined;
  #isElecting = false;
  /** Since when the group has needed a master, and the reason that was logged last. */
  #waiting: { sinceMs?: number; reason?: string } = {};
  /** While a person's hand-over request is open: the wanted successor, and the epoch at the request. */
  #wanted: { readonly brokerId: number; readonly masterEpoch: number } | undefined;

  constructor(parts: ControllerParts, brokerName: string) {
    this.#parts = parts;
    this.#name = brokerName;
    this.live = new LiveBrokers(() => this.group, parts.log);
  }

  get group(): BrokerGroup | undefined {
    return this.#parts.groups.find(this.#name);
  }

  get isUnused(): boolean {
    return !this.group && !this.#turn && this.live.alive.length === 0;
  }

  scan(pauseMs: number, ledMs: number): void {
    const { clock, node } = this.#parts;
    const { group } = this;
    if (pauseMs > 0 || !node.isLeader) this.#stalled = new StalledMasters();
    this.onLost(this.live.expire(clock.monotonicMs(), pauseMs), 'silent');
    if (group === undefined || !node.isLeader) this.#waiting = {};
    else void this.#begin(this.#findOccasion(group, ledMs));
  }

  onLost(brokers: readonly Heartbeat[], why: keyof typeof LOSSES): void {
    const { log, node } = this.#parts;
    for (const { brokerName, brokerId, address } of brokers) {
      log.warn('Lost a broker', { brokerName, brokerId, address, reason: LOSSES[why] });
    }
    if (node.isLeader && this.group && hasMaster(this.group, brokers)) void this.#begin({ why });
  }

  /** Called for each heartbeat. Resends a missed notice, or starts the election after fencing. */
  onHeard(broker: Heartbeat): void {
    const { group } = this;
    if (!this.#parts.node.isLeader || group === undefined) return;
    if (rules.wantsNewEpoch(group, broker)) void this.#begin(this.#findOccasion(group, 0));
    if (laggingMaxOf(group) === 0) return;
    this.#fence(
      group,
      this.situationOf(group).alive.filter((it) => it.startId === broker.startId),
    );
    if (group.masterId === undefined) void this.#begin(this.#findOccasion(group, GRACE_MS));
  }

  /** Rejects with a `Failure` if the command is refused. */
  propose(command: Command): Promise<BrokerGroup> {
    return this.#inTurn(async () => {
      requireRoom(this.#parts.groups, command);
      return await this.#commit(command);
    });
  }

  /** Proposes a new SyncStateSet. A blank group may refuse any set that lacks some of its brokers. */
  alterSet(
    change: Omit<Command<'alter-sync-state-set'>, 'alive' | 'kind'>,
    declaredSize?: number,
  ): Promise<BrokerGroup> {
    return this.#inTurn(async () => {
      await this.#parts.node.readBarrier();
      const { group } = this;
      const heard = this.live.ids;
      if (group === undefined) throw new Failure('AlterSyncStateSetFailed', UNKNOWN_GROUP);
      const { requiredCopies, syncStateSet: asked } = change;
      const reason = rules.findReasonToWait(group, asked.length, requiredCopies, declaredSize);
      if (reason !== undefined) {
        this.#warnOnce('A group takes no messages yet', reason);
        throw new Failure('AlterSyncStateSetFailed', reason);
      }
      // A Gantry master proposes only replicas that follow it, so they all count as alive. With other
      // masters, current members count as alive even without heartbeats. Otherwise one silent member
      // would prevent the removal of another.
      const alive = requiredCopies === undefined ? [...heard, ...group.syncStateSet] : asked;
      const cause = { timestamp: this.#parts.clock.wallMs(), heard };
      return this.#fence(
        await this.#commit({ kind: 'alter-sync-state-set', ...change, alive, cause }),
      );
    });
  }

  /** Holds an election. If the outcome is `MasterNotAvailable`, the master's term ends. */
  hold(occasion: Occasion): Promise<Outcome> {
    const { log, node } = this.#parts;
    const brokerName = this.#name;
    return this.#inTurn(async () => {
      await node.readBarrier();
      const now = this.group && this.situationOf(this.group);
      if (now && !rules.isOutdated(now)) return this.#elect(now, occasion);
      if (now) {
        log.warn('The brokers know a later state: learning the group again', { brokerName });
        await this.#commit({ kind: 'clean-brokers', brokerName, alive: [], mayBeAlive: true });
        this.#waiting = {};
      }
      return new Failure('BrokerNotRegistered', UNKNOWN_GROUP);
    });
  }

  /**
   * Asks the master to hand over. If in-sync replicas may lag, only the master can wait until the
   * wanted replica has caught up. The request is sent as part of the group's state, so controllers need
   * no rights at the brokers. Resolves with undefined if an ordinary election must decide.
   */
  async askForHandOver(brokerId: number | undefined): Promise<Outcome | undefined> {
    const { clock, node } = this.#parts;
    await node.readBarrier();
    const { group } = this;
    if (!group || brokerId === undefined || !needsHandOver(group, brokerId)) return undefined;
    const wanted = (this.#wanted = { brokerId, masterEpoch: group.masterEpoch });
    const untilMs = clock.monotonicMs() + HAND_OVER.maxMs;
    for (const master of this.live.alive.filter((it) => it.isMaster)) this.notify(group, master);
    while (this.findSuccessor() === brokerId && clock.monotonicMs() < untilMs) {
      await sleep(clock, HAND_OVER.checkMs);
    }
    if (this.#wanted === wanted) this.#wanted = undefined;
    if (this.group?.masterId === brokerId) return this.group;
    const reason = `Broker ${brokerId} is not alive or not in sync, or the master did not hand over`;
    return new Failure('ElectMasterFailed', reason);
  }

  findSuccessor(): number | undefined {
    const { group } = this;
    const wanted = this.#wanted;
    if (wanted === undefined || wanted.masterEpoch !== group?.masterEpoch) return undefined;
    return this.live.ids.find((id) => id === wanted.brokerId && group.syncStateSet.includes(id));
  }

  situationOf(group: BrokerGroup): rules.Situation {
    const nowMs = this.#parts.clock.monotonicMs();
    const alive = this.live.alive.filter(({ brokerId }) => group.replicas.has(brokerId));
    const waitedMs = nowMs - (this.#waiting.sinceMs ?? nowMs);
    const steadyMs = nowMs - Math.max(...alive.map(({ sinceMs }) => sinceMs));
    const confirmed = this.live.lastOfStoppedMaster(group);
    const confirmedByDead = this.live.findConfirmedByDead(group);
    return { group, alive, waitedMs, steadyMs, confirmed, confirmedByDead };
  }

  /** Chooses a master. If there is none, records since when and why the group is waiting. */
  choose(situation: rules.Situation, occasion: Occasion): rules.Choice | Failure {
    const isFencing = rules.isFencing(situation);
    const mayBeUnclean = this.#parts.config.enableElectUncleanMaster && !isFencing;
    const choice = rules.decide(situation, occasion, mayBeUnclean);
    if (!(choice instanceof Failure) || choice.name !== 'MasterNotAvailable') return choice;
    this.#waiting.sinceMs ??= this.#parts.clock.monotonicMs();
    if (!isFencing) this.#warnOnce('Cannot elect a master', choice.message);
    return choice;
  }

  /** Tells a broker the group's state. A broker that misses the notice asks for the state later. */
  notify(group: BrokerGroup, { address, brokerName }: Heartbeat): void {
    const { client, config } = this.#parts;
    if (!config.notifyBrokerRoleChanged) return;
    const { code, request } = brokerRequests.NOTIFY_BROKER_ROLE_CHANGED;
    const successorId = this.findSuccessor();
    const fields = request.encode({ ...masterFieldsOf(group), brokerName, successorId });
    const body = syncStateSet.encode(group);
    client.notify(address, { code, fields, body }).catch(() => undefined);
  }

  #fence(group: BrokerGroup, brokers = this.situationOf(group).alive): BrokerGroup {
    for (const broker of brokers) if (needsNotice(group, broker)) this.notify(group, broker);
    return group;
  }

  #findOccasion(group: BrokerGroup, ledMs: number): Occasion | undefined {
    const now = this.situationOf(group);
    const occasion = { why: 'notAlive' } as const;
    if (rules.isOutdated(now)) return occasion;
    if (hasMaster(group, now.alive)) {
      if (now.alive.some((broker) => rules.wantsNewEpoch(group, broker))) {
        return { why: 'newEpoch', brokerId: group.masterId, seen: group };
      }
      const next = this.#stalled.findSuccessor(group, now.alive, this.#parts.clock.monotonicMs());
      return next && { why: 'stalled', brokerId: next.brokerId, seen: group };
    }
    if (ledMs < GRACE_MS && !this.live.isSurelyLost(group.masterId)) return undefined;
    if (group.masterId !== undefined) return occasion;
    // Do not start the first election of a new group: its brokers ask for it.
    return rules.isNew(group) || this.choose(now, occasion) instanceof Failure
      ? undefined
      : occasion;
  }

  async #begin(occasion: Occasion | undefined): Promise<void> {
    if (occasion === undefined || this.#isElecting) return;
    this.#isElecting = true;
    try {
      await this.hold(occasion);
    } catch (error) {
      // This controller has lost the leadership: the next leader holds the election.
      if (error instanceof RaftRefusal) return;
      // It is safe to continue after a bug, because only Raft commands change a group. Pause, so that
      // retries do not fill the Raft log.
      this.#parts.internalErrors.contain('an election', error, { brokerName: this.#name });
      await sleep(this.#parts.clock, RETRY_MS);
    } finally {
      this.#isElecting = false;
    }
  }

  async #elect(now: rules.Situation, occasion: Occasion): Promise<Outcome> {
    const { clock, counts, log } = this.#parts;
    const { brokerName, masterEpoch: formerEpoch, masterId: formerId } = now.group;
    const choice = this.choose(now, occasion);
    const cause = causeOf(now.group, occasion, clock.wallMs());
    if (choice instanceof Failure) {
      const hasEnded = choice.name === 'MasterNotAvailable' && formerId !== undefined;
      if (hasEnded) this.#fence(await this.#commit(rules.commandFor(now, undefined, cause)));
      return choice;
    }
    if (occasion.why === 'stalled') {
      const facts = { brokerName, masterId: formerId };
      log.warn('The master reaches too few replicas: trying another one', facts);
    }
    const group = await this.#commit(rules.commandFor(now, choice, cause));
    const { masterEpoch, masterId } = group;
    assert(masterId === choice.master.brokerId, 'the chosen master');
    this.#waiting = {};
    if (formerEpoch > 0) this.replacements[hasMaster(now.group, now.alive) ? 'alive' : 'lost']++;
    counts.elections++;
    log.info('Elected a master', { brokerName, masterId, masterEpoch });
    const mayLack = choice.acceptsLoss || safetyOf(group).mayLackTail === true;
    if (mayLack) log.warn('The new master may lack messages', { brokerName, masterId });
    for (const broker of this.live.alive) this.notify(group, broker);
    return group;
  }

  #warnOnce(message: string, reason: string): void {
    if (this.#waiting.reason === reason) return;
    this.#waiting.reason = reason;
    this.#parts.log.warn(message, { brokerName: this.#name, reason });
  }

  #inTurn<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#turn?.then(task) ?? task();
    const turn = Promise.allSettled([result]).then(() => {
      if (this.#turn === turn) this.#turn = undefined;
    });
    this.#turn = turn;
    return result;
  }

  async #commit(command: Command): Promise<BrokerGroup> {
    const outcome = await this.#parts.node.propose(Buffer.from(JSON.stringify(command)));
    if (outcome instanceof Failure) throw outcome;
    return outcome as BrokerGroup;
  }
}

function needsHandOver(group: BrokerGroup, brokerId: number): boolean {
  return laggingMaxOf(group) > 0 && mayConfirm(group) && brokerId !== group.masterId;
}

const WAITS = { firstMs: 750, maxMs: 30_000 };
/** Delay before replacing a master that lost its replicas. Short, as the master has already waited. */
const WAIT_AFTER_LOSS_MS = 250;
const TRIED_MAX = 32;

/**
 * Replaces a stalled master. Such a master reaches the controllers, but reaches too few replicas. The
 * other brokers may still reach each other. The controllers cannot see which links work, so they try
 * one eligible broker after another. Each attempt gets more time, because the brokers may only be slow.
 */
export class StalledMasters {
  /** The brokers that have been the master during the stall, the most recent last. */
  #tried: number[] = [];
  #untilMs = 0;
  /** The last master epoch that had enough replicas. */
  #servedEpoch: number | undefined;

  /** Returns the broker to try next as master. Call this regularly while the master is alive. */
  findSuccessor(group: BrokerGroup, alive: readonly Heartbeat[], nowMs: number) {
    const { masterEpoch, masterId = 0 } = group;
    const isServing = safetyOf(group).eligible.length === 0;
    if (isServing) this.#servedEpoch = masterEpoch;
    const candidates = isServing ? [] : candidatesOf(group, alive);
    if (candidates.length === 0) this.#tried = [];
    else if (this.#tried.at(-1) !== masterId) {
      const waitMs = backOffMs(WAITS, this.#tried.length);
      this.#untilMs = nowMs + (this.#servedEpoch === masterEpoch ? WAIT_AFTER_LOSS_MS : waitMs);
      this.#tried = [...this.#tried, masterId].slice(-TRIED_MAX);
    }
    if (nowMs < this.#untilMs) return undefined;
    const lastTry = ({ brokerId }: Heartbeat): number => this.#tried.lastIndexOf(brokerId);
    const earliest = Math.min(...candidates.map(lastTry));
    return chooseBest(candidates.filter((candidate) => lastTry(candidate) === earliest));
  }
}

/** The other brokers with every confirmed record. Empty if too few others are alive to confirm. */
function candidatesOf(group: BrokerGroup, alive: readonly Heartbeat[]): readonly Heartbeat[] {
  const others = alive.filter(({ brokerId }) => brokerId !== group.masterId);
  if (others.length < safetyOf(group).requiredCopies) return [];
  const eligible = markLagging({ group, alive }).filter(({ brokerId }) =>
    safetyOf(group).eligible.includes(brokerId),
  );
  const certain = eligible.filter(({ logState }) => logState === 'complete');
  if (certain.length > 0) return certain;
  // Also consider restarted brokers, because they can never catch up with an unreachable master.
  const best = chooseSafely({ group, alive: others, waitedMs: 0 });
  if (typeof best !== 'string') return [best];
  // A master with a full disk cannot serve. Below, its log only shows how long a complete log is.
  if (alive.some(({ isMaster }) => isMaster)) return [];
  const whole = chooseSafely({ group, alive, waitedMs: 0 });
  if (typeof whole === 'string' || whole.epoch < 0) return [];
  return eligible.filter((it) => it.epoch === whole.epoch && it.maxOffset >= whole.maxOffset);
}
