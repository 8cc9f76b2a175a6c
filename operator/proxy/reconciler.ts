/** `Proxy`: one Deployment, and for each listener a Service and perhaps a route. */
import {
  type KeyTable,
  type ProxyStatus,
  proxyNameServers,
  proxyRoutes,
  readObject,
} from '../../manifest/mod.ts';
import {
  type Context,
  type Follow,
  keyOf,
  type Outcome,
  type Reconciler,
  resources,
  sweep,
} from '../kube/mod.ts';
import { carryOut, reportInvalidSpec } from '../workload/carry-out.ts';
import { withPodUser } from '../workload/pod-user.ts';
import { followUnits, outcomeOf, type WorkloadOptions, withImage } from '../workload/reconciler.ts';
import { NO_REFUSALS } from '../workload/refusals.ts';
import { keepsPods, renderedNote, renderingOf } from '../workload/rendered-by.ts';
import { keepRoutes, type RouteTrouble } from '../workload/routes.ts';
import { ServedKinds } from '../workload/served-kinds.ts';
import { type LiveProxy, observe } from './observe.ts';
import { planProxy } from './plan.ts';
import { isUpToDate, proxyStatus } from './status.ts';

export function proxyReconciler(keys: KeyTable, images = 'gantry'): Reconciler<LiveProxy> {
  const served = new ServedKinds();
  return {
    name: 'proxy',
    resource: resources.proxies,
    owns: [
      resources.deployments,
      resources.services,
      resources.configMaps,
      resources.disruptionBudgets,
      resources.serviceAccounts,
    ],
    follows: [...followUnits('proxy'), followNameServers],
    reconcile: async (object, context) =>
      object.metadata.deletionTimestamp === undefined
        ? reconcile(object, context, { keys, images }, served)
        : {},
  };
}

/** Watches the name servers, because the proxies' configuration file contains their addresses. */
const followNameServers: Follow = {
  resource: resources.nameServers,
  matter: ({ spec }) => spec,
  keysOf: ({ metadata: { name, namespace } }, caches) =>
    caches
      .of<LiveProxy>(resources.proxies)
      .all(namespace)
      .filter(({ spec = {} }) => proxyNameServers(spec).ref?.name === name)
      .map(keyOf),
};

/** Deletes the Service of a listener that was turned off. */
const SWEEP = { kind: 'DeleteUnusedServices' };
const ROUTES = { kind: 'ApplyRoutes' };

const ROUTE_KINDS = [resources.grpcRoutes, resources.tlsRoutes, resources.tcpRoutes];

async function reconcile(
  object: LiveProxy,
  context: Context,
  { keys, images }: WorkloadOptions,
  served: ServedKinds,
): Promise<Outcome> {
  const read = readObject('Proxy', object);
  if (!('manifest' in read)) {
    await reportInvalidSpec(object, context, read);
    return {};
  }
  const observed = await observe(
    object,
    await withPodUser(withImage(read.manifest, images, context.version), context),
    context,
  );
  const rendering = renderingOf(object, context.version, observed.nameServers);
  const plan = planProxy(observed, keys, keepsPods(object, rendering));
  const { objects, isPaused } = plan;
  const services = objects
    .filter(({ kind }) => kind === 'Service')
    .map(({ metadata }) => metadata.name);
  const quiet = isPaused || objects.length === 0 ? [] : [SWEEP, ROUTES];
  const routes = proxyRoutes(observed.manifest, context.version);
  let troubles: readonly RouteTrouble[] = [];
  const status = await carryOut<typeof SWEEP, ProxyStatus>(object, context, {
    plan: { quiet, disruptive: undefined, roll: { gates: [], skipped: [] }, isPaused },
    desired: objects,
    act: async (action) => {
      if (action === SWEEP) await sweep(context, object, resources.services, services);
      else troubles = await keepRoutes({ object, served, context }, ROUTE_KINDS, routes);
      return NO_REFUSALS;
    },
    statusOf: (findings) => {
      const renderedBy = isUpToDate(observed, plan, findings)
        ? renderedNote(object, rendering, observed.nowMs)
        : object.status?.renderedBy;
      return {
        ...proxyStatus(observed, plan, findings, troubles),
        ...(renderedBy !== undefined && { renderedBy }),
      };
    },
  });
  return outcomeOf(status);
}
