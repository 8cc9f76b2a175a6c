/**
 * What happens to a DLedger group: the events of `events.ts` that need no controller, and the faults
 * of DLedger's published chaos run. None destroys a majority of the copies of a message.
 */
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Host } from '../host.ts';
import { type Cluster, Violation } from './cluster.ts';
import { type Event, type EventName, events, expire, wait } from './events.ts';

const shared: readonly EventName[] = [
  'hand-over',
  'master killed',
  'master frozen',
  'replica frozen',
  'master cut off from its replicas',
  'replica dies silently while the master restarts',
  'disk replaced',
  'disk replaced after the retention',
  'disk of a replica fills up, and it is restarted',
  'disk of the master fills up while its replicas are slow',
  'power cut of all machines, with synced sends',
  'many faults at once',
];

/** The brokers in an order that the seed chooses, as a largest minority and the rest. */
function split({ brokers, simulation }: Cluster): [minority: Host[], majority: Host[]] {
  const left = [...brokers];
  const all = brokers.flatMap(() => left.splice(simulation.prng.below(left.length), 1));
  return [all.slice(0, all.length >> 1), all.slice(all.length >> 1)];
}

function separate({ simulation }: Cluster, some: readonly Host[], others: readonly Host[]): void {
  for (const one of some) {
    for (const other of others) simulation.network.partition(one.name, other.name);
  }
}

export const dledgerEvents: Readonly<Record<string, Event>> = {
  ...Object.fromEntries(shared.map((name) => [name, events[name]])),

  async 'minority cut off'({ cluster, requireService }) {
    separate(cluster, ...split(cluster));
    await wait(cluster, 1000, 1100);
    await requireService();
  },

  async 'minority killed'({ cluster, requireService }) {
    for (const host of split(cluster)[0]) host.kill();
    await requireService();
  },

  async 'majority killed, and a part of it returns'({ cluster, requireService }) {
    const [, majority] = split(cluster);
    for (const host of majority) host.kill();
    await wait(cluster, 1, 3000);
    cluster.start(cluster.simulation.prng.pick(majority));
    await requireService();
  },

  async 'majority frozen'({ acknowledged, cluster }) {
    for (const host of split(cluster)[1]) host.pause(3000);
    await wait(cluster, 100, 100);
    const before = acknowledged();
    await wait(cluster, 2800, 2800);
    if (acknowledged() > before) throw new Violation('a minority has acknowledged a message');
  },

  async 'two halves with a bridge'({ cluster, requireService }) {
    const [minority, [, ...others]] = split(cluster);
    separate(cluster, minority, others);
    await wait(cluster, 1000, 3000);
    await requireService();
  },

  async 'a ring in which each broker reaches its neighbours'({ cluster, requireService }) {
    const ring = split(cluster).flat();
    for (const [at, host] of ring.entries()) {
      separate(cluster, [host], ring.slice(at + 2, at + ring.length - 1));
    }
    await wait(cluster, 1000, 3000);
    await requireService();
  },

  async 'power cut of a minority'({ cluster, requireService }) {
    const [minority] = split(cluster);
    for (const host of minority) host.crash();
    await wait(cluster, 1, 1500);
    for (const host of minority) cluster.start(host);
    await requireService();
  },

  async 'the only other copies are lost in a power cut, while the master is away'({ cluster }) {
    const { master } = cluster;
    const replicas = cluster.replicas();
    const [stale, lossy] = [
      replicas.slice(0, cluster.size >> 1),
      replicas.slice(cluster.size >> 1),
    ];
    separate(cluster, stale, [master]);
    await wait(cluster, 200, 800);
    master.kill();
    const isReplaced = cluster.simulation.prng.chance(1, 2);
    for (const host of lossy) {
      host.crash();
      if (isReplaced) host.replaceDisk();
      cluster.start(host);
    }
    await wait(cluster, 3000, 12_000);
  },

  async 'old master returns with messages that nobody else has'({ cluster, requireService }) {
    const { master } = cluster;
    separate(cluster, [master], cluster.replicas());
    await wait(cluster, 100, 900);
    master.kill();
    await requireService();
    cluster.simulation.network.heal();
    cluster.master.kill();
    cluster.start(master);
    await requireService();
  },

  async 'replica away past the retention'(life) {
    const { cluster } = life;
    const [away, ...others] = cluster.replicas() as [Host, ...Host[]];
    await cluster.stop(away);
    await life.withoutTransactions(() => expire(cluster, [cluster.master, ...others]));
    await cluster.heal();
    await cluster.handOverTo(away);
  },

  async 'another broker is preferred'({ cluster, requireService }) {
    const [preferred] = cluster.replicas() as [Host];
    const setting = `preferredLeaderId=n${cluster.idOf(preferred) - 1}`;
    for (const host of cluster.brokers) {
      await cluster.stop(host);
      cluster.start(host, [setting]);
      await cluster.heal();
    }
    await cluster.require('it is the master', () => cluster.master === preferred, 3000);
    await requireService();
    await cluster.restartInTurn();
  },

  async 'full disks and other faults at once'({ cluster }) {
    await injectFaultsEverywhere({
      simulation: cluster.simulation,
      hosts: cluster.brokers,
      clients: [],
      always: ['isolation'],
      sometimes: ['kill', 'full disk', 'pause', 'partition'],
      durationMs: 6000,
    });
    await wait(cluster, 1500, 1600);
  },
};
