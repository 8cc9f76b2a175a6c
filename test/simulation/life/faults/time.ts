/** Messages that expire, and clocks that are wrong. */
import type { Host } from '../../host.ts';
import type { Cluster } from '../cluster.ts';
import type { World } from '../world.ts';
import {
  ELECTED,
  EVERY_MODE,
  type Faults,
  passCheckpoints,
  roles,
  takeOver,
  wait,
} from './fault.ts';
import { changed } from './overlaps.ts';

const JUMP_MS = 4 * 86_400_000;
const SLOW_COPY_SECONDS = 8;

export const timeFaults = {
  'disk replaced after the retention': {
    elections: 3,
    invites: ['compacted'],
    async run({ cluster, expire }) {
      await expire(cluster.brokers);
      await cluster.heal();
      const [, replica] = roles(cluster);
      replica.kill();
      replica.replaceDisk();
      cluster.start(replica);
      // It may be copying now.
      await wait(cluster, 0, 400);
      if (cluster.simulation.prng.chance(1, 2)) replica.crash();
      await takeOver(cluster, replica);
    },
  },

  'replica away past the retention': {
    elections: 3,
    invites: ['compacted'],
    async run({ cluster, expire }) {
      const [master, away, ...others] = roles(cluster);
      if (cluster.simulation.prng.chance(1, 2)) await cluster.stop(away);
      away.kill();
      await expire([master, ...others]);
      await takeOver(cluster, away);
    },
  },

  'power cut of the master after the retention': {
    only: ELECTED,
    elections: 3,
    invites: ['compacted'],
    async run({ cluster, expire, requireService }) {
      await expire(cluster.brokers);
      await cluster.heal();
      await wait(cluster, 0, 1000);
      cluster.master.crash();
      await requireService();
    },
  },

  'new disk loses power after the retention, and the others restart': {
    elections: 7,
    invites: ['compacted'],
    async run({ cluster, expire }) {
      await expire(cluster.brokers);
      await cluster.heal();
      const [, replica] = roles(cluster);
      replica.kill();
      replica.replaceDisk();
      await cluster.heal();
      await wait(cluster, 0, 1500);
      replica.crash();
      for (const host of cluster.brokers) if (host !== replica) await cluster.stop(host);
      await takeOver(cluster, replica);
    },
  },

  'new disk copies an old log slowly': {
    elections: 3,
    invites: ['retention.hours', 'hour of deleteWhen'],
    async run({ age, cluster, fill, requireService }) {
      await fill(20);
      await age();
      await requireService();
      await cluster.heal();
      const [master, replica] = roles(cluster);
      const bytes = cluster.endOf(master) - (cluster.brokerOn(master)?.store.minOffset ?? 0);
      const bytesPerSecond = Math.max(100_000, Math.round(bytes / SLOW_COPY_SECONDS));
      replica.kill();
      replica.replaceDisk();
      await changed([cluster.simulation.network.faults], { bytesPerSecond }, async () => {
        cluster.start(replica);
        await passCheckpoints(cluster);
        await cluster.heal(60_000);
      });
      await takeOver(cluster, replica);
    },
  },

  'clock of a replica days ahead': {
    elections: 3,
    async run(world) {
      await misleadReplica(world, JUMP_MS);
    },
  },

  'clock of a replica days behind': {
    elections: 3,
    async run(world) {
      await misleadReplica(world, -JUMP_MS);
    },
  },

  'clock of the master days ahead': {
    only: EVERY_MODE,
    elections: 2,
    async run(world) {
      await misleadMaster(world, JUMP_MS);
    },
  },

  'clock of the master days behind': {
    only: EVERY_MODE,
    elections: 2,
    async run(world) {
      await misleadMaster(world, -JUMP_MS);
    },
  },
} as const satisfies Faults;

async function misleadReplica(world: World, byMs: number): Promise<void> {
  const { cluster } = world;
  await makeRemovable(world);
  const [, replica] = roles(cluster);
  await jump(cluster, replica, byMs);
  await takeOver(cluster, replica);
}

async function misleadMaster(world: World, byMs: number): Promise<void> {
  const { cluster } = world;
  await makeRemovable(world);
  await world.quietly(() => jump(cluster, cluster.master, byMs), 'right clock');
  // Messages with a time in the future expire later.
  world.holdsLog ||= byMs > 0;
  world.wasClockAhead ||= byMs > 0;
}

/** Afterwards only their age keeps some files. */
async function makeRemovable({ cluster, fill, requireService }: World): Promise<void> {
  await fill(2);
  await passCheckpoints(cluster);
  await requireService();
  await cluster.heal();
}

async function jump(cluster: Cluster, host: Host, byMs: number): Promise<void> {
  host.jumpClock(byMs);
  await wait(cluster, 700, 2000);
  host.jumpClock(-byMs);
}
