/**
 * Finds claims that are being deleted while they hold the only copy of their data. The deletion of
 * a claim cannot be undone, but Kubernetes completes it only after the pod has stopped. So the
 * operator keeps the pod running, and reports how to save the data. Pure.
 */
import type { ObservedUnit } from '../unit.ts';

type UnitWithClaims = Pick<ObservedUnit, 'name' | 'pod' | 'claims' | 'membership'>;

/** Why the pod of a unit must not stop, by the name of the unit. */
export function lastCopies(units: readonly UnitWithClaims[]): ReadonlyMap<string, string> {
  return new Map(
    units.flatMap((unit) => {
      const { name, pod, claims } = unit;
      const going = claims.find(({ isDeleting }) => isDeleting);
      if (going === undefined || pod === undefined || hasCopy(unit, units)) return [];
      const { name: claim, volume = 'of the claim' } = going;
      const message = `claim ${claim} is being deleted: its data is lost when pod ${pod.name} stops, unless volume ${volume} has the reclaim policy Retain`;
      return [[name, message] as const];
    }),
  );
}

function hasCopy(unit: UnitWithClaims, units: readonly UnitWithClaims[]): boolean {
  const group = unit.membership?.group;
  return units.some(
    ({ claims, membership }) =>
      group !== undefined &&
      membership?.group === group &&
      membership.isInSync === true &&
      !claims.some(({ isDeleting }) => isDeleting),
  );
}
