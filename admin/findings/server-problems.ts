/** Problems of name servers, controllers, brokers and sites. The thresholds are those of the alerts. */
import { describeCause, type RemovalCause } from '../../protocol/bodies/mod.ts';
import {
  DISK_MARGINS,
  isNearRefusal,
  UPLOAD_OVERDUE_MS,
  USUAL_REFUSE_RATIO,
} from '../brokers/runtime-facts.ts';
import { NOT_YET } from '../survey/probe.ts';
import { findWorkingMaster } from '../survey/replica-events.ts';
import type { Gap } from '../survey/tables.ts';
import type { BrokerGroup, GroupSite, Replica, Server, Topology } from '../survey/topology.ts';
import { type Facts, type Finding, findingOf } from './finding.ts';
import { type ProblemKind, problemTexts } from './problem-texts.ts';

const BEHIND_BYTES_MAX = 64 * 2 ** 20;
const DISK_LEVELS = [
  ['diskFull', 0],
  ['diskAlmostFull', DISK_MARGINS.almostFull],
  ['diskFilling', DISK_MARGINS.filling],
] as const;
/** These removals belong to no consumer group, so no finding about a group shows them. */
const CAUSES_OF_PRODUCERS: readonly string[] = ['givenUp', 'lostTail'] satisfies RemovalCause[];
const KEY_PROBLEMS = ['keyMissing', 'keyOverwritten', 'keyFileMissing', 'keyLost'] as const;
const OPEN_TRANSACTION_MS_MAX = 30 * 60_000;
const ELECTIONS = { periodMs: 30 * 60_000, afterLosses: 3, ofAnyKind: 10 };

type Problem = readonly [kind: ProblemKind, facts: Facts];

export function findServerProblems(
  topology: Topology,
  gaps: readonly Gap[],
): Finding<ProblemKind>[] {
  const ofCluster = [
    ...nameServerProblems(topology),
    ...controllerProblems(topology),
    ...versionProblems(topology),
  ].map(([kind, facts]) => findingOf(problemTexts, kind, { type: 'cluster', name: '' }, facts));
  const hasRoutes = topology.nameServers.some(({ error }) => error === null);
  const ofGroups = topology.brokerGroups.flatMap((group) => {
    if (isAwaited(group.replicas)) return [];
    const { brokerName } = group;
    const subject = { type: 'brokerGroup', name: brokerName } as const;
    return [
      ...masterProblems(group, gaps).filter(([kind]) => hasRoutes || kind !== 'masterNotInRoutes'),
      ...group.replicas.flatMap((replica) => replicaProblems(group, replica)),
      ...stallProblems(topology, group),
      ...accessProblems(group),
      ...group.replicas.flatMap(diskProblems),
      ...group.replicas.flatMap(keyProblems),
      ...group.replicas.flatMap(backupProblems),
      ...group.replicas.flatMap(hiddenObjectProblems),
      ...group.replicas.flatMap((replica) => tierProblems(topology, replica)),
      ...transactionProblems(group),
      ...electionProblems(topology, brokerName),
    ].map(([kind, facts]) => findingOf(problemTexts, kind, subject, { brokerName, ...facts }));
  });
  const dropped = topology.brokerGroups.flatMap(findDroppedSends);
  return [...ofCluster, ...findAbsentMembers(topology), ...ofGroups, ...dropped];
}

/** No server knows whether such a group has failed or was removed. So this is only a warning. */
function findAbsentMembers({ absentGroups = [] }: Topology): Finding<ProblemKind>[] {
  return absentGroups.map((name) =>
    findingOf(
      problemTexts,
      'brokerGroupAbsent',
      { type: 'brokerGroup', name },
      { brokerName: name },
    ),
  );
}

function nameServerProblems({ brokerGroups, nameServers }: Topology): Problem[] {
  if (isAwaited(nameServers)) return [];
  const silent = silentOf(nameServers);
  if (silent.length === nameServers.length) {
    return [['noNameServer', { error: silent[0]?.error ?? 'none is configured' }]];
  }
  const problems = silent.map((facts): Problem => ['nameServerDown', facts]);
  return brokerGroups.length === 0 ? [['noBroker', {}], ...problems] : problems;
}

function controllerProblems({ controllers }: Topology): Problem[] {
  if (isAwaited(controllers)) return [];
  const silent = silentOf(controllers);
  const problems = silent.map((facts): Problem => ['controllerDown', facts]);
  if (controllers.length === 0 || controllers.some(({ isLeader }) => isLeader)) return problems;
  const facts = { answering: controllers.length - silent.length, controllers: controllers.length };
  return [['noControllerLeader', facts], ...problems];
}

function versionProblems({ brokerGroups }: Topology): Problem[] {
  const names = brokerGroups.flatMap(({ replicas }) =>
    replicas.flatMap(({ implementation, version }) => {
      if (version === null) return [];
      const number = version.replace(/^V/, '').replaceAll('_', '.');
      return `${implementation === 'gantry' ? 'Gantry' : 'RocketMQ'} ${number}`;
    }),
  );
  const versions = [...new Set(names)].toSorted();
  return versions.length > 1 ? [['mixedVersions', { versions: versions.join(', ') }]] : [];
}

function masterProblems(group: BrokerGroup, gaps: readonly Gap[]): Problem[] {
  const { brokerName, inSyncMin: needed, replicas } = group;
  const master = findWorkingMaster(group);
  if (master === undefined) {
    const [lost] = silentOf(replicas.filter(({ isMaster }) => isMaster));
    const answering = replicas.length - silentOf(replicas).length;
    return [lost ? ['brokerDown', lost] : ['noMaster', { answering, brokers: replicas.length }]];
  }
  const { address } = master;
  const problems: Problem[] = [];
  // A replica with an unknown state counts as in sync.
  const inSync = replicas.filter((it) => it.error === null && it.isInSync !== false).length;
  if (needed !== null && inSync < needed) problems.push(['tooFewInSync', { inSync, needed }]);
  if (master.state === 'read only') problems.push([readOnlyKindOf(master), { address }]);
  if (!master.isInRoutes) problems.push(['masterNotInRoutes', { address }]);
  if (master.pendingChanges) problems.push(['changesPending', { names: master.pendingChanges }]);
  if (master.lostValues) problems.push(['movedValuesLost', { names: master.lostValues }]);
  const gap = gaps.find((it) => it.brokerName === brokerName);
  if (gap !== undefined) problems.push(['figuresMissing', { error: gap.error }]);
  return problems;
}

/**
 * Sends may stall if a replica is silent and the controllers have no leader. The master waits for the
 * replica until the controllers remove it from the SyncStateSet.
 */
function stallProblems({ controllers }: Topology, group: BrokerGroup): Problem[] {
  const isLed = controllers.some(({ isLeader }) => isLeader) || isAwaited(controllers);
  if (group.mode !== 'controller' || isLed || findWorkingMaster(group) === undefined) return [];
  const [silent] = silentOf(group.replicas);
  return silent === undefined ? [] : [['sendsMayStall', { address: silent.address }]];
}

function accessProblems({ replicas }: BrokerGroup): Problem[] {
  if (!replicas.some(({ refusesStrangers }) => refusesStrangers)) return [];
  return replicas
    .filter(({ error, refusesStrangers }) => error === null && refusesStrangers === false)
    .map(({ address }) => ['partlyOpen', { address }]);
}

function replicaProblems(group: BrokerGroup, replica: Replica): Problem[] {
  const { address, behindBytes, error, id, isInSync, isMaster } = replica;
  if (isMaster) return [];
  if (error !== null) return [['replicaDown', { id, address, error }]];
  if (findWorkingMaster(group) === undefined) return [];
  if (behindBytes !== null && behindBytes > BEHIND_BYTES_MAX) {
    return [['replicaBehind', { id, address, behindBytes }]];
  }
  return isInSync === false ? [['replicaOutOfSync', { id, address }]] : [];
}

function diskProblems({ address, diskUsedRatio, isMaster, retention }: Replica): Problem[] {
  const usedRatio = retention?.usedRatio ?? diskUsedRatio ?? 0;
  const { blocker, refuseRatio = USUAL_REFUSE_RATIO } = retention ?? {};
  const [kind] =
    DISK_LEVELS.find(([, margin]) => isNearRefusal(usedRatio, refuseRatio, margin)) ?? [];
  if (kind === undefined) return [];
  const problems: Problem[] = [[kind, { address, refuseRatio, usedRatio }]];
  if (isMaster && blocker !== undefined) problems.push(['diskBlocked', { blocker }]);
  return problems;
}

function findDroppedSends(group: BrokerGroup): Finding<ProblemKind>[] {
  const removals = findWorkingMaster(group)?.retention?.removals ?? [];
  return removals
    .filter(({ cause }) => CAUSES_OF_PRODUCERS.includes(cause))
    .map(({ cause, count, topic }) => {
      const facts = { brokerName: group.brokerName, cause: describeCause(cause), count, topic };
      return findingOf(problemTexts, 'sendsRemoved', { type: 'topic', name: topic }, facts);
    });
}

function keyProblems({ address, keyProblem }: Replica): Problem[] {
  const kind = KEY_PROBLEMS.find((one) => one === keyProblem?.kind);
  return kind && keyProblem ? [[kind, { address, error: keyProblem.reason }]] : [];
}

function backupProblems({ address, backupFailure, error }: Replica): Problem[] {
  if (backupFailure === undefined || error !== null) return [];
  return [['backupFailing', { address, error: backupFailure }]];
}

function hiddenObjectProblems({ address, error, versionsProblem }: Replica): Problem[] {
  if (versionsProblem === undefined || error !== null) return [];
  return [['expiredObjectsStay', { address, error: versionsProblem }]];
}

function readOnlyKindOf({ isClosed, tier }: Replica): ProblemKind {
  return isClosed === true && (tier?.files ?? 0) > 0 ? 'servesHistory' : 'masterReadOnly';
}

/** Only masters upload. But replicas read from the bucket too, so their failures are reported. */
function tierProblems({ timestamp }: Topology, replica: Replica): Problem[] {
  const { address, error, isMaster, state, tier } = replica;
  if (tier === undefined || error !== null) return [];
  const { borrowedFiles: count, dueTimestamp, failure, waitingBytes } = tier;
  const problems: Problem[] =
    failure === null ? [] : [['tierFailing', { address, error: failure }]];
  if (!isMaster || state === 'standby') return problems;
  const dueMs = timestamp - (dueTimestamp ?? timestamp);
  if (dueMs > UPLOAD_OVERDUE_MS) problems.push(['tierUploadOverdue', { dueMs, waitingBytes }]);
  if (count > 0) problems.push(['tierBorrowed', { count }]);
  return problems;
}

function transactionProblems(group: BrokerGroup): Problem[] {
  const { givenUp = 0, oldestOpenMs = 0 } = findWorkingMaster(group)?.transactions ?? {};
  const problems: Problem[] = givenUp > 0 ? [['transactionsGivenUp', { count: givenUp }]] : [];
  if (oldestOpenMs > OPEN_TRANSACTION_MS_MAX) {
    problems.push(['transactionUndecided', { oldestOpenMs }]);
  }
  return problems;
}

function electionProblems({ events, timestamp }: Topology, brokerName: string): Problem[] {
  const { afterLosses, ofAnyKind, periodMs } = ELECTIONS;
  const recent = events.filter(
    (event) => event.brokerName === brokerName && timestamp - event.timestamp < periodMs,
  );
  const count = (kind: string, isRecorded: boolean): number =>
    recent.filter(
      (it) => it.kind === kind && it.isRecorded === isRecorded && it.formerMasterId !== null,
    ).length;
  // An inferred election may have been a planned hand-over. It counts as the loss of a master only if a
  // survey also saw a master fail.
  const inferred = count('elected', false);
  const losses = count('elected', true) + Math.min(inferred, count('masterLost', false));
  const planned = count('handedOver', true) + count('forcedElection', true);
  const elections = count('elected', true) + inferred + planned;
  const isFrequent = losses >= afterLosses || elections >= ofAnyKind;
  return isFrequent ? [['frequentElections', { elections, periodMs }]] : [];
}

/** Whether a new server's first answer is still pending. This is not reported as a problem. */
function isAwaited(servers: readonly Server[]): boolean {
  return servers.some(({ error }) => error === NOT_YET);
}

function silentOf(servers: readonly Server[]): { address: string; error: string }[] {
  return servers.flatMap(({ address, error }) => (error === null ? [] : [{ address, error }]));
}

// Problems between two sites: at most one for each broker group, plus the standby's lag.

/** Lower than the limit of the alert GantryStandbyBehind, because a finding does not page anyone. */
const LAG_MS_MAX = 10_000;
const CLUSTER = { type: 'cluster', name: '' } as const;

export function findSiteProblems(topology: Topology): Finding<ProblemKind>[] {
  const { brokerGroups } = topology;
  const findings = brokerGroups.flatMap(({ brokerName, site }) => {
    const kind = site && findKind(site);
    if (site === undefined || kind === undefined) return [];
    const facts = { brokerName, error: site.problems.join('; ') || '-', ...ageOf(site) };
    return findingOf(problemTexts, kind, { type: 'brokerGroup', name: brokerName }, facts);
  });
  const sites = brokerGroups.flatMap(({ site }) => site ?? []);
  const missing = new Set(sites.flatMap(({ otherGroups }) => otherGroups));
  for (const { brokerName } of brokerGroups) missing.delete(brokerName);
  if (missing.size > 0) {
    const names = [...missing].join(', ');
    findings.push(findingOf(problemTexts, 'siteLacksGroups', CLUSTER, { names }));
  }
  const count = brokerGroups.reduce(
    (sum, { lostMessages, site }) => sum + (lostMessages ?? site?.lostMessages ?? 0),
    0,
  );
  if (count > 0) findings.push(findingOf(problemTexts, 'lostMessages', CLUSTER, { count }));
  const [oldest] = sites.toSorted((one, other) => (other.lagMs ?? 0) - (one.lagMs ?? 0));
  if (!oldest || findings.length > 0 || sites.length < brokerGroups.length) return findings;
  const isSplit = sites.some(({ state }) => state !== oldest.state);
  const usual = isStandby(topology) ? 'siteIsStandby' : 'siteIsPrimary';
  const facts = { site: oldest.name, ...ageOf(oldest) };
  return [findingOf(problemTexts, isSplit ? 'sitesSplit' : usual, CLUSTER, facts)];
}

/** Whether this site is the standby. A standby knows the groups' offsets, but not their members. */
export function isStandby({ brokerGroups }: Topology): boolean {
  const states = new Set(brokerGroups.map(({ site }) => site?.state));
  return states.has('standby') && !states.has('primary');
}

function findKind({ lagMs, problems, state }: GroupSite): ProblemKind | undefined {
  if (state === 'conflict') return 'twoPrimaries';
  if (state === 'waiting') return 'primaryWaiting';
  if (lagMs !== null && lagMs > LAG_MS_MAX) return 'standbyBehind';
  return lagMs === null || problems.length > 0 ? 'standbyNotReady' : undefined;
}

function ageOf({ completeTimestamp, lagMs }: GroupSite) {
  if (completeTimestamp === null || lagMs === null) return undefined;
  return { lagMs, time: new Date(completeTimestamp).toISOString() };
}
