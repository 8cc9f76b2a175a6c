/** Brokers and proxies find their name servers by DNS or by an address server, and follow changes. */

import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { brokerRequests, nameServerRequests } from '../protocol/mod.ts';
import { type Settings } from './cluster/spec.ts';
import { SMALL_FILES } from './simulation/clusters/servers.ts';
import { SimulatedCluster } from './simulation/clusters/simulated-cluster.ts';
import { singleBroker } from './simulation/clusters/specs.ts';
import { FakeAddressServer } from './wire/address-server.ts';

const NAMES = ['names0', 'names1', 'names2'];
const BY_ADDRESS_SERVER = ['fetchNamesrvAddrByAddressServer=true', 'rmqAddressServerDomain=lists'];

class World extends SimulatedCluster {
  readonly client = new RemotingClient(this.runtime);
  readonly lists = FakeAddressServer.listen(this.simulation.host('lists').boot(), 'lists');
  /** What DNS answers for every name. */
  addresses: string[] = [];

  startBroker(settings: Settings): void {
    const group = singleBroker('broker', [...SMALL_FILES, 'namesrvAddr=', ...settings]);
    for (const server of this.startBrokers(group)) {
      server.adapt = (runtime) => {
        Object.assign(runtime.network, { lookUp: () => Promise.resolve(this.addresses) });
        return runtime;
      };
    }
  }

  /** Those of `servers` that have a route to the broker after some time. */
  async knowing(waitMs: number, asked = NAMES.map((name) => `${name}:9876`)): Promise<string[]> {
    await this.sleep(waitMs);
    const request = {
      code: nameServerRequests.GET_ROUTEINFO_BY_TOPIC.code,
      fields: { topic: 'broker' },
    };
    const answers = await Promise.all(asked.map((address) => this.client.call(address, request)));
    return asked.filter((_, index) => answers[index]?.code === 0);
  }
}

function inWorld(body: (world: World) => Promise<void>): Promise<void> {
  return new World({ groups: [], nameServers: 3 }).run(body);
}

test('a broker registers with every address of a name, and follows DNS', () =>
  inWorld(async (world) => {
    world.addresses = ['names0', 'names1'];
    world.startBroker(['namesrvAddr=names:9876', 'fetchNameSrvAddrByDnsLookup=true']);
    expect(await world.knowing(2000)).toEqual(['names0:9876', 'names1:9876']);
    world.addresses = ['names1', 'names2'];
    expect(await world.knowing(120_000)).toEqual(['names1:9876', 'names2:9876']);
  }));

test('a broker follows the address server, and is not ready before it has answered', () =>
  inWorld(async (world) => {
    const lists = await world.lists;
    world.startBroker(BY_ADDRESS_SERVER);
    expect([await world.knowing(5000), world.server('broker').broker.ready()]).toEqual([[], false]);
    lists.list('names0:9876;names1:9876');
    expect(await world.knowing(5000)).toEqual(['names0:9876', 'names1:9876']);
    expect(world.server('broker').broker.ready()).toBe(true);
    lists.list('names2:9876');
    expect(await world.knowing(11_000)).toEqual(['names2:9876']);
    lists.answer = undefined;
    expect(await world.knowing(300_000)).toEqual(['names2:9876']);
  }));

test('name servers that are set by request take the place of the address server', () =>
  inWorld(async (world) => {
    (await world.lists).list('names0:9876');
    world.startBroker(BY_ADDRESS_SERVER);
    expect(await world.knowing(2000)).toEqual(['names0:9876']);
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    await world.client.call('broker:10911', { code, body: Buffer.from('namesrvAddr=names1:9876') });
    expect(await world.knowing(30_000)).toEqual(['names1:9876']);
  }));

test('a broker whose address server is not named serves without name servers', () =>
  inWorld(async (world) => {
    world.startBroker(['fetchNamesrvAddrByAddressServer=true']);
    expect(await world.knowing(2000)).toEqual([]);
    expect(world.server('broker').broker.ready()).toBe(true);
  }));

test('a proxy takes its name servers from namesrvDomain', () =>
  inWorld(async (world) => {
    const lists = await world.lists;
    world.startBroker(['namesrvAddr=names1:9876']);
    const settings = ['namesrvDomain=lists:8080', 'namesrvDomainSubgroup=shop'];
    world.startProxy('proxy', settings);
    expect(await world.knowing(2000, ['proxy:8080'])).toEqual([]);
    lists.list('names0:9876');
    expect(await world.knowing(5000, ['proxy:8080'])).toEqual([]);
    lists.list('names1:9876');
    expect(await world.knowing(60_000, ['proxy:8080'])).toEqual(['proxy:8080']);
    expect(lists.requests[0]).toBe('GET /rocketmq/shop HTTP/1.1');
  }));
