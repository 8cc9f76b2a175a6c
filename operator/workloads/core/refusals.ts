/** Converts refusals of the API server or of a running process into reasons for the status. Pure. */
import type { StalledReason } from '../../../manifest/mod.ts';
import { ForeignObjectError, KubeError } from '../../kube/mod.ts';
import type { VolumeProblem } from './volumes/plan.ts';

export interface Refusals {
  /** Values that a running process refused, by key. */
  readonly settings: ReadonlyMap<string, string>;
  readonly volumes: readonly VolumeProblem[];
  readonly routes: readonly RouteTrouble[];
}

export const NO_REFUSALS: Refusals = { settings: new Map(), volumes: [], routes: [] };

export function allRefusals(some: readonly Refusals[]): Refusals {
  return {
    settings: new Map(some.flatMap(({ settings }) => [...settings])),
    volumes: some.flatMap(({ volumes }) => volumes),
    routes: some.flatMap(({ routes }) => routes),
  };
}

/** A refusal by the API server, worded for the author of the object. */
export interface ApiProblem {
  readonly reason: StalledReason;
  readonly message: string;
}

/** Why a route does not work. A route without a `reason` is only waiting. */
export type RouteTrouble = ApiProblem | { readonly message: string };

/** Returns undefined if a retry may solve the error. */
export function findApiProblem(error: unknown, what: string): ApiProblem | undefined {
  if (error instanceof ForeignObjectError) {
    return { reason: 'ForeignObject', message: error.message };
  }
  if (!(error instanceof KubeError)) return undefined;
  const { status, serverMessage: message } = error;
  if (status === 403 && isQuota(message)) return { reason: 'QuotaExceeded', message };
  if (status === 403) return { reason: 'Forbidden', message };
  if (status === 422 || status === 400 || isUntyped(message)) {
    return { reason: makesPods(what) ? 'InvalidPodOptions' : 'InvalidSpec', message };
  }
  return undefined;
}

export function makesPods(kind: string): boolean {
  return kind === 'StatefulSet' || kind === 'Deployment';
}

/** Whether the message is about an unknown field or invalid quantity. Both come with status 500. */
function isUntyped(message: string): boolean {
  return (
    message.includes('typed patch object') || message.includes('unable to convert unstructured')
  );
}

export function isQuota(message: string): boolean {
  return message.includes('exceeded quota');
}
