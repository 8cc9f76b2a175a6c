import { expect, test } from 'vitest';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NameServerClient } from './name-server-client.ts';
import { RemotingClient } from './remoting-client.ts';

test('calls that fail at the same time all reach the next name server', () =>
  SimulatedCluster.run({ groups: [] }, async ({ runtime }) => {
    const first = { ...runtime.random, below: () => 0 };
    const client = new NameServerClient(new RemotingClient(runtime), first, [
      'names0:1',
      'names0:9876',
    ]);
    const routes = await Promise.all([client.findRouteData('a'), client.findRouteData('b')]);
    expect(routes).toEqual([undefined, undefined]);
  }));

test('a name server that still waits for its brokers is passed over', () =>
  SimulatedCluster.run({ groups: [], nameServers: 2 }, async (cluster) => {
    const { runtime } = cluster;
    cluster.server('names0').restart(['needWaitForService=true']);
    await cluster.heal();
    const first = { ...runtime.random, below: () => 0 };
    const routeFrom = (...addresses: string[]) =>
      new NameServerClient(new RemotingClient(runtime), first, addresses).findRouteData('a');
    expect(await routeFrom('names0:9876', 'names1:9876')).toBeUndefined();
    await expect(routeFrom('names0:9876')).rejects.toThrow('name server not ready');
  }));
