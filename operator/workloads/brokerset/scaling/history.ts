/**
 * With tiered storage, a removed group need not be empty. After the group is closed for writing and has
 * delivered its delayed messages, a few brokers stay to serve the old messages (its history). This step
 * blocks no other change. When the messages have expired, the group is removed as usual. Pure.
 */
import { PERMISSIONS } from '../../../../manifest/mod.ts';
import { storedIn } from '../../../admin/mod.ts';
import { approvalCommand, isApproved } from '../../core/gates.ts';
import { historyReplicas, type ObservedGroup, servesHistory } from '../observed.ts';
import { hasTieredObjects, whyObjectsStay } from '../tiering/objects.ts';
import { tieringOf } from '../tiering/status.ts';
import { type Draining, type DrainNote, noteOf } from './drain-steps.ts';
import type { ScalingFacts } from './leaving-groups.ts';

const HOUR_MS = 3_600_000;
/** Checks are rare, because each check queries every queue, and a history lasts for months. */
const CHECK_MS = 10 * 60_000;

interface History {
  /** When the last message expires; undefined if the broker does not report message times. */
  readonly expiresMs: number | undefined;
}

/** Finds the group's unexpired messages. Undefined if none are known or the set keeps no history. */
export function findHistory(group: ObservedGroup, facts: ScalingFacts): History | undefined {
  if (!keepsHistory(facts)) return undefined;
  const restoredMs = Date.parse(group.file?.['retentionStartsAt'] ?? '') || 0;
  const ends = (group.contents ?? [])
    .filter(({ kind, isCompacted }) => kind === 'user' && isCompacted !== true)
    .filter(({ queues }) => storedIn(queues) > 0)
    .map(({ newestMs = Infinity, retentionHours = facts.spec.retentionHours }) => {
      return Math.max(newestMs, restoredMs) + retentionHours * HOUR_MS;
    });
  const lastMs = ends.reduce((one, other) => Math.max(one, other), 0);
  if (lastMs <= facts.nowMs) return undefined;
  return { expiresMs: lastMs === Infinity ? undefined : lastMs };
}

/** Plans the next step for the leaving group when nothing but its history is left. */
export function planHistory(group: ObservedGroup, history: History, facts: ScalingFacts): Draining {
  const access = 'ReadOnly';
  if (group.settings?.['brokerPermission'] === PERMISSIONS.ReadOnly) {
    return { note: checkedNote(group, history, facts), access, waiting: [] };
  }
  const waiting = [`${group.name} is closed for writing once its broker knows it`];
  return { note: noteOf(group, 'Emptying', facts), access, waiting };
}

export function isCheckDue(group: ObservedGroup, nowMs: number): boolean {
  return servesHistory(group) && nowMs - checkedMsOf(group) >= CHECK_MS;
}

/**
 * Returns the next drain note for a group that serves its history. If the note's step is `Waiting`, the
 * normal removal resumes.
 */
export function nextHistoryNote(group: ObservedGroup, facts: ScalingFacts): DrainNote {
  const history = findHistory(group, facts);
  if (history !== undefined) return checkedNote(group, history, facts);
  if (!keepsHistory(facts) || group.contents !== undefined) return noteOf(group, 'Waiting', facts);
  const { expiresAt } = group.was?.drain ?? {};
  const expiresMs = expiresAt === undefined ? undefined : Date.parse(expiresAt);
  return {
    ...noteOf(group, 'History', facts),
    history: { checkedMs: checkedMsOf(group), expiresMs },
  };
}

/** False for a set that is being deleted, which must not stay for months, and for a standby. */
function keepsHistory({ isDeleting, site, spec }: ScalingFacts): boolean {
  return isDeleting !== true && site?.isFollowing !== true && historyReplicas(spec) > 0;
}

function checkedNote(group: ObservedGroup, history: History, facts: ScalingFacts): DrainNote {
  return { ...noteOf(group, 'History', facts), history: { ...history, checkedMs: facts.nowMs } };
}

function checkedMsOf({ was }: ObservedGroup): number {
  return Date.parse(was?.drain?.checkedAt ?? '') || 0;
}

// Deletes a leaving group's tiered objects. Only brokers can delete them, so the brokers restart with
// tiered storage switched off. The removal then waits until the master has no tiered file.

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
