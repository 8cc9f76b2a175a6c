/** The addresses at which clients reach the proxies, inside and outside of Kubernetes. Pure. */
import {
  type Proxy,
  type ProxyStatus,
  proxyAddress,
  proxyServiceName,
  servedListeners,
} from '../../manifest/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import type { KubeObject } from '../kube/mod.ts';

export interface LiveService extends KubeObject {
  readonly spec: {
    readonly type?: string;
    readonly ports?: readonly { readonly port: number; readonly nodePort?: number }[];
  };
  readonly status?: {
    readonly loadBalancer?: {
      readonly ingress?: readonly { readonly hostname?: string; readonly ip?: string }[];
    };
  };
}

/** `node` is the address of any node: a node port is open on all of them. */
export function endpointsOf(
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

function findLoadBalancer({ status }: LiveService): string | undefined {
  const ingress = status?.loadBalancer?.ingress?.[0];
  return ingress?.hostname ?? ingress?.ip;
}
