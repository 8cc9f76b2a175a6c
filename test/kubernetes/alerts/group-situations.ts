/**
 * Brings a simulated group of three brokers and three controllers into the situation of each alert
 * about replication. Their heartbeats make simulated minutes expensive, so a state that has settled
 * is recorded for several minutes, as if it lasted.
 */

import { Group } from '../../fakes/group-world.ts';
import { metricsPageOf } from '../../fakes/metrics-page.ts';
import { GROUP } from '../../simulation/life/cluster.ts';
import type { Host } from '../../simulation/mod.ts';
import { Recording } from './recording.ts';
import { CLUSTER } from './scraped-cluster.ts';

const SETTLE_MS = 5000;

class WatchedGroup {
  readonly recording = new Recording();
  readonly group: Group;

  private constructor(group: Group) {
    this.group = group;
  }

  static async start(): Promise<WatchedGroup> {
    const watched = new WatchedGroup(await Group.ofThree());
    await watched.group.send('orders');
    await watched.last(3);
    return watched;
  }

  async last(minutes: number): Promise<Recording> {
    const { brokers, controllers, simulation } = this.group;
    await simulation.run(SETTLE_MS);
    const targets = [
      ...brokers.map((host, at) => this.#target(host, 'broker', `${GROUP}-${at}`)),
      ...controllers.map((host, at) => this.#target(host, 'controller', `controller-${at}`)),
    ];
    for (let minute = 0; minute < minutes; minute++) this.recording.scrape(targets);
    return this.recording;
  }

  #target(host: Host, component: string, pod: string) {
    const server = this.group.brokerOn(host) ?? this.group.controllerOn(host);
    return {
      labels: { ...CLUSTER, component, pod },
      page: server && metricsPageOf(server.registry),
    };
  }
}

/** Each pod is away for a minute, and each broker is stopped while it is the master. */
export async function rolledGroup(): Promise<Recording> {
  const watched = await WatchedGroup.start();
  const { group } = watched;
  for (const host of [...group.controllers, ...group.brokers]) {
    if (group.brokers.includes(host)) await group.handOverTo(host);
    await group.stop(host);
    await watched.last(1);
    await group.heal();
    await watched.last(1);
  }
  return watched.last(15);
}

interface Situation {
  readonly play: () => Promise<Recording>;
  /** All other alerts that fire in it. */
  readonly others: readonly string[];
}

export const groupSituations: Readonly<Record<string, Situation>> = {
  GantryGroupWithoutMaster: {
    play: after(4, ({ brokers }) => kill(brokers)),
    others: ['GantryBrokerDown'],
  },
  GantryTooFewReplicas: { play: after(4, (group) => kill(group.replicas())), others: [] },
  GantryReplicaDown: { play: after(7, ({ master }) => master.kill()), others: [] },
  GantryReplicaOutOfSync: {
    play: after(12, async (group) => {
      const [master, replica] = group.roles;
      group.simulation.network.partition(master.name, replica.name);
      await group.send('orders');
    }),
    others: [],
  },
  GantryLogDamaged: {
    play: after(7, async (group) => {
      const [, damaged] = group.roles;
      const rawLog = group.brokerOn(damaged)?.store.rawLog;
      rawLog?.repairFrom(() => Promise.resolve(undefined));
      damaged.flipBit(rawLog?.pathOf(0) ?? '', 100);
      await group.require('the scan finds it', () => rawLog?.damageCounts.found === 1, 90_000);
    }),
    others: [],
  },
  GantryReplicationLag: {
    play: after(12, async (group) => {
      const [master, replica] = group.roles;
      await group.configure([master], ['haHousekeepingInterval=3600000']);
      replica.pause(3_600_000);
      for (let count = 0; count < 2200; count++) await group.send('orders', 32_000);
    }),
    others: ['GantryReplicaOutOfSync'],
  },
  GantryNoControllerLeader: {
    play: after(4, ({ controllers }) => kill(controllers.slice(1))),
    others: [],
  },
  GantryControllerMissing: {
    // It still answers Prometheus.
    play: after(12, ({ controllers, simulation }) => {
      for (const { name } of controllers.slice(1)) simulation.network.partition('c0', name);
    }),
    others: [],
  },
  GantryFrequentElections: {
    play: async () => {
      const watched = await WatchedGroup.start();
      for (let count = 0; count < 3; count++) {
        watched.group.master.kill();
        await watched.last(1);
        await watched.group.heal();
        await watched.last(5);
      }
      return watched.recording;
    },
    others: [],
  },
};

function after(minutes: number, fault: (group: Group) => Promise<void> | void): Situation['play'] {
  return async () => {
    const watched = await WatchedGroup.start();
    await fault(watched.group);
    return watched.last(minutes);
  };
}

function kill(hosts: readonly Host[]): void {
  for (const host of hosts) host.kill();
}
