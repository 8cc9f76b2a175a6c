/** A replica still counts as in sync, but lacks messages that a majority has acknowledged. */
import { controllerRequests } from '../../../../protocol/mod.ts';
import { Violation } from '../../checks/violation.ts';
import { shuffled } from '../../core/prng.ts';
import { type Cluster, GROUP } from '../cluster.ts';
import type { World } from '../world.ts';
import { CONTROLLERS, ELECTED, type Faults, roles, separate, wait } from './fault.ts';

export const laggingFaults = {
  'master lost while a replica is behind': {
    only: ELECTED,
    elections: 2,
    async run(world) {
      const { cluster } = world;
      const [master, , ahead] = await leaveBehind(world);
      const { prng } = cluster.simulation;
      // The replica that is behind reports first.
      if (prng.chance(1, 2)) ahead.pause(prng.between(1, 500));
      if (prng.chance(1, 2)) master.kill();
      else separate(cluster, [master], cluster.controllers);
      await wait(cluster, 500, 2500);
      await world.requireService();
    },
  },

  'all brokers killed while a replica is behind, and two return': {
    only: CONTROLLERS,
    elections: 3,
    async run(world) {
      const { cluster } = world;
      await leaveBehind(world);
      for (const host of cluster.brokers) host.kill();
      cluster.simulation.network.heal();
      for (const host of shuffled(cluster.simulation.prng, cluster.brokers).slice(1)) {
        await wait(cluster, 1, 1500);
        cluster.start(host);
      }
      // The shorter log may be an old copy, so the controllers wait a moment for the third broker.
      await wait(cluster, 3000, 3000);
      await world.requireService();
    },
  },

  'a person elects a replica that is behind': {
    only: CONTROLLERS,
    elections: 1,
    async run(world) {
      const { cluster } = world;
      const [, behind] = await leaveBehind(world);
      const { code, request } = controllerRequests.CONTROLLER_ELECT_MASTER;
      const wanted = { brokerId: cluster.idOf(behind), designateElect: true };
      const fields = request.encode({ clusterName: '', brokerName: GROUP, ...wanted });
      for (const host of cluster.controllers) void cluster.ask(host, { code, fields });
      await wait(cluster, 1, 1000);
      cluster.simulation.network.heal();
      await wait(cluster, 500, 500);
    },
  },

  'the majority rule is switched off while a replica is behind, and the master is killed': {
    only: CONTROLLERS,
    elections: 1,
    async run(world) {
      const { cluster } = world;
      const [master] = await leaveBehind(world);
      await cluster.configure([master], ['enableMajorityAck=false']);
      await wait(cluster, 1, 200);
      master.kill();
      await wait(cluster, 2000, 2000);
      await world.requireService();
    },
  },

  'controllers forget the majority rule while only a replica that is behind runs': {
    only: CONTROLLERS,
    elections: 2,
    async run(world) {
      const { cluster } = world;
      await cluster.configure([cluster.master], ['enableMajorityAck=false']);
      await cluster.require('the master waits for all', () => !allowsLag(cluster), 3000);
      await wait(cluster, 100, 100);
      const copies = cluster.controllers.map((host) => [host, host.snapshot()] as const);
      await cluster.configure([cluster.master], ['enableMajorityAck=true']);
      await wait(cluster, 1200, 1200);
      const [master, , ahead] = await leaveBehind(world);
      for (const host of [master, ahead, ...cluster.controllers]) host.kill();
      for (const [host, copy] of copies) {
        host.replaceDisk(copy);
        host.restart();
      }
      await wait(cluster, 1, 8000);
    },
  },
} as const satisfies Faults;

/** Cuts a replica off from its master, until a message is acknowledged without it. */
async function leaveBehind({ acknowledged, cluster, stage }: World) {
  await cluster.require('the master waits for a majority only', () => allowsLag(cluster), 3000);
  await cluster.require('no proposal has an unknown result', () => !isUnsure(cluster), 7000);
  const [master, behind, ahead] = roles(cluster);
  separate(cluster, [master], [behind]);
  await wait(cluster, 10, 20);
  const [before, startMs] = [acknowledged(), cluster.simulation.nowMs];
  await stage.require('a message is acknowledged', () => acknowledged() > before);
  if (cluster.simulation.nowMs - startMs > 1500) throw new Violation('a minority holds senders up');
  return [master, behind, ahead] as const;
}

/** The master also waits for a rule that it has proposed, until it knows the result. */
function isUnsure(cluster: Cluster): boolean {
  const { next = [] } = cluster.brokerOn(cluster.master)?.replication.elections.quorum ?? {};
  return next.some(({ voters, votes }) => votes >= voters.length);
}

function allowsLag({ modeName, state }: Cluster): boolean {
  return modeName === 'dledger' || (state?.safety?.laggingMax ?? 0) > 0;
}
