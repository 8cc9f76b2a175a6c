/**
 * Creates and removes the objects that `spec.dashboard` asks for; the cluster owns them. The dashboard
 * is not a component: nothing waits for it, and only `status.dashboard` shows its failures.
 */
import { createHash } from 'node:crypto';
import {
  type ClusterStatus,
  DASHBOARD_PORT,
  type Dashboard,
  dashboardIngress,
  dashboardMetadata,
  dashboardNames,
  dashboardObjects,
  dashboardRoutes,
  labels,
  type Metadata,
  publicUrlOf,
  type RocketMQCluster,
} from '../../../manifest/mod.ts';
import { hashPassword } from '../../../runtime/config/mod.ts';
import {
  type Context,
  isBug,
  KubeError,
  type KubeObject,
  keyOf,
  resources,
  sweep,
} from '../../kube/mod.ts';
import { nextPasswords } from '../../security/passwords.ts';
import { updateSecret } from '../../security/secret.ts';
import { findNameServers, podsOfComponent } from '../../workloads/core/observe.ts';
import { withWarning } from '../../workloads/core/pod-events.ts';
import { podFacts } from '../../workloads/core/pod-facts.ts';
import { withPodUser } from '../../workloads/core/reconciler.ts';
import { keepRoutes, type Routing } from '../../workloads/core/routes.ts';
import { applyAll } from '../../workloads/core/stages.ts';
import { keepManagedList } from './managed.ts';

export interface KeptDashboard {
  readonly status: ClusterStatus['dashboard'];
  readonly requeueAfterMs: number;
}

interface Progress {
  readonly problems: readonly string[];
  readonly requeueAfterMs: number;
}

/** How often to check why a dashboard pod does not start. These pods are not watched. */
const RETRY_MS = 15_000;
const MESSAGE_MAX = 1024;
/** The hash is cheap, as each reconcile computes it. That is safe with a random 160-bit password. */
const HASH_COST = { N: 128, r: 8, p: 1 };

const TOO_LARGE =
  'it is read-only, because the names of all Topic, ConsumerGroup and User objects do not fit into a ConfigMap';

/** The dashboard's kinds, in order of removal. The Secret stays: the operator may not delete any. */
const CACHED_KINDS = [
  resources.deployments,
  resources.services,
  resources.configMaps,
  resources.serviceAccounts,
];

/** `context.version` is the version that the components of this cluster may have now. */
export async function keepDashboard(
  routing: Routing,
  cluster: RocketMQCluster,
  own: Pick<Dashboard, 'images' | 'hashingVersion'>,
): Promise<KeptDashboard> {
  const { context } = routing;
  const { dashboard: spec } = cluster.spec;
  const { problems, requeueAfterMs } = await unlessFailed(context, () =>
    spec === undefined
      ? remove(routing)
      : apply(routing, { cluster, spec, version: context.version, ...own }),
  );
  const ready = problems.length === 0;
  const state = { ready, ...(!ready && { message: problems.join('\n').slice(0, MESSAGE_MAX) }) };
  const next = ready ? requeueAfterMs : Math.min(requeueAfterMs, RETRY_MS);
  if (spec === undefined) return { status: ready ? undefined : state, requeueAfterMs: next };
  const { name, loginSecret } = dashboardNames(cluster.metadata);
  const ownUrl = `http://${name}.${cluster.metadata.namespace}.svc:${DASHBOARD_PORT}/`;
  const where = { url: publicUrlOf(spec) ?? ownUrl, serviceName: name };
  return { status: { ...state, ...where, adminSecretName: loginSecret }, requeueAfterMs: next };
}

async function apply(routing: Routing, written: Dashboard): Promise<Progress> {
  const { object, context } = routing;
  const dashboard = await withPodUser(written, context);
  const { metadata } = dashboard.cluster;
  const nameServers = findNameServers({ ref: metadata }, metadata.namespace, context);
  if (nameServers === undefined) {
    return { problems: ['it waits for the name servers'], requeueAfterMs: Infinity };
  }
  await keepPassword(object, dashboard, context);
  const { isTooLarge, requeueAfterMs } = await keepManagedList(object, dashboard, context);
  const spec = { ...dashboard.spec, readOnly: dashboard.spec.readOnly || isTooLarge };
  const ingress = dashboardIngress(dashboard);
  const wanted = [
    ...dashboardObjects({ ...dashboard, spec }, { nameServers, hasLogin: true }),
    ...(ingress === undefined ? [] : [ingress]),
  ];
  const failures: Error[] = [];
  const applied = await applyAll({ context, object, failures }, wanted);
  if (ingress === undefined) await removeIngress(object, context);
  const routes = await keepRoutes(routing, [resources.httpRoutes], dashboardRoutes(dashboard));
  const problems = [
    ...[...applied.problems, ...failures, ...routes].map(({ message }) => message),
    ...(isTooLarge ? [TOO_LARGE] : []),
    ...(applied.changed.length > 0
      ? ['it was just changed']
      : await whyNotReady(metadata, context)),
  ];
  return { problems, requeueAfterMs };
}

async function keepPassword(
  object: KubeObject,
  dashboard: Dashboard,
  context: Context,
): Promise<void> {
  const { loginSecret } = dashboardNames(dashboard.cluster.metadata);
  const facts = {
    username: 'admin',
    request: undefined,
    nowMs: context.clock.wallMs(),
    durations: { Announcing: 0, Retiring: 0 },
    isHealthy: true,
  };
  await updateSecret(context, object, dashboardMetadata(dashboard, loginSecret), (present) => {
    const next = nextPasswords(present, facts);
    const salt = createHash('sha256').update(`${object.metadata.uid}`).digest();
    const passwordHash = hashPassword(next.data['password'] as string, salt, HASH_COST);
    return { ...next, data: { ...next.data, passwordHash } };
  });
}

/** Removes the dashboard's objects. Makes no request if the cluster has none. */
async function remove(routing: Routing): Promise<Progress> {
  const { object, context } = routing;
  const left = CACHED_KINDS.flatMap((resource) =>
    context.caches
      .of(resource)
      .ownedBy(object.metadata)
      .filter(({ metadata }) => metadata.labels?.[labels.component.name] === 'dashboard')
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map((child) => ({ resource, child })),
  );
  if (left.length > 0) {
    await removeIngress(object, context);
    await keepRoutes(routing, [resources.httpRoutes], []);
  }
  for (const { resource, child } of left) {
    await context.client.remove(resource, keyOf(child), { uid: child.metadata.uid });
  }
  return { problems: [], requeueAfterMs: Infinity };
}

/** Ignores a missing permission for Ingresses, because the operator then cannot have created one. */
async function removeIngress(object: KubeObject, context: Context): Promise<void> {
  try {
    await sweep(context, object, resources.ingresses, []);
  } catch (error) {
    if (!(error instanceof KubeError && error.status === 403)) throw error;
  }
}

async function unlessFailed(context: Context, work: () => Promise<Progress>): Promise<Progress> {
  try {
    return await work();
  } catch (error) {
    context.signal.throwIfAborted();
    if (isBug(error) || !(error instanceof Error)) throw error;
    return { problems: [error.message], requeueAfterMs: Infinity };
  }
}

// Judges a dashboard by its Deployment and its pods.

interface LiveDeployment extends KubeObject {
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly readyReplicas?: number;
    readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
  };
}

async function whyNotReady(cluster: Metadata, context: Context): Promise<string[]> {
  const key = { namespace: cluster.namespace, name: dashboardNames(cluster).name };
  const { metadata, status = {} } =
    context.caches.of<LiveDeployment>(resources.deployments).find(key) ?? {};
  const isOne = [status.replicas, status.updatedReplicas, status.readyReplicas].every(
    (count) => count === 1,
  );
  if (isOne && status.observedGeneration === metadata?.generation) return [];
  const refusal = status.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message;
  if (refusal !== undefined) return [refusal];
  const starting = podsOfComponent('dashboard', cluster, context)
    .filter((pod) => pod.status?.phase !== 'Failed')
    .map(podFacts)
    .find(({ isReady, isDeleting }) => !isReady && !isDeleting);
  const pod = starting && (await withWarning(context, cluster.namespace, starting));
  return [
    pod?.trouble === undefined ? 'its pod is starting' : `${pod.name}: ${pod.trouble.message}`,
  ];
}
