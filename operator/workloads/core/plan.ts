/**
 * Plans the next steps of any kind of workload. `volumes/`, `rolling-update/` and `settings/` each plan a
 * part; the one disruptive step is chosen here. Pure.
 *
 * Invariants: at most one disruptive action; none while changes are paused.
 */
import {
  annotations,
  type Condition,
  type KeyTable,
  type Properties,
  type RecoverySpec,
  type StorageSpec,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { type HeldGate, listedNames, pauseGates, skippedGates } from './gates.ts';
import { replacedBefore } from './rolling-update/attempts.ts';
import { isRiskAnnounced } from './rolling-update/conditions.ts';
import { findLostPod } from './rolling-update/delete-pod.ts';
import { planRoll, type RollOptions, type RollPlan, type RollUnit } from './rolling-update/plan.ts';
import { planUnitSettings, type SettingsPlan } from './settings/live-settings.ts';
import { isRunning, type ObservedUnit } from './unit.ts';
import type { DisruptiveUnitAction, QuietUnitAction } from './unit-actions.ts';
import { type KeptData, keptWithPods, lastCopies } from './volumes/last-copies.ts';
import { planVolumes, type VolumeOwner, type VolumePlan } from './volumes/plan.ts';
import { planReplacements, type ReplacementPlan } from './volumes/replacement.ts';

export interface Workload {
  /**
   * Annotations of the object, with which people pause changes, skip gates and keep settings
   * unmanaged.
   */
  readonly annotations: Readonly<Record<string, string>>;
  readonly namespace: string;
  readonly storage: StorageSpec;
  readonly recovery: RecoverySpec;
  readonly units: readonly ObservedUnit[];
  /** The data that only one unit has, by unit name. */
  readonly keptData?: ReadonlyMap<string, KeptData>;
  /** Whether the workload should have no pods for now. */
  readonly isSuspended: boolean;
  /** Whether serving pods are kept although their templates have changed. See `rendered-by.ts`. */
  readonly keepsPods?: boolean | undefined;
  readonly nowMs: number;
  readonly isExpandable: boolean | undefined;
  /** Conditions of the last status. */
  readonly conditions: readonly Condition[];
}

/** The planning rules that differ between kinds of workloads. */
export interface PlanRules
  extends Pick<
    RollOptions,
    'unavailableMax' | 'settleMs' | 'progressDeadlineMs' | 'othersGate' | 'mustAnswer'
  > {
  /** Returns the expected owner of the data on a unit's volume. */
  readonly dataOwnerOf: (unit: ObservedUnit) => string;
  /** By StatefulSet, the sizes of volumes that exceed `storage.size`. */
  readonly grownSizes?: ReadonlyMap<string, string>;
  /** Whether clients are interrupted while a pod is replaced. The status announces that in advance. */
  readonly isRisky: boolean;
  /** Further gates that keep pods from being replaced. */
  readonly held?: readonly HeldGate[];
  /** Gates that keep only one unit's pod from being replaced, by unit name. */
  readonly heldByUnit?: ReadonlyMap<string, readonly HeldGate[]>;
}

export interface UnitPlan {
  readonly volumes: VolumePlan;
  readonly replacements: ReplacementPlan;
  readonly roll: RollPlan;
  /** Why the pod of a unit must not stop, by the name of the unit. */
  readonly lastCopies: ReadonlyMap<string, string>;
  readonly isPaused: boolean;
  /** Whether every wanted unit has a ready pod of the newest template, and no rolling update runs. */
  readonly isUpToDate: boolean;
}

export interface WorkloadPlan<Quiet = QuietUnitAction, Disruptive = DisruptiveUnitAction>
  extends UnitPlan {
  readonly quiet: readonly Quiet[];
  readonly disruptive: Disruptive | undefined;
  /** Keys of `config` that the role would refuse, with the reason. */
  readonly refusedKeys: ReadonlyMap<string, string>;
  /** Why a process of the operator's version would not start with its file. */
  readonly whyUnstartable?: string | undefined;
  /** By unit name, the hash of the live settings that the unit's process should have. */
  readonly settingsHashes: ReadonlyMap<string, string>;
}

export function planUnits(workload: Workload, rules: PlanRules): UnitPlan {
  const { storage, nowMs, isExpandable } = workload;
  const isPaused = workload.annotations[annotations.paused.name] === 'true';
  const volumes = planVolumes(volumeOwners(workload, rules), { storage, nowMs, isExpandable });
  const copies = new Map([...lastCopies(workload.units), ...keptWithPods(workload)]);
  const parts = { volumes, replacements: planReplacements(workload), lastCopies: copies, isPaused };
  const roll = rollOf(workload, parts, rules);
  const isUpToDate = !isPaused && roll.busy.size === 0 && workload.units.every(needsNoNewPod);
  return { ...parts, roll, isUpToDate };
}

function needsNoNewPod({ isWanted, pod, set }: ObservedUnit): boolean {
  return !isWanted || (pod?.isReady === true && pod.revision === set?.updateRevision);
}

function volumeOwners({ units }: Workload, { dataOwnerOf, grownSizes }: PlanRules): VolumeOwner[] {
  const ours = units.filter(({ foreign }) => foreign === undefined);
  return [...Map.groupBy(ours, ({ setName }) => setName)].flatMap(([name, some]) => {
    const [first] = some;
    if (first === undefined) return [];
    const claims = some.flatMap((unit) => unit.claims);
    const grownSize = grownSizes?.get(name);
    return [{ name, set: first.set, claims, dataOwner: dataOwnerOf(first), grownSize }];
  });
}

type Parts = Omit<UnitPlan, 'roll' | 'isUpToDate'>;

function rollOf(
  { annotations: own, units, isSuspended, keepsPods = false, nowMs, conditions }: Workload,
  parts: Parts,
  { held = [], heldByUnit, isRisky, ...rules }: PlanRules,
): RollPlan {
  const remade = [...parts.volumes.recreate.keys()].join(', ');
  const rolled = units.filter(({ isWanted, foreign }) => isWanted && foreign === undefined);
  return planRoll(
    (isSuspended ? [] : rolled).map((unit) => ({
      name: unit.name,
      pod: unit.pod,
      updateRevision:
        keepsPods && unit.pod?.isReady === true ? unit.pod.revision : unit.set?.updateRevision,
      replaced: replacedBefore(unit.pod, unit.was?.operation),
      answers: unit.answers,
      node: unit.node,
      membership: unit.membership,
      held: heldByUnit?.get(unit.name),
      ...volumeFacts(unit, parts),
    })),
    {
      ...rules,
      nowMs,
      skip: skippedGates(own),
      held: [
        ...pauseGates(parts.isPaused),
        ...held,
        ...(remade === ''
          ? []
          : [
              {
                gate: 'NoOtherOperation',
                message: `StatefulSets are recreated: ${remade}`,
              } as const,
            ]),
      ],
      isAnnounced: !isRisky || isRiskAnnounced(conditions),
      wasRolling: units.some(({ was }) => was?.operation?.kind === 'Roll'),
    },
  );
}

/** How the state of a unit's volume affects the replacement of its pod. */
function volumeFacts(
  { name, setName, claims }: ObservedUnit,
  { volumes, replacements, lastCopies: copies }: Parts,
): Pick<RollUnit, 'claim' | 'isVolumeLost' | 'lastCopy' | 'restart'> {
  const { due, isLost = false } = replacements.units.get(name) ?? {};
  const mustGrow =
    volumes.restart.has(setName) &&
    claims.some(({ fileSystemPendingSinceMs: since }) => since !== undefined);
  return {
    lastCopy: copies.get(name),
    isVolumeLost: isLost,
    restart: due?.why ?? (mustGrow ? 'its file system has to grow' : undefined),
    claim: due && { name: due.claim, uid: due.uid },
  };
}

interface DisruptionRules<Own> {
  /** A disruptive step that only this kind has. */
  readonly own?: Own | undefined;
  /** Whether pods on deleted nodes are force-deleted. */
  readonly freesLostPods?: boolean;
}

/** Chooses the one disruptive step. Lost pods come first, then broken pods, then outdated pods. */
export function chooseDisruption<Own = never>(
  units: readonly ObservedUnit[],
  { volumes, roll, lastCopies: copies, isPaused }: UnitPlan,
  { own, freesLostPods = true }: DisruptionRules<Own> = {},
): DisruptiveUnitAction | Own | undefined {
  if (isPaused) return undefined;
  const ours = units.filter(({ foreign }) => foreign === undefined);
  const free = ours.filter(({ name }) => !copies.has(name));
  const lost = freesLostPods ? findLostPod(free) : undefined;
  if (lost !== undefined) return lost;
  if (roll.action?.reason === 'Broken') return roll.action;
  return own ?? notedRecreate(ours, volumes) ?? roll.action;
}

/**
 * Recreates a StatefulSet only after the status has recorded this step. The record explains to a later
 * reconcile why the StatefulSet is missing.
 */
function notedRecreate(
  units: readonly ObservedUnit[],
  { recreate }: VolumePlan,
): DisruptiveUnitAction | undefined {
  for (const { setName, isWanted, set, was } of units) {
    const uid = recreate.get(setName);
    const isNoted = uid !== undefined && was?.pendingRecreate?.uid === uid;
    if (!isWanted || !isNoted || set === undefined) continue;
    return { kind: 'OrphanStatefulSet', set: setName, uid };
  }
  return undefined;
}

export interface SettingsRules<Unit> {
  readonly annotations: Workload['annotations'];
  readonly keys: KeyTable;
  /** The operator's version. `keys` has the defaults of this version. */
  readonly version: string;
  /** Whether the process says that it is older. With a pinned image, its pod's label is wrong. */
  readonly isOlder?: (unit: Unit) => boolean;
  readonly port: number;
  /** Returns the value for the pod's role label. If this is absent, the label stays unchanged. */
  readonly roleOf?: (unit: Unit) => string | undefined;
}

/** Plans which live settings to send to each unit. Skips units whose process did not answer. */
export function planSettings<Unit extends ObservedUnit>(
  units: readonly Unit[],
  propertiesOf: (unit: Unit) => Properties | undefined,
  { annotations: own, keys, version, isOlder, port, roleOf }: SettingsRules<Unit>,
): ReadonlyMap<string, SettingsPlan> {
  const unmanaged = listedNames(own[annotations.unmanagedConfig.name]);
  const settingsPlans = new Map<string, SettingsPlan>();
  for (const unit of units) {
    const properties = propertiesOf(unit);
    if (properties === undefined || !isRunning(unit) || unit.settings === undefined) continue;
    const { name, pod, settings: shown } = unit;
    const address = formatAddress({ host: pod.ip, port });
    const role = roleOf === undefined ? pod.roleLabel : roleOf(unit);
    const isOtherVersion = (pod.version ?? version) !== version || isOlder?.(unit) === true;
    const asked = { name, pod, address, shown, role };
    settingsPlans.set(
      name,
      planUnitSettings(asked, properties, { keys, unmanaged, isOtherVersion }),
    );
  }
  return settingsPlans;
}

/** The actions that all kinds share and that do not interrupt clients. None run during a pause. */
export function quietActions(
  { volumes: { guard, change }, isPaused }: UnitPlan,
  settingsPlans: ReadonlyMap<string, SettingsPlan>,
): QuietUnitAction[] {
  if (isPaused) return [];
  const settingsActions = [...settingsPlans.values()].flatMap(({ actions }) => actions);
  return [...guard, ...(change === undefined ? [] : [change]), ...settingsActions];
}

export function hashesOf(
  settingsPlans: ReadonlyMap<string, SettingsPlan>,
): ReadonlyMap<string, string> {
  return new Map([...settingsPlans].map(([name, { hash }]) => [name, hash]));
}
