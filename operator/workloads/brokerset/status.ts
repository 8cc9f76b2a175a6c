/** The status of a broker set, from what was observed, planned and refused. Pure. */
import {
  type BrokerSetStatus,
  type GroupStatus,
  hasElections,
  type MemberStatus,
  type Phase,
  type StatedCondition,
} from '../../../manifest/mod.ts';
import { timeText } from '../../kube/mod.ts';
import { checkEvents } from '../backup/check/outcome.ts';
import { groupBackupStatus, setBackupStatus } from '../backup/set-status.ts';
import type { Report } from '../core/events.ts';
import { commonStatus, operationNote, recreateNote, stalledPhase } from '../core/status.ts';
import { isNew, isServing } from '../core/unit.ts';
import { diskStatus, firstFull, masterSelector } from './capacity/status.ts';
import { conditionsOf, isReadyGroup, lacksCopies, type StatusFacts } from './conditions.ts';
import { showLosses } from './lost-pods.ts';
import { brokerCount, type Observed, type ObservedBroker, type ObservedGroup } from './observed.ts';
import { type Plan, workloadOf } from './plan.ts';
import { inSyncOf } from './replication.ts';
import type { DrainNote } from './scaling/drain-steps.ts';
import { nextFollowed } from './scaling/following.ts';
import { holdersOfLostMessages } from './scaling/lost-messages.ts';
import { openedGroups } from './scaling/new-groups.ts';
import { isStartingToLeave } from './scaling/witnesses.ts';
import { siteRoleOf } from './site.ts';
import { setTieringStatus, tieringOf } from './tiering/status.ts';
import { noMasterSince } from './unclean-election.ts';

export function statusOf(facts: StatusFacts): BrokerSetStatus {
  const { observed, plan } = facts;
  const { brokerSet: manifest, groups, version } = observed;
  const conditions = conditionsOf(facts);
  const followed = nextFollowed(observed);
  const masters = groups.flatMap((group) => (isServing(group) && group.pod?.name) || []);
  const workload = { ...facts, workload: workloadOf(observed) };
  return {
    ...commonStatus(workload, conditions, { component: 'broker', manifest, version }),
    selector: masterSelector(observed),
    phase: phaseOf(facts, conditions),
    groups: groups.filter((group) => group.set !== undefined && !keepsHistory(group, plan)).length,
    readyGroups: countedGroups(groups).filter((group) => isReadyGroup(group, plan)).length,
    ...(masters.length > 0 && { masters: masters.join(',').slice(0, MASTERS_CHARACTERS_MAX) }),
    ...firstFull(groups),
    ...setBackupStatus(observed),
    ...(observed.restore && { restore: observed.restore }),
    ...setTieringStatus(observed),
    ...(followed && { followed }),
    groupStatus: groups.map((group) => groupStatus(group, facts)),
  };
}

/** The wanted groups. If there are none, the leaving ones: the last of them must take messages. */
function countedGroups(groups: readonly ObservedGroup[]): readonly ObservedGroup[] {
  const wanted = groups.filter(({ isWanted }) => isWanted);
  return wanted.length > 0 ? wanted : groups;
}

/** Maximum length of the status field that lists the masters. A very large set shows only some. */
const MASTERS_CHARACTERS_MAX = 8192;

function groupStatus(group: ObservedGroup, { observed, plan }: StatusFacts): GroupStatus {
  const { index, name, pod, replicas } = group;
  // At most one pod is replaced at a time, so the newest operation is the current one.
  const [operation] = group.brokers
    .map((broker) => ({ ...broker, was: broker.was?.operation && group.was }))
    .flatMap((broker) => operationNote(broker, plan, observed.nowMs) ?? [])
    .toSorted((one, other) => other.startedAt.localeCompare(one.startedAt));
  const master = group.brokers.find(({ membership }) => membership?.isLeader === true);
  const tiering = tieringOf(group, observed.nowMs);
  const holders = holdersOfLostMessages(group, observed).map((holder) => holder.name);
  return {
    index,
    name,
    phase: groupPhase(group, observed, plan),
    ...(master !== undefined && isServing(master) && { master: masterOf(master) }),
    ...(replicas !== undefined && {
      masterEpoch: replicas.masterEpoch,
      syncStateSetEpoch: replicas.syncStateSetEpoch,
    }),
    ...inSyncNote(group, observed),
    ...(pod?.revision !== undefined && { revision: pod.revision }),
    ...(operation !== undefined && { operation }),
    ...notesOf(group, plan),
    ...masterNotes(group, observed, plan),
    ...diskStatus(group),
    ...groupBackupStatus(group, observed),
    ...(tiering && { tiering }),
    ...(holders.length > 0 && { mayKeepLostMessages: holders }),
    members: group.brokers.flatMap((broker) => memberOf(broker) ?? []),
  };
}

/** Has no number while it is unknown. Without elections, a group has only one broker. */
function inSyncNote(group: ObservedGroup, { brokerSet }: Observed): Pick<GroupStatus, 'inSync'> {
  const { brokers } = group;
  const inSync = inSyncOf(group);
  if (inSync !== undefined) return { inSync };
  if (!brokers.some(({ pod }) => pod?.isReady === true)) return { inSync: 0 };
  return isServing(group) && !hasElections(brokerSet.spec) ? { inSync: 1 } : {};
}

/** The fields of a group's status that carry state to the next reconcile. */
function notesOf(
  group: ObservedGroup,
  plan: Plan,
): Pick<GroupStatus, 'brokers' | 'drain' | 'losses' | 'pendingRecreate' | 'volumes'> {
  const recreate = recreateNote(group, plan);
  const drain = plan.scaling.drains.get(group.name);
  const losses = plan.losses.get(group.name);
  const brokers = brokerCount(group);
  const { uids: volumes = [] } = plan.knownVolumes.get(group.name) ?? {};
  return {
    ...(brokers !== undefined && { brokers }),
    ...(volumes.length > 0 && { volumes: [...volumes] }),
    ...(recreate !== undefined && { pendingRecreate: recreate }),
    ...(losses !== undefined && { losses: showLosses(losses) }),
    ...(drain !== undefined && { drain: showDrain(drain) }),
  };
}

function showDrain(note: DrainNote): NonNullable<GroupStatus['drain']> {
  const { checkedMs, expiresMs } = note.history ?? {};
  return {
    step: note.step,
    since: timeText(note.sinceMs),
    startedAt: timeText(note.startedMs),
    ...(checkedMs !== undefined && { checkedAt: timeText(checkedMs) }),
    ...(expiresMs !== undefined && { expiresAt: timeText(expiresMs) }),
    blockers: [...note.blockers],
    ...(note.unchangedMs !== undefined && { unchangedSince: timeText(note.unchangedMs) }),
  };
}

function keepsHistory({ name }: ObservedGroup, { scaling }: Plan): boolean {
  return scaling.drains.get(name)?.step === 'History';
}

function masterNotes(
  group: ObservedGroup,
  observed: Observed,
  { balanced, handOver }: Plan,
): Pick<GroupStatus, 'balancedAt' | 'handOverSince' | 'noMasterSince' | 'siteRole'> {
  const siteRole = observed.site && siteRoleOf(group);
  const since = noMasterSince(group, observed);
  const balancedAt = balanced === group.name ? timeText(observed.nowMs) : group.was?.balancedAt;
  return {
    ...(siteRole && { siteRole }),
    ...(since !== undefined && { noMasterSince: since }),
    ...(handOver?.group === group.name && { handOverSince: timeText(handOver.sinceMs) }),
    ...(balancedAt !== undefined && { balancedAt }),
  };
}

function masterOf(master: ObservedBroker): NonNullable<GroupStatus['master']> {
  const brokerId = idOf(master);
  return { pod: master.name, ...(brokerId !== undefined && { brokerId }) };
}

/** The id that the controllers gave the broker, or else the broker's own id (0 for a master). */
function idOf({ brokerId, replica }: ObservedBroker): number | undefined {
  return replica?.id ?? brokerId;
}

function memberOf(broker: ObservedBroker): MemberStatus | undefined {
  const { claims, membership, pod, zone } = broker;
  if (pod === undefined) return undefined;
  const { name, uid, isReady, revision, node } = pod;
  const [claim] = claims;
  const brokerId = idOf(broker);
  return {
    pod: name,
    uid,
    ...(brokerId !== undefined && { brokerId }),
    role: roleOf(broker),
    ...(membership?.isInSync !== undefined && { inSync: membership.isInSync }),
    ready: isReady,
    ...(revision !== undefined && { revision }),
    ...(claim !== undefined && { volume: claim.name }),
    ...(node !== undefined && { node }),
    ...(zone !== undefined && { zone }),
  };
}

function roleOf({ brokerId, membership }: ObservedBroker): NonNullable<MemberStatus['role']> {
  if (brokerId === undefined) return 'Unknown';
  return membership?.isLeader === true ? 'Master' : 'Slave';
}

function groupPhase(group: ObservedGroup, observed: Observed, plan: Plan): Phase {
  const { name, foreign, was, isWanted } = group;
  if (foreign !== undefined) return 'Failed';
  if (!isWanted) return isStartingToLeave(group) ? 'Creating' : 'Draining';
  if (observed.brokerSet.spec.suspend) return 'Suspended';
  if (plan.scaling.access.get(name) === 'Closed') return 'Creating';
  if (isReadyGroup(group, plan) && !lacksCopies(group, observed)) return 'Ready';
  if (isNew(group)) return 'Creating';
  return was?.operation === undefined ? 'Degraded' : 'Updating';
}

const PHASES_OF_WORK: Partial<Record<StatedCondition['reason'], Phase>> = {
  Applying: 'Updating',
  RollingUpdate: 'Updating',
  Repairing: 'Updating',
  ScaleOut: 'Scaling',
};

function phaseOf({ observed, plan }: StatusFacts, conditions: readonly StatedCondition[]): Phase {
  const { groups, brokerSet } = observed;
  if (observed.isDeleting) return 'Deleting';
  const wanted = groups.filter(({ isWanted }) => isWanted);
  const phases = new Set(wanted.map((group) => groupPhase(group, observed, plan)));
  const isOnly = (phase: Phase): boolean => phases.size === 1 && phases.has(phase);
  const work = conditions.find(({ type }) => type === 'Reconciling');
  if (conditions.some(({ type }) => type === 'Stalled')) {
    return stalledPhase(wanted.every((group) => isReadyGroup(group, plan)));
  }
  if (brokerSet.spec.suspend) return 'Suspended';
  if (isOnly('Creating')) return 'Creating';
  if (groups.some((group) => !group.isWanted && !keepsHistory(group, plan))) return 'Draining';
  const ofWork = work && PHASES_OF_WORK[work.reason];
  if (ofWork !== undefined) return ofWork;
  if (phases.has('Degraded')) return 'Degraded';
  return phases.size === 0 || isOnly('Ready') ? 'Ready' : 'Updating';
}

// Derives the events that are specific to broker sets by comparing two statuses.

export function eventsOf(before: BrokerSetStatus | undefined, after: BrokerSetStatus): Report[] {
  const each = (reason: Report['reason'], messages: readonly string[]): Report[] =>
    messages.map((message) => ({ reason, action: 'Reconcile', message }));
  const opened = openedGroups(before, after).map((name) => `group ${name} takes messages`);
  const masters = (after.groupStatus ?? []).flatMap((group) => {
    const was = before?.groupStatus?.find(({ name }) => name === group.name);
    return (was && findMasterChange(was, group)) ?? [];
  });
  const histories = (after.groupStatus ?? [])
    .filter(({ name }) => hasHistory(after, name) && !hasHistory(before, name))
    .map(({ name, drain }) => {
      return `group ${name} takes no messages, and serves its history until ${drain?.expiresAt ?? 'it has expired'}`;
    });
  const hasStopped = isStopped(after) && !isStopped(before ?? {});
  return [
    ...each('ScaledOut', opened),
    ...each('MasterChanged', masters),
    ...each('HistoryKept', histories),
    ...checkEvents(before, after),
    ...each('Suspended', hasStopped ? ['all pods are stopped'] : []),
  ];
}

/** Detects a new master by comparing statuses, because the operator takes no part in elections. */
function findMasterChange(was: GroupStatus, group: GroupStatus): string | undefined {
  const { brokers = 0, master, masterEpoch = 0, members, name } = group;
  if (master === undefined || Math.max(brokers, members.length) < 2 || isNew({ was })) {
    return undefined;
  }
  const now = `${master.pod} is the master of ${name}`;
  if (was.master === undefined) return `${now}, after a time in which none was seen to serve`;
  if (was.master.pod !== master.pod) return `${now} in place of ${was.master.pod}`;
  return masterEpoch > (was.masterEpoch ?? Infinity)
    ? `${now} again, after an election`
    : undefined;
}

function hasHistory(status: BrokerSetStatus | undefined, group: string): boolean {
  return status?.groupStatus?.find(({ name }) => name === group)?.drain?.step === 'History';
}

function isStopped({ phase, groupStatus = [] }: BrokerSetStatus): boolean {
  // The API server drops empty lists.
  const hasPods = ({ members = [] }: Partial<GroupStatus>): boolean => members.length > 0;
  return phase === 'Suspended' && !groupStatus.some(hasPods);
}
