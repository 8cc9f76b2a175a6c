/** Links that fail, in one direction or in both. */
import {
  CONTROLLERS,
  DLEDGER,
  ELECTED,
  type Faults,
  roles,
  separate,
  servers,
  split,
  wait,
} from './fault.ts';

export const linkFaults = {
  'master cut off from its replicas': {
    only: ELECTED,
    elections: 2,
    async run({ cluster, requireService }) {
      const [master, ...replicas] = roles(cluster);
      const isOneWay = cluster.simulation.prng.chance(1, 3);
      for (const { name } of replicas) {
        cluster.simulation.network.partition(master.name, name, isOneWay);
      }
      await requireService();
      await cluster.require('another broker is the master', () => cluster.master !== master, 3000);
    },
  },

  'master cut off from all servers': {
    elections: 1,
    async run({ cluster, requireFailover }) {
      separate(cluster, [cluster.master], [...cluster.controllers, ...cluster.replicas()]);
      await wait(cluster, 1000, 1100);
      await requireFailover();
    },
  },

  'some links of one broker fail': {
    only: CONTROLLERS,
    elections: 3,
    async run({ cluster, requireService }) {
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
  },

  'servers in a ring, or in two halves with a bridge': {
    only: CONTROLLERS,
    elections: 3,
    async run({ cluster }) {
      const { network, prng } = cluster.simulation;
      const names = servers(cluster).map(({ name }) => name);
      const isRing = prng.chance(1, 2);
      for (const [index, name] of names.entries()) {
        // In the ring each server reaches two on either side. The third one is the bridge.
        const unreached = isRing ? [names[index + 3]] : index < 2 ? names.slice(3) : [];
        for (const other of unreached) if (other !== undefined) network.partition(name, other);
      }
      await wait(cluster, 2000, 4000);
    },
  },

  'replica dead while the other is not heard': {
    only: CONTROLLERS,
    elections: 0,
    async run({ cluster, requireService }) {
      const [, dead, unheard] = roles(cluster);
      for (const { name } of cluster.controllers) {
        cluster.simulation.network.partition(unheard.name, name);
      }
      await wait(cluster, 2200, 2500);
      dead.kill();
      await requireService();
    },
  },

  'master killed while a replica misses one controller': {
    only: CONTROLLERS,
    elections: 2,
    async run({ cluster, requireService }) {
      const [master, replica] = roles(cluster);
      const { controllers, leader, simulation } = cluster;
      const isLeader = leader !== undefined && simulation.prng.chance(2, 3);
      separate(cluster, [replica], [isLeader ? leader : simulation.prng.pick(controllers)]);
      await wait(cluster, 1, 2500);
      master.kill();
      await requireService();
    },
  },

  'minority cut off': {
    elections: 2,
    async run({ cluster, requireFailover }) {
      separate(cluster, ...split(cluster));
      await wait(cluster, 1000, 1100);
      await requireFailover();
    },
  },

  'two halves with a bridge': {
    elections: 2,
    async run({ cluster, requireService }) {
      const [minority, [, ...others]] = split(cluster);
      separate(cluster, minority, others);
      await wait(cluster, 1000, 3000);
      await requireService();
    },
  },

  'a ring in which each broker reaches its neighbours': {
    only: DLEDGER,
    elections: 2,
    async run({ cluster, requireService }) {
      const ring = split(cluster).flat();
      for (const [at, host] of ring.entries()) {
        separate(cluster, [host], ring.slice(at + 2, at + ring.length - 1));
      }
      await wait(cluster, 1000, 3000);
      await requireService();
    },
  },

  'old master returns with messages that nobody else has': {
    only: DLEDGER,
    elections: 3,
    async run({ cluster, requireService }) {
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
  },
} as const satisfies Faults;
