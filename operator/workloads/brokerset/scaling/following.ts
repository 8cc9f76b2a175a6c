/**
 * Decides which groups a set has if there is a second site (ADR 66). Pure.
 *
 * Invariant: a standby removes a group only if the primary's broker reports that the group is drained,
 * or if a person approves. The sites coordinate through `siteGroupRemoved`. The primary sets it, and
 * waits until the standby has set it too. The standby then waits until the primary has stopped. A group
 * that is known to hold lost messages (`lost-messages.ts`) is never removed, even with an approval.
 */
import {
  activeGroups,
  type BrokerSet,
  type BrokerSetStatus,
  PERMISSIONS,
  type WriteAccess,
  withGroups,
  writeAccessOf,
} from '../../../../manifest/mod.ts';
import { type Approver, approvalCommand, isApproved } from '../../core/gates.ts';
import { hasObjects, type Observed, type ObservedGroup, takesWrites } from '../observed.ts';
import type { ScalingFacts } from './leaving-groups.ts';
import { findLost, findSilentBroker } from './lost-messages.ts';
import type { ReplicaPlan } from './replicas.ts';
import { hasNeverRun, isReturning } from './witnesses.ts';

type Followed = BrokerSetStatus['followed'];

/** Returns the set with the additional groups that it has adopted from the primary. */
export function withFollowedGroups(brokerSet: BrokerSet, followed: Followed): BrokerSet {
  const { spec } = brokerSet;
  if (followed === undefined) return brokerSet;
  if (!followed.isCurrent && followed.insteadOf !== activeGroups(spec).join()) return brokerSet;
  return { ...brokerSet, spec: withGroups(spec, followed.indexes ?? []) };
}

/** Computes `status.followed`, the groups adopted from the primary, for the next reconcile to read. */
export function nextFollowed({ brokerSet, groups, inherited, site }: Observed): Followed {
  if (site?.newIndexes === undefined) return inherited;
  const { followed, newIndexes, written } = site;
  if (!site.isFollowing) return keptAsPrimary(followed, written);
  // Record nothing before a broker has started (e.g. in a restore): the user may still fix the spec.
  if (followed === undefined && groups.length > 0 && !groups.some((one) => one.site)) {
    return undefined;
  }
  const { metadata } = brokerSet;
  const kept = groups
    .filter((group) => (group.isWanted || hasObjects(group)) && !isGone(group, { metadata, site }))
    .map(({ index }) => index);
  const indexes = [...new Set([...kept, ...newIndexes])].sort((one, other) => one - other);
  const isAsWritten = followed === undefined || indexes.join() === written;
  return { indexes, insteadOf: isAsWritten ? written : followed.insteadOf, isCurrent: true };
}

/** Whether a standby may remove the group. */
export function isGone(
  group: ObservedGroup,
  { metadata, site }: Pick<ScalingFacts, 'metadata' | 'site'>,
): boolean {
  const { peerSettings, was } = group;
  if (findLost(group) !== undefined) return false;
  if (isApproved(aloneStep(group), metadata)) return true;
  const isStopping = was?.drain?.step === 'Stopping';
  if (peerSettings === undefined) return isStopping;
  if (!isStopping && findSilentBroker(group, { site }) !== undefined) return false;
  return isCopy(group) && isMarkedThere(group);
}

/** Why a group that should be removed must keep running for the other site. */
export function findSiteWait(
  group: ObservedGroup,
  { metadata, site }: ScalingFacts,
): string | undefined {
  const lost = findLost(group);
  if (lost !== undefined) return `${group.name} stays: ${lost}`;
  if (hasNeverRun(group) || isApproved(aloneStep(group), metadata)) return undefined;
  const silent = findSilentBroker(group, { site });
  if (silent !== undefined) {
    return `${group.name} waits for ${silent}, which may keep lost messages. ${aloneAdvice(group, metadata)}`;
  }
  if (site === undefined) return undefined;
  const mayStop =
    site.isFollowing || group.site?.role === 'standby'
      ? isGone(group, { metadata, site }) && group.site?.peerAddress === undefined
      : isMarkedThere(group);
  return mayStop
    ? undefined
    : `${group.name} waits for the other site to remove it. ${aloneAdvice(group, metadata)}`;
}

/**
 * Delays new groups while the site's role is unknown, because they might become a second primary.
 * Groups with claims are not delayed, because they already know their role.
 */
export function holdingNewGroups(plan: ReplicaPlan, { groups, site }: Observed): ReplicaPlan {
  if (site?.isInDoubt !== true) return plan;
  const held = groups
    .filter((group) => group.isWanted && !hasObjects(group) && group.claims.length === 0)
    .map(({ name }) => name);
  const why = held.map((name) => `${name} starts once this site knows whether it is the primary`);
  return {
    ...plan,
    notYet: new Set([...plan.notYet, ...held]),
    waiting: [...why, ...plan.waiting],
  };
}

/** One message for each group whose removal this standby has missed, or that the primary never had. */
export function findLeftBehind({ brokerSet, groups, site }: Observed): string[] {
  if (site?.isFollowing !== true || site.peerGroups.length === 0) return [];
  return groups
    .filter(
      (group) =>
        group.isWanted && group.site?.role === 'standby' && group.site.peerAddress === undefined,
    )
    .filter(({ name }) => !site.peerGroups.includes(name))
    .map(
      (group) =>
        `the primary does not list ${group.name}. ${aloneAdvice(group, brokerSet.metadata)}`,
    );
}

/** A standby group's write access. It equals the primary's, as the standby routes clients there. */
export function followedAccess(group: ObservedGroup): WriteAccess {
  const { file, peerSettings, site } = group;
  if (peerSettings !== undefined && site?.role === 'standby') {
    if (peerSettings['brokerPermission'] === PERMISSIONS.Closed) return 'Closed';
    return takesWrites(peerSettings) ? 'Open' : 'ReadOnly';
  }
  if (file !== undefined) return writeAccessOf(file);
  return isReturning(group) ? 'Closed' : 'Open';
}

export function keptAsPrimary(followed: Followed, written: string): Followed {
  const stays = followed?.insteadOf === written && (followed.indexes ?? []).join() !== written;
  return stays ? { ...followed, isCurrent: false } : undefined;
}

function isCopy({ site }: ObservedGroup): boolean {
  return site?.role === 'standby' && site.peer?.isServing === true && site.problem === undefined;
}

function isMarkedThere({ peerSettings }: ObservedGroup): boolean {
  return peerSettings?.['siteGroupRemoved'] === 'true';
}

function aloneStep({ name, set }: ObservedGroup): string {
  return `remove-here-${name}-${set?.uid.slice(0, 8) ?? 'stopped'}`;
}

function aloneAdvice(group: ObservedGroup, metadata: Approver): string {
  return `To remove it only here, run ${approvalCommand(aloneStep(group), metadata)}`;
}
