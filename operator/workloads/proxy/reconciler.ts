/** `Proxy`: one Deployment, and for each listener a Service and perhaps a route. */
import {
  type KeyTable,
  type Proxy,
  type ProxyStatus,
  proxyNameServers,
  proxyRoutes,
  readObject,
} from '../../../manifest/mod.ts';
import { type Follow, keyOf, type Reconciler, resources, sweep } from '../../kube/mod.ts';
import { ServedKinds } from '../core/add-ons.ts';
import {
  followUnits,
  outcomeOf,
  reconcileWorkload,
  type WorkloadKind,
} from '../core/reconciler.ts';
import { NO_REFUSALS } from '../core/refusals.ts';
import { keepRoutes } from '../core/routes.ts';
import { type LiveProxy, type Observed, observe } from './observe.ts';
import { type Action, type Plan, planProxy } from './plan.ts';
import { isUpToDate, proxyStatus } from './status.ts';

export function proxyReconciler(keys: KeyTable, images = 'gantry'): Reconciler<LiveProxy> {
  const kind = proxyKind(new ServedKinds());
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
        ? reconcileWorkload(kind, object, context, { keys, images })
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

const ROUTE_KINDS = [resources.grpcRoutes, resources.tlsRoutes, resources.tcpRoutes];

function proxyKind(
  served: ServedKinds,
): WorkloadKind<LiveProxy, Proxy, Observed, Plan, Action, ProxyStatus> {
  return {
    read: (object) => readObject('Proxy', object),
    callsPods: false,
    observe,
    referred: ({ nameServers }) => nameServers,
    plan: planProxy,
    objects: ({ plan }) => plan.objects,
    act: async (action, { object, manifest, plan, context }) => {
      if (action.kind === 'ApplyRoutes') {
        const wanted = proxyRoutes(manifest, context.version);
        const routes = await keepRoutes({ object, served, context }, ROUTE_KINDS, wanted);
        return { ...NO_REFUSALS, routes };
      }
      const services = plan.objects.filter(({ kind }) => kind === 'Service');
      const names = services.map(({ metadata }) => metadata.name);
      await sweep(context, object, resources.services, names);
      return NO_REFUSALS;
    },
    statusOf: proxyStatus,
    isUpToDate,
    outcome: outcomeOf,
  };
}
