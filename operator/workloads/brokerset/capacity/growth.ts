/**
 * Decides the size of a group's volumes (ADR 86). Pure.
 *
 * The claims are the only record of a growth: the largest request of a group is the size for all its
 * claims. So the spec never changes, and a new operator goes on where the last one stopped.
 */
import { DISK_MARGINS, findRestoreRoom, isNearRefusal } from '../../../../admin/mod.ts';
import { requireBytes } from '../../../../manifest/mod.ts';
import type { ClaimFacts } from '../../core/claim-facts.ts';
import { showBytes, sizeOf, templateBytes } from '../../core/volumes/plan.ts';
import type { Observed, ObservedBroker, ObservedGroup } from '../observed.ts';

/** A volume grows this long before it would be full, if it is also used to `USED_MIN`. */
const LEAD_MS = 12 * 3_600_000;
/** Below this share, a short time until full is more likely a burst. The alerts begin at a half. */
const USED_MIN = 0.45;
/**
 * A step adds the room for this time, and at least half of the volume. A cloud disk may grow only once in
 * six hours, and `USED_MIN` of this time is longer than that.
 */
const STEP_SECONDS = 16 * 3600;
const STEP_SHARE_MIN = 0.5;
/** The size of a file system relative to its volume. A smaller one has not followed a step yet. */
const FILE_SYSTEM = { min: 0.7, max: 1.25 };
const MIB = 2 ** 20;
const GIB = 2 ** 30;

type Facts = Pick<Observed, 'brokerSet' | 'isExpandable'>;

export function grownSizes(observed: Observed): Map<string, string> {
  return new Map(
    observed.groups.flatMap((group) => {
      const size = findGrownSize(group, observed);
      return size === undefined ? [] : [[group.name, size] as const];
    }),
  );
}

/** The size for the group's volumes, if that is more than `storage.size`. */
export function findGrownSize(group: ObservedGroup, facts: Facts): string | undefined {
  const { autoGrow, size } = facts.brokerSet.spec.storage;
  const mayGrow = autoGrow !== undefined && facts.isExpandable !== false;
  const wanted = mayGrow ? Math.min(requireBytes(autoGrow.maxSize), wantedBytes(group)) : 0;
  const bytes = Math.max(keptBytes(group), wanted);
  return bytes > requireBytes(size) ? showBytes(bytes) : undefined;
}

export function claimsOfGroup({ brokers }: ObservedGroup): ClaimFacts[] {
  return brokers.flatMap(({ claims }) => claims).filter(({ isDeleting }) => !isDeleting);
}

export function largestRequest(group: ObservedGroup): number {
  return Math.max(0, ...claimsOfGroup(group).map(({ requestedBytes }) => requestedBytes));
}

/** Whether the broker's disk is larger than its claim, as a folder on a node is. Growth adds no room. */
export function sharesDisk(broker: ObservedBroker): boolean {
  return fileSystemShare(broker) > FILE_SYSTEM.max;
}

/** What the volumes have grown to stays, also without `autoGrow`: a new replica must hold the data. */
function keptBytes(group: ObservedGroup): number {
  const sizes = claimsOfGroup(group).map(sizeOf);
  const [template] = group.set?.claimTemplates ?? [];
  if (sizes.length === 0) return 0;
  return Math.min(...sizes, template === undefined ? Infinity : templateBytes(template));
}

/** Only a broker that already has the group's size asks for more, so one need causes one step. */
function wantedBytes(group: ObservedGroup): number {
  const largest = largestRequest(group);
  const { bytesPerSecond = 0 } = group.facts?.retention?.forecast ?? {};
  const steps = group.brokers
    .filter((broker) => isShort(broker) && !sharesDisk(broker))
    .filter((broker) => fileSystemShare(broker) >= FILE_SYSTEM.min)
    .flatMap(({ claims }) => claims.map(({ capacityBytes = 0 }) => capacityBytes))
    .filter((bytes) => bytes > 0 && bytes >= largest)
    .map((bytes) => bytes + Math.max(STEP_SHARE_MIN * bytes, STEP_SECONDS * bytesPerSecond));
  // A backup of grown volumes does not fit into `storage.size`.
  const restores = group.brokers.flatMap(
    ({ pod }) => findRestoreRoom(pod?.trouble?.message ?? '') ?? [],
  );
  return Math.max(largest, ...[...steps, ...restores].map(roundUp));
}

/** A disk near the refusal is short even if it never fills: it would cut the retention short. */
function isShort({ facts }: ObservedBroker): boolean {
  if (facts?.retention === undefined) return false;
  const { forecast, refuseRatio, usedRatio = facts.diskUsed ?? 0 } = facts.retention;
  if (isNearRefusal(usedRatio, refuseRatio, DISK_MARGINS.filling)) return true;
  return usedRatio >= USED_MIN && forecast !== undefined && forecast.fullInMs < LEAD_MS;
}

/** 1 if it is not known. */
function fileSystemShare({ claims: [claim], facts }: ObservedBroker): number {
  const totalBytes = facts?.retention?.totalBytes;
  const capacityBytes = claim?.capacityBytes;
  if (totalBytes === undefined || claim === undefined || capacityBytes === undefined) return 1;
  // While a volume grows, its file system may be ahead of the claim's status.
  return totalBytes / Math.max(capacityBytes, claim.requestedBytes);
}

function roundUp(bytes: number): number {
  const unit = bytes < GIB ? MIB : GIB;
  return Math.ceil(bytes / unit) * unit;
}
