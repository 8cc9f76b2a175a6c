/** The conditions about disks that cannot be freed, and about messages that were removed unread. Pure. */
import { DISK_MARGINS, describeCause, isNearRefusal } from '../../../admin/mod.ts';
import type { StatedCondition } from '../../../manifest/mod.ts';
import { isSilent } from '../core/unit.ts';
import type { Observed, ObservedGroup } from './observed.ts';

const NAMED_MAX = 5;
const FILLING = { type: 'DiskFilling', status: 'True', reason: 'Blocked' } as const;
const REMOVED = { type: 'MessagesRemoved', status: 'True', reason: 'Unread' } as const;
const WARNINGS = [FILLING, REMOVED];

export function retentionConditions({ groups, conditions: before }: Observed): StatedCondition[] {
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
