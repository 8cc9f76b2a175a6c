/** What the status of a broker set says about room and load. Pure. */
import {
  type BrokerSetStatus,
  type GroupStatus,
  labels,
  requireBytes,
  type StatedCondition,
  selectorOf,
  selectorText,
} from '../../../../manifest/mod.ts';
import { holdsMessages } from '../../backup/groups.ts';
import type { Refusals } from '../../core/refusals.ts';
import { showBytes, sizeOf } from '../../core/volumes/plan.ts';
import type { Observed, ObservedGroup } from '../observed.ts';
import { claimsOfGroup, largestRequest, sharesDisk } from './growth.ts';

const UNITS_MS = { d: 86_400_000, h: 3_600_000, m: 60_000 } as const;
/** A shown time stays while the forecast is this near, so that it causes few writes. */
const TOLERANCE = 0.2;
/** A longer time is shown as this one. */
const SHOWN_MAX_MS = 365 * UNITS_MS.d;

export function diskStatus(group: ObservedGroup): Pick<GroupStatus, 'diskFullIn' | 'volumeSize'> {
  const sizes = claimsOfGroup(group).map(sizeOf);
  return {
    ...(sizes.length > 0 && { volumeSize: showBytes(Math.min(...sizes)) }),
    diskFullIn: fullInOf(group),
  };
}

/** `Never` only if every group says so. */
export function firstFull(groups: readonly ObservedGroup[]): Pick<BrokerSetStatus, 'diskFullIn'> {
  const shown = groups.filter(holdsMessages).map(fullInOf);
  const [first] = shown.filter((one) => parseTime(one) >= 0).toSorted(byTime);
  if (shown.length === 0) return {};
  return { diskFullIn: first ?? (shown.includes('Unknown') ? 'Unknown' : 'Never') };
}

/**
 * An autoscaler multiplies the number of selected pods by their load, and sets the result as the number
 * of groups. So it must see one pod of each group.
 */
export function masterSelector({ brokerSet: { metadata }, version }: Observed): string {
  const ofSet = selectorOf({ component: 'broker', metadata, version });
  return selectorText({ ...ofSet, [labels.role.name]: 'master' });
}

export function growthConditions(observed: Observed, refusals: Refusals): StatedCondition[] {
  const type = 'VolumesCanGrow';
  const { brokerSet, groups, isExpandable } = observed;
  const { autoGrow, size } = brokerSet.spec.storage;
  if (autoGrow === undefined) return [];
  const why = findWhyFixed(observed, refusals);
  if (why !== undefined) return [{ type, status: 'False', reason: 'NotExpandable', message: why }];
  const { maxSize } = autoGrow;
  const names = groups
    .filter((group) => largestRequest(group) >= requireBytes(maxSize))
    .map(({ name }) => name);
  if (names.length > 0) {
    const message = `the volumes of ${names.join(', ')} grow no more: raise storage.autoGrow.maxSize above ${maxSize}`;
    return [{ type, status: 'False', reason: 'MaximumReached', message }];
  }
  const message = `volumes grow by themselves up to ${maxSize}`;
  if (isExpandable === true || groups.some((group) => largestRequest(group) > requireBytes(size))) {
    return [{ type, status: 'True', reason: 'BelowMaximum', message }];
  }
  const doubt = `${message} if their storage class allows it, which the operator could not read`;
  return [{ type, status: 'Unknown', reason: 'Unknown', message: doubt }];
}

function fullInOf({ facts, was }: ObservedGroup): string {
  const fullInMs = facts?.retention?.forecast?.fullInMs;
  if (fullInMs === undefined) return 'Unknown';
  if (fullInMs === Infinity) return 'Never';
  const ms = Math.min(fullInMs, SHOWN_MAX_MS);
  const before = was?.diskFullIn ?? '';
  return Math.abs(parseTime(before) - ms) <= TOLERANCE * ms ? before : showTime(ms);
}

/** Rounds down, in a unit that keeps the result within the tolerance. */
function showTime(ms: number): string {
  const [unit = 'm', unitMs = UNITS_MS.m] =
    Object.entries(UNITS_MS).find(([, each]) => ms >= each / TOLERANCE) ?? [];
  return `${Math.floor(ms / unitMs)}${unit}`;
}

/** NaN for a text that is no time. */
function parseTime(text: string): number {
  const [, unitMs = Number.NaN] =
    Object.entries(UNITS_MS).find(([unit]) => text.endsWith(unit)) ?? [];
  return Number(text.slice(0, -1)) * unitMs;
}

function byTime(one: string, other: string): number {
  return parseTime(one) - parseTime(other);
}

function findWhyFixed(
  { brokerSet, groups, isExpandable }: Observed,
  { volumes }: Refusals,
): string | undefined {
  if (brokerSet.spec.storage.ephemeral !== undefined) return 'the data is ephemeral';
  const advice = 'move to another storage class, or leave out storage.autoGrow';
  if (isExpandable === false || volumes.some(({ reason }) => reason === 'NotExpandable')) {
    return `the storage class does not allow volumes to grow: ${advice}`;
  }
  const shared = groups.flatMap(({ brokers }) => brokers).find(sharesDisk);
  if (shared === undefined) return undefined;
  return `the disk of ${shared.name} is larger than its claim, so a larger claim adds no room: ${advice}`;
}
