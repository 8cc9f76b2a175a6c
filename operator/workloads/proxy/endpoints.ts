/** The addresses at which clients reach the proxies, inside and outside of Kubernetes. Pure. */
import {
  type Proxy,
  type ProxyStatus,
  proxyAddress,
  proxyServiceName,
  servedListeners,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { findLoadBalancer, type LiveService } from '../core/services.ts';

/** `node` is the address of any node, because a node port is open on all nodes. */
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
