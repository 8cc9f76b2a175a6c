/** The status fields that all entities share, from the plan. Pure. */
import { type Stall, stampConditions, timeText } from '../../kube/mod.ts';
import { condition, type EntityPlan, isFinalizerDrop, SOON_MS } from './actions.ts';
import type { EntityStatus, LiveEntity } from './kind.ts';
import type { Observed } from './observe.ts';
import { stalled } from './plan.ts';

const REFUSED_MS = 30_000;
const SHOWN_MAX = 3;

export function withRefusals<Settings>(
  plan: EntityPlan<Settings>,
  refusals: readonly string[],
): EntityPlan<Settings> {
  const isGone = plan.phase === 'Deleting' && plan.actions.some(isFinalizerDrop);
  if (refusals.length === 0 || isGone) return plan;
  const why = refusals.join('; ');
  if (plan.phase !== 'Deleting') return stalled('InvalidConfig', `a broker refused it: ${why}`);
  const message = `a broker refused to delete it: ${why}. To delete only this object, set deletionPolicy to Retain`;
  return { ...stalled<Settings>('InvalidConfig', message), requeueAfterMs: REFUSED_MS };
}

/** Reports a part of the spec that is refused, while the rest of the spec is applied. */
export function withProblem<Settings>(
  plan: EntityPlan<Settings>,
  problem: Stall | undefined,
): EntityPlan<Settings> {
  if (problem === undefined || plan.phase === 'Failed' || plan.phase === 'Deleting') return plan;
  const requeueAfterMs = Math.min(plan.requeueAfterMs ?? Infinity, REFUSED_MS);
  return { ...stalled(problem.reason, problem.message), actions: plan.actions, requeueAfterMs };
}

/** Reports a change that was made outside the plan and has not been read back yet. */
export function withPending<Settings>(
  plan: EntityPlan<Settings>,
  message: string,
): EntityPlan<Settings> {
  if (!plan.isSynced) return plan;
  const conditions = [
    condition('Ready', 'False', 'NotReady', message),
    condition('Reconciling', 'True', 'Syncing', message),
  ];
  return { ...plan, phase: 'Updating', conditions, isSynced: false, requeueAfterMs: SOON_MS };
}

export function firstOf(problems: readonly string[]): string {
  const more = problems.length > SHOWN_MAX ? [`and ${problems.length - SHOWN_MAX} more`] : [];
  return [...problems.slice(0, SHOWN_MAX), ...more].join('; ');
}

export function entityStatus(
  { metadata, status }: LiveEntity,
  plan: EntityPlan<unknown>,
  nowMs: number,
): EntityStatus & Readonly<Record<string, unknown>> {
  const { generation = 0 } = metadata;
  const syncedAt = plan.isSynced ? syncedSince(status, generation, nowMs) : status?.syncedAt;
  const wasStandby =
    status?.wasStandby ?? plan.conditions.some(({ reason }) => reason === 'Standby');
  return {
    observedGeneration: generation,
    phase: plan.phase,
    conditions: stampConditions([...plan.conditions, ...(plan.extra ?? [])], { generation, nowMs }),
    ...(syncedAt === undefined ? {} : { syncedAt }),
    ...(wasStandby && !plan.isSynced && { wasStandby }),
  };
}

/** Keeps the old time while nothing changes, so that the status of a synced object is not rewritten. */
function syncedSince(status: EntityStatus | undefined, generation: number, nowMs: number): string {
  const known = status?.observedGeneration === generation ? status.syncedAt : undefined;
  return known ?? timeText(nowMs);
}

export function syncedBrokers(
  { brokers }: Observed<unknown>,
  { actions }: EntityPlan<unknown>,
): number {
  const answered = brokers.filter(({ found }) => typeof found === 'object').length;
  const changed = actions.filter((action) => action.kind === 'Put' && action.why !== 'create');
  return answered - changed.length;
}
