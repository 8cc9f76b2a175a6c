/** Defines the input for planning scaling, and finds the group to remove next. Pure. */
import type { BrokerSetSpec } from '../../../../manifest/mod.ts';
import type { Approver } from '../../core/gates.ts';
import {
  hasObjects,
  type ObservedGroup,
  type ObservedSite,
  type OtherGroup,
  servesHistory,
} from '../observed.ts';

export interface ScalingFacts {
  readonly groups: readonly ObservedGroup[];
  readonly otherGroups: readonly OtherGroup[];
  readonly hasOtherSet?: boolean;
  readonly metadata: Approver;
  readonly spec: BrokerSetSpec;
  readonly clusterName: string;
  readonly nowMs: number;
  readonly site?: ObservedSite | undefined;
  readonly isDeleting?: boolean;
  readonly skipsDrain?: boolean;
}

/** The next group to remove: the unwanted group with the highest index that serves no history. */
export function findLeavingGroup(groups: readonly ObservedGroup[]): ObservedGroup | undefined {
  return groups.findLast((group) => isLeaving(group) && !servesHistory(group));
}

export function isLeaving(group: ObservedGroup): boolean {
  return !group.isWanted && hasObjects(group) && group.foreign === undefined;
}

/** Since when the same blockers keep the group. */
export function unchangedSinceMs(
  { was }: ObservedGroup,
  blockers: readonly string[],
  { nowMs }: ScalingFacts,
): number {
  const { blockers: before = [], unchangedSince } = was?.drain ?? {};
  const isSame = unchangedSince !== undefined && before.join() === blockers.join();
  return isSame ? Date.parse(unchangedSince) : nowMs;
}
