import { expect, test } from 'vitest';
import { nameServerProgram } from '../simulation/clusters/servers.ts';
import { simulated } from '../simulation/mod.ts';
import { NameServerClient } from './name-server-client.ts';
import { RemotingClient } from './remoting-client.ts';

test('calls that fail at the same time all reach the next name server', () =>
  simulated(1, async (runtime, simulation) => {
    const host = simulation.host('names');
    await nameServerProgram(host)(host.boot());
    const first = { ...runtime.random, below: () => 0 };
    const client = new NameServerClient(new RemotingClient(runtime), first, [
      'names:1',
      'names:9876',
    ]);
    const routes = await Promise.all([client.findRouteData('a'), client.findRouteData('b')]);
    expect(routes).toEqual([undefined, undefined]);
  }));

test('a name server that still waits for its brokers is passed over', () =>
  simulated(1, async (runtime, simulation) => {
    const [starting, running] = [simulation.host('starting'), simulation.host('running')];
    await nameServerProgram(starting, ['needWaitForService=true'])(starting.boot());
    await nameServerProgram(running)(running.boot());
    const first = { ...runtime.random, below: () => 0 };
    const routeFrom = (...addresses: string[]) =>
      new NameServerClient(new RemotingClient(runtime), first, addresses).findRouteData('a');
    expect(await routeFrom('starting:9876', 'running:9876')).toBeUndefined();
    await expect(routeFrom('starting:9876')).rejects.toThrow('name server not ready');
  }));
