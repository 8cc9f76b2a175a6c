/**
 * Decides which broker may become the master: a broker that has every confirmed record. If no broker
 * certainly has them, the group waits for more brokers or for a person. Every election uses `decide`.
 * All functions are pure, and only the leading controller calls them.
 */

import { Failure, UNKNOWN_EPOCHS } from '../protocol/mod.ts';
import { byProgress } from './broker-groups.ts';
import type { BrokerGroup, Cause } from './commands.ts';
import { FENCING_MS, type Occasion } from './election-history.ts';
import { type Brokers, isKnownBehind, markLagging, mayConfirm } from './fencing.ts';
import { type Heartbeat, hasMaster, heartbeatOf } from './live-brokers.ts';
import { completeReplicas, laggingMaxOf, safetyOf } from './safety.ts';

/** How long controllers without a history wait for more brokers, if the known logs may be incomplete. */
const LISTEN_MS = 3000;
/** How long controllers without a history wait if too few brokers with a log have appeared. */
const TOO_FEW_LOGS_MS = 10_000;

/** How long restarted replicas wait for a last master that replicated asynchronously. */
const LAST_MASTER_MS = 10_000;

const SKIPPED_EPOCHS_RANGE = 9000;

const NOBODY = { brokerId: undefined, candidates: [], isDesignated: false, mayBeUnclean: false };
const NONE_ALIVE = 'No replica that is in sync is alive';
const BEHIND =
  'The live brokers lack confirmed messages: bring a missing store back, or see `gantry admin broker force-election`';
const CHANGED = 'Cannot force the election: the group has had another one since the preview';

export interface Situation extends Brokers {
  /** How long the group has been waiting for a master. */
  readonly waitedMs: number;
  /** The end of the confirmed records, if the last master could still report that offset. */
  readonly confirmed?: Pick<Heartbeat, 'confirmOffset' | 'epoch'> | undefined;
}

export interface Choice {
  readonly master: Heartbeat;
  /** Whether the master may lack confirmed records. The other brokers truncate any that it lacks. */
  readonly acceptsLoss: boolean;
}

/** Returns the next master, or why there is none. `mayBeUnclean` allows a master that lacks records. */
export function decide(now: Situation, occasion: Occasion, mayBeUnclean: boolean) {
  const { why, brokerId, seen } = occasion;
  if (keepsMaster(now, occasion)) {
    return new Failure('MasterStillExists', `Broker ${now.group.masterId} is the master and alive`);
  }
  if (seen && seen.masterEpoch !== now.group.masterEpoch) {
    return new Failure('ElectMasterFailed', CHANGED);
  }
  const isNamed = namesBroker(now.group, occasion);
  const alive = isNamed
    ? now.alive.filter((it) => it.brokerId === brokerId)
    : withJavaBroker(now, occasion);
  const safe = isNamed
    ? (alive.find((broker) => mayBeNamed(now, broker, occasion)) ?? NONE_ALIVE)
    : chooseSafely({ ...now, alive });
  if (typeof safe !== 'string') return { master: safe, acceptsLoss: why === 'forced' };
  const master = chooseBest(alive);
  if (mayBeUnclean && master !== undefined) return { master, acceptsLoss: true };
  return new Failure(isNamed ? 'ElectMasterFailed' : 'MasterNotAvailable', safe);
}

/** Whether fencing may still show that some broker has every confirmed record. */
export function isFencing({ group, waitedMs }: Situation): boolean {
  return laggingMaxOf(group) > 0 && (mayConfirm(group) || waitedMs < FENCING_MS);
}

export function wantsNewEpoch(group: BrokerGroup, { minEpoch = 0 }: Heartbeat): boolean {
  return minEpoch > group.masterEpoch;
}

/**
 * Whether only the named broker may win. In a blank group (`Safety.isBlank`), any broker may win a
 * request for a new epoch, because the master may lack records.
 */
function namesBroker(group: BrokerGroup, { why }: Occasion): boolean {
  if (why === 'newEpoch') return !safetyOf(group).isBlank;
  return ['requested', 'stalled', 'forced'].includes(why);
}

function keepsMaster({ group, alive }: Situation, { why, brokerId, seen }: Occasion): boolean {
  if (why === 'forced') return false;
  if (why === 'stalled' || why === 'newEpoch') return seen !== group;
  if (why === 'restarted' || why === 'betterLog') return !endsTerm(group, brokerId ?? 0);
  const isWanted = why !== 'requested' || brokerId === group.masterId;
  return isWanted && hasMaster(group, alive);
}

/** Whether the registration of a broker shows that the master is gone, or must not stay. */
export function endsTerm(group: BrokerGroup, registeredId: number): boolean {
  const { isBlank, masterStartId } = safetyOf(group);
  const { earlierLog, startId } = group.replicas.get(registeredId) ?? {};
  // RocketMQ's brokers have no start id, but register only when they start.
  if (group.masterId === registeredId) return startId === undefined || startId !== masterStartId;
  return group.masterId !== undefined && isBlank && earlierLog !== undefined;
}

/**
 * Whether a named broker may be elected. Only requested elections need a check: `stalled-masters.ts`
 * names only complete brokers, and a person may force any broker.
 */
function mayBeNamed(now: Situation, { brokerId }: Heartbeat, occasion: Occasion): boolean {
  const { group, alive } = now;
  if (occasion.why !== 'requested' || isNew(group)) return true;
  const brokers = isMasterOf(group, occasion.asker) ? alive : markLagging(now);
  const logState = brokers.find((it) => it.brokerId === brokerId)?.logState;
  const isWhole = logState === 'complete' || (logState === 'restarted' && hasMaster(group, alive));
  return isWhole && completeReplicas(group).includes(brokerId);
}

/**
 * Whether the request for the election comes from the current master. A master that hands over is
 * trusted: it has waited for its successor, and confirms nothing without the successor.
 */
function isMasterOf(group: BrokerGroup, asker: Occasion['asker']): boolean {
  const isSameEpoch = asker?.masterEpoch === group.masterEpoch && group.masterId !== undefined;
  // Version 0.1 did not record which process it elected.
  return isSameEpoch && asker.startId === (safetyOf(group).masterStartId ?? asker.startId);
}

/**
 * Adds the RocketMQ broker that asks for the election to the live brokers, marked as restarted.
 * RocketMQ's brokers make that request before their first heartbeat, and do not report a restart.
 */
function withJavaBroker({ group, alive }: Situation, { why, brokerId }: Occasion) {
  const replica = group.replicas.get(brokerId ?? Number.NaN);
  const hasStarted = why === 'restarted' || (group.masterEpoch === 0 && alive.length === 0);
  const heard = alive.find((broker) => broker.brokerId === brokerId);
  if (!hasStarted || !replica || (heard ?? replica).startId !== undefined) return alive;
  const { brokerName, clusterName } = group;
  const header = { clusterName, brokerName, brokerId, brokerAddr: replica.address };
  const broker = heard ?? heartbeatOf({ ...header, electionPriority: 0 });
  return [...alive.filter((it) => it !== heard), { ...broker, logState: 'restarted' as const }];
}

/** Returns a broker that certainly has every confirmed record, or the reason why none is known yet. */
export function chooseSafely(situation: Situation): Heartbeat | string {
  const { group } = situation;
  if (safetyOf(group).isBlank) return withoutHistory(situation);
  const alive = markLagging(situation);
  const candidates = alive.filter(({ brokerId }) => completeReplicas(group).includes(brokerId));
  const whole = candidates.filter(({ logState }) => logState === 'complete');
  // Among the brokers that have caught up, a broker with all its tables can serve sooner.
  const certain = chooseBest(whole.filter((it) => !it.isInstalling)) ?? chooseBest(whole);
  const best = certain ?? chooseRestarted({ ...situation, alive }, candidates);
  // Check the confirm offset only if the log may lack its end: the offset also covers what a broker
  // stored alone.
  const isUnproven = typeof best !== 'string' && best.logState === 'mayLackTail';
  return isUnproven && isKnownBehind(situation, best) ? BEHIND : best;
}

/** The live broker with the newest log, even if that log lacks confirmed records. */
export function chooseBest(alive: readonly Heartbeat[]): Heartbeat | undefined {
  return alive.toSorted(byProgress)[0];
}

export function isNew(group: BrokerGroup): boolean {
  return group.masterEpoch === 0 && !hasUnknownPast(group);
}

/** Whether brokers have logs from a time that the controllers know nothing of. */
function hasUnknownPast(group: BrokerGroup): boolean {
  return safetyOf(group).isBlank && [...group.replicas.values()].some((it) => it.earlierLog);
}

function chooseRestarted(situation: Situation, candidates: Heartbeat[]): Heartbeat | string {
  const { group, alive, confirmed } = situation;
  const best = chooseBest(candidates);
  if (best === undefined) return NONE_ALIVE;
  const missing = completeReplicas(group).filter((id) => mayReturn(situation, id));
  const hasIntactLog =
    safetyOf(group).requiredCopies === 0 ||
    candidates.some(({ logState }) => logState === 'restarted');
  // Rule out an old copy of a store: compare with a second broker, or with the confirm offset.
  const { requiredCopies } = best;
  const isNoOldCopy =
    candidates.length >= Math.min(2, requiredCopies) ||
    (best.epoch === confirmed?.epoch && best.maxOffset >= confirmed.confirmOffset);
  // Waiting for `requiredCopies` brokers costs nothing, because a master needs that many anyway.
  const isEnough = hasIntactLog && isNoOldCopy && alive.length >= requiredCopies;
  if (missing.length > 0 && !isEnough) {
    return `The live brokers may lack messages: waiting for broker ${missing.join(' or ')}`;
  }
  return preferLastMaster(situation, findLongest(best, candidates, alive));
}

function findLongest(best: Heartbeat, candidates: Heartbeat[], alive: readonly Heartbeat[]) {
  // Within one epoch, a longer log has everything that a shorter one has.
  const longer = alive.filter((it) => it.epoch === best.epoch && it.maxOffset > best.maxOffset);
  const ranked = chooseBest(longer) ?? best;
  if (candidates.some((it) => it.logState === 'restarted' && it.epoch >= 0)) return ranked;
  // Each candidate once had all confirmed records, so a longer log lost fewer, even if it lacks epochs.
  const unranked = candidates.filter((it) => it.epoch < 0 && it.maxOffset > ranked.maxOffset);
  return chooseBest(unranked) ?? ranked;
}

/**
 * Prefers the last master if it replicated asynchronously, because only it certainly has all messages.
 * If that master ran version 0.1, only its tables show what was deleted.
 */
function preferLastMaster(situation: Situation, best: Heartbeat): Heartbeat | string {
  const { group, alive, waitedMs } = situation;
  const lastMasterId = group.masterId ?? group.lastMasterId;
  if (lastMasterId === undefined || safetyOf(group).requiredCopies > 0) return best;
  const last = alive.find(({ brokerId }) => brokerId === lastMasterId);
  if (last?.epoch === best.epoch && last.maxOffset === best.maxOffset) return last;
  if (!mayReturn(situation, lastMasterId) || waitedMs >= LAST_MASTER_MS) return best;
  return `The live brokers may lack messages: waiting a moment for broker ${lastMasterId}`;
}

function mayReturn({ group, alive }: Situation, id: number): boolean {
  return alive.every((it) => it.brokerId !== id) && group.replicas.get(id)?.isReplaced !== true;
}

/**
 * Chooses a master if the group is new, or if the controllers have lost their data. Every confirmed
 * record is on `requiredCopies` brokers, which is a majority unless it is 1. So among that many brokers
 * with intact logs, one has all confirmed records.
 *
 * A restored backup gives only one log, and the operator starts more brokers only when there is a
 * master. So after a while, the best log wins even if there are too few logs. The group then stays
 * blank: until it has enough replicas to confirm a record, each further broker with a log causes a new
 * election.
 */
function withoutHistory(situation: Situation): Heartbeat | string {
  const { group, alive, waitedMs } = situation;
  const logs = earlierLogsOf(group, alive);
  const best = chooseBest(hasUnknownPast(group) ? logs : alive);
  if (best === undefined) return NONE_ALIVE;
  // While all logs are empty, a master that has asked for a new epoch stays the master.
  const master = alive.find(({ brokerId }) => brokerId === group.masterId);
  if (master?.minEpoch !== undefined && alive.every((it) => it.maxOffset === 0)) return master;
  // Do not wait if the best log has no epochs: it has never been in a group with elections.
  if (logs.length > 0 && best.epoch >= 0 && waitedMs < listenMsOf(situation, best)) {
    return 'The controllers have no history of this group: waiting for more brokers with a log';
  }
  // Use the current heartbeats: if a master kept running, its log has grown since it got its id.
  const present = (log: Heartbeat) => alive.find((it) => it.brokerId === log.brokerId) ?? log;
  return logs.map(present).find((it) => it.isMaster && it.epoch === best.epoch) ?? present(best);
}

/** The brokers that had a log when they got their ids, with the state of that log at that time. */
function earlierLogsOf({ replicas }: BrokerGroup, alive: readonly Heartbeat[]): Heartbeat[] {
  return alive.flatMap((broker) => {
    const earlierLog = replicas.get(broker.brokerId)?.earlierLog;
    return earlierLog === undefined ? [] : [{ ...broker, ...earlierLog }];
  });
}

function listenMsOf({ group, alive }: Situation, { requiredCopies }: Heartbeat): number {
  // Ignore logs without epochs, because they cannot show that the other logs are complete.
  const logs = earlierLogsOf(group, alive).filter(({ epoch }) => epoch >= 0);
  // If `requiredCopies` is a majority, the group cannot have more brokers than this.
  const areAllThere = requiredCopies > 1 && alive.length >= 2 * requiredCopies - 1;
  const hasListenedBefore = group.masterEpoch > UNKNOWN_EPOCHS;
  if (areAllThere || hasListenedBefore) return 0;
  if (logs.length < requiredCopies) return TOO_FEW_LOGS_MS;
  const isSure = requiredCopies > 1 && logs.every(({ logState }) => logState !== 'mayLackTail');
  return isSure ? 0 : LISTEN_MS;
}

/**
 * Returns why a blank group must not get this SyncStateSet yet. A master that was chosen among too few
 * logs may lack confirmed records, and a broker that has those records will not follow it. So the
 * master may confirm only when all brokers follow. The stores remember the number of brokers. A backup
 * does not, and need not wait, because a person has chosen it.
 */
export function findReasonToWait(group: BrokerGroup, setSize: number, requiredCopies = 0) {
  const sizes = Array.from(group.replicas.values(), (it) => it.earlierLog?.groupSize ?? 0);
  // `requiredCopies` is a majority, which limits the size even if the store is from a larger group.
  const size = Math.min(Math.max(0, ...sizes), 2 * requiredCopies - 1);
  if (!safetyOf(group).isBlank || setSize >= size) return undefined;
  return `The controllers have no history of this group, and a missing broker may have more messages: start all ${size} brokers, or see \`gantry admin broker force-election\``;
}

/** Whether the brokers have a newer state than the controllers, whose state then counts as lost. */
export function isOutdated({ group, alive }: Situation): boolean {
  const { masterEpoch, masterId, replicas, syncStateSetEpoch } = group;
  const { isBlank, requiredCopies } = safetyOf(group);
  // A group with RocketMQ brokers is never outdated, because they would not ask for their ids again.
  if (isBlank || [...replicas.values()].some((it) => !it.startId && !it.isReplaced)) return false;
  const master = alive.find((it) => it.brokerId === masterId);
  const leads = master?.isMaster === true && master.masterEpoch === masterEpoch;
  if (leads && (master.setEpoch ?? 0) > syncStateSetEpoch) return true;
  // Controllers that lose their data count set epochs from 0 again, but continue the master epochs.
  const later = alive.filter(
    (it) =>
      (it === master ? it.masterEpoch : it.epoch) > masterEpoch ||
      ((it.seenMasterEpoch ?? 0) >= masterEpoch && (it.seenSetEpoch ?? 0) > syncStateSetEpoch),
  );
  // If enough brokers agree with this state, ignore the others: a foreign store may have any epoch.
  const agreeing = alive.filter(
    (it) => it.logState === 'complete' && it.masterEpoch <= masterEpoch && !later.includes(it),
  );
  if (agreeing.length >= Math.max(1, requiredCopies)) return false;
  const isMajority = requiredCopies > 1 && later.length >= requiredCopies;
  // A foreign store gets no role. So believe a single broker without a role only if no broker agrees
  // with the controllers.
  const believed = later.filter(
    (it) => agreeing.length === 0 || it.isMaster || it.logState === 'complete',
  );
  return isMajority || believed.some(({ brokerId }) => completeReplicas(group).includes(brokerId));
}

/** Builds the command that applies `choice`. If there is no choice, it ends the master's term. */
export function commandFor(now: Situation, choice: Choice | undefined, cause: Cause) {
  const { alive, confirmedByDead, group } = now;
  const command = { kind: 'elect-master', brokerName: group.brokerName, ...NOBODY, cause } as const;
  if (choice === undefined) return { ...command, confirmOffset: confirmedByDead };
  const { acceptsLoss, master } = choice;
  const { brokerId, epoch, maxOffset, priority, requiredCopies, startId } = master;
  const known = alive.flatMap((it) => [it.epoch, it.masterEpoch, (it.minEpoch ?? 0) - 1]);
  // Derive the epoch from the time. Then controllers that lose their data again choose another epoch,
  // and no two masters write different records in the same epoch.
  const unknown = UNKNOWN_EPOCHS + (Math.floor(cause.timestamp / 1000) % SKIPPED_EPOCHS_RANGE);
  const skipped = hasUnknownPast(group) && epoch >= 0 ? unknown : 0;
  const lastEpoch = Math.max(group.masterEpoch, ...known) + skipped;
  const before = safetyOf(group);
  const wasWaiting = (before.isBlank ? requiredCopies : before.requiredCopies) > 0;
  // Keep no eligible brokers for a RocketMQ master: it would confirm records without waiting for them.
  const keepsOthers = startId !== undefined && !acceptsLoss && !before.isBlank;
  const intact = earlierLogsOf(group, alive).filter(({ logState }) => logState !== 'mayLackTail');
  return {
    ...command,
    brokerId,
    isDesignated: true,
    mayBeUnclean: true,
    hasRestarted: true,
    candidates: [{ brokerId, epoch: lastEpoch, maxOffset, priority }],
    safety: {
      eligible: keepsOthers ? completeReplicas(group).filter((id) => id !== brokerId) : [],
      requiredCopies,
      masterStartId: startId,
      ...lagAfter(group, master, keepsOthers),
      lossEpoch: acceptsLoss || !wasWaiting ? lastEpoch + 1 : before.lossEpoch,
      isBlank: before.isBlank && !acceptsLoss && requiredCopies > Math.max(1, intact.length),
    },
  };
}

/** Keeps `laggingMax` if other brokers stay eligible, because they are still as far behind. */
function lagAfter(group: BrokerGroup, { logState }: Heartbeat, keepsOthers: boolean) {
  const laggingMax = keepsOthers ? laggingMaxOf(group) : 0;
  return laggingMax > 0 && { laggingMax, mayLackTail: logState === 'mayLackTail' };
}
