/**
 * Gives a pod a new, empty volume if no node can reach the old volume, or if the old volume has another
 * storage class. The pod then copies the data from other pods. A rolling update does the work. Pure.
 *
 * Invariant: a claim with a volume is deleted only while another serving pod has all of its data. No
 * annotation skips this check. A claim with `KeptData` does not change its class. It is replaced only
 * if its volume is lost, because nobody can read the data then.
 */
import { parseDurationMs, type RecoverySpec, type StorageSpec } from '../../../../manifest/mod.ts';
import { type Stall, timeText } from '../../../kube/mod.ts';
import { type ClaimFacts, isMoving } from '../claim-facts.ts';
import type { PodFacts } from '../pod-facts.ts';
import { isServing, isSilent, type ObservedUnit } from '../unit.ts';
import type { KeptData } from './last-copies.ts';
import type { VolumeProblem } from './plan.ts';

export interface Replacement {
  readonly claim: string;
  readonly uid: string;
  readonly why: string;
}

/** The state of a unit whose volume must be replaced. */
export interface UnitVolume {
  readonly isLost: boolean;
  /** Present if the unit's claim may be deleted now. */
  readonly due?: Replacement;
  readonly problem: VolumeProblem;
}

export interface ReplacementPlan {
  readonly units: ReadonlyMap<string, UnitVolume>;
  readonly stall: Stall | undefined;
}

export interface ReplacementFacts {
  readonly namespace: string;
  readonly units: readonly ObservedUnit[];
  readonly storage: StorageSpec;
  readonly recovery: RecoverySpec;
  readonly nowMs: number;
  readonly keptData?: ReadonlyMap<string, KeptData>;
}

/** Time to wait before a volume counts as lost, because an autoscaler may still add a node. */
const GRACE_MS = 60_000;

export function planReplacements(facts: ReplacementFacts): ReplacementPlan {
  const ours = facts.units.filter(({ isWanted, foreign }) => isWanted && foreign === undefined);
  const units = new Map(
    ours.flatMap((unit) => {
      const volume = planUnit(unit, facts);
      return volume === undefined ? [] : [[unit.name, volume] as const];
    }),
  );
  const lost = [...units.values()].filter(({ problem }) => problem.reason === 'Lost');
  const message = lost.map(({ problem }) => problem.message).join('; ');
  return {
    units,
    stall: lost.length > 0 ? { reason: 'VolumeLost', message } : findSilentNode(facts),
  };
}

function planUnit(unit: ObservedUnit, facts: ReplacementFacts): UnitVolume | undefined {
  const { claims, pod, volumeLoss } = unit;
  const [claim] = claims;
  if (claim === undefined) return undefined;
  if (volumeLoss !== undefined && pod !== undefined) {
    return { isLost: true, ...planLost({ ...unit, pod }, claim, facts) };
  }
  if (!isMoving(claim, facts.storage)) return undefined;
  return { isLost: false, ...planMove(unit, claim, facts) };
}

type Step = Omit<UnitVolume, 'isLost'>;

function planLost(
  unit: ObservedUnit & { readonly pod: PodFacts },
  { name: claim, uid, isDeleting }: ClaimFacts,
  { namespace, units, recovery, nowMs }: ReplacementFacts,
): Step {
  const { pod, volumeLoss } = unit;
  const afterMs = parseDurationMs(recovery.after);
  const what = `no node ${volumeLoss === 'Likely' ? 'seems to reach' : 'can reach'} the volume of pod ${pod.name}`;
  const isSafe = hasCopy(unit, units);
  if (isDeleting || (isSafe && recovery.replaceLostVolumes && volumeLoss === 'Certain')) {
    const dueMs = pod.readinessSinceMs + afterMs;
    const message = `${what}: it gets a new one at ${timeText(dueMs)}`;
    const due = isSafe && nowMs >= dueMs && { claim, uid, why: 'no node can reach its volume' };
    return { ...(due && { due }), problem: { reason: 'Replacing', message } };
  }
  if (nowMs < pod.readinessSinceMs + Math.min(afterMs, GRACE_MS)) {
    return { problem: { reason: 'Pending', message: what } };
  }
  const command = deletionCommand(namespace, claim, pod.name);
  const advice = isSafe
    ? `Other pods have its data. If its node is gone for good, run \`${command}\`. ${automation(unit)}`
    : adviceWithoutCopy(othersOf(unit, units), command);
  return { problem: { reason: 'Lost', message: `${what}. ${advice}` } };
}

function adviceWithoutCopy(others: readonly ObservedUnit[], command: string): string {
  const silent = others.filter(isSilent).map(({ name }) => name);
  const isInSyncUnknown = others.some(
    (one) => isServing(one) && one.membership?.isInSync === undefined,
  );
  if (silent.length > 0 || isInSyncUnknown) {
    const who = silent.length > 0 ? silent.join(', ') : 'those who know which pods are in sync';
    return `It is unknown whether other pods have its data: the operator gets no answer from ${who}`;
  }
  return `No running pod is known to have all of its data. Bring its node back, or restore a backup. To go on without this volume, run \`${command}\``;
}

function deletionCommand(namespace: string, claim: string, pod: string): string {
  return `kubectl delete -n ${namespace} pvc/${claim} pod/${pod}`;
}

function automation({ volumeLoss }: ObservedUnit): string {
  const rights = volumeLoss === 'Likely' ? ', if the operator has rbac.readClusterObjects' : '';
  return `With recovery.replaceLostVolumes that happens by itself${rights}`;
}

function planMove(unit: ObservedUnit, claim: ClaimFacts, facts: ReplacementFacts): Step {
  const { name, uid } = claim;
  const { storageClassName: target } = facts.storage;
  if (claim.isClassMissing === true) {
    const message = `claim ${name} cannot move: the storage class ${target} does not exist`;
    return { problem: { reason: 'NoStorageClass', message } };
  }
  if (!othersOf(unit, facts.units).some(({ isWanted }) => isWanted)) {
    const message = `claim ${name} cannot move to the storage class ${target}: no other pod has its data. Raise replicas first`;
    return { problem: { reason: 'NoCopy', message } };
  }
  const problem = findKept(unit, claim, facts);
  if (problem !== undefined) return { problem };
  const isDue = mayMove(unit, claim, facts) && hasNewTemplate(unit, facts.storage);
  const why = `its volume moves to the storage class ${target}`;
  const isLate =
    unit.membership?.isInSync === false && !claim.isDeleting && hasCopy(unit, facts.units);
  const command = deletionCommand(facts.namespace, name, unit.name);
  const when = isLate ? ` once it is in sync; if it cannot copy, run \`${command}\`` : '';
  return {
    ...(isDue && { due: { claim: name, uid, why } }),
    problem: {
      reason: 'Replacing',
      message: `claim ${name} is to move to the class ${target}${when}`,
    },
  };
}

/** Explains why `KeptData` blocks a change of storage class. For deleted claims, see `keptWithPods`. */
function findKept(unit: ObservedUnit, claim: ClaimFacts, { keptData }: ReplacementFacts) {
  const kept = claim.isDeleting ? undefined : keptData?.get(unit.name);
  if (kept === undefined) return undefined;
  const message = `claim ${claim.name} cannot move yet: ${kept.why}. ${kept.advice}`;
  return { reason: kept.isKnown ? 'LostMessages' : 'Replacing', message } satisfies VolumeProblem;
}

/**
 * Whether the claim may be deleted to change its storage class. The claim's pod must be in sync,
 * because a pod that is out of sync may hold messages that its master lacks.
 */
function mayMove(unit: ObservedUnit, claim: ClaimFacts, { units }: ReplacementFacts): boolean {
  if (claim.volume === undefined) return true;
  // Pods that are being removed do not count as lasting copies.
  const isShrinking = units.some((one) => one.setName === unit.setName && !one.isWanted);
  const isKnown = isServing(unit) && unit.membership?.isInSync === true && !isShrinking;
  return (claim.isDeleting || isKnown) && hasCopy(unit, units);
}

/** Whether the StatefulSet has the new storage class, so that a new claim would get that class. */
function hasNewTemplate({ set }: ObservedUnit, { storageClassName }: StorageSpec): boolean {
  const isNew = set?.claimTemplates[0]?.spec['storageClassName'] === storageClassName;
  return isNew && set?.isDeleting === false;
}

function othersOf({ name, setName }: ObservedUnit, units: readonly ObservedUnit[]): ObservedUnit[] {
  return units.filter((one) => one.setName === setName && one.name !== name);
}

/** Whether another serving pod has all the data. Any name server counts: brokers register again. */
function hasCopy(unit: ObservedUnit, units: readonly ObservedUnit[]): boolean {
  return othersOf(unit, units)
    .filter((other) => isServing(other) && !other.claims.some(({ isDeleting }) => isDeleting))
    .some(({ membership }) => {
      if (membership === undefined) return true;
      // The other pod must be the leader. If this unit is the leader, it hands over first.
      const hasLeader =
        membership.isLeader || (unit.membership?.isLeader === true && isServing(unit));
      return hasLeader && membership.isInSync === true;
    });
}

/** Reports an unreachable node. Only a person can decide that the node will not come back. */
function findSilentNode({ units, recovery, nowMs }: ReplacementFacts): Stall | undefined {
  const afterMs = Math.max(parseDurationMs(recovery.after), GRACE_MS);
  const [pod] = units
    .flatMap((unit) => (unit.node === 'Unreachable' && unit.pod) || [])
    .filter(({ readinessSinceMs }) => nowMs - readinessSinceMs >= afterMs);
  if (pod === undefined) return undefined;
  const message = `node ${pod.node} of pod ${pod.name} has been silent since ${timeText(pod.readinessSinceMs)}. Bring it back; or, if it is switched off for good, run \`kubectl delete node ${pod.node}\``;
  return { reason: 'NodeUnreachable', message };
}
