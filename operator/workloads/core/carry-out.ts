/**
 * Carries out the plan of a workload and writes its status. Objects are applied first, then the
 * harmless actions run, then the one disruptive action. A failure in one stage does not stop the
 * others. The status is written after the actions, and the first failure is thrown at the end.
 */
import type { Condition, Unusable } from '../../../manifest/mod.ts';
import {
  type Context,
  type Desired,
  type KubeObject,
  resourceOf,
  stalledConditions,
  writeStatus,
} from '../../kube/mod.ts';
import { reportChanges } from './events.ts';
import { type ApiProblem, allRefusals, type Refusals } from './refusals.ts';
import type { RollPlan } from './rolling-update/plan.ts';
import { actAll, applyAll, type Stages, throwFailure, unsettledOf } from './stages.ts';

/** The results of the actions, for the status. */
export interface Findings {
  readonly refusals: Refusals;
  /** Permanent refusals of the API server. */
  readonly problems: readonly ApiProblem[];
  /**
   * Descriptions of the changes that were just made or attempted, and whose effect is not observed yet.
   */
  readonly unsettled: readonly string[];
  readonly generation: number;
}

export interface Steps<Action> {
  readonly quiet: readonly Action[];
  readonly disruptive: Action | undefined;
  readonly roll: Pick<RollPlan, 'gates' | 'skipped'>;
  readonly isPaused: boolean;
}

interface WithConditions {
  readonly conditions?: readonly Condition[];
}

interface WorkloadObject<Status extends WithConditions> extends KubeObject {
  readonly status?: Status;
}

export interface Work<Action, Status> {
  readonly plan: Steps<Action>;
  /** Objects that should exist; none is touched while changes are paused. */
  readonly desired: readonly Desired[];
  readonly act: (action: Action) => Promise<Refusals>;
  readonly statusOf: (findings: Findings) => Status;
  /** Records the events that only this kind has. */
  readonly reportMore?: (status: Status) => void;
}

export async function carryOut<
  Action extends { readonly kind: string },
  Status extends WithConditions,
>(
  object: WorkloadObject<Status>,
  context: Context,
  { plan, desired, act, statusOf, reportMore }: Work<Action, Status>,
): Promise<Status> {
  const stages: Stages = { object, context, failures: [] };
  const applied = await applyAll(stages, plan.isPaused ? [] : desired);
  const status = statusOf({
    refusals: allRefusals(await actAll(stages, actionsOf(plan), act)),
    problems: applied.problems,
    unsettled: unsettledOf(stages, applied),
    generation: object.metadata.generation ?? 0,
  });
  await writeStatus(context, resourceOf(object), object, status);
  const { gates, skipped } = plan.roll;
  reportChanges(context, object, { before: object.status, after: status, gates, skipped });
  reportMore?.(status);
  throwFailure(stages);
  return status;
}

export function actionsOf<Action>({
  quiet,
  disruptive,
}: Pick<Steps<Action>, 'quiet' | 'disruptive'>): readonly Action[] {
  return disruptive === undefined ? quiet : [...quiet, disruptive];
}

export async function reportInvalidSpec(
  object: WorkloadObject<WithConditions>,
  context: Context,
  unusable: Unusable,
): Promise<void> {
  const status = unusableStatus(object, unusable, context.clock.wallMs());
  await writeStatus(context, resourceOf(object), object, status);
}

/** The status of an object with an invalid spec. Its pods keep running unchanged. Pure. */
export function unusableStatus(
  { metadata, status }: WorkloadObject<WithConditions>,
  unusable: Unusable,
  nowMs: number,
): object {
  const { generation = 0 } = metadata;
  return {
    ...status,
    observedGeneration: generation,
    phase: 'Failed',
    conditions: stalledConditions(status?.conditions ?? [], unusable, { generation, nowMs }),
  };
}
