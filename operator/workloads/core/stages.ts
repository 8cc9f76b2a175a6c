/**
 * Runs the stages of a reconcile. A failure in one stage does not stop the next, which may repair
 * something. A permanent refusal of the API server is a "problem" and goes into the status. An
 * error that a retry may solve is a "failure" and is thrown after all stages.
 */
import { inParallel } from '../../../runtime/mod.ts';
import {
  applyChild,
  type Context,
  type Desired,
  ForeignObjectError,
  isBug,
  type KubeObject,
} from '../../kube/mod.ts';
import { report } from './events.ts';
import { type ApiProblem, findApiProblem, makesPods } from './refusals.ts';

const APPLIES_AT_ONCE = 4;

export interface Stages {
  readonly context: Context;
  readonly object: KubeObject;
  readonly failures: Error[];
}

export interface Applied {
  readonly problems: readonly ApiProblem[];
  /** The kind and name of each workload that was just changed. The effect on pods is not known yet. */
  readonly changed: readonly string[];
}

/**
 * Applies each object separately, so that one refusal does not stop the others. Workloads are applied
 * last, and are skipped if a ConfigMap that they mount could not be written. Their pods would start
 * with the old file, and nothing would restart them later.
 */
export async function applyAll(
  { context, object, failures }: Stages,
  desired: readonly Desired[],
): Promise<Applied> {
  const apply = (one: Desired): Promise<Outcome> => applyOne(context, object, one);
  const others = desired.filter((one) => !isWorkload(one));
  const parts = await inParallel(APPLIES_AT_ONCE, others, apply);
  const missing = others.filter((one, at) => isFile(one) && !isDone(parts[at]));
  const applicable = desired.filter((one) => isWorkload(one) && !mountsAny(one, missing));
  const workloads = await inParallel(APPLIES_AT_ONCE, applicable, apply);
  const outcomes = [...parts, ...workloads];
  failures.push(...outcomes.flatMap(({ failure }) => failure ?? []));
  return {
    problems: outcomes.flatMap(({ problem }) => problem ?? []),
    changed: workloads.flatMap(({ changed }) => changed ?? []),
  };
}

interface Outcome {
  readonly problem?: ApiProblem;
  readonly failure?: Error;
  readonly changed?: string | undefined;
}

async function applyOne(context: Context, object: KubeObject, one: Desired): Promise<Outcome> {
  context.signal.throwIfAborted();
  try {
    const hasChanged = await applyChild(context, object, one);
    return { changed: hasChanged ? `${one.kind} ${one.metadata.name}` : undefined };
  } catch (error) {
    const problem = findApiProblem(error, one.kind);
    const isFailure = problem === undefined || isOfFormerOwner(object, error);
    return isFailure ? { failure: asError(error) } : { problem };
  }
}

function isWorkload({ kind }: Desired): boolean {
  return makesPods(kind);
}

function isFile({ kind }: Desired): boolean {
  return kind === 'ConfigMap';
}

function isDone(outcome: Outcome | undefined): boolean {
  return outcome?.problem === undefined && outcome?.failure === undefined;
}

interface Mounting extends Desired {
  readonly spec?: {
    readonly template?: {
      readonly spec?: {
        readonly volumes?: readonly { readonly configMap?: { readonly name?: string } }[];
      };
    };
  };
}

function mountsAny(workload: Mounting, configMaps: readonly Desired[]): boolean {
  const mounted = workload.spec?.template?.spec?.volumes?.map(({ configMap }) => configMap?.name);
  return configMaps.some(({ metadata }) => mounted?.includes(metadata.name) === true);
}

/** Describes the changes that were just made or have failed. The status shows them as in progress. */
export function unsettledOf({ failures }: Stages, { changed }: Applied): string[] {
  const failed = failures.map(({ message }) => `it is tried again: ${message}`);
  return [...changed.map((name) => `${name} was just changed`), ...failed];
}

export async function actAll<Action extends { readonly kind: string }, Result>(
  { context, object, failures }: Stages,
  actions: readonly Action[],
  act: (action: Action) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const action of actions) {
    context.signal.throwIfAborted();
    try {
      results.push(await act(action));
    } catch (error) {
      const failure = asError(error);
      failures.push(failure);
      const message = `${action.kind} failed: ${failure.message}`;
      report(context, object, { reason: 'ReconcileFailed', action: action.kind, message });
    }
  }
  return results;
}

/** Throws the first failure, so that the reconcile is repeated with a growing delay. */
export function throwFailure({ failures: [failure] }: Stages): void {
  if (failure !== undefined) throw failure;
}

/** Whether the object belongs to a deleted owner of the same name, and so will be deleted too. */
function isOfFormerOwner({ kind, metadata }: KubeObject, error: unknown): boolean {
  if (!(error instanceof ForeignObjectError)) return false;
  const { controller } = error;
  return controller?.kind === kind && controller.name === metadata.name;
}

/** Bugs are thrown at once and end the process. */
function asError(error: unknown): Error {
  if (isBug(error)) throw error;
  return error instanceof Error ? error : new Error(String(error));
}
