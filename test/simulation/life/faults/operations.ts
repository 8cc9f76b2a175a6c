/** What operators do to a group, as the guides describe it. */

import { controllerRequests } from '../../../../protocol/mod.ts';
import { assert } from '../../../../runtime/mod.ts';
import { ENCRYPTING, KEY_PATH } from '../../../stores/keys.ts';
import type { Host } from '../../host.ts';
import { ASYNC, type Cluster, GROUP, IMPLIED, quorumOf } from '../cluster.ts';
import { type ModeName, promote, stopClients } from '../modes.ts';
import { derivedKeyFile } from '../server-user.ts';
import type { World } from '../world.ts';
import {
  CONFIGURED,
  CONTROLLERS,
  DLEDGER,
  EVERY_MODE,
  type Faults,
  roles,
  servers,
  wait,
} from './fault.ts';

export const operations = {
  'hand-over': {
    elections: 1,
    async run({ cluster, requireService }) {
      await cluster.handOverTo(roles(cluster)[1]);
      await requireService();
    },
  },

  'failover by hand': {
    only: CONFIGURED,
    elections: 1,
    async run({ cluster }) {
      const [master, ...slaves] = roles(cluster);
      await stopClients(cluster, slaves);
      master.crash();
      if (cluster.simulation.prng.chance(1, 2)) master.replaceDisk();
      await wait(cluster, 100, 2000);
      const [one, other] = slaves;
      await promote(cluster, cluster.endOf(one) >= cluster.endOf(other) ? one : other);
    },
  },

  'all brokers restarted in turn': {
    only: EVERY_MODE,
    elections: 5,
    async run({ cluster }) {
      await cluster.restartInTurn();
    },
  },

  'Async changed to Quorum, then the master is cut off': {
    only: CONTROLLERS,
    elections: 4,
    async run({ cluster, quietly, requireService }) {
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
  },

  'five brokers in a ring, then three again': {
    only: CONTROLLERS,
    elections: 3,
    async run(world) {
      const { cluster, requireService } = world;
      cluster.grow(5);
      await cluster.heal();
      await cluster.changeDurability(quorumOf(5));
      for (const [index, { name }] of cluster.brokers.entries()) {
        cluster.simulation.network.partition(name, cluster.brokers[(index + 2) % 5]?.name ?? '');
      }
      await requireService();
      await cluster.heal();
      await shrink(world);
    },
  },

  'another broker is preferred': {
    only: DLEDGER,
    elections: 14,
    async run({ cluster, requireService }) {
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
  },

  'converted to DLedger': {
    only: CONFIGURED,
    elections: 2,
    convertsTo: 'dledger',
    async run({ cluster }) {
      await convert(cluster, 'dledger', roles(cluster));
    },
  },

  'converted to controllers': {
    only: { modes: ['configured', 'dledger'], reason: 'the group has controllers already' },
    elections: 4,
    convertsTo: 'controllers',
    async run(world) {
      const { cluster } = world;
      const order = roles(cluster);
      await convert(
        cluster,
        'controllers',
        cluster.modeName === 'dledger' ? order.toReversed() : order,
      );
      // The faults of this mode are made for three brokers.
      await shrink(world);
    },
  },

  'rolled back and upgraded again': {
    elections: 14,
    async run(world) {
      const { cluster, earlier, stage } = world;
      assert(earlier !== undefined, 'a version to roll back to');
      await world.beforeRollback();
      const roll = async (): Promise<void> => {
        nameDerivedKeys(cluster);
        for (const version of [earlier, cluster.version]) {
          cluster.version = version;
          cluster.reliesOnDefaults = version !== earlier;
          await restartInAnyOrder(world);
        }
      };
      const { trustsTimeouts } = stage;
      // Earlier masters report a timeout also for a message that they may lose.
      stage.trustsTimeouts = false;
      await world.quietly(roll, 'present version');
      stage.trustsTimeouts = trustsTimeouts;
    },
  },
} as const satisfies Faults;

/** As the guide says before a rollback, because earlier versions derive no keys. */
function nameDerivedKeys({ admin, settings, signingIn, simulation }: Cluster): void {
  if (settings.includes(ENCRYPTING) || (admin === undefined && signingIn.length === 0)) return;
  simulation.mounted.set(KEY_PATH, derivedKeyFile);
  settings.push(ENCRYPTING);
}

async function shrink({ cluster, models }: World): Promise<void> {
  const ids = cluster.brokers.slice(3).map((host) => cluster.idOf(host));
  await cluster.changeDurability(quorumOf(3));
  for (const host of cluster.brokers.slice(3)) {
    await cluster.stop(host);
    host.replaceDisk();
  }
  cluster.size = 3;
  // Other lives forget this step of the guide. No client moves while a known broker is away.
  if (ids.length === 0 || !models.has('group address')) return;
  const fields = { brokerName: GROUP, brokerControllerIdsToClean: ids.join(';') };
  const request = { code: controllerRequests.CLEAN_BROKER_DATA.code, fields };
  await cluster.require(
    'the controllers forget the removed brokers',
    () => cluster.leader !== undefined && cluster.ask(cluster.leader, request),
  );
}

/** Stops the brokers in this order, and starts the former master first. */
async function convert(cluster: Cluster, mode: ModeName, order: readonly Host[]): Promise<void> {
  const { master } = cluster;
  for (const host of order) await cluster.stop(host);
  cluster.enter(mode);
  cluster.durability = cluster.size === 3 ? IMPLIED : quorumOf(cluster.size);
  if (mode === 'controllers') {
    await cluster.require('a controller leads', () => cluster.leader !== undefined);
  }
  cluster.start(master);
  await cluster.require('the former master starts', () => cluster.brokerOn(master) !== undefined);
  await cluster.heal();
}

/** Some servers are killed instead of stopped. */
async function restartInAnyOrder({ cluster, requireService }: World): Promise<void> {
  const { prng } = cluster.simulation;
  for (const host of servers(cluster)) {
    if (prng.chance(2, 3)) await cluster.stop(host);
    host.kill();
    await wait(cluster, 50, 500);
    if (cluster.controllers.includes(host)) cluster.startController(host);
    await cluster.heal();
    await requireService();
  }
}
