/** Observes the objects of a `Proxy` in Kubernetes. Its processes are judged by their probes. */
import {
  PROXY_FILE,
  type Properties,
  type Proxy,
  type ProxyStatus,
  proxyAddress,
  proxyName,
  proxyNameServers,
  proxyServiceName,
  servedListeners,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { type Context, type KubeObject, resources } from '../../kube/mod.ts';
import {
  findNameServers,
  type LiveConfigMap,
  podsOfComponent,
  propertiesIn,
} from '../core/observe.ts';
import { withWarning } from '../core/pod-events.ts';
import { type PodFacts, podFacts } from '../core/pod-facts.ts';
import { findLoadBalancer, type LiveService } from '../core/services.ts';

export interface LiveProxy extends KubeObject {
  readonly spec?: Partial<Proxy['spec']>;
  readonly status?: ProxyStatus;
}

interface LiveDeployment extends KubeObject {
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
  };
}

export interface Observed {
  readonly manifest: Proxy;
  /** Undefined while the NameServer is missing or invalid. */
  readonly nameServers: readonly string[] | undefined;
  readonly deployment: LiveDeployment | undefined;
  readonly file: Properties | undefined;
  /** The pods, except those that are stopping or have ended. */
  readonly pods: readonly PodFacts[];
  readonly endpoints: NonNullable<ProxyStatus['endpoints']>;
  readonly was: ProxyStatus | undefined;
  readonly nowMs: number;
  readonly version: string;
  /** Whether a new pod template is held back. See `workloads/core/rendered-by.ts`. */
  readonly keepsPods?: boolean;
}

/** The phases of ended pods. Unlike a StatefulSet, a Deployment leaves evicted pods behind. */
const ENDED: readonly unknown[] = ['Failed', 'Succeeded'];

export async function observe(
  object: LiveProxy,
  manifest: Proxy,
  context: Context,
): Promise<Observed> {
  const { caches, clock, version } = context;
  const { metadata, spec } = manifest;
  const { namespace } = metadata;
  const owner = object.metadata;
  const pods = podsOfComponent('proxy', metadata, context)
    .filter(
      (pod) => pod.metadata.deletionTimestamp === undefined && !ENDED.includes(pod.status?.phase),
    )
    .toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const node = pods.find((pod) => podFacts(pod).isReady)?.status?.hostIP;
  const configMap = caches
    .of<LiveConfigMap>(resources.configMaps)
    .find({ namespace, name: proxyName(manifest) });
  return {
    manifest,
    nameServers: findNameServers(proxyNameServers(spec), namespace, context),
    deployment: caches.of<LiveDeployment>(resources.deployments).ownedBy(owner)[0],
    file: propertiesIn(configMap, PROXY_FILE),
    endpoints: endpointsOf(
      manifest,
      caches.of<LiveService>(resources.services).ownedBy(owner),
      node,
    ),
    pods: await Promise.all(pods.map((pod) => withWarning(context, namespace, podFacts(pod)))),
    was: object.status,
    nowMs: clock.wallMs(),
    version,
  };
}

// The addresses at which clients reach the proxies, inside and outside of Kubernetes.

/** `node` is the address of any node, because a node port is open on all nodes. */
function endpointsOf(
  proxy: Proxy,
  services: readonly LiveService[],
  node: string | undefined,
): NonNullable<ProxyStatus['endpoints']> {
  return servedListeners(proxy.spec).map((name) => {
    const service = services.find(
      ({ metadata }) => metadata.name === proxyServiceName(proxy, name),
    );
    const external =
      proxy.spec.listeners[name].advertised ?? (service && findExternal(service, node));
    return {
      name,
      internal: proxyAddress(proxy, name),
      ...(external !== undefined && { external }),
    };
  });
}

function findExternal(service: LiveService, node: string | undefined): string | undefined {
  const { type, ports: [first] = [] } = service.spec;
  const [host, port] =
    type === 'NodePort' ? [node, first?.nodePort] : [findLoadBalancer(service), first?.port];
  return host === undefined || port === undefined ? undefined : formatAddress({ host, port });
}
