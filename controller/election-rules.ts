/**
 * Decides which broker may become the master: a broker that has every confirmed record. If no broker
 * certainly has them, the group waits for more brokers or for a person. Every election uses `decide`.
 * All functions are pure, and only the leading controller calls them.
 */

import { Failure, UNKNOWN_EPOCHS } from '../protocol/mod.ts';
import { type BrokerGroup, byProgress, type Cause } from './commands.ts';
import { FENCING_MS, type Occasion } from './election-history.ts';
import { type Brokers, isKnownBehind, markLagging, mayConfirm } from './fencing.ts';
import { type Heartbeat, hasMaster, heartbeatOf } from './live-brokers.ts';
import { completeReplicas, countAddresses, laggingMaxOf, safetyOf } from './safety.ts';

/** Controllers that lost their state wait this long for more brokers if logs may be incomplete. */
const LISTEN_MS = 3000;
/** Controllers that lost their state wait this long if too few brokers with a log are alive. */
const TOO_FEW_LOGS_MS = 10_000;

/** How long an election waits for the previous master, if that master replicated asynchronously. */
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
  /** The end of the confirmed records, if the master reported it after it had stopped confirming. */
  readonly confirmed?: Pick<Heartbeat, 'confirmOffset' | 'epoch'> | undefined;
}

export interface Choice {
  readonly master: Heartbeat;
  /** Whether the master may lack confirmed records. The other brokers then truncate those records. */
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

/** Whether the election should keep waiting for fencing, which may reveal a complete log. */
export function isFencing({ group, waitedMs }: Situation): boolean {
  return laggingMaxOf(group) > 0 && (mayConfirm(group) || waitedMs < FENCING_MS);
}

export function wantsNewEpoch(group: BrokerGroup, { minEpoch = 0 }: Heartbeat): boolean {
  return minEpoch > group.masterEpoch;
}

/**
 * Whether only `occasion.brokerId` may be elected. If a new epoch is requested in a blank group
 * (`Safety.isBlank`), any broker may be elected, because the master may lack records.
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

/** Whether a registration ends the term: the master restarted, or a blank group gained an old log. */
export function endsTerm(group: BrokerGroup, registeredId: number): boolean {
  const { isBlank, masterStartId } = safetyOf(group);
  const { earlierLog, startId } = group.replicas.get(registeredId) ?? {};
  // RocketMQ's brokers have no start id. They register only at startup, so this is a restart.
  if (group.masterId === registeredId) return startId === undefined || startId !== masterStartId;
  return group.masterId !== undefined && isBlank && earlierLog !== undefined;
}

/**
 * Whether `occasion.brokerId` may be elected. Only `requested` elections need this check. For a stalled
 * master, `master-election.ts` already chooses a broker with all confirmed records. In a forced
 * election, a person may choose any broker.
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
 * Whether the current master has requested the election. Its choice is trusted: it has waited for its
 * successor to catch up, and confirms no record that the successor lacks.
 */
function isMasterOf(group: BrokerGroup, asker: Occasion['asker']): boolean {
  const isSameEpoch = asker?.masterEpoch === group.masterEpoch && group.masterId !== undefined;
  // A state that 0.1 has stored does not say which process was elected.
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
  // Prefer a broker that is not still installing its metadata tables, because it can serve sooner.
  const certain = chooseBest(whole.filter((it) => !it.isInstalling)) ?? chooseBest(whole);
  const best = certain ?? chooseRestarted({ ...situation, alive }, candidates);
  // Compare the log with the confirm offset only if the log may have lost its end. For other logs the
  // check is too strict, because the confirm offset also covers records that only one broker stored.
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

/** Whether the group is blank, but some brokers already had a log when they got their ids. */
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
  // The best log might be from an old copy of a store. It is trusted if there is a second candidate, or
  // if it reaches the last confirm offset.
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
  // Each candidate once had all confirmed records. So the longest log has lost the fewest records, even
  // if that log has no epochs.
  const unranked = candidates.filter((it) => it.epoch < 0 && it.maxOffset > ranked.maxOffset);
  return chooseBest(unranked) ?? ranked;
}

/**
 * Prefers the last master if it replicated asynchronously, because no other broker is sure to have all
 * messages.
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
 * record is on `requiredCopies` brokers, and that number is either 1 or a majority. So among
 * `requiredCopies` brokers with intact logs, one has all confirmed records.
 *
 * After a restore from a backup there is only one log, and the operator starts more brokers only when
 * there is a master. So after a timeout, the best log wins even if there are too few logs. The group
 * then stays blank until it has enough replicas to confirm a record. Meanwhile, each further broker
 * with a log causes a new election.
 */
function withoutHistory(situation: Situation): Heartbeat | string {
  const { group, alive, waitedMs } = situation;
  const logs = earlierLogsOf(group, alive);
  const best = chooseBest(hasUnknownPast(group) ? logs : alive);
  if (best === undefined) return NONE_ALIVE;
  // While all logs are empty, a master that has asked for a new epoch stays the master.
  const master = alive.find(({ brokerId }) => brokerId === group.masterId);
  if (master?.minEpoch !== undefined && alive.every((it) => it.maxOffset === 0)) return master;
  // Do not wait if the best log has no epochs. Such a log was never part of a group with elections.
  if (logs.length > 0 && best.epoch >= 0 && waitedMs < listenMsOf(situation, best)) {
    return 'The controllers have no history of this group: waiting for more brokers with a log';
  }
  // Use current heartbeats, not `earlierLog`: the log of a master that kept running has grown since.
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

function listenMsOf({ group, alive }: Situation, best: Heartbeat): number {
  const { requiredCopies } = best;
  // A log without epochs does not count: it cannot prove that the other logs are complete.
  const logs = earlierLogsOf(group, alive).filter(({ epoch }) => epoch >= 0);
  // `requiredCopies` above 1 is a majority, so the group has at most 2 * requiredCopies - 1 brokers.
  const areAllThere = requiredCopies > 1 && alive.length >= 2 * requiredCopies - 1;
  const hasListenedBefore = group.masterEpoch > UNKNOWN_EPOCHS;
  if (areAllThere || hasListenedBefore) return 0;
  if (logs.length < requiredCopies) return TOO_FEW_LOGS_MS;
  const isSure = requiredCopies > 1 && logs.every(({ logState }) => logState !== 'mayLackTail');
  return isSure && !missesDeclared(alive, best) ? 0 : LISTEN_MS;
}

/** Whether the group has more brokers than are alive, according to the settings of `master`. */
function missesDeclared(alive: readonly Heartbeat[], { declaredSize = 0 }: Heartbeat): boolean {
  return new Set(alive.map(({ address }) => address)).size < declaredSize;
}

/**
 * Returns why a blank group must not get this SyncStateSet yet. A master that was chosen among too few
 * logs may lack confirmed records. A broker that has those records will not follow that master. So the
 * master may confirm records only when all brokers follow it. The number of brokers comes from the
 * master's settings, which an empty broker has too, and from the stores. A backup lacks that number.
 */
export function findReasonToWait(
  group: BrokerGroup,
  setSize: number,
  requiredCopies = 0,
  declaredSize = 0,
) {
  // `requiredCopies` is a majority, which limits the group's size. A store may report a larger size.
  const size = Math.max(declaredSize, Math.min(earlierSizeOf(group), 2 * requiredCopies - 1));
  if (!safetyOf(group).isBlank || setSize >= size) return undefined;
  return `The controllers have no history of this group, and a missing broker may have more messages: start all ${size} brokers, or see \`gantry admin broker force-election\``;
}

/**
 * The number of brokers in the group. Returns undefined if the controllers have lost their data and may
 * not know all brokers yet, because the stores report a larger group.
 */
export function countBrokers(group: BrokerGroup): number | undefined {
  const size = countAddresses(group);
  return safetyOf(group).isBlank || size < earlierSizeOf(group) ? undefined : size;
}

/** The largest group size that a store has reported to controllers that did not know that store. */
function earlierSizeOf({ replicas }: BrokerGroup): number {
  return Math.max(0, ...Array.from(replicas.values(), (it) => it.earlierLog?.groupSize ?? 0));
}

/** Whether brokers have a newer state than the controllers. If so, the controllers' state is lost. */
export function isOutdated({ group, alive }: Situation): boolean {
  const { masterEpoch, masterId, replicas, syncStateSetEpoch } = group;
  const { isBlank, requiredCopies } = safetyOf(group);
  // Never reset a group with RocketMQ brokers, because they would not apply for their ids again.
  if (isBlank || [...replicas.values()].some((it) => !it.startId && !it.isReplaced)) return false;
  const master = alive.find((it) => it.brokerId === masterId);
  const leads = master?.isMaster === true && master.masterEpoch === masterEpoch;
  if (leads && (master.setEpoch ?? 0) > syncStateSetEpoch) return true;
  // Compare both epochs: a data loss resets the SyncStateSet epoch to 0, but not the master epoch.
  const later = alive.filter(
    (it) =>
      (it === master ? it.masterEpoch : it.epoch) > masterEpoch ||
      ((it.seenMasterEpoch ?? 0) >= masterEpoch && (it.seenSetEpoch ?? 0) > syncStateSetEpoch),
  );
  // If enough brokers agree with the controllers, ignore brokers with later epochs. They may have
  // started on another group's store, which can have any epoch.
  const agreeing = alive.filter(
    (it) => it.logState === 'complete' && it.masterEpoch <= masterEpoch && !later.includes(it),
  );
  if (agreeing.length >= Math.max(1, requiredCopies)) return false;
  const isMajority = requiredCopies > 1 && later.length >= requiredCopies;
  // A broker that started on another group's store never gets a role. So trust the later epoch of a
  // single broker without a role only if no broker agrees with the controllers.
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
  // The number of skipped epochs depends on the time. So controllers that lose their data a second time
  // choose another epoch, and two masters never write different records in the same epoch.
  const unknown = UNKNOWN_EPOCHS + (Math.floor(cause.timestamp / 1000) % SKIPPED_EPOCHS_RANGE);
  const skipped = hasUnknownPast(group) && epoch >= 0 ? unknown : 0;
  const lastEpoch = Math.max(group.masterEpoch, ...known) + skipped;
  const before = safetyOf(group);
  const wasWaiting = (before.isBlank ? requiredCopies : before.requiredCopies) > 0;
  // A RocketMQ master confirms records without waiting for eligible brokers, so none stays eligible.
  const keepsOthers = startId !== undefined && !acceptsLoss && !before.isBlank;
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
      isBlank: before.isBlank && !acceptsLoss && mayMissBetterLog(now, master),
    },
  };
}

function mayMissBetterLog({ alive, group }: Situation, master: Heartbeat): boolean {
  const intact = earlierLogsOf(group, alive).filter(({ logState }) => logState !== 'mayLackTail');
  return master.requiredCopies > Math.max(1, intact.length) || missesDeclared(alive, master);
}

/** Keeps `laggingMax` if other brokers stay eligible, because they still lag as much as before. */
function lagAfter(group: BrokerGroup, { logState }: Heartbeat, keepsOthers: boolean) {
  const laggingMax = keepsOthers ? laggingMaxOf(group) : 0;
  return laggingMax > 0 && { laggingMax, mayLackTail: logState === 'mayLackTail' };
}
