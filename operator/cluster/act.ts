/** Carries out the actions of a plan for a cluster, in their order. */
import {
  annotations,
  type Child,
  type EventReason,
  eventReasons,
  finalizers,
  SCALE_FIELD_MANAGER,
} from '../../manifest/mod.ts';
import {
  applyChild,
  BehindError,
  type Context,
  type Desired,
  isApplied,
  KubeError,
  type KubeObject,
  keyOf,
  type Resource,
  resources,
} from '../kube/mod.ts';
import { setFinalizer } from '../workloads/core/deletion.ts';
import { findApiProblem } from '../workloads/core/refusals.ts';
import type { LiveChild } from './components.ts';
import { type ClusterAction, childName, type Stalled, shownChild } from './plan.ts';

const finalizer = { resource: resources.rocketMQClusters, name: finalizers.teardown.name };

export interface ActionResults {
  /** `kind/name` of components that were just changed or are gone. */
  readonly changed: readonly string[];
  /** A permanent refusal of the API server. */
  readonly problem: Stalled | undefined;
}

/**
 * After the API server has refused an action permanently, the other existing components still get
 * their changes, but nothing is created, upgraded or removed.
 */
export async function act(
  cluster: KubeObject,
  actions: readonly ClusterAction[],
  context: Context,
): Promise<ActionResults> {
  const changed: string[] = [];
  let problem: Stalled | undefined;
  for (const action of actions) {
    context.signal.throwIfAborted();
    if (problem !== undefined && !isPlainChange(action)) continue;
    try {
      if (await actOne(cluster, action, context)) changed.push(...namesOf(action));
    } catch (error) {
      const refusal = findApiProblem(error, action.kind);
      if (refusal === undefined) throw error;
      problem ??= refusal;
    }
  }
  return { changed, problem };
}

function isPlainChange(action: ClusterAction): boolean {
  if (action.kind === 'PatchSpec') return true;
  return action.kind === 'Apply' && !action.isNew && action.upgradeTo === undefined;
}

function namesOf(action: ClusterAction): string[] {
  if (action.kind === 'Remove' || action.kind === 'PatchSpec') return [shownChild(action.child)];
  return action.kind === 'Apply' ? [childName(action.child)] : [];
}

/** Carries out one action. Returns whether the action made a component's status outdated. */
async function actOne(
  cluster: KubeObject,
  action: ClusterAction,
  context: Context,
): Promise<boolean> {
  switch (action.kind) {
    case 'AddFinalizer':
      await setFinalizer(context, cluster, { ...finalizer, present: true });
      return false;
    case 'DropFinalizer':
      await setFinalizer(context, cluster, { ...finalizer, present: false });
      return false;
    case 'Apply':
      return apply(cluster, action, context);
    case 'PatchSpec':
      await patch(cluster, action.child, { spec: action.spec }, context);
      return true;
    case 'GiveTurn':
      await annotate(cluster, action.child, { [annotations.turn.name]: context.version }, context);
      return false;
    case 'SkipDrain':
      await annotate(
        cluster,
        action.child,
        { [annotations.deleteWithoutDrain.name]: 'true' },
        context,
      );
      return false;
    case 'Remove': {
      const { uid } = action.child;
      const key = keyIn(cluster, action.child);
      await context.client.remove(resourceOf(action.child), key, { uid });
      report(context, cluster, 'Deleting', `Removes ${shownChild(action.child)}`);
      // A Proxy is gone at once, so its status is outdated. A broker set stays until it is drained.
      return action.child.kind === 'Proxy';
    }
  }
}

async function apply(
  cluster: KubeObject,
  { child, isNew, upgradeTo }: ClusterAction & { readonly kind: 'Apply' },
  context: Context,
): Promise<boolean> {
  if (child.kind === 'BrokerSet') await keepScale(cluster, desired(child), context);
  const hasChanged = await applyChild(context, cluster, desired(child));
  if (!hasChanged) return false;
  const name = childName(child);
  if (isNew) report(context, cluster, 'Created', `Made ${name}`);
  else if (upgradeTo !== undefined) {
    report(context, cluster, 'Upgrading', `${name} gets ${upgradeTo}`);
  }
  return true;
}

async function annotate(
  cluster: KubeObject,
  child: LiveChild,
  added: Readonly<Record<string, string>>,
  context: Context,
): Promise<void> {
  await patch(cluster, child, { metadata: { annotations: added } }, context);
}

async function patch(
  cluster: KubeObject,
  child: LiveChild,
  changes: object,
  { client }: Context,
): Promise<void> {
  await client.patch(resourceOf(child), keyIn(cluster, child), changes, { uid: child.uid });
}

/** The cast is safe, because the operator itself builds the complete manifests of components. */
function desired({ kind, manifest }: Child): Desired {
  return { ...manifest, apiVersion: resourceByKind[kind].apiVersion } as unknown as Desired;
}

function keyIn({ metadata: { namespace } }: KubeObject, { name }: LiveChild) {
  return { namespace, name };
}

const resourceByKind: Readonly<Record<LiveChild['kind'], Resource>> = {
  NameServer: resources.nameServers,
  Controller: resources.controllers,
  BrokerSet: resources.brokerSets,
  Proxy: resources.proxies,
};

function resourceOf({ kind }: LiveChild): Resource {
  return resourceByKind[kind];
}

function report(
  { events }: Pick<Context, 'events'>,
  cluster: KubeObject,
  reason: EventReason,
  message: string,
): void {
  const { type } = eventReasons[reason];
  events.record(cluster, { type, reason, action: 'Reconcile', message });
}

// Keeps the groups of a broker set when `groups` leaves the cluster's spec. The API server resets a
// field that loses its last manager, and that would start a drain. So another manager takes it first.

/** Call this before `set` is applied. */
async function keepScale(cluster: KubeObject, set: Desired, context: Context): Promise<void> {
  const live = context.caches.of(resources.brokerSets).find(keyOf(set));
  if (live === undefined || groupsIn(set) !== undefined) return;
  const groups = groupsIn(live.held ?? live) ?? 1;
  if (groups <= 1 || isApplied(cluster, live, set)) return;
  // The version makes sure that no newer number of an autoscaler is overwritten.
  const { name, namespace = '', resourceVersion } = live.metadata;
  const metadata = { name, namespace, resourceVersion };
  const part = { apiVersion: set.apiVersion, kind: set.kind, metadata, spec: { groups } };
  try {
    await context.client.apply(resources.brokerSets, part, { manager: SCALE_FIELD_MANAGER });
  } catch (error) {
    if (!(error instanceof KubeError && error.status === 409)) throw error;
    throw new BehindError(`BrokerSet "${name}" has changed meanwhile`);
  }
}

function groupsIn(set: object): number | undefined {
  return (set as { readonly spec: { readonly groups?: number } }).spec.groups;
}
