/** Processes that end, freeze or are slow, and machines that lose power. */

import { Violation } from '../../checks/violation.ts';
import { injectFaults } from '../../faults/fault-injector.ts';
import { type Cluster, quorumOf } from '../cluster.ts';
import {
  CONTROLLERS,
  DLEDGER,
  ELECTED,
  EVERY_MODE,
  type Faults,
  FOR_GOOD_MS,
  roles,
  separate,
  split,
  takeOver,
  wait,
} from './fault.ts';
import { changed } from './overlaps.ts';

export const processFaults = {
  'master killed': {
    only: EVERY_MODE,
    elections: 1,
    async run({ cluster, requireFailover }) {
      cluster.master.kill();
      await requireFailover();
    },
  },

  'master killed while processors are very slow': {
    elections: 1,
    invites: ['backlog'],
    async run({ cluster, requireFailover }) {
      const prices = cluster.brokers.map((host) => host.prices);
      await changed(prices, { recordUs: 1500, keyUs: 20 }, async () => {
        cluster.master.kill();
        await requireFailover();
      });
    },
  },

  'master frozen': {
    only: EVERY_MODE,
    elections: 1,
    async run({ cluster, requireFailover }) {
      cluster.master.pause(4000);
      await requireFailover();
      await cluster.thaw();
    },
  },

  'replica frozen': {
    elections: 0,
    async run({ cluster, requireService }) {
      const pauseMs = cluster.simulation.prng.between(1000, 3000);
      roles(cluster)[1].pause(pauseMs);
      await wait(cluster, 20, 20);
      await requireService();
      await cluster.thaw();
    },
  },

  'master and leading controller frozen': {
    only: CONTROLLERS,
    elections: 1,
    async run({ cluster, requireService }) {
      for (const host of [cluster.master, cluster.leader]) host?.pause(5000);
      await requireService();
      await cluster.thaw();
    },
  },

  'replica dies silently while the master restarts': {
    elections: 3,
    async run({ cluster, requireService }) {
      const [master, replica] = roles(cluster);
      replica.pause(FOR_GOOD_MS);
      master.kill();
      await wait(cluster, 1, 200);
      cluster.start(master);
      await requireService();
      replica.kill();
    },
  },

  'minority killed': {
    elections: 1,
    async run({ cluster, requireFailover }) {
      for (const host of split(cluster)[0]) host.kill();
      await requireFailover();
    },
  },

  'majority killed, and a part of it returns': {
    only: DLEDGER,
    elections: 2,
    async run({ cluster, requireService }) {
      const [, majority] = split(cluster);
      for (const host of majority) host.kill();
      await wait(cluster, 1, 3000);
      cluster.start(cluster.simulation.prng.pick(majority));
      await requireService();
    },
  },

  'majority frozen': {
    elections: 2,
    async run({ acknowledged, cluster }) {
      for (const host of split(cluster)[1]) host.pause(3000);
      await wait(cluster, 100, 100);
      const before = acknowledged();
      await wait(cluster, 2800, 2800);
      if (acknowledged() > before) throw new Violation('a minority has acknowledged a message');
    },
  },

  'controllers starved': {
    only: CONTROLLERS,
    elections: 0,
    async run({ cluster }) {
      for (let round = 0; round < 3; round++) {
        const pauseMs = cluster.simulation.prng.between(1100, 2500);
        for (const host of cluster.controllers) host.pause(pauseMs);
        await wait(cluster, pauseMs + 200, pauseMs + 1500);
      }
    },
  },

  'power cut of a replica': {
    elections: 1,
    async run({ cluster, requireService }) {
      const [, replica] = roles(cluster);
      replica.crash();
      await requireService();
      await takeOver(cluster, replica);
    },
  },

  'power cut of a minority': {
    only: ELECTED,
    elections: 1,
    async run({ cluster, requireService }) {
      const [minority] = split(cluster);
      for (const host of minority) host.crash();
      await wait(cluster, 1, 1500);
      for (const host of minority) cluster.start(host);
      await requireService();
    },
  },

  'power cut of the master, which is back first': {
    only: CONTROLLERS,
    elections: 2,
    async run({ cluster, requireService }) {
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
      const first = replicas[ids.findIndex((id) => complete.includes(id))] ?? replicas[0];
      // If a majority was enough, each replica may have the only copy that is left.
      for (const host of safety?.laggingMax ? replicas : [first]) cluster.start(host);
      await requireService();
    },
  },

  'power cut of all machines, with synced sends': {
    elections: 7,
    async run({ cluster }) {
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
  },

  'the only other copies are lost in a power cut, while the master is away': {
    only: ELECTED,
    elections: 2,
    async run({ cluster }) {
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
  },

  'many faults at once': {
    elections: 10,
    run: ({ cluster }) => strikeAtRandom(cluster),
  },

  'many faults at once, while the master may go on alone': {
    only: CONTROLLERS,
    elections: 10,
    async run({ cluster }) {
      await cluster.changeDurability(quorumOf(1));
      await strikeAtRandom(cluster);
      await cluster.heal();
      await cluster.changeDurability(quorumOf(cluster.size));
      await wait(cluster, 300, 500);
    },
  },

  'full disks and other faults at once': {
    elections: 12,
    async run({ cluster }) {
      await injectFaults({
        simulation: cluster.simulation,
        hosts: cluster.brokers,
        clients: [],
        always: ['isolation'],
        sometimes: ['kill', 'full disk', 'pause', 'partition'],
        durationMs: 4000,
      });
      await cluster.thaw();
    },
  },
} as const satisfies Faults;

export async function strikeAtRandom(cluster: Cluster): Promise<void> {
  await injectFaults({
    simulation: cluster.simulation,
    hosts: [...cluster.controllers, ...cluster.brokers],
    clients: [],
    always: ['kill'],
    sometimes: ['reset', 'pause', 'partition', 'isolation', 'slow network', 'slow disk'],
    durationMs: 4000,
  });
  await cluster.thaw();
}
