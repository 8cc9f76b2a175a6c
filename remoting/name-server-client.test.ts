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
