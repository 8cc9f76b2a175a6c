/**
 * Delays the publication of a listener of the name servers or the proxy. Pure.
 *
 * Invariant: unless the spec allows it, a listener is published only after all of its running pods
 * refuse strangers. One edit may thus turn `auth` on and ask for a load balancer.
 */
import {
  meets,
  nameServerListener,
  type PublishedListener,
  proxyListener,
  type RocketMQCluster,
  refusesStrangers,
} from '../../manifest/mod.ts';

export interface Running {
  readonly kind: string;
  readonly spec: object;
  readonly isSettled: boolean;
}

interface Block {
  readonly service?: object | undefined;
  readonly allowUnauthenticated?: boolean | undefined;
}

export function withHeldListeners(
  cluster: RocketMQCluster,
  running: readonly Running[],
): RocketMQCluster {
  const { nameServer, proxy } = cluster.spec;
  const liveProxy = running.find(({ kind }) => kind === 'Proxy');
  const liveNameServer = running.find(({ kind }) => kind === 'NameServer');
  const listeners = Object.entries(proxy?.listeners ?? {}).map(([name, block]) => {
    const listener = proxyListener(name as 'grpc' | 'remoting');
    return [name, block && held(block, listener, liveProxy)] as const;
  });
  return {
    ...cluster,
    spec: {
      ...cluster.spec,
      ...(nameServer && { nameServer: held(nameServer, nameServerListener(), liveNameServer) }),
      ...(proxy?.listeners && { proxy: { ...proxy, listeners: Object.fromEntries(listeners) } }),
    },
  };
}

function held<Given extends Block>(
  block: Given,
  { isPublished, isAllowed }: PublishedListener,
  live: Running | undefined,
): Given {
  if (live === undefined || block.allowUnauthenticated === true) return block;
  const isClosed = meets(live.spec, refusesStrangers());
  if (meets(live.spec, isPublished)) {
    // A listener that is open already stays while `auth` goes through its steps.
    return !isClosed && meets(live.spec, isAllowed)
      ? { ...block, allowUnauthenticated: true }
      : block;
  }
  if (isClosed && live.isSettled) return block;
  const { route: _route, nodePort: _port, ...rest } = block as Given & Record<string, unknown>;
  const { type: _type, ...service } = (block.service ?? {}) as Record<string, unknown>;
  return { ...rest, ...(block.service && { service }) } as Given;
}
