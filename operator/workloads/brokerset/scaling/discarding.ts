/**
 * Deletes a leaving group's tiered objects. Only brokers can delete them, so the brokers restart with
 * tiered storage switched off. The removal then waits until the master has no tiered file. Pure.
 */
import { approvalCommand, isApproved } from '../../core/approvals.ts';
import type { ObservedGroup } from '../observed.ts';
import { hasTieredObjects, whyObjectsStay } from '../tiering/objects.ts';
import { tieringOf } from '../tiering/status.ts';
import { type Draining, noteOf } from './drain-steps.ts';
import type { ScalingFacts } from './leaving-groups.ts';

export function isDiscardDue(group: ObservedGroup, facts: ScalingFacts): boolean {
  const { isDeleting = false, metadata, nowMs, skipsDrain = false, spec } = facts;
  return (
    whyObjectsStay(spec, { isDeleting, skipsDrain }) === undefined &&
    hasTieredObjects(tieringOf(group, nowMs)) &&
    !isApproved(leaveStep(group), metadata)
  );
}

export function planDiscard(group: ObservedGroup, facts: ScalingFacts): Draining {
  const base = { note: noteOf(group, 'Discarding', facts), access: 'ReadOnly' } as const;
  const isOff = tieringOf(group, facts.nowMs)?.state === 'Off';
  const failure = isOff ? group.facts?.tier?.failure : undefined;
  if (!failure) {
    return { ...base, waiting: [`${group.name} deletes its tiered messages from the bucket`] };
  }
  const command = approvalCommand(leaveStep(group), facts.metadata);
  const message = `${group.name} cannot delete its tiered messages: ${failure}. To leave them in the bucket, run ${command}`;
  return { ...base, blocked: { reason: 'ObjectsLeft', message }, waiting: [message] };
}

function leaveStep({ name, set }: ObservedGroup): string {
  return `leave-objects-${name}-${set?.uid.slice(0, 8) ?? 'stopped'}`;
}
