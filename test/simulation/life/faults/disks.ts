/** Disks that are lost, copied, full or damaged. */

import { Violation } from '../../checks/violation.ts';
import { STORE } from '../../clusters/servers.ts';
import type { Host } from '../../host.ts';
import { type Cluster, LOG_FILE_BYTES, quorumOf } from '../cluster.ts';
import type { MessageModel } from '../models/message-model.ts';
import type { PriorityModel } from '../models/priority-model.ts';
import type { World } from '../world.ts';
import { CONTROLLERS, ELECTED, type Faults, FOR_GOOD_MS, roles, takeOver, wait } from './fault.ts';
import { changed } from './overlaps.ts';

/** The value of this property says where a waiting message goes. */
const DESTINATION = 'REAL_TOPIC\u0001';
const OTHER_FOLDERS = ['config', 'consumequeue', 'batchconsumequeue', 'timerlog', 'compaction'];

export const diskFaults = {
  'disk replaced': {
    elections: 1,
    async run({ cluster }) {
      const [, replica] = roles(cluster);
      replica.kill();
      replica.replaceDisk();
      await takeOver(cluster, replica);
    },
  },

  'replicas fail during a send, then the disk of the master': {
    only: CONTROLLERS,
    elections: 2,
    async run({ acknowledged, cluster, requireService }) {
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
  },

  'old snapshot restored while all brokers are down': {
    only: CONTROLLERS,
    elections: 2,
    async run({ cluster }) {
      const restored = cluster.simulation.prng.pick(cluster.brokers);
      const snapshot = restored.snapshot();
      await wait(cluster, 500, 1500);
      for (const host of cluster.brokers) host.kill();
      restored.replaceDisk(snapshot);
      cluster.start(restored);
      await wait(cluster, 1, 1500);
    },
  },

  'store copied to another replica': {
    only: CONTROLLERS,
    elections: 1,
    async run({ cluster, requireService }) {
      const [master, original, copy] = roles(cluster);
      copy.kill();
      copy.replaceDisk(original.snapshot());
      cluster.hasCopiedStore = true;
      cluster.start(copy);
      await wait(cluster, 4000, 5000);
      master.kill();
      await requireService();
    },
  },

  'disk of a replica fills up, and it is restarted': {
    elections: 1,
    async run({ cluster, requireService }) {
      const [, replica] = roles(cluster);
      replica.diskFaults.full = true;
      await wait(cluster, 20, 1500);
      if (cluster.simulation.prng.chance(2, 3)) await cluster.stop(replica);
      replica.kill();
      replica.diskFaults.full = false;
      await requireService();
      await takeOver(cluster, replica);
    },
  },

  'disk of the master fills up while its replicas are slow': {
    elections: 2,
    async run({ cluster, requireService }) {
      const [master, ...replicas] = roles(cluster);
      for (const host of replicas) host.pause(cluster.simulation.prng.between(50, 400));
      await wait(cluster, 1, 100);
      master.diskFaults.full = true;
      await wait(cluster, 20, 1500);
      master.diskFaults.full = false;
      const hasSpace = (): boolean => cluster.brokerOn(master)?.store.isFull !== true;
      // Nobody replaces a configured master before its next check of the disk.
      if (cluster.modeName === 'configured') {
        await cluster.require('space is found', hasSpace, 11_000);
      }
      await cluster.heal();
      await requireService();
    },
  },

  'controllers lose their data': {
    only: CONTROLLERS,
    elections: 1,
    async run({ cluster }) {
      loseControllers(cluster);
      await wait(cluster, 1, 2000);
    },
  },

  'controllers and one broker lose their data while the group is down': {
    only: CONTROLLERS,
    elections: 2,
    async run({ cluster }) {
      const empty = cluster.simulation.prng.pick(cluster.brokers);
      loseControllers(cluster);
      for (const host of cluster.brokers) host.kill();
      empty.replaceDisk();
      for (const host of cluster.controllers) host.restart();
      // No running server remembers the size of the group, so only the settings can tell it.
      cluster.start(empty, [`totalReplicas=${cluster.size}`]);
      await wait(cluster, 1, 3000);
    },
  },

  'controllers restored from old copies': {
    only: CONTROLLERS,
    elections: 3,
    async run({ cluster }) {
      const copies = cluster.controllers.map((host) => [host, host.snapshot()] as const);
      await takeOver(cluster, roles(cluster)[1]);
      await wait(cluster, 1, 500);
      for (const [host, copy] of copies) {
        host.kill();
        host.replaceDisk(copy);
      }
    },
  },

  'master killed while the disks of the controllers are full': {
    only: CONTROLLERS,
    elections: 1,
    async run({ cluster, requireService }) {
      const disks = cluster.controllers.map((host) => host.diskFaults);
      cluster.master.kill();
      await changed(disks, { full: true }, requireService);
    },
  },

  'durability All, and the disk of the master is lost': {
    only: CONTROLLERS,
    elections: 2,
    async run({ cluster }) {
      await cluster.changeDurability({ allAckInSyncStateSet: true, minInSyncReplicas: 3 });
      await wait(cluster, 300, 600);
      const { master } = cluster;
      master.crash();
      master.replaceDisk();
      await wait(cluster, 1, 2000);
      await cluster.heal();
      await cluster.changeDurability(quorumOf(3));
    },
  },

  'bits flipped in one log': {
    elections: 2,
    leavesDamage: true,
    invites: ['delayed', 'timed'],
    async run(world) {
      const { prng } = world.cluster.simulation;
      await damage(world, (host, path, at) => host.flipBit(path, at, prng.below(8)));
    },
  },

  'read errors in one log': {
    elections: 2,
    leavesDamage: true,
    async run(world) {
      const bytes = world.cluster.simulation.prng.pick([1, 512, 4096]);
      await damage(world, (host, path, at) => {
        const from = at - (at % bytes);
        if (canReplace(world.cluster, host, path, from + bytes)) host.failReads(path, from, bytes);
      });
    },
  },

  'bits flipped in the other files of one store': {
    elections: 2,
    leavesDamage: true,
    invites: ['compacted', 'timed'],
    async run({ cluster, models }) {
      // Timers that are rebuilt may deliver their present slot again.
      const timed = models.get('timed') as MessageModel | undefined;
      if (timed !== undefined) timed.mayRepeat = true;
      allowLowerPriorities(models);
      const { prng } = cluster.simulation;
      // A failover by hand sets consumers back to before a damaged last entry.
      const host = cluster.modeName === 'configured' ? cluster.master : prng.pick(cluster.brokers);
      await cluster.stop(host);
      for (const paths of OTHER_FOLDERS.map((name) => host.filesIn(`${STORE}/${name}`))) {
        if (paths.length === 0) continue;
        const isQueues = paths[0]?.includes('consumequeue') === true;
        for (const path of isQueues ? paths : [prng.pick(paths)]) {
          const end = host.readFile(path, LOG_FILE_BYTES).findLastIndex((byte) => byte !== 0);
          // Many decisions rest on the last entry of a queue.
          const back = prng.below(Math.max(1, prng.pick([end, Math.min(end, 16)])));
          if (end > 0) host.flipBit(path, end - back, prng.below(8));
        }
      }
      await takeOver(cluster, host);
    },
  },

  'the newest log loses its first file while all brokers are down': {
    only: ELECTED,
    elections: 2,
    async run({ cluster, fill }) {
      await fill(2);
      const [master, ...replicas] = roles(cluster);
      for (const host of replicas) host.pause(FOR_GOOD_MS);
      await wait(cluster, 20, 200);
      for (const host of cluster.brokers) host.kill();
      const [first = ''] = logFilesOf(master);
      await cluster.simulation.settle(master.boot().disk.remove(first));
      master.kill();
      master.mayHaveLostData = true;
    },
  },
} as const satisfies Faults;

function logFilesOf(host: Host): string[] {
  return host
    .filesIn(STORE)
    .filter((path) => /store\/(commitlog|dledger-.*\/data)\/\d+$/.test(path));
}

/** A configured master never gives up unreadable records, so a slave must have a copy of them. */
function canReplace(cluster: Cluster, host: Host, path: string, endInFile: number): boolean {
  if (cluster.modeName !== 'configured' || host !== cluster.master) return true;
  const usedBytes = host.readFile(path).findLastIndex((byte) => byte !== 0) + 1;
  const end = Number(path.slice(path.lastIndexOf('/') + 1)) + Math.min(endInFile, usedBytes);
  return cluster.brokers.some((other) => cluster.endOf(other) >= end);
}

function loseControllers({ controllers }: Cluster): void {
  for (const host of controllers) {
    host.kill();
    host.replaceDisk();
  }
}

/** Strikes the last files of one log. Its broker restarts, so that it has none of them in memory. */
async function damage(
  { cluster, fill, models }: World,
  strike: (host: Host, path: string, position: number) => void,
): Promise<void> {
  const { prng } = cluster.simulation;
  const host = prng.pick(cluster.brokers);
  allowLowerPriorities(models);
  if (prng.chance(1, 2)) await fill(1);
  await cluster.stop(host);
  const isAimed = prng.chance(1, 2);
  for (const path of logFilesOf(host).slice(-4)) {
    const bytes = host.readFile(path);
    const end = bytes.findLastIndex((byte) => byte !== 0);
    const aim = isAimed ? bytes.lastIndexOf(DESTINATION) : -1;
    if (end > 0) strike(host, path, aim < 0 ? prng.below(end) : aim + DESTINATION.length);
  }
  await takeOver(cluster, host);
}

/** They come first while a message of a higher priority is repaired. */
function allowLowerPriorities(models: World['models']): void {
  const priorities = models.get('priorities') as PriorityModel | undefined;
  if (priorities !== undefined) priorities.isStrict = false;
}
