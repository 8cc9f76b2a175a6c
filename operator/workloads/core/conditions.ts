/**
 * The conditions that every kind of workload has. `Reconciling` and `Stalled` exist only while they are
 * true. Each kind adds its own conditions and steps. `pod-facts.ts` explains why a pod does not start,
 * and `pod-events.ts` explains why a pod cannot be created. Pure.
 */
import type { ReasonOf, StatedCondition } from '../../../manifest/mod.ts';
import type { Stall } from '../../kube/mod.ts';
import type { Findings } from './carry-out.ts';
import type { Workload, WorkloadPlan } from './plan.ts';
import { creationProblem } from './pod-events.ts';
import { pausedCondition, riskCondition, rollingCondition } from './rolling-update/conditions.ts';
import { configCondition } from './settings/live-settings.ts';
import type { SetFacts } from './stateful-set-facts.ts';
import { isNew, isServing, isSilent, type ObservedUnit, whyNotServing } from './unit.ts';
import { durableCondition, volumesCondition } from './volumes/condition.ts';
import type { VolumeProblem } from './volumes/plan.ts';

export interface WorkloadFacts extends Findings {
  readonly workload: Workload;
  readonly plan: WorkloadPlan<unknown, DisruptiveStep>;
}

interface DisruptiveStep {
  readonly kind: string;
  readonly reason?: string;
  readonly message?: string;
}

export interface OwnConditions {
  readonly ready: (isStalled: boolean) => StatedCondition;
  /** The step that is under way; called only when nothing is stalled. */
  readonly reconciling: () => StatedCondition<'Reconciling'> | undefined;
  /** A problem that is specific to this kind, and that only a person can solve. */
  readonly stuck?: Stall | undefined;
  /** Whether clients wait while a pod is replaced. */
  readonly isRisky: boolean;
  readonly more?: readonly StatedCondition[];
}

export function workloadConditions(facts: WorkloadFacts, own: OwnConditions): StatedCondition[] {
  const { workload, plan, refusals } = facts;
  const wanted = workload.units.filter(({ isWanted }) => isWanted);
  // Ignore creation failures right after a change, because they may concern the previous template.
  const failures =
    facts.unsettled.length > 0
      ? new Set<string>()
      : new Set(workload.units.flatMap(({ creationFailure }) => creationFailure ?? []));
  const stalled = stalledCondition({
    problems: [
      ...facts.problems,
      ...workload.units.flatMap(({ foreign }) => foreign ?? []),
      ...[...failures].flatMap((failure) => creationProblem(failure) ?? []),
    ],
    refused: [...plan.refusedKeys, ...refusals.settings],
    stuck: own.stuck ?? plan.replacements.stall ?? plan.roll.stuck,
  });
  const reconciling = stalled === undefined && !plan.isPaused ? own.reconciling() : undefined;
  return [
    own.ready(stalled !== undefined),
    ...(reconciling === undefined ? [] : [reconciling]),
    ...(stalled === undefined ? [] : [stalled]),
    ...(own.more ?? []),
    configCondition({
      refused: [...plan.refusedKeys.keys(), ...refusals.settings.keys()],
      outdated: plan.roll.outdated,
      silent: namesOf(wanted.filter(({ settings }) => settings === undefined)),
      missing: namesOf(wanted.filter((unit) => !hasSettings(unit, plan))),
    }),
    volumesCondition({
      storage: workload.storage,
      problems: [
        ...refusals.volumes,
        ...foreignClaims(wanted),
        ...plan.volumes.problems,
        ...Array.from(plan.replacements.units.values(), ({ problem }) => problem),
        ...beingDeleted(wanted, plan),
      ],
      missing: namesOf(wanted.filter(({ claims }) => claims.length === 0)),
    }),
    riskCondition(own.isRisky ? plan.roll : { outdated: [] }),
    durableCondition(workload.storage),
    pausedCondition(plan.roll, plan.isPaused),
  ];
}

function namesOf(units: readonly ObservedUnit[]): string[] {
  return units.map(({ name }) => name);
}

function hasSettings({ name, pod }: ObservedUnit, { settingsHashes }: WorkloadFacts['plan']) {
  return pod?.configApplied === settingsHashes.get(name);
}

/** Claims that block a unit's creation: they have the name that it needs, but another owner. */
function foreignClaims(units: readonly ObservedUnit[]): VolumeProblem[] {
  return units.flatMap(({ foreign }) =>
    foreign?.reason === 'IdentityMismatch'
      ? [{ reason: 'ForeignClaim', message: foreign.message } as const]
      : [],
  );
}

/** The claims that are being deleted while their pods run. */
function beingDeleted(
  units: readonly ObservedUnit[],
  { lastCopies, replacements }: WorkloadFacts['plan'],
): VolumeProblem[] {
  return units.flatMap(({ name, claims, pod }) => {
    const claim = claims.find(({ isDeleting }) => isDeleting);
    if (claim === undefined || pod === undefined) return [];
    if (replacements.units.has(name) && !lastCopies.has(name)) return [];
    const copied = `claim ${claim.name} is being deleted: pod ${pod.name} gets an empty volume with its next start, and copies the data of the others`;
    return [{ reason: 'BeingDeleted', message: lastCopies.get(name) ?? copied } as const];
  });
}

interface NotReady {
  readonly isStalled: boolean;
  readonly why?: readonly string[];
  /** Whether only answers are missing, so that the units may well serve. */
  readonly isUnknown?: boolean;
}

export function notReadyCondition(
  down: readonly ObservedUnit[],
  { isStalled, why = down.map(whyNotServing), isUnknown = down.every(isSilent) }: NotReady,
): StatedCondition {
  const reason: ReasonOf<'Ready'> = down.every(isNew) ? 'Creating' : 'NotReady';
  if (isUnknown && !isStalled && reason === 'NotReady') {
    return { type: 'Ready', status: 'Unknown', reason: 'NoAnswer', message: why.join('; ') };
  }
  return {
    type: 'Ready',
    status: 'False',
    reason: isStalled ? 'Stalled' : reason,
    message: why.join('; '),
  };
}

export function underWay(
  reason: ReasonOf<'Reconciling'>,
  message: string,
): StatedCondition<'Reconciling'> {
  return { type: 'Reconciling', status: 'True', reason, message };
}

type Steps =
  'repairing' | 'rolling' | 'replacing' | 'starting' | 'applying' | 'expanding' | 'configuring';

/**
 * The steps that every kind of workload has. A step is undefined unless it is in progress. Each kind
 * sorts the steps, and the condition `Reconciling` names the first one. Even the first status after a
 * spec change has `Reconciling`, because tools wait for that condition.
 */
export function stepsUnderWay({
  workload: { units },
  plan,
  unsettled,
}: WorkloadFacts): Readonly<Record<Steps, StatedCondition<'Reconciling'> | undefined>> {
  return {
    repairing: repairing(plan),
    rolling: rollingCondition(plan.roll, replacedButDown(units, plan)),
    replacing: replacing(plan),
    starting: starting(units.filter(({ isWanted }) => isWanted)),
    applying: unseenCondition(
      unsettled,
      units.map(({ set }) => set),
    ),
    expanding: expanding(plan),
    configuring: configuring(units, plan),
  };
}

/** Why the pods that replaced outdated ones do not serve yet. */
function replacedButDown(units: readonly ObservedUnit[], { roll }: WorkloadFacts['plan']) {
  return units
    .filter((unit) => roll.busy.has(unit.name) && !roll.outdated.includes(unit.name))
    .filter((unit) => !isServing(unit))
    .map(whyNotServing);
}

function repairing({
  disruptive,
}: WorkloadFacts['plan']): StatedCondition<'Reconciling'> | undefined {
  const { kind, reason, message = '' } = disruptive ?? {};
  const isRepair = kind === 'ForceDeletePod' || (kind === 'DeletePod' && reason === 'Broken');
  return isRepair ? underWay('Repairing', message) : undefined;
}

function replacing({
  replacements,
}: WorkloadFacts['plan']): StatedCondition<'Reconciling'> | undefined {
  const problems = [...replacements.units.values()].map(({ problem }) => problem);
  const waiting = problems.filter(({ reason }) => reason === 'Replacing');
  if (waiting.length === 0) return undefined;
  return underWay('ReplacingVolumes', waiting.map(({ message }) => message).join('; '));
}

function starting(wanted: readonly ObservedUnit[]): StatedCondition<'Reconciling'> | undefined {
  const down = wanted.filter((unit) => !isServing(unit));
  if (down.length === 0) return undefined;
  const isScaleOut = down.length < wanted.length && down.every(isNew);
  const reason = down.some(isNew) ? 'Creating' : 'WaitingForPods';
  return underWay(isScaleOut ? 'ScaleOut' : reason, down.map(whyNotServing).join('; '));
}

function expanding({ volumes }: WorkloadFacts['plan']): StatedCondition<'Reconciling'> | undefined {
  if (volumes.change !== undefined) return underWay('ExpandingVolumes', volumes.change.message);
  if (volumes.recreate.size > 0) {
    const names = [...volumes.recreate.keys()].join(', ');
    return underWay('ExpandingVolumes', `StatefulSets are recreated: ${names}`);
  }
  const growing = volumes.problems.filter(({ reason }) => TRANSIENT_PROBLEMS.includes(reason));
  if (growing.length === 0) return undefined;
  return underWay('ExpandingVolumes', growing.map(({ message }) => message).join('; '));
}

const TRANSIENT_PROBLEMS: readonly VolumeProblem['reason'][] = [
  'Expanding',
  'FileSystemResizePending',
];

function configuring(
  units: readonly ObservedUnit[],
  plan: WorkloadFacts['plan'],
): StatedCondition<'Reconciling'> | undefined {
  const untold = units.filter((unit) => unit.isWanted && !hasSettings(unit, plan));
  if (untold.length === 0) return undefined;
  return underWay('ApplyingConfig', `not all settings are applied: ${namesOf(untold).join(', ')}`);
}

/** Causes that block a workload until a person acts. */
export interface StallCauses {
  /** Why objects cannot be made, the most important problem first. */
  readonly problems: readonly Stall[];
  /** The refused settings, each with the reason. The key `''` means all settings together. */
  readonly refused: readonly (readonly [key: string, why: string])[];
  /** A pod that does not start. Refused keys are reported first, because they may be the cause. */
  readonly stuck: Stall | undefined;
}

export function stalledCondition({
  problems: [problem],
  refused,
  stuck,
}: StallCauses): StatedCondition | undefined {
  const stall = problem ?? refusedKeys(refused) ?? stuck;
  if (stall === undefined) return undefined;
  return { type: 'Stalled', status: 'True', reason: stall.reason, message: stall.message };
}

function refusedKeys(refused: StallCauses['refused']): Stall | undefined {
  if (refused.length === 0) return undefined;
  const each = refused.map(([key, why]) => (key === '' ? why : `config.${key}: ${why}`));
  return { reason: 'InvalidConfig', message: each.join('; ') };
}

/**
 * Reports work in progress while it is unknown whether pods are outdated. This is the case after a
 * StatefulSet has changed, until Kubernetes has processed its newest template.
 */
export function unseenCondition(
  unsettled: readonly string[],
  sets: readonly (SetFacts | undefined)[],
): StatedCondition<'Reconciling'> | undefined {
  const unseen = sets
    .filter((set) => set !== undefined)
    .filter(({ updateRevision }) => updateRevision === undefined)
    .map(({ name }) => `Kubernetes has not looked at the newest template of ${name} yet`);
  const message = [...unsettled, ...unseen].join('; ');
  if (message === '') return undefined;
  return { type: 'Reconciling', status: 'True', reason: 'Applying', message };
}
