/**
 * The Kubernetes objects of a `Proxy`. Proxies keep no data, so Kubernetes itself rolls their pods. An
 * old pod stops after a new pod is ready, and serves until no Service leads to it. Pure.
 */
import { CLUSTER_LABEL } from '../kinds/cluster-children.ts';
import {
  type Listener,
  PROXY_PORTS,
  type Proxy,
  proxyClusterName,
  proxyServiceName,
  servedListeners,
} from '../kinds/proxy.ts';
import { everyKeyRestarts, type Properties } from '../role-files/key-table.ts';
import { restartHash } from '../role-files/role-file.ts';
import type { Container, Rendered, Service } from './kubernetes.ts';
import { type Owner, selectorOf } from './labels.ts';
import type { PodRole } from './pod-template.ts';
import { APART, spreadingOf } from './spread.ts';
import {
  clientService,
  configMap,
  deployment,
  disruptionBudget,
  metadataOf,
  serviceAccount,
} from './workload.ts';

export const PROXY_FILE = 'rmq-proxy.json';

/** `version` is the operator's version. It is used if the spec names no version. */
export function proxyObjects(proxy: Proxy, version: string, properties: Properties): Rendered[] {
  const { spec } = proxy;
  const name = proxyName(proxy);
  const owner = proxyOwner(proxy, version);
  const role: PodRole = {
    owner,
    spec,
    file: { name: PROXY_FILE, configMap: name },
    restartHash: restartHash(properties, everyKeyRestarts),
    listenPort: PROXY_PORTS.remoting,
    morePorts: [{ name: 'grpc', containerPort: PROXY_PORTS.grpc }],
    assignments: [],
    env: [],
    serviceAccount: name,
    spreading: spreadingOf(APART, { group: selectorOf(owner) }),
    lifecycle: pauseBeforeStop(spec.pod.terminationGracePeriodSeconds),
  };
  return [
    serviceAccount(metadataOf(owner, name)),
    configMap(role, properties),
    ...servedListeners(spec).map((listener) => listenerService(proxy, owner, listener)),
    disruptionBudget(role, name, 1),
    deployment(role, name, spec.replicas),
  ];
}

export function proxyOwner(proxy: Proxy, version: string): Owner {
  const { metadata, spec } = proxy;
  // This label makes the cluster's PodMonitor also select proxies that the cluster does not own.
  const labels = { [CLUSTER_LABEL]: proxyClusterName(proxy) };
  return {
    component: 'proxy',
    metadata: { ...metadata, labels },
    version: spec.version ?? version,
  };
}

export function proxyName({ metadata }: Proxy): string {
  return `${metadata.name}-proxy`;
}

/**
 * Delays a pod's stop by a sixth of the grace period, so that load balancers and nodes stop routing to
 * it first. It uses Node.js, because the image has no `sleep` and Kubernetes before 1.34 may have no sleep action.
 */
function pauseBeforeStop(graceSeconds: number): Container['lifecycle'] {
  const pauseMs = Math.round((graceSeconds * 1000) / 6);
  return { preStop: { exec: { command: ['node', '-e', `setTimeout(() => {}, ${pauseMs})`] } } };
}

function listenerService(proxy: Proxy, owner: Owner, listener: Listener): Service {
  const { service, port, nodePort } = proxy.spec.listeners[listener];
  const getsCalls = listener === 'grpc' && proxy.spec.listeners.grpc.route?.kind === 'GRPCRoute';
  return clientService(owner, proxyServiceName(proxy, listener), service, {
    name: listener,
    port,
    targetPort: listener,
    // Ask for HTTP/2 explicitly, because not every Gateway chooses it by itself.
    ...(getsCalls && { appProtocol: 'kubernetes.io/h2c' }),
    ...(nodePort !== undefined && { nodePort }),
  });
}
