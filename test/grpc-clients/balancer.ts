/** One address in front of the proxies of a cluster, like a Service of Kubernetes. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { PORTS } from '../cluster/layout.ts';
import { isReady } from '../cluster/logged-state.ts';
import type { ProcessCluster } from '../cluster/process-cluster.ts';
import { serversOf } from '../cluster/running-cluster.ts';

export interface Balancer extends Disposable {
  readonly address: string;
}

/** Passes each new connection to the next proxy that is ready. */
export async function startBalancer(cluster: ProcessCluster): Promise<Balancer> {
  const [host, port] = [cluster.network.host('balancer').address, PORTS.proxy];
  let turn = 0;
  const server = createServer({ noDelay: true }, (client) => {
    const ready = serversOf(cluster, 'proxy').filter((proxy) => isReady(proxy));
    const target = ready[turn++ % ready.length];
    if (target === undefined) client.destroy();
    else {
      const proxy = connect({ host: target.host.address, port, noDelay: true });
      pipeline(client, proxy, client, () => client.destroy());
    }
  });
  await once(server.listen({ host, port }), 'listening');
  return { address: `${host}:${port}`, [Symbol.dispose]: () => void server.close() };
}
