/**
 * Computes the tiered storage options of each group. Pure.
 *
 * Invariant: two logs of the same group name never share a tier id, because a master refuses a folder
 * that has another owner. So each new log gets a new id, which is stored on the claims. A standby copies
 * the primary's log, and uses the primary's id.
 */
import { type Properties, tierProperties } from '../../../../manifest/mod.ts';
import type { MarkTierId } from '../actions.ts';
import type { Observed, ObservedGroup } from '../observed.ts';
import type { ScalingPlan } from '../scaling/plan.ts';
import { isOff } from './status.ts';

export function tierOptionsOf(
  group: ObservedGroup,
  observed: Observed,
  { drains }: ScalingPlan,
): Properties {
  const step = drains.get(group.name)?.step;
  return tierProperties(observed.brokerSet.spec, {
    id: findId(group) ?? newId(observed),
    isDiscarded: step === 'Discarding' || (step === 'Stopping' && isOff(group.file)),
    isRunning: runsTiered(group),
  });
}

export function tierMarks({ groups }: Observed): MarkTierId[] {
  return groups.flatMap(({ claims, file }) => {
    const id = file?.['tierId'];
    if (id === undefined) return [];
    return claims
      .filter(({ isDeleting, tierId }) => !isDeleting && tierId !== id)
      .map(({ name, uid }) => ({ kind: 'MarkTierId', claim: name, uid, id }) as const);
  });
}

function findId({ claims, file, peerSettings, settings, site }: ObservedGroup) {
  const ofPrimary = site?.role === 'standby' ? peerSettings : undefined;
  const ids = [ofPrimary, file, settings].map((some) => some?.['tierId']);
  return [...ids, ...claims.map(({ tierId }) => tierId)].find(Boolean);
}

/** Makes a tier id from `uid` and the time. The time distinguishes groups that reuse a name. */
function newId({ nowMs, uid }: Observed): string {
  return `${uid.slice(0, 8)}-${Math.floor(nowMs / 1000).toString(36)}`;
}

/**
 * Whether the brokers already run with the bucket. If a broker does not answer, `broker.conf` decides.
 * `fileReservedTime` may be lowered only after that: it takes effect at once, but the bucket needs a
 * restart. A broker with the lower time and no bucket would delete its messages.
 */
function runsTiered({ brokers, file }: ObservedGroup): boolean {
  const known = brokers.map(({ settings }) => settings).filter((one) => one !== undefined);
  if (known.some((settings) => !settings['tierEndpoint'] || isOff(settings))) return false;
  const wasLowered = Number(file?.['fileReservedTime']) < Number(file?.['tierRetentionHours']);
  return known.length === brokers.length || wasLowered;
}
