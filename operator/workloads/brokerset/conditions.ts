/** The conditions of a broker set: those of every workload, plus replication and drains. Pure. */

import { DISK_MARGINS, describeCause, isNearRefusal } from '../../../admin/mod.ts';
import {
  type BrokerSet,
  hasElections,
  inSyncReplicas,
  isDledger,
  type StatedCondition,
  writeAccessOf,
} from '../../../manifest/mod.ts';
import { holdsMessages } from '../backup/groups.ts';
import { backupConditions } from '../backup/set-status.ts';
import type { Findings } from '../core/carry-out.ts';
import {
  notReadyCondition,
  stepsUnderWay,
  underWay,
  type WorkloadFacts,
  workloadConditions,
} from '../core/conditions.ts';
import { evictedStall } from '../core/pod-events.ts';
import { evictionCondition, spreadCondition } from '../core/risks.ts';
import { isServing, isSilent, whyNotServing } from '../core/unit.ts';
import { findEvictionBlock } from './budget.ts';
import { growthConditions } from './capacity/status.ts';
import { evictionsOf } from './lost-pods.ts';
import {
  isMissingRoutes,
  type Observed,
  type ObservedGroup,
  servesHistory,
  specOf,
  takesWrites,
  waitsForLeader,
} from './observed.ts';
import { isRisky, type Plan, workloadOf } from './plan.ts';
import { inSyncOf, isMasterUnknown, lacksReplicas, whyLacking } from './replication.ts';
import { findLeftBehind } from './scaling/following.ts';
import { awaitsBrokers } from './scaling/new-groups.ts';
import { isReturning, isStartingToLeave } from './scaling/witnesses.ts';
import { tieringConditions } from './tiering/status.ts';

export interface StatusFacts extends Findings {
  readonly observed: Observed;
  readonly plan: Plan;
}

export function conditionsOf(facts: StatusFacts): StatedCondition[] {
  const { observed, plan } = facts;
  const workload = { ...facts, workload: workloadOf(observed) };
  return workloadConditions(workload, {
    ready: (isStalled) => readyCondition(observed, plan, isStalled),
    reconciling: () => reconcilingCondition(workload, facts),
    stuck: plan.stall ?? evictedStall(evictionsOf(plan.losses, observed)) ?? observed.unusedClaims,
    isRisky: isRisky(observed),
    more: [
      replicationCondition(facts),
      spreadCondition(takingBrokers(observed), inSyncReplicas(observed.brokerSet.spec)),
      budgetCondition(facts),
      drainCondition(facts),
      ...growthConditions(observed, facts.refusals),
      ...retentionConditions(observed),
      ...backupConditions(observed),
      ...tieringConditions(observed),
    ],
  });
}

/** Omits groups that only serve their history, because they have fewer brokers on purpose. */
function takingBrokers({ groups }: Observed) {
  return groups.filter((group) => !servesHistory(group)).flatMap(({ brokers }) => brokers);
}

function reconcilingCondition(
  workload: WorkloadFacts,
  { observed, plan }: StatusFacts,
): StatedCondition<'Reconciling'> | undefined {
  const { scaling, replicas } = plan;
  if (observed.brokerSet.spec.suspend) return suspending(observed, plan);
  const steps = stepsUnderWay(workload);
  const { draining, scalingOut } = scalingSteps(scaling);
  return (
    steps.repairing ??
    draining ??
    steps.rolling ??
    steps.replacing ??
    scalingOut ??
    changingReplicas(replicas, observed) ??
    steps.starting ??
    steps.applying ??
    steps.expanding ??
    withoutServers(observed) ??
    steps.configuring
  );
}

function scalingSteps({ waiting, blocked, drains }: Plan['scaling']): {
  readonly draining?: StatedCondition<'Reconciling'>;
  readonly scalingOut?: StatedCondition<'Reconciling'>;
} {
  // Omit the message of a blocked removal, which is shown in a separate condition.
  const message = waiting.filter((one) => one !== blocked?.message).join('; ');
  if (message === '') return {};
  const isDraining = [...drains.values()].some(({ step }) => step !== 'History');
  return isDraining && blocked === undefined
    ? { draining: underWay('Draining', message) }
    : { scalingOut: underWay('ScaleOut', message) };
}

function changingReplicas(
  { waiting }: Plan['replicas'],
  { groups }: Observed,
): StatedCondition<'Reconciling'> | undefined {
  if (waiting.length === 0) return undefined;
  const isShrinking = groups
    .filter((group) => group.isWanted || servesHistory(group))
    .some(({ brokers }) => brokers.some(({ isWanted, pod }) => !isWanted && pod !== undefined));
  return underWay(isShrinking ? 'ScaleIn' : 'ScaleOut', waiting.join('; '));
}

function suspending(
  { groups }: Observed,
  { lastCopies }: Plan,
): StatedCondition<'Reconciling'> | undefined {
  if (lastCopies.size > 0) return underWay('Suspending', [...lastCopies.values()].join('; '));
  const pods = groups.flatMap(({ brokers }) => brokers).flatMap(({ pod }) => pod?.name ?? []);
  return pods.length === 0 ? undefined : underWay('Suspending', `stopping ${pods.join(', ')}`);
}

function withoutServers(observed: Observed): StatedCondition<'Reconciling'> | undefined {
  const [missing] = missingServers(observed);
  return missing === undefined ? undefined : underWay('ApplyingConfig', missing);
}

function missingServers(observed: Observed): string[] {
  const { brokerSet, controllers, groups, nameServers } = observed;
  const { spec } = brokerSet;
  return [
    ...(nameServers === undefined
      ? [`NameServer "${spec.nameServers.ref?.name}" does not exist`]
      : []),
    ...(controllers === undefined
      ? [`Controller "${spec.controllers?.ref?.name}" does not exist`]
      : []),
    ...(groups.some((group) => waitsForLeader(group, observed))
      ? ['no controller answers as the leader yet']
      : []),
  ];
}

function replicationCondition({ observed }: StatusFacts): StatedCondition {
  const type = 'ReplicationHealthy';
  const { spec } = observed.brokerSet;
  const wanted = observed.groups.filter(({ isWanted }) => isWanted);
  const without = observed.groups.filter((group) => holdsMessages(group) && !isServing(group));
  if (without.length > 0) {
    const masterless = without.filter((one) => !isMasterUnknown(one, spec));
    const names = (masterless.length > 0 ? masterless : without).map(({ name }) => name).join(', ');
    return masterless.length === 0
      ? { type, status: 'Unknown', reason: 'Unknown', message: `cannot be asked: ${names}` }
      : { type, status: 'False', reason: 'NoMaster', message: `no master: ${names}` };
  }
  if (!hasElections(spec)) {
    return { type, status: 'True', reason: 'AllInSync', message: 'every group has its master' };
  }
  if (wanted.some((group) => inSyncOf(group) === undefined)) {
    const message = `no ${isDledger(spec) ? 'master' : 'controller'} says which brokers are in sync`;
    return { type, status: 'Unknown', reason: 'Unknown', message };
  }
  const late = findMissingCopies(observed);
  if (late !== undefined) {
    return { type, status: 'False', reason: 'UnderReplicated', message: late };
  }
  const message = 'every group has its master and all of its brokers in sync';
  return { type, status: 'True', reason: 'AllInSync', message };
}

export function lacksCopies(group: ObservedGroup, { brokerSet: { spec } }: Observed): boolean {
  return holdsMessages(group) && (inSyncOf(group) ?? Infinity) < specOf(group, spec).replicas;
}

function findMissingCopies(observed: Observed): string | undefined {
  const late = observed.groups
    .filter((group) => lacksCopies(group, observed))
    .map(
      (group) =>
        `${group.name}: ${inSyncOf(group)} of ${specOf(group, observed.brokerSet.spec).replicas}`,
    );
  return late.length === 0 ? undefined : `in sync are ${late.join(', ')}`;
}

function budgetCondition({ observed, plan }: StatusFacts): StatedCondition {
  if (plan.isPaused && observed.brokerSet.spec.replicas > 1) {
    const message =
      'changes are paused, so the budgets do not follow who is in sync: drain no node';
    return { type: 'EvictionBlocked', status: 'Unknown', reason: 'Paused', message };
  }
  const { busy } = plan.roll;
  return evictionCondition(
    observed.groups.flatMap((one) => findEvictionBlock(one, observed, busy) ?? []),
  );
}

function drainCondition({ observed, plan: { replicas, scaling } }: StatusFacts): StatedCondition {
  const type = 'DrainBlocked';
  const { blocked } = scaling;
  const left = findLeftBehind(observed).join('\n');
  if (left !== '') return { type, status: 'True', reason: 'AwaitsApproval', message: left };
  if (replicas.blocked.length > 0) {
    const message = [...replicas.blocked, blocked?.message ?? []].flat().join('\n');
    return { type, status: 'True', reason: 'LostMessages', message };
  }
  return blocked === undefined
    ? {
        type,
        status: 'False',
        reason: 'NotBlocked',
        message: 'the removal of groups is not blocked',
      }
    : { type, status: 'True', reason: blocked.reason, message: blocked.message };
}

function readyCondition(observed: Observed, plan: Plan, isStalled: boolean): StatedCondition {
  const type = 'Ready';
  const { brokerSet, groups, isDeleting } = observed;
  const wanted = groups.filter(({ isWanted }) => isWanted);
  if (isDeleting) {
    const { blocked, waiting } = plan.scaling;
    const message = blocked?.message ?? waiting.join('; ');
    return { type, status: 'False', reason: 'Deleting', message };
  }
  if (brokerSet.spec.suspend) {
    return { type, status: 'False', reason: 'Suspended', message: 'spec.suspend is true' };
  }
  const down = wanted.filter((group) => !takesMessages(group, plan));
  if (down.length > 0) {
    const why = [
      ...missingServers(observed),
      ...down.map((group) => whyNotReady(group, brokerSet.spec)),
    ];
    const isUnknown = down.every((group) => isOnlySilent(group, plan, brokerSet.spec));
    return notReadyCondition(down, { isStalled, why, isUnknown });
  }
  const hidden = findHiddenMessages(observed, isStalled);
  if (hidden !== undefined) return hidden;
  const unrouted = wanted.filter(isMissingRoutes);
  if (unrouted.length > 0) {
    const names = unrouted.map(({ name }) => name).join(', ');
    const message = `a name server has no route to ${names} yet`;
    return { type, status: 'False', reason: 'NotRouted', message };
  }
  const work = wanted.some(({ site }) => site?.role === 'standby') ? 'stand by' : 'take messages';
  const message = `${wanted.length} of ${wanted.length} groups ${work}`;
  const late = findMissingCopies(observed);
  if (late === undefined) return { type, status: 'True', reason: 'AllReady', message };
  return { type, status: 'True', reason: 'Degraded', message: `${message}, but ${late}` };
}

/** Whether nothing but a missing answer speaks against the group. */
function isOnlySilent(group: ObservedGroup, plan: Plan, spec: BrokerSet['spec']): boolean {
  const isClosed = plan.scaling.access.get(group.name) === 'Closed';
  return isMasterUnknown(group, spec) && !isClosed && !lacksReplicas(group);
}

function findHiddenMessages(
  { groups, unusedClaims }: Observed,
  isStalled: boolean,
): StatedCondition | undefined {
  const starting = groups.filter(isStartingToLeave);
  const why = [
    ...starting.map(({ name }) => `${name} was never drained, and starts again on its claims`),
    ...starting.filter((group) => !isServing(group)).map(whyNotServing),
    ...(unusedClaims === undefined ? [] : [unusedClaims.message]),
  ];
  return why.length === 0 ? undefined : notReadyCondition(starting, { isStalled, why });
}

export function isReadyGroup(group: ObservedGroup, plan: Plan): boolean {
  return takesMessages(group, plan) && !isMissingRoutes(group);
}

/**
 * Whether the group takes messages from clients or, at a standby, from the primary. The link between
 * the sites is ignored, so that a broken link delays no change at this site.
 */
function takesMessages(group: ObservedGroup, plan: Plan): boolean {
  const { role } = group.site ?? {};
  const isAllowed = role === 'standby' || (role !== 'waiting' && isOpen(group, plan));
  return isAllowed && isServing(group) && !lacksReplicas(group) && !isUnwritable(group);
}

/** Whether the master refuses new messages, as with a full disk. Stored messages are still served. */
function isUnwritable({ facts, site }: ObservedGroup): boolean {
  // Ignore a standby, which is never writable. Its full disk shows in the cluster's `StandbyReady`.
  return facts?.isWritable === false && site?.role !== 'standby';
}

/** Whether both `broker.conf` and the running broker let clients write to the group. */
function isOpen({ name, file, settings }: ObservedGroup, { scaling }: Plan): boolean {
  const isFilled = file === undefined || writeAccessOf(file) !== 'Closed';
  const permission = settings?.['brokerPermission'];
  const isTold = permission === undefined || takesWrites(settings);
  return isFilled && isTold && scaling.access.get(name) === 'Open';
}

function whyNotReady(group: ObservedGroup, spec: BrokerSet['spec']): string {
  const { name, brokers, foreign } = group;
  if (group.site?.role === 'waiting') {
    return `${name} waits for the other site: see status.site of the cluster`;
  }
  if (isServing(group)) {
    if (isUnwritable(group)) return `${name} refuses messages: ${whyUnwritable(group, spec)}`;
    if (awaitsBrokers(group, spec)) return `${name} opens when enough of its brokers are in sync`;
    const step = isReturning(group)
      ? 'returns on kept claims and is closed: see Reconciling'
      : 'gets its topics before it opens';
    if (!lacksReplicas(group)) return `${name} ${step}`;
    return `${name} refuses messages: ${whyLacking(group)}`;
  }
  if (brokers.length < 2 || foreign !== undefined) return whyNotServing(group);
  return whyNoMasterServes(group, spec);
}

function whyNoMasterServes(group: ObservedGroup, spec: BrokerSet['spec']): string {
  const { name, brokers } = group;
  const down = brokers.filter((broker) => !isServing(broker));
  const why = down.length === 0 ? 'none was elected yet' : down.map(whyNotServing).join(', ');
  const isUnknown = isMasterUnknown(group, spec) && down.length > 0;
  return isUnknown
    ? `the master of ${name} cannot be asked: ${why}`
    : `${name} has no master: ${why}`;
}

/** Why the master refuses messages. For reasons other than a full disk, refers to its log. */
function whyUnwritable(
  { claims: [claim], facts }: ObservedGroup,
  { diskWatermarks: { rejectAt } }: BrokerSet['spec'],
): string {
  const used = Math.round((facts?.diskUsed ?? 0) * 100);
  if (used < rejectAt) return 'the log of its master says why';
  const size = claim === undefined ? '' : ` of claim ${claim.name}`;
  const blocker = facts?.retention?.blocker;
  const held = blocker === undefined ? '' : `, and its oldest messages stay for ${blocker}`;
  return `the disk${size} is ${used} % full${held}. Raise storage.size, or keep messages for a shorter time`;
}

// The conditions about disks that cannot be freed, and about messages that were removed unread.

const NAMED_MAX = 5;
const FILLING = { type: 'DiskFilling', status: 'True', reason: 'Blocked' } as const;
const REMOVED = { type: 'MessagesRemoved', status: 'True', reason: 'Unread' } as const;
const WARNINGS = [FILLING, REMOVED];

function retentionConditions({ groups, conditions: before }: Observed): StatedCondition[] {
  const conditions: StatedCondition[] = [];
  const blocked = groups.flatMap(describeBlockedDisk);
  if (blocked.length > 0) {
    const message = summarize(blocked);
    conditions.push({ ...FILLING, message });
  }
  const removals = groups.flatMap(describeRemovals);
  if (removals.length > 0) {
    const message = summarize(removals);
    conditions.push({ ...REMOVED, message });
  }
  const isUnknown = groups.some((one) => one.facts === undefined && one.brokers.some(isSilent));
  // Only an answer ends a warning.
  const kept = WARNINGS.flatMap((warning) => {
    const last = before.find(({ type }) => type === warning.type);
    const isStated = conditions.some(({ type }) => type === warning.type);
    return last && isUnknown && !isStated ? [{ ...warning, message: last.message }] : [];
  });
  return [...conditions, ...kept];
}

/** The text has no percentage, so that a filling disk causes no writes to the API server. */
function describeBlockedDisk({ facts, name }: ObservedGroup): string[] {
  if (facts?.retention?.blocker === undefined) return [];
  const { blocker, refuseRatio, usedRatio = 0 } = facts.retention;
  if (!isNearRefusal(usedRatio, refuseRatio, DISK_MARGINS.filling)) return [];
  return [`the disk of ${name} is nearly full, and its oldest messages stay for ${blocker}`];
}

function describeRemovals({ facts, name }: ObservedGroup): string[] {
  return (facts?.retention?.removals ?? []).map(
    ({ cause, count, group, topic }) =>
      `${name} removed ${count} messages of group ${group} in topic ${topic} ${describeCause(cause)}`,
  );
}

function summarize(texts: readonly string[]): string {
  const more = texts.length > NAMED_MAX ? ['`gantry admin doctor` names more'] : [];
  return [...texts.slice(0, NAMED_MAX), ...more].join('; ');
}
