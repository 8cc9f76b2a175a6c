/** What lives with two sites have found, and that their own check can fail. */
import { expect, test, vi } from 'vitest';
import type { Broker } from '../../../broker/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { hasOneLogFile, TIERED_SITE } from '../../fakes/tiered-sites.ts';
import { MemoryBucket } from '../../s3/memory-bucket.ts';
import type { Host } from '../host.ts';
import { seeds } from '../seeds.ts';
import { separate } from './faults/fault.ts';
import {
  finishSwitchover,
  type SwitchStep,
  switchSteps,
  switchUntil,
} from './faults/switch-steps.ts';
import { GroupClient } from './group-client.ts';
import { TwoSites } from './two-sites.ts';

async function startSites(eastBrokers: number, westBrokers = 1, seed = 1, isTiered = false) {
  const sites = new TwoSites(seed, {
    east: { brokers: eastBrokers, controllers: 1 },
    west: { brokers: westBrokers, controllers: 1 },
    roundTripMs: 0,
    isStandbyLate: false,
    namesAllMachines: false,
  });
  if (isTiered) {
    sites.bucket = new MemoryBucket();
    sites.settings.push(...TIERED_SITE);
  }
  sites.simulation.watch(() => sites.checkWriter());
  await sites.begin();
  return sites;
}

test('a replica that learns of a switchover before its master does not take its site for the primary', async () => {
  const sites = await startSites(2);
  const { master, simulation } = sites;
  const [replica] = sites.replicas() as [Host];
  await switchUntil(sites, 'its controllers have elected');
  separate(sites, [master], sites.controllers);
  await simulation.run(100);
  expect(sites.brokerOn(master)?.role.isMaster).toBe(true);
  expect(sites.brokerOn(replica)?.site?.report).toMatchObject({ epoch: 2e6, isPrimary: false });
});

test('the check fails if both sites serve, and the life has made no promotion', async () => {
  const sites = await startSites(1);
  const { simulation, standby } = sites;
  const client = new GroupClient(sites.addHost('client').boot(), () => ['a:10911']);
  separate(sites, sites.brokers, standby.brokers);
  const promotion = { code: brokerRequests.PROMOTE_SITE.code, fields: { generation: '1' } };
  await simulation.settle(standby.ask(standby.master, promotion));
  await expect(simulation.settle(client.send('orders', 'x'))).rejects.toThrow('a serves although');
});

test('a topic that only the former primary has deleted comes back, also after a crash', async () => {
  const sites = await startSites(2);
  const { brokers, simulation, standby } = sites;
  const addresses = brokers.map(({ name }) => `${name}:10911`);
  const client = new GroupClient(sites.addHost('client').boot(), () => addresses);
  await simulation.settle(client.createTopic('orders'));
  await simulation.settle(client.send('orders', 'x'));
  // Recovery does not read the log before its checkpoint.
  for (let count = 0; count < 9; count++) {
    await simulation.settle(client.send('filler', '.'.repeat(30_000)));
  }
  await sites.skip(11_000);
  await simulation.run(500);
  await sites.healBoth();
  separate(sites, brokers, standby.brokers);
  await simulation.settle(client.change('DELETE_TOPIC_IN_BROKER', { topic: 'orders' }));
  await simulation.run(100);
  for (const host of brokers) host.kill();
  await simulation.settle(sites.change('PROMOTE_SITE', standby.brokers, 1));
  sites.swap();
  await sites.healBoth();
  const queues = brokers.map((host) => sites.brokerOn(host)?.store.topic('orders').queue(0));
  expect(queues.map((queue) => queue?.maxOffset)).toEqual([1, 1]);
});

test.each(seeds({ quick: 1, gate: 2, search: 200 }))(
  'a former primary gives its tail up once, whoever is elected meanwhile: seed %i',
  async (seed) => {
    const sites = await startSites(3, 1, seed);
    const { brokers, simulation, standby } = sites;
    const addresses = brokers.map(({ name }) => `${name}:10911`);
    const client = new GroupClient(sites.addHost('client').boot(), () => addresses);
    await simulation.settle(client.createTopic('orders'));
    await sites.healBoth();
    separate(sites, brokers, standby.brokers);
    const from = sites.endOf(sites.master);
    for (let count = 0; count < 20; count++) {
      await simulation.settle(client.send('orders', '.'.repeat(30_000)));
    }
    await simulation.run(100);
    await simulation.settle(sites.change('PROMOTE_SITE', standby.brokers, 1));
    sites.swap();
    const promoted = new GroupClient(client.runtime, () => ['v:10911']);
    for (let count = 0; count < 40; count++) {
      await simulation.settle(promoted.send('orders', '.'.repeat(20_000)));
    }
    // So that an election may find them with different parts of the new log.
    await sites.standby.configure(brokers, ['otherSiteBytesPerSecond=400000']);
    for (const { diskFaults } of brokers) diskFaults.syncUsMax = simulation.prng.pick([1e4, 1e5]);
    const hasTail = (host: Host) => sites.endOf(host) > from + 30_000 && sites.termOf(host) < 1e6;
    const [cut, regrown] = [new Set<Host>(), new Set<string>()];
    simulation.watch(() => {
      for (const host of brokers) {
        if (hasTail(host) && cut.has(host)) regrown.add(host.name);
        if (hasTail(host) || cut.has(host)) continue;
        cut.add(host);
        // The cut of a long tail takes more time than the controllers allow.
        host.pause(simulation.prng.pick([1, simulation.prng.between(1000, 2000)]));
      }
    });
    await sites.healBoth(20_000);
    expect([cut.size, [...regrown]]).toEqual([3, []]);
    const kept = brokers.map((host) => sites.brokerOn(host)?.site?.lost.messageCount);
    expect(kept).toEqual([20, 20, 20]);
  },
);

test.each([
  ['together', 0],
  ['together', 60],
  ['one after the others', 0],
  ['one after the others', 60],
] as const)(
  'each broker keeps a tail that has left its disk, if they return %s, after %i new messages',
  async (how, newCount) => {
    const sites = await startSites(3, 1, 1, true);
    const { brokers, simulation, standby } = sites;
    const runtime = sites.addHost('client').boot();
    const fill = async (hosts: readonly Host[], count: number): Promise<void> => {
      const client = new GroupClient(runtime, () => hosts.map(({ name }) => `${name}:10911`));
      await simulation.settle(client.createTopic('orders'));
      for (let sent = 0; sent < count; sent++) {
        expect(await simulation.settle(client.send('orders', '.'.repeat(20_000)))).toBeDefined();
      }
      const isTiered = (host: Host) => hasOneLogFile(sites.brokerOn(host));
      await simulation.run(60_000, () => hosts.every(isTiered));
      expect(hosts.every(isTiered)).toBe(true);
    };
    await fill(brokers, 20);
    await sites.healBoth();
    const mends = brokers.map(({ name }) => simulation.network.partition(name, 'v'));
    await fill(brokers, 40);
    const [late] = sites.replicas() as [Host];
    for (const host of brokers) host.kill();
    await simulation.settle(sites.change('PROMOTE_SITE', standby.brokers, 1));
    sites.swap();
    await fill(sites.brokers, newCount);
    if (how !== 'together') {
      const early = brokers.filter((host) => host !== late);
      for (const mend of mends) mend();
      // After the second start, the elected broker no longer knows where it has cut its log.
      for (let starts = 0; starts < 2; starts++) {
        for (const host of early) if (host.isRunning) host.kill();
        for (const host of early) host.restart();
        await simulation.run(20_000);
      }
      await standby.require('they have cut', () => early.every((host) => sites.termOf(host) > 1e6));
    }
    await sites.healBoth();
    await simulation.run(20_000);
    const kept = brokers.map((host) => sites.brokerOn(host)?.site?.lost.messageCount);
    // `createTopic` sends one more message.
    expect(kept).toEqual([41, 41, 41]);
  },
);

test.each(['cuts its log', 'is killed after the cut', 'copies the log anew'] as const)(
  'a timed message of the promoted site comes after a failback within the same second, if the former primary %s',
  async (how) => {
    const sites = await startSites(1);
    const { brokers, simulation, standby } = sites;
    const runtime = sites.addHost('client').boot();
    const east = new GroupClient(runtime, () => ['a:10911']);
    const west = new GroupClient(runtime, () => ['v:10911']);
    const sendAt = (client: GroupClient, body: string, dueMs: number) =>
      simulation.settle(client.send('orders', body, `TIMER_DELIVER_MS\u0001${dueMs}\u0002`));
    const secondMs = Math.ceil(runtime.clock.wallMs() / 1000) * 1000 + 2000;
    await sendAt(east, 'common', secondMs - 1900);
    await sites.healBoth();
    separate(sites, brokers, standby.brokers);
    await sendAt(east, 'lost', secondMs + 60_000);
    await simulation.settle(sites.change('PROMOTE_SITE', standby.brokers, 1));
    sites.swap();
    await sendAt(west, 'wanted', secondMs + 990);
    await simulation.run(secondMs + 10 - runtime.clock.wallMs());
    // The east learns of the promotion, and its progress settles before it can cut its log.
    const former = brokers[0] as Host;
    const { replication, site, store } = sites.brokerOn(former) as Broker;
    const keepTail = vi
      .spyOn(site as NonNullable<typeof site>, 'keepTail')
      .mockReturnValue('later');
    sites.endFaults();
    await simulation.run(500);
    keepTail.mockRestore();
    const end = store.writtenEnd;
    if (how === 'copies the log anew') store.clear();
    replication.follower.reconnect();
    if (how === 'is killed after the cut') {
      await simulation.run(100, () => store.writtenEnd < end);
      await simulation.run(10);
      former.kill();
      former.restart();
    }
    await sites.healBoth();
    await sites.require('it steps down', () => sites.change('SWITCH_SITE', sites.brokers, 1));
    expect(runtime.clock.wallMs()).toBeLessThan(secondMs + 990);
    await simulation.run(3000);
    const pulled = await simulation.settle(east.pull('orders', 1));
    expect(String(pulled?.body)).toContain('wanted');
  },
);

test.each(Object.keys(switchSteps) as SwitchStep[])(
  'a switchover ends without a person if a broker of the primary loses its disk when %s',
  async (step) => {
    for (const isMaster of [true, false]) {
      const sites = await startSites(2);
      const victim = (isMaster ? sites.master : sites.replicas()[0]) as Host;
      await switchUntil(sites, step);
      victim.kill();
      victim.replaceDisk();
      victim.restart();
      await finishSwitchover(sites);
      await sites.healBoth();
      expect(sites.master.name).toBe('v');
    }
  },
);

test('a standby may begin with the copied store of a larger site', async () => {
  const sites = await startSites(3, 2);
  const { brokers, controllers } = sites.standby;
  await sites.simulation.run(1500);
  for (const host of [...brokers, ...controllers]) {
    host.kill();
    host.replaceDisk(host === brokers[0] ? sites.master.snapshot() : undefined);
  }
  await expect(sites.healBoth()).resolves.toBeUndefined();
});
