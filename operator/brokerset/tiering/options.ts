/**
 * The options of tiered storage for each group. Pure.
 *
 * Invariant: two logs never have the same id under one name, because a master removes the objects in its
 * folder that its catalog does not name. So an id is new with each new log, and stays with its claims. A
 * standby copies the log of the primary, and takes its id.
 */
import { type Properties, tierProperties } from '../../../manifest/mod.ts';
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

/** Begins like the id of the backups. The time distinguishes a group from a removed one of its name. */
function newId({ nowMs, uid }: Observed): string {
  return `${uid.slice(0, 8)}-${Math.floor(nowMs / 1000).toString(36)}`;
}

/**
 * `fileReservedTime` takes effect at once, and the bucket only with a restart. A broker that got the
 * short time before the bucket would delete its messages. While a broker is silent, the file decides.
 */
function runsTiered({ brokers, file }: ObservedGroup): boolean {
  const known = brokers.map(({ settings }) => settings).filter((one) => one !== undefined);
  if (known.some((settings) => !settings['tierEndpoint'] || isOff(settings))) return false;
  const wasLowered = Number(file?.['fileReservedTime']) < Number(file?.['tierRetentionHours']);
  return known.length === brokers.length || wasLowered;
}
