/**
 * Reconciles the Gateway API routes of an object, and reads the Gateways' verdicts on them. An object
 * without routes needs neither the routes' CRDs nor permissions for them.
 */
import {
  applyChild,
  type Context,
  type Desired,
  KubeError,
  type KubeObject,
  keyOf,
  type Resource,
  resourceOf,
  sweep,
} from '../../kube/mod.ts';
import { type AddOnCondition, currentConditions, type ServedKinds, wordsOf } from './add-ons.ts';
import { findApiProblem, type RouteTrouble } from './refusals.ts';

export interface Routing {
  readonly object: KubeObject;
  readonly served: ServedKinds;
  readonly context: Context;
}

interface LiveRoute extends KubeObject {
  readonly status?: {
    readonly parents?: readonly { readonly conditions?: readonly AddOnCondition[] }[];
  };
}

/** Applies the routes, and deletes the owner's other routes of `kinds`. Throws retryable errors. */
export async function keepRoutes(
  routing: Routing,
  kinds: readonly Resource[],
  wanted: readonly Desired[],
): Promise<RouteTrouble[]> {
  const troubles: (RouteTrouble | undefined)[] = [];
  for (const route of wanted) troubles.push(await applyRoute(routing, route));
  for (const resource of kinds) await removeOthers(routing, resource, wanted);
  return troubles.filter((one) => one !== undefined);
}

async function applyRoute(
  { object, served, context }: Routing,
  route: Desired,
): Promise<RouteTrouble | undefined> {
  const { apiVersion, kind, metadata } = route;
  const resource = resourceOf(route);
  try {
    if (!(await served.has(resource, context))) {
      const message = `Cannot make ${kind} ${metadata.name}: Kubernetes does not know this kind in ${apiVersion}; install or upgrade the CRDs of the Gateway API`;
      return { reason: 'InvalidSpec', message };
    }
    await applyChild(context, object, route);
    const live = await context.client.find<LiveRoute>(resource, keyOf(route));
    return live && findTrouble(live);
  } catch (error) {
    const problem = findApiProblem(error, kind);
    if (problem === undefined) throw error;
    return problem;
  }
}

function findTrouble(live: LiveRoute): RouteTrouble | undefined {
  const name = `${live.kind} ${live.metadata.name}`;
  const all = (live.status?.parents ?? [])
    .flatMap(({ conditions }) => currentConditions(live, conditions))
    .filter(({ type }) => type === 'Accepted' || type === 'ResolvedRefs');
  const refused = all.find(({ status, reason }) => status === 'False' && reason !== 'Pending');
  if (refused !== undefined) {
    return { reason: 'InvalidSpec', message: `The Gateway refuses ${name}: ${wordsOf(refused)}` };
  }
  if (all.some(({ type, status }) => type === 'Accepted' && status === 'True')) return undefined;
  return {
    message: `no Gateway has accepted ${name} yet; if this lasts, check \`route.gateway\`, and that it supports this kind`,
  };
}

async function removeOthers(
  { object, served, context }: Routing,
  resource: Resource,
  wanted: readonly Desired[],
): Promise<void> {
  const kept = wanted.filter(({ kind }) => kind === resource.kind).map((one) => one.metadata.name);
  try {
    if (await served.has(resource, context)) await sweep(context, object, resource, kept);
  } catch (error) {
    // If the permission or the CRD is missing, the operator cannot have created a route.
    if (!(error instanceof KubeError && [403, 404].includes(error.status))) throw error;
  }
}
