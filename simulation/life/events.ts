/**
 * What happens to a cluster in its life, one row each. An event begins with a healthy group of three,
 * and may leave machines down or cut off. None destroys the last copy of an acknowledged message.
 */
import { brokerRequests } from '../../protocol/mod.ts';
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Host } from '../host.ts';
import { ASYNC, type Cluster, quorumOf, type Version, Violation } from './cluster.ts';

export interface Life {
  readonly cluster: Cluster;
  /** How many plain messages were acknowledged so far. */
  readonly acknowledged: () => number;
  /** Demands acknowledgements within `limitMs`, while the faults stay. */
  readonly requireService: (limitMs?: number) => Promise<void>;
  /** Runs `body` while clients change nothing. */
  readonly quietly: (body: () => Promise<void>) => Promise<void>;
  /** Runs `body` while no transaction is open: without a retention time it would be given up. */
  readonly withoutTransactions: (body: () => Promise<void>) => Promise<void>;
  /** Runs `body` with the weaker promises of a group that has brokers without a journal. */
  readonly withoutJournal: (body: () => Promise<void>) => Promise<void>;
}

export type Event = (life: Life) => Promise<void>;

/** Longer than any event. */
const FOR_GOOD_MS = 30_000;

function roles(cluster: Cluster): [master: Host, one: Host, other: Host] {
  return [cluster.master, ...cluster.replicas()] as [Host, Host, Host];
}

/** All servers, in an order that the seed chooses. */
function shuffled({ brokers, controllers, simulation }: Cluster): Host[] {
  const left = [...controllers, ...brokers];
  return [...left].flatMap(() => left.splice(simulation.prng.below(left.length), 1));
}

export function wait({ simulation }: Cluster, leastMs: number, mostMs: number): Promise<void> {
  return simulation.run(simulation.prng.between(leastMs, mostMs));
}

/** Removes old files until each of the brokers has lost the log before `end`. */
export async function expire(
  cluster: Cluster,
  hosts: readonly Host[],
  end: number = cluster.brokerOn(cluster.master)?.store.writtenEnd ?? 0,
): Promise<void> {
  const { code } = brokerRequests.DELETE_EXPIRED_COMMITLOG;
  const hasExpired = (host: Host): boolean => (cluster.brokerOn(host)?.store.minOffset ?? 0) > end;
  await cluster.configure(hosts, ['fileReservedTime=0']);
  for (let round = 0; !hosts.every(hasExpired); round++) {
    if (round === 60) throw new Violation('old messages are not removed');
    await cluster.simulation.run(1000);
    for (const host of hosts) void cluster.ask(host, { code });
  }
  await cluster.configure(hosts, ['fileReservedTime=72']);
}

async function replaceDisk({ cluster }: Life): Promise<void> {
  const [, replica] = roles(cluster);
  replica.kill();
  replica.replaceDisk();
  await cluster.heal();
  await cluster.handOverTo(replica);
}

function loseControllers({ controllers }: Cluster): void {
  for (const host of controllers) {
    host.kill();
    host.replaceDisk();
  }
}

export const events = {
  async 'hand-over'({ cluster, requireService }) {
    await cluster.handOverTo(roles(cluster)[1]);
    await requireService();
  },

  async 'master killed'({ cluster, requireService }) {
    cluster.master.kill();
    await requireService();
  },

  async 'master frozen'({ cluster, requireService }) {
    cluster.master.pause(4000);
    await requireService();
    await wait(cluster, 4000, 4500);
  },

  async 'replica frozen'({ cluster, requireService }) {
    const pauseMs = cluster.simulation.prng.between(1000, 3000);
    roles(cluster)[1].pause(pauseMs);
    await wait(cluster, 20, 20);
    await requireService();
  },

  async 'master and leading controller frozen'({ cluster, requireService }) {
    for (const host of [cluster.master, cluster.leader]) host?.pause(5000);
    await requireService();
    await wait(cluster, 4000, 5000);
  },

  async 'master cut off from its replicas'({ cluster, requireService }) {
    const [master, ...replicas] = roles(cluster);
    const isOneWay = cluster.simulation.prng.chance(1, 3);
    for (const { name } of replicas) {
      cluster.simulation.network.partition(master.name, name, isOneWay);
    }
    await requireService();
    await cluster.require('another broker is the master', () => cluster.master !== master, 3000);
  },

  async 'some links of one broker fail'({ cluster, requireService }) {
    const { network, prng } = cluster.simulation;
    const victim = prng.chance(2, 3) ? cluster.master : roles(cluster)[1];
    for (const other of [...cluster.controllers, ...cluster.brokers]) {
      if (other === victim || prng.chance(1, 2)) continue;
      const [from, to] = prng.chance(1, 2) ? [victim, other] : [other, victim];
      // Simulated heartbeats would pass a one-way link for ever; TCP stops without acknowledgements.
      const isOneWay = cluster.brokers.includes(other) && prng.chance(1, 3);
      network.partition(from.name, to.name, isOneWay);
    }
    await requireService();
    await wait(cluster, 1000, 3000);
    await requireService();
  },

  async 'servers in a ring, or in two halves with a bridge'({ cluster }) {
    const { network, prng } = cluster.simulation;
    const names = shuffled(cluster).map(({ name }) => name);
    const isRing = prng.chance(1, 2);
    for (const [index, name] of names.entries()) {
      // In the ring each server reaches two on either side. The third one is the bridge.
      const unreached = isRing ? [names[index + 3]] : index < 2 ? names.slice(3) : [];
      for (const other of unreached) if (other !== undefined) network.partition(name, other);
    }
    await wait(cluster, 2000, 4000);
  },

  async 'replica dead while the other is not heard'({ cluster, requireService }) {
    const [, dead, unheard] = roles(cluster);
    for (const { name } of cluster.controllers) {
      cluster.simulation.network.partition(unheard.name, name);
    }
    await wait(cluster, 2200, 2500);
    dead.kill();
    await requireService();
  },

  async 'replicas fail during a send, then the disk of the master'({
    acknowledged,
    cluster,
    requireService,
  }) {
    const [master, ...replicas] = roles(cluster);
    for (const host of replicas) host.pause(FOR_GOOD_MS);
    await wait(cluster, 20, 20);
    const before = acknowledged();
    await wait(cluster, 50, 300);
    for (const host of replicas) host.kill();
    await wait(cluster, 300, 1000);
    if (acknowledged() > before) throw new Violation('a message with one copy is acknowledged');
    master.crash();
    master.replaceDisk();
    for (const host of replicas) cluster.start(host);
    await requireService();
  },

  async 'replica dies silently while the master restarts'({ cluster, requireService }) {
    const [master, replica] = roles(cluster);
    replica.pause(FOR_GOOD_MS);
    master.kill();
    await wait(cluster, 1, 200);
    cluster.start(master);
    await requireService();
    replica.kill();
  },

  async 'power cut of the master, which is back first'({ cluster, requireService }) {
    const [master, ...replicas] = roles(cluster);
    const ids = replicas.map((host) => cluster.idOf(host));
    for (const host of replicas) host.kill();
    await wait(cluster, 1, 100);
    master.crash();
    cluster.start(master);
    await wait(cluster, 500, 3000);
    // If one has left the set before the other, nobody can know that it has everything.
    const { safety, syncStateSet = [] } = cluster.state ?? {};
    const complete = [...syncStateSet, ...(safety?.eligible ?? [])];
    cluster.start(replicas[ids.findIndex((id) => complete.includes(id))] ?? replicas[0]);
    await requireService();
  },

  async 'old snapshot restored while all brokers are down'({ cluster }) {
    const restored = cluster.simulation.prng.pick(cluster.brokers);
    const snapshot = restored.snapshot();
    await wait(cluster, 500, 1500);
    for (const host of cluster.brokers) host.kill();
    restored.replaceDisk(snapshot);
    cluster.start(restored);
    await wait(cluster, 1, 1500);
  },

  'disk replaced': replaceDisk,

  async 'disk replaced after the retention'(life) {
    await life.withoutTransactions(() => expire(life.cluster, life.cluster.brokers));
    await replaceDisk(life);
  },

  async 'replica away past the retention'({ cluster, withoutTransactions }) {
    const [master, away, other] = roles(cluster);
    await cluster.stop(away);
    await withoutTransactions(() => expire(cluster, [master, other]));
    await cluster.heal();
    await cluster.handOverTo(away);
  },

  async 'store copied to another replica'({ cluster, requireService }) {
    const [master, original, copy] = roles(cluster);
    copy.kill();
    copy.replaceDisk(original.snapshot());
    cluster.start(copy);
    await wait(cluster, 4000, 5000);
    master.kill();
    await requireService();
  },

  async 'disk of a replica fills up, and it is restarted'({ cluster, requireService }) {
    const [, replica] = roles(cluster);
    replica.diskFaults.full = true;
    await wait(cluster, 20, 1500);
    if (cluster.simulation.prng.chance(2, 3)) await cluster.stop(replica);
    replica.kill();
    replica.diskFaults.full = false;
    await requireService();
    await cluster.heal();
    await cluster.handOverTo(replica);
  },

  async 'disk of the master fills up while its replicas are slow'({ cluster, requireService }) {
    const [master, ...replicas] = roles(cluster);
    for (const host of replicas) host.pause(cluster.simulation.prng.between(50, 400));
    await wait(cluster, 1, 100);
    master.diskFaults.full = true;
    await wait(cluster, 20, 1500);
    master.diskFaults.full = false;
    await cluster.heal();
    await requireService();
  },

  async 'controllers lose their data'({ cluster }) {
    loseControllers(cluster);
    await wait(cluster, 1, 2000);
  },

  async 'controllers and one broker lose their data while the group is down'({ cluster }) {
    const empty = cluster.simulation.prng.pick(cluster.brokers);
    loseControllers(cluster);
    for (const host of cluster.brokers) host.kill();
    empty.replaceDisk();
    for (const host of cluster.controllers) host.restart();
    cluster.start(empty);
    await wait(cluster, 1, 3000);
  },

  async 'controllers starved'({ cluster }) {
    const { master } = cluster;
    const epoch = cluster.state?.masterEpoch;
    for (let round = 0; round < 3; round++) {
      const pauseMs = cluster.simulation.prng.between(1100, 2500);
      for (const host of cluster.controllers) host.pause(pauseMs);
      await wait(cluster, pauseMs + 200, pauseMs + 1500);
    }
    await cluster.heal();
    if (cluster.master !== master || cluster.state?.masterEpoch !== epoch) {
      throw new Violation('a healthy master is replaced');
    }
  },

  async 'Async changed to Quorum, then the master is cut off'({
    cluster,
    quietly,
    requireService,
  }) {
    await quietly(async () => {
      cluster.durability = ASYNC;
      await cluster.restartInTurn();
      await cluster.changeDurability(quorumOf(3));
      await wait(cluster, 300, 500);
    });
    const { master } = cluster;
    for (const { name } of [...cluster.controllers, ...cluster.replicas()]) {
      cluster.simulation.network.partition(master.name, name);
    }
    await wait(cluster, 1000, 1100);
    await requireService();
  },

  async 'durability All, and the disk of the master is lost'({ cluster }) {
    await cluster.changeDurability({ allAckInSyncStateSet: true, minInSyncReplicas: 3 });
    await wait(cluster, 300, 600);
    const { master } = cluster;
    master.crash();
    master.replaceDisk();
    await wait(cluster, 1, 2000);
    await cluster.heal();
    await cluster.changeDurability(quorumOf(3));
  },

  async 'power cut of all machines, with synced sends'({ cluster }) {
    cluster.flushDiskType = 'SYNC_FLUSH';
    await cluster.restartInTurn();
    await wait(cluster, 300, 1500);
    for (const host of [...cluster.controllers, ...cluster.brokers]) host.crash();
    for (const host of cluster.controllers) host.restart();
    for (const host of cluster.brokers) {
      await wait(cluster, 1, 1500);
      cluster.start(host);
    }
  },

  async 'five brokers in a ring, then three again'({ cluster, requireService }) {
    cluster.grow(5);
    await cluster.heal();
    await cluster.changeDurability(quorumOf(5));
    for (const [index, { name }] of cluster.brokers.entries()) {
      cluster.simulation.network.partition(name, cluster.brokers[(index + 2) % 5]?.name ?? '');
    }
    await requireService();
    await cluster.heal();
    await cluster.changeDurability(quorumOf(3));
    for (const host of cluster.brokers.slice(3)) {
      await cluster.stop(host);
      host.replaceDisk();
    }
    cluster.size = 3;
  },

  async 'many faults at once'({ cluster }) {
    await injectFaultsEverywhere({
      simulation: cluster.simulation,
      hosts: [...cluster.controllers, ...cluster.brokers],
      clients: [],
      always: ['kill'],
      sometimes: ['reset', 'pause', 'partition', 'isolation', 'slow network', 'slow disk'],
      durationMs: 4000,
    });
    await wait(cluster, 1500, 1600);
  },
} as const satisfies Readonly<Record<string, Event>>;

export type EventName = keyof typeof events;

/** All servers get each of the versions in turn, while the group serves. */
export async function changeVersions(life: Life, versions: readonly Version[]): Promise<void> {
  await life.withoutJournal(async () => {
    for (const version of versions) {
      life.cluster.version = version;
      await restartInAnyOrder(life);
    }
  });
}

/** Some servers are killed instead of stopped. */
async function restartInAnyOrder({ cluster, requireService }: Life): Promise<void> {
  const { prng } = cluster.simulation;
  for (const host of shuffled(cluster)) {
    if (prng.chance(2, 3)) await cluster.stop(host);
    host.kill();
    await wait(cluster, 50, 500);
    if (cluster.controllers.includes(host)) cluster.startController(host);
    await cluster.heal();
    await requireService();
  }
}
