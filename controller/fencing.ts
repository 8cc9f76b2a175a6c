/**
 * Elections in a group whose master acknowledges a record as soon as a majority has it. Up to
 * `laggingMax` in-sync brokers may then lack confirmed records. Their last heartbeats do not show which
 * brokers are behind.
 *
 * So the controllers first end the master's term. A broker is *fenced* once it knows that the term has
 * ended: it acknowledges nothing more, and its next heartbeat reports where its log ends. Among any
 * `laggingMax + 1` fenced brokers with intact logs, one has every confirmed record. All functions are
 * pure.
 */
import type { BrokerGroup } from './commands.ts';
import type { Heartbeat } from './live-brokers.ts';
import { completeReplicas, laggingMaxOf, safetyOf } from './safety.ts';

/** How long to wait for more brokers before trusting a broker whose store may be an old copy. */
const OLD_COPY_MS = 3000;

export interface Brokers {
  readonly group: BrokerGroup;
  /** The registered brokers that are alive. */
  readonly alive: readonly Heartbeat[];
  /** The time since a broker last joined `alive`. */
  readonly steadyMs?: number;
  /** The highest confirm offset that a broker reported before it died. */
  readonly confirmedByDead?: number;
}

/** Whether to send the group's state to the broker. An election would wait until the broker has it. */
export function needsNotice(group: BrokerGroup, broker: Heartbeat): boolean {
  if (laggingMaxOf(group) > 0 && !mayConfirm(group)) return !isFenced(group, broker);
  const isMember = group.syncStateSet.includes(broker.brokerId) && !broker.isMaster;
  const isWarningWrong =
    laggingMaxOf(group) > 0 ? isMember && !warnsOfLag(broker) : warnsOfLag(broker);
  return isWarningWrong && (broker.setEpoch ?? Number.POSITIVE_INFINITY) < group.syncStateSetEpoch;
}

/** Whether a broker lacks records that a dead broker confirmed. Only a person may accept that loss. */
export function isKnownBehind({ confirmedByDead = 0, group }: Brokers, { maxOffset }: Heartbeat) {
  // Allow one missing byte: a store without its tables reports a log that is one byte shorter.
  return laggingMaxOf(group) > 0 && !mayConfirm(group) && maxOffset + 1 < confirmedByDead;
}

/**
 * Prepares the live brokers for the election rules. Brokers that are not fenced are left out. Brokers
 * that may lack confirmed records get the log state `mayLackTail`.
 */
export function markLagging(brokers: Brokers): readonly Heartbeat[] {
  const { alive, group } = brokers;
  // A restored controller may wrongly have `laggingMax` 0, so also trust the brokers' lag warnings.
  if (laggingMaxOf(group) === 0) {
    return alive.map((it) => (warnsOfLag(it) ? asLagging(it) : it));
  }
  const proof = findProof(brokers);
  return alive.flatMap((broker) => {
    const hasAll = hadAll(group, broker) && broker.logState === 'complete';
    // While the group has eligible brokers, the master need not be fenced. A master that cannot save
    // the new epoch never reports that epoch, but its log cannot grow either.
    const needsNoFence = hasEligible(group) && (hasAll || broker.brokerId === group.masterId);
    if (!isFenced(group, broker)) return needsNoFence ? broker : [];
    return hasAll || (proof !== undefined && byLog(broker, proof) >= 0)
      ? broker
      : asLagging(broker);
  });
}

/** Finds a broker with every confirmed record. Any log that is at least as new is also complete. */
function findProof({ alive, group, steadyMs = OLD_COPY_MS }: Brokers): Heartbeat | undefined {
  const fenced = alive
    .filter((it) => completeReplicas(group).includes(it.brokerId) && isFenced(group, it))
    .toSorted(byLog);
  // A log that has lost its epochs cannot be compared.
  const intact = fenced.filter(
    (it) => it.logState !== 'mayLackTail' && (it.epoch >= 0 || it.maxOffset <= 0),
  );
  const findAmong = (logs: readonly Heartbeat[]): Heartbeat | undefined =>
    logs.find((it, older) => older >= laggingMaxOf(group) || hadAll(group, it));
  const certain = findAmong(intact.filter(({ logState }) => logState === 'complete'));
  if (certain !== undefined) return certain;
  // Distrust a restarted broker whose log is older than another log, because it may have an old copy of
  // its store. After `OLD_COPY_MS`, assume that the broker only lagged. Never assume this of a master
  // that confirmed records.
  const trusted = intact.filter(
    (it) =>
      it.logState === 'complete' ||
      intact.every((other) => byLog(it, other) >= 0) ||
      (steadyMs >= OLD_COPY_MS && (hasEligible(group) || !hadAll(group, it))),
  );
  return findAmong(trusted) && intact.at(-1);
}

function isFenced(group: BrokerGroup, broker: Heartbeat): boolean {
  if (mayConfirm(group)) return false;
  // A Java broker reports no master epoch, but counts as fenced. Masters never let a Java broker lag.
  // So this broker must have been started later, on the store of a Gantry broker.
  if (broker.startId === undefined) return true;
  const knowsSet = group.masterId === undefined || broker.setEpoch === group.syncStateSetEpoch;
  return broker.masterEpoch >= group.masterEpoch && knowsSet;
}

/** Whether the broker cannot have lagged: it was master, or in a SyncStateSet too small to confirm. */
function hadAll(group: BrokerGroup, { brokerId }: Heartbeat): boolean {
  if (hasEligible(group)) return group.syncStateSet.includes(brokerId);
  return brokerId === (group.masterId ?? group.lastMasterId);
}

export function mayConfirm(group: BrokerGroup): boolean {
  return group.masterId !== undefined && !hasEligible(group);
}

/** Whether the broker warns that it may lag. See `broker/replication/controllers/controller-registration.ts`. */
const warnsOfLag = ({ ownLogState }: Heartbeat): boolean => ownLogState !== undefined;

const asLagging = (broker: Heartbeat): Heartbeat => ({ ...broker, logState: 'mayLackTail' });

const hasEligible = (group: BrokerGroup): boolean => safetyOf(group).eligible.length > 0;

const byLog = (one: Heartbeat, other: Heartbeat): number =>
  one.epoch - other.epoch || one.maxOffset - other.maxOffset;
