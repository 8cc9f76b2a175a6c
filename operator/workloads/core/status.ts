/**
 * The status fields that every kind of workload has: counts, versions and notes about work under
 * way. Pure.
 */
import {
  type Component,
  type Condition,
  type Gate,
  type ImageSpec,
  type Metadata,
  type Phase,
  type StatedCondition,
  selectorOf,
  selectorText,
} from '../../../manifest/mod.ts';
import { stampConditions, timeText } from '../../kube/mod.ts';
import type { WorkloadFacts } from './conditions.ts';
import { commonVersion } from './pod-facts.ts';
import { attemptOf, type Deletion } from './rolling-update/attempts.ts';
import { gateNames } from './rolling-update/conditions.ts';
import type { ObservedUnit } from './unit.ts';
import { showBytes } from './volumes/plan.ts';

interface StatusSubject {
  readonly component: Component;
  readonly manifest: { readonly metadata: Metadata; readonly spec: ImageSpec };
  /** The operator's version. It is used if the spec names no version. */
  readonly version: string;
}

interface CommonStatus {
  readonly observedGeneration: number;
  readonly conditions: readonly Condition[];
  readonly gates?: Gate[];
  readonly selector: string;
  readonly replicas: number;
  readonly readyReplicas: number;
  readonly updatedReplicas: number;
  readonly version?: string;
  readonly targetVersion: string;
  readonly volumeFloor?: string;
}

export function commonStatus(
  { workload, plan, problems, generation }: WorkloadFacts,
  conditions: readonly StatedCondition[],
  { component, manifest: { metadata, spec }, version }: StatusSubject,
): CommonStatus {
  const { units, nowMs } = workload;
  const present = units.filter(({ pod }) => pod !== undefined && !pod.isDeleting);
  const pods = present.flatMap(({ pod }) => pod ?? []);
  // After a pause or a refusal, the StatefulSet itself may still have the former image.
  const isApplied = !plan.isPaused && problems.length === 0;
  const updated = present
    .filter(({ set, pod }) => pod?.revision === set?.updateRevision)
    .filter(({ set }) => isApplied || set?.image === spec.image);
  // A pod that is stopping still runs its version.
  const running = commonVersion(units.flatMap(({ pod }) => pod ?? []));
  const { floorBytes } = plan.volumes;
  return {
    observedGeneration: generation,
    conditions: stampConditions(conditions, { generation, nowMs }),
    ...gateNames(plan.roll),
    selector: selectorText(selectorOf({ component, metadata, version })),
    replicas: pods.length,
    readyReplicas: pods.filter(({ isReady }) => isReady).length,
    updatedReplicas: updated.length,
    ...(running !== undefined && { version: running }),
    targetVersion: spec.version ?? version,
    ...(floorBytes !== undefined && { volumeFloor: showBytes(floorBytes) }),
  };
}

/** The phase of a workload that needs a person's help. A serving workload is never `Failed`. */
export function stalledPhase(serves: boolean): Phase {
  return serves ? 'Degraded' : 'Failed';
}

/** The status note that a StatefulSet is being recreated. It stays until the new StatefulSet exists. */
export function recreateNote(
  { setName, set, was }: ObservedUnit,
  { volumes }: Pick<WorkloadFacts['plan'], 'volumes'>,
): { uid: string } | undefined {
  const uid = volumes.recreate.get(setName);
  if (uid !== undefined) return { uid };
  return set === undefined ? was?.pendingRecreate : undefined;
}

/** The status note that a pod is being replaced. It stays until the new pod has settled. */
export function operationNote<Noted extends Deletion>(
  { name, pod, was }: Pick<ObservedUnit, 'name' | 'pod'> & WithOperation<Noted>,
  { disruptive, roll }: Pick<WorkloadFacts['plan'], 'disruptive' | 'roll'>,
  nowMs: number,
) {
  const before = was?.operation;
  const deletion = disruptive === roll.action ? roll.action : undefined;
  if (deletion?.unit === name) {
    return {
      kind: deletion.reason === 'Broken' ? ('Repair' as const) : ('Roll' as const),
      step: 'PodReplaced',
      pod: deletion.pod,
      podUid: deletion.uid,
      startedAt: timeText(nowMs),
      attempt: attemptOf(before, deletion),
    };
  }
  if (before === undefined) return undefined;
  const isCurrent = !roll.busy.has(name) && !roll.outdated.includes(name);
  const isOver = pod?.isReady === true && pod.uid !== before.podUid && isCurrent;
  return isOver ? undefined : before;
}

interface WithOperation<Noted> {
  readonly was: { readonly operation?: Noted } | undefined;
}
