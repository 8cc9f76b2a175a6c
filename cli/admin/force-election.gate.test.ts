/** The command against a simulated group that has lost both brokers with its last messages. */
import { expect, test } from 'vitest';
import { type Connection, previewForcedElection } from '../../admin/mod.ts';
import { runCommand } from '../../test/fakes/operation-commands.ts';
import { Cluster, GROUP } from '../../test/simulation/life/cluster.ts';
import { GroupClient } from '../../test/simulation/life/group-client.ts';
import type { Host } from '../../test/simulation/mod.ts';
import type { Invocation } from './invocation.ts';

async function groupWithoutMaster() {
  const cluster = new Cluster(1);
  const { simulation } = cluster;
  cluster.grow(3);
  await cluster.heal();
  const [master, second, stale] = [cluster.master, ...cluster.replicas()] as [Host, Host, Host];
  const runtime = simulation.host('client').boot();
  const client = new GroupClient(runtime, () => [`${master.name}:10911`]);
  await simulation.settle(client.send('orders', 'on all three'));
  stale.kill();
  await simulation.run(500);
  expect(await simulation.settle(client.send('orders', 'on two'))).toBe(1);
  await simulation.run(1000);
  master.kill();
  second.kill();
  cluster.start(stale);
  await simulation.run(5000);
  const printed: string[] = [];
  const print = (text: string): void => void printed.push(text);
  const quiet = { wait: () => undefined, stopWaiting: () => undefined, note: print, print };
  const invocation = {
    runtime,
    nameServers: ['names:9876'],
    form: 'table',
    ...quiet,
  } as unknown as Invocation;
  const force = (consent: () => Promise<void>, to?: number) =>
    simulation.settle(
      runCommand(
        invocation,
        'broker force-election',
        { broker: GROUP, controller: 'c1:9878', to },
        consent,
      ),
    );
  return { cluster, force, master, printed, stale };
}

test('a broker that lacks messages is elected only by order, after the loss is shown', async () => {
  const { cluster, force, master, printed, stale } = await groupWithoutMaster();
  await expect(force(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
  expect(cluster.state?.masterId).toBeUndefined();
  expect(printed.join('\n')).toMatch(
    /as the master, an unknown amount is lost: all that broker \d or \d .* up to [1-9]\d+ confirmed bytes/,
  );

  await force(() => Promise.resolve());
  expect(cluster.master).toBe(stale);
  // The others follow, and keep what they cut.
  await cluster.heal();
  master.kill();
  expect(master.boot().disk.list('/data/store/gantry-cut')).toHaveLength(1);
});

test('the long unconfirmed tail of a former master does not hide the loss', async () => {
  const replicas = [
    { brokerId: 1, epoch: 1, maxOffset: 9000, confirmOffset: 100, isAlive: true },
    { brokerId: 2, epoch: 2, maxOffset: 600, confirmOffset: 600, isAlive: false },
  ];
  const direct = {
    controllerState: () => ({}),
    forceElection: () => ({ brokerId: 1, replicas }),
  };
  const request = { brokerName: GROUP, controller: 'c1:9878' };
  const preview = await previewForcedElection({ direct } as unknown as Connection, request);
  expect(preview.lostBytes).toBe(500);
});

test('a broker that is down cannot be elected', async () => {
  const { force } = await groupWithoutMaster();
  await expect(force(() => Promise.resolve(), 9)).rejects.toThrow(/only brokers \d are alive/);
});
