/** Brokers and proxies find their name servers by DNS or by an address server, and follow changes. */
import { expect, test } from 'vitest';
import type { Broker } from '../broker/mod.ts';
import { brokerRequests, nameServerRequests } from '../protocol/mod.ts';
import { RemotingClient } from '../remoting/mod.ts';
import { sleep } from '../runtime/mod.ts';
import * as servers from '../simulation/clusters/servers.ts';
import { Simulation } from '../simulation/mod.ts';
import { FakeAddressServer } from './wire/address-server.ts';

const NAMES = ['one', 'two', 'three'];
const BY_ADDRESS_SERVER = ['fetchNamesrvAddrByAddressServer=true', 'rmqAddressServerDomain=lists'];

class World {
  readonly simulation = new Simulation(1);
  readonly runtime = this.simulation.host('test').boot();
  readonly client = new RemotingClient(this.runtime);
  readonly lists = FakeAddressServer.listen(this.simulation.host('lists').boot(), 'lists');
  /** What DNS answers for every name. */
  addresses: string[] = [];
  broker: Broker | undefined;

  constructor() {
    for (const host of NAMES.map((name) => this.simulation.host(name))) {
      host.start(servers.nameServerProgram(host));
    }
  }

  startBroker(settings: readonly string[]): void {
    const host = this.simulation.host('broker');
    const program = servers.brokerProgram(host, [...servers.SMALL_FILES, ...settings], (broker) => {
      this.broker = broker;
    });
    host.start((runtime) => {
      Object.assign(runtime.network, { lookUp: () => Promise.resolve(this.addresses) });
      return program(runtime);
    });
  }

  /** Those of `servers` that have a route to the broker after some time. */
  async knowing(waitMs: number, asked = NAMES.map((name) => `${name}:9876`)): Promise<string[]> {
    await sleep(this.runtime.clock, waitMs);
    const request = {
      code: nameServerRequests.GET_ROUTEINFO_BY_TOPIC.code,
      fields: { topic: 'broker' },
    };
    const answers = await Promise.all(asked.map((address) => this.client.call(address, request)));
    return asked.filter((_, index) => answers[index]?.code === 0);
  }
}

function inWorld(body: (world: World) => Promise<void>): Promise<void> {
  const world = new World();
  return world.simulation.settle(body(world), 3_600_000);
}

test('a broker registers with every address of a name, and follows DNS', () =>
  inWorld(async (world) => {
    world.addresses = ['one', 'two'];
    world.startBroker(['namesrvAddr=names:9876', 'fetchNameSrvAddrByDnsLookup=true']);
    expect(await world.knowing(2000)).toEqual(['one:9876', 'two:9876']);
    world.addresses = ['two', 'three'];
    expect(await world.knowing(120_000)).toEqual(['two:9876', 'three:9876']);
  }));

test('a broker follows the address server, and is not ready before it has answered', () =>
  inWorld(async (world) => {
    const lists = await world.lists;
    world.startBroker(BY_ADDRESS_SERVER);
    expect([await world.knowing(5000), world.broker?.ready()]).toEqual([[], false]);
    lists.list('one:9876;two:9876');
    expect(await world.knowing(5000)).toEqual(['one:9876', 'two:9876']);
    expect(world.broker?.ready()).toBe(true);
    lists.list('three:9876');
    expect(await world.knowing(11_000)).toEqual(['three:9876']);
    lists.answer = undefined;
    expect(await world.knowing(300_000)).toEqual(['three:9876']);
  }));

test('name servers that are set by request take the place of the address server', () =>
  inWorld(async (world) => {
    (await world.lists).list('one:9876');
    world.startBroker(BY_ADDRESS_SERVER);
    expect(await world.knowing(2000)).toEqual(['one:9876']);
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    await world.client.call('broker:10911', { code, body: Buffer.from('namesrvAddr=two:9876') });
    expect(await world.knowing(30_000)).toEqual(['two:9876']);
  }));

test('a broker whose address server is not named serves without name servers', () =>
  inWorld(async (world) => {
    world.startBroker(['fetchNamesrvAddrByAddressServer=true']);
    expect(await world.knowing(2000)).toEqual([]);
    expect(world.broker?.ready()).toBe(true);
  }));

test('a proxy takes its name servers from namesrvDomain', () =>
  inWorld(async (world) => {
    const lists = await world.lists;
    world.startBroker(['namesrvAddr=two:9876']);
    const host = world.simulation.host('proxy');
    const settings = ['namesrvDomain=lists:8080', 'namesrvDomainSubgroup=shop'];
    host.start(servers.proxyProgram(host, settings, () => undefined));
    expect(await world.knowing(2000, ['proxy:8080'])).toEqual([]);
    lists.list('one:9876');
    expect(await world.knowing(5000, ['proxy:8080'])).toEqual([]);
    lists.list('two:9876');
    expect(await world.knowing(60_000, ['proxy:8080'])).toEqual(['proxy:8080']);
    expect(lists.requests[0]).toBe('GET /rocketmq/shop HTTP/1.0');
  }));
