/**
 * Finds claims that are being deleted while they hold the only copy of their data. The deletion of a
 * claim cannot be undone, but Kubernetes completes it only after the pod has stopped. So the operator
 * keeps the pod running, and reports how to save the data. It protects `KeptData` in the same way, even
 * on ephemeral storage. Pure.
 */
import type { StorageSpec } from '../../../../manifest/mod.ts';
import type { ObservedUnit } from '../unit.ts';

/** Data that only this unit has, although the other units of its group are in sync. */
export interface KeptData {
  /** False if the unit does not answer, so that it is unknown whether it has the data. */
  readonly isKnown: boolean;
  readonly why: string;
  /** What a person can do so that the unit can be removed. */
  readonly advice: string;
}

interface Keeping {
  readonly units: readonly UnitWithClaims[];
  readonly storage: StorageSpec;
  readonly keptData?: ReadonlyMap<string, KeptData>;
}

type UnitWithClaims = Pick<ObservedUnit, 'name' | 'pod' | 'claims' | 'membership'>;

export function lastCopies(units: readonly UnitWithClaims[]): ReadonlyMap<string, string> {
  return new Map(
    units.flatMap((unit) => {
      const { name, pod, claims } = unit;
      const going = claims.find(({ isDeleting }) => isDeleting);
      if (going === undefined || pod === undefined || hasCopy(unit, units)) return [];
      const { name: claim, volume = 'of the claim' } = going;
      const fate = mayHaveCopy(unit, units) ? 'may be lost' : 'is lost';
      const message = `claim ${claim} is being deleted: its data ${fate} when pod ${pod.name} stops, unless volume ${volume} has the reclaim policy Retain`;
      return [[name, message] as const];
    }),
  );
}

/**
 * Like `lastCopies`, but for `KeptData` that would be deleted with its pod. A pod that does not answer
 * is not protected: nobody can read its data anyway, and replacing it may be the only repair.
 */
export function keptWithPods({ units, storage, keptData }: Keeping): ReadonlyMap<string, string> {
  return new Map(
    units.flatMap(({ name, claims }) => {
      const data = keptData?.get(name);
      const isGoing = storage.ephemeral !== undefined || claims.some((one) => one.isDeleting);
      if (data?.isKnown !== true || !isGoing) return [];
      const message = `the data of pod ${name} is deleted when it stops, and ${data.why}. ${data.advice}`;
      return [[name, message] as const];
    }),
  );
}

function mayHaveCopy(unit: UnitWithClaims, units: readonly UnitWithClaims[]): boolean {
  return keptBeside(unit, units).some(({ membership }) => membership?.isInSync === undefined);
}

function hasCopy(unit: UnitWithClaims, units: readonly UnitWithClaims[]): boolean {
  return keptBeside(unit, units).some(({ membership }) => membership?.isInSync === true);
}

/** The members of the unit's group whose claims stay. */
function keptBeside(unit: UnitWithClaims, units: readonly UnitWithClaims[]): UnitWithClaims[] {
  const group = unit.membership?.group;
  return units.filter(
    ({ claims, membership }) =>
      group !== undefined &&
      membership?.group === group &&
      !claims.some(({ isDeleting }) => isDeleting),
  );
}
