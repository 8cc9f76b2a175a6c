/**
 * The actions on a unit of any kind: their types, which plans use, and the code that carries them
 * out. A failure is thrown; a permanent refusal is returned, for the status.
 */
import type { Context, KubeObject } from '../../kube/mod.ts';
import type { PodFacts } from './pod-facts.ts';
import { NO_REFUSALS, type Refusals } from './refusals.ts';
import { deletePod, type ForceDeletePod, forceDeletePod } from './rolling-update/delete-pod.ts';
import type { DeletePod } from './rolling-update/plan.ts';
import { type ConfigurableProcess, markPod, sendSettings } from './settings/act.ts';
import type { MarkPod, SendSettings } from './settings/live-settings.ts';
import type { ObservedUnit } from './unit.ts';
import { changeClaim, recreateSet } from './volumes/act.ts';
import {
  type ChangeClaim,
  type GuardClaim,
  guardClaim,
  type OrphanStatefulSet,
} from './volumes/plan.ts';

export type QuietUnitAction = ChangeClaim | GuardClaim | MarkPod | SendSettings;

/** An action that removes something that clients may be using. At most one runs per reconcile. */
export type DisruptiveUnitAction = DeletePod | ForceDeletePod | OrphanStatefulSet;

export type UnitAction = QuietUnitAction | DisruptiveUnitAction;

export interface UnitActing {
  readonly object: KubeObject;
  readonly context: Context;
  /** Reads and changes the settings of the process at an address. */
  readonly processAt: (address: string) => ConfigurableProcess;
  readonly units: readonly Pick<ObservedUnit, 'setName' | 'pod'>[];
}

export async function actOnUnit(action: UnitAction, acting: UnitActing): Promise<Refusals> {
  const { object, context } = acting;
  switch (action.kind) {
    case 'ChangeClaim':
      return { ...NO_REFUSALS, volumes: await changeClaim(context, object, action) };
    case 'GuardClaim':
      await guardClaim(context, object, action);
      return NO_REFUSALS;
    case 'SendSettings': {
      const process = acting.processAt(action.address);
      return { ...NO_REFUSALS, settings: await sendSettings(context, object, action, process) };
    }
    case 'MarkPod':
      await markPod(context, object, action);
      return NO_REFUSALS;
    case 'DeletePod':
      await deletePod(context, object, action);
      return NO_REFUSALS;
    case 'ForceDeletePod':
      await forceDeletePod(context, object, action);
      return NO_REFUSALS;
    case 'OrphanStatefulSet':
      await recreateSet(context, object, { ...action, pods: podsOf(action.set, acting) });
      return NO_REFUSALS;
  }
}

function podsOf(set: string, { units }: UnitActing): PodFacts[] {
  return units.filter(({ setName }) => setName === set).flatMap(({ pod }) => pod ?? []);
}
