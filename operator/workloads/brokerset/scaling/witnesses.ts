/**
 * Finds the witnesses of a broker group that leaves or returns: all other groups of the cluster that
 * clients may have used. All witnesses are asked, because no single group knows every topic and reader.
 * Pure.
 */
import { writeAccessOf } from '../../../../manifest/mod.ts';
import { holdsMessages } from '../../backup/groups.ts';
import { isNew, isServing } from '../../core/unit.ts';
import { hasObjects, isMissingRoutes, type ObservedGroup, type OtherGroup } from '../observed.ts';
import type { ScalingFacts } from './leaving-groups.ts';

export type Witness = Pick<OtherGroup, 'inventory' | 'name'>;

/** The witnesses from the group's own set come first. */
export function witnessesOf(
  group: ObservedGroup,
  { groups, otherGroups }: Pick<ScalingFacts, 'groups' | 'otherGroups'>,
): Witness[] {
  return [...groups.filter((other) => other !== group && isInUse(other)), ...otherGroups];
}

/** The names of the witnesses that do not answer; undefined if all answer. */
export function findSilent(witnesses: readonly Witness[]): string | undefined {
  const silent = witnesses.filter(({ inventory }) => inventory === undefined);
  return silent.length === 0 ? undefined : silent.map(({ name }) => name).join(', ');
}

/** Whether the group was removed, is wanted again with its old claims, and is not open yet. */
export function isReturning({ claims, file, isWanted, set }: ObservedGroup): boolean {
  const isOpened = file === undefined ? set !== undefined : writeAccessOf(file) === 'Open';
  return isWanted && !isOpened && claims.some(({ drainedAt }) => drainedAt !== undefined);
}

export function isUnopened({ file }: ObservedGroup): boolean {
  return file !== undefined && writeAccessOf(file) === 'Closed';
}

/** Whether the group was adopted for its drain, and consumers could not read from it yet. */
export function isStartingToLeave(group: ObservedGroup): boolean {
  if (group.isWanted || !holdsMessages(group) || !isNew(group)) return false;
  if (hasNeverRun(group) || isUnopened(group)) return false;
  return !isServing(group) || isMissingRoutes(group);
}

function isInUse(group: ObservedGroup): boolean {
  const { claims, foreign, isWanted, was } = group;
  if (foreign !== undefined || isReturning(group) || isUnopened(group)) return false;
  if (hasNeverRun(group)) return false;
  // Claims count too, because a recreated cluster has nothing but its claims at first.
  return isWanted ? hasObjects(group) || claims.length > 0 : was?.drain?.step !== 'Stopping';
}

/** Whether no broker of the group has ever run. Checks claims and pods, as the status may be lost. */
export function hasNeverRun(group: ObservedGroup): boolean {
  const { brokers, claims } = group;
  const hasNoVolume = claims.every(({ phase, volume }) => phase === 'Pending' && !volume);
  return isNew(group) && hasNoVolume && !brokers.some(({ pod }) => pod?.isReady);
}
