/** The routes of the Gateway API. Each has the name of the Service that it leads to. Pure. */
import type { RouteSpec } from '../fields/service.ts';
import { type Proxy, proxyServiceName, servedListeners } from '../kinds/proxy.ts';
import { DASHBOARD_PORT, type Dashboard, dashboardMetadata, dashboardNames } from './dashboard.ts';
import type { KubernetesObject, ObjectMeta } from './kubernetes.ts';
import { proxyOwner } from './proxy.ts';
import { metadataOf } from './workload.ts';

type Route = KubernetesObject & { readonly spec: object };

interface Shape extends RouteSpec {
  readonly kind: string;
  readonly host?: string;
  readonly path?: string;
}

export function proxyRoutes(proxy: Proxy, version: string): Route[] {
  return servedListeners(proxy.spec).flatMap((listener) => {
    const { route, port } = proxy.spec.listeners[listener];
    if (route === undefined) return [];
    const service = metadataOf(proxyOwner(proxy, version), proxyServiceName(proxy, listener));
    return [routeTo(service, port, { kind: 'TCPRoute', ...route })];
  });
}

export function dashboardRoutes(dashboard: Dashboard): Route[] {
  const { route } = dashboard.spec;
  if (route === undefined) return [];
  const service = dashboardMetadata(dashboard, dashboardNames(dashboard.cluster.metadata).name);
  return [routeTo(service, DASHBOARD_PORT, { kind: 'HTTPRoute', ...route })];
}

function routeTo(service: ObjectMeta, port: number, shape: Shape): Route {
  const { kind, gateway, annotations, host, path } = shape;
  const rule = {
    ...(path !== undefined && { matches: [{ path: { type: 'PathPrefix', value: path } }] }),
    backendRefs: [{ name: service.name, port }],
  };
  return {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind,
    metadata: { ...service, annotations },
    spec: {
      parentRefs: [gateway],
      ...(host !== undefined && { hostnames: [host] }),
      rules: [rule],
    },
  };
}
