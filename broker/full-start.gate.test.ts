/** Brokers start on disks that take no further byte and no further file, and serve what they have. */
import { expect, test } from 'vitest';
import { decodeRecords } from '../protocol/mod.ts';
import { pullHeader } from '../test/fakes/broker-world.ts';
import { byLevel, firstSeed } from '../test/levels/level.ts';
import { STORE } from '../test/simulation/clusters/servers.ts';
import { Cluster } from '../test/simulation/life/cluster.ts';
import { DledgerCluster } from '../test/simulation/life/dledger-cluster.ts';
import { type Fields, GroupClient } from '../test/simulation/life/group-client.ts';
import type { Host } from '../test/simulation/mod.ts';

const SETTINGS = ['enableLmq=true', 'flushDiskType=SYNC_FLUSH', 'cleanFileForciblyEnable=false'];
const CHECKPOINT_MS = 12_000;
const ALONE = ['enableControllerMode=false', 'minInSyncReplicas=1'];

/** `full` of the `size` brokers restart on full disks. */
const modes = [
  {
    mode: 'a single broker',
    size: 1,
    full: 1,
    more: ALONE,
    create: (seed: number) => new Cluster(seed, undefined, []),
  },
  {
    mode: 'a group with controllers',
    size: 3,
    full: 3,
    more: [],
    create: (seed: number) => new Cluster(seed),
  },
  {
    mode: 'a DLedger group',
    size: 3,
    full: 1,
    more: [],
    create: (seed: number) => new DledgerCluster(seed, 3),
  },
];

const ends = {
  'a clean stop': (group, host) => group.stop(host),
  'a power cut': (_, host) => host.crash(),
  'a kill': (_, host) => host.kill(),
  'a stop that left no reserve file': async (group, host) => {
    await group.stop(host);
    await group.simulation.settle(host.boot().disk.remove(`${STORE}/gantry-stopped`));
    host.kill();
  },
} satisfies Record<string, (group: Cluster, host: Host) => unknown>;

const cases = modes.flatMap((mode) =>
  Object.entries(ends).flatMap(([how, end], index) => {
    const isCheap = mode.size === 1;
    const length = byLevel({
      quick: isCheap ? 1 : 0,
      gate: isCheap ? 2 : Number(index === 1),
      search: isCheap ? 16 : 2,
    });
    return Array.from({ length }, (_, at) => ({ ...mode, how, end, seed: firstSeed + at }));
  }),
);

test.each(cases)('$mode serves consumers after $how, seed $seed', async (one) => {
  const group = one.create(one.seed);
  const { simulation } = group;
  group.size = one.size;
  const filled = group.brokers.slice(0, one.full);
  const masters = () => group.brokers.filter((host) => group.brokerOn(host)?.role.isMaster);
  const runtime = simulation.host('client').boot();
  let client: GroupClient;
  const start = async (hosts: readonly Host[]): Promise<void> => {
    client = new GroupClient(runtime, () => [`${masters()[0]?.name ?? 'a'}:10911`]);
    for (const host of hosts) group.start(host, [...SETTINGS, ...one.more]);
    await group.require('there is a master', () => masters().length === 1);
    await simulation.run(one.size === 1 ? 1500 : 3000);
    expect(group.brokers.filter((host) => group.brokerOn(host) === undefined).length).toBe(0);
  };
  const fill = (full: boolean): void => {
    for (const { diskFaults } of filled) {
      Object.assign(diskFaults, { full, createsNothing: full });
    }
  };
  const send = (topic: string, properties = '') => client.send(topic, 'x'.repeat(6000), properties);
  const count = async (topic: string): Promise<number | string | undefined> => {
    const answer = await client.ask('PULL_MESSAGE', pullHeader({ topic }) as Fields);
    return answer?.code === 0 ? [...decodeRecords(answer.body)].length : answer?.remark;
  };
  const counts = () => simulation.settle(Promise.all(['orders', '%LMQ%a', 'recent'].map(count)));

  await start(group.brokers);
  const total = simulation.prng.between(5, 25);
  for (let sent = 0; sent < total; sent++) {
    await simulation.settle(
      send('orders', 'KEYS\u0001k\u0002INNER_MULTI_DISPATCH\u0001%LMQ%a\u0002'),
    );
    if (sent === 3 && one.size === 1) await simulation.run(simulation.prng.pick([0, 70_000]));
  }
  await simulation.settle(send('later', 'TIMER_DELAY_SEC\u00012\u0002'));
  await simulation.settle(send('later', 'DELAY\u00011\u0002'));
  await simulation.settle(send('recent'));
  expect(await counts()).toEqual([total, total, 1]);
  // No replica can join a full master, which then serves what its checkpoint says is confirmed.
  if (one.full > 1) await simulation.run(CHECKPOINT_MS);
  fill(one.seed % 2 === 0);
  for (let sent = 0; sent < 24; sent++) void send('unfinished', `KEYS\u0001k${sent}\u0002`);
  await simulation.run(simulation.prng.between(1, 6));
  for (const end of [one.end, ends['a clean stop']]) {
    for (const host of filled) await Promise.resolve(end(group, host));
    fill(true);
    await start(filled);
    expect(await counts()).toEqual([total, total, 1]);
  }
  fill(false);
  await group.require('sends work again', async () => (await send('fresh')) !== undefined);
  await group.require('waiting messages arrive', async () => Number(await count('later')) >= 2);
  expect(await counts()).toEqual([total, total, 1]);
});

/** The brokers by their place: the master is the first. */
const faults = [
  { how: 'all are full and the master is lost', full: [0, 1, 2], lost: 0, restart: [] },
  { how: 'all disks are full', full: [0, 1, 2], restart: [] },
  { how: 'all restart on full disks', full: [0, 1, 2], restart: [2, 1, 0] },
  { how: 'two full ones restart, one is lost', full: [0, 1, 2], lost: 1, restart: [2, 0] },
  { how: 'all restart and two disks are full', full: [0, 1], restart: [2, 1, 0] },
  { how: 'one is full and the master is lost', full: [1], lost: 0, restart: [] },
].slice(0, byLevel({ quick: 0, gate: 1, release: 6 }));

test.each(modes.slice(1).flatMap((mode) => faults.map((fault) => ({ ...mode, ...fault }))))(
  '$mode goes on: $how',
  async ({ create, full, lost, restart }) => {
    const group = create(firstSeed);
    const { simulation } = group;
    group.size = 3;
    for (const host of group.brokers) group.start(host, SETTINGS);
    await group.heal();
    const hosts = [group.master, ...group.replicas()];
    const findMaster = () => hosts.find((host) => group.brokerOn(host)?.role.isMaster);
    const client = new GroupClient(simulation.host('client').boot(), () => [
      `${findMaster()?.name ?? 'a'}:10911`,
    ]);
    const pull = async () => (await client.ask('PULL_MESSAGE', pullHeader() as Fields))?.code === 0;
    const fill = (isFull: boolean): void => {
      for (const at of full) {
        Object.assign((hosts[at] as Host).diskFaults, { full: isFull, createsNothing: isFull });
      }
    };
    await group.require(
      'a send works',
      async () => (await client.send('orders', 'x')) !== undefined,
    );
    await simulation.run(restart.length > 0 ? CHECKPOINT_MS : 500);
    fill(true);
    await simulation.settle(client.send('orders', 'x'.repeat(9000)));
    hosts[lost ?? -1]?.kill();
    for (const at of restart) await group.stop(hosts[at] as Host);
    for (const at of restart) group.start(hosts[at] as Host, SETTINGS);
    await group.require('a pull works', pull, 20_000);
    // Longer than a master without replicas may lead a DLedger group.
    let served = '';
    while (served.length < 20) {
      await simulation.run(1000);
      served += Number(await simulation.settle(pull()));
    }
    expect(served).not.toContain('00');
    fill(false);
    await group.require(
      'sends work again',
      async () => (await client.send('orders', 'x')) !== undefined,
    );
  },
);
