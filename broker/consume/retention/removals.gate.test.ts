/** Only a master's confirmed decision removes messages, and no clock makes it decide early. */
import { expect, test } from 'vitest';
import { brokerRequests } from '../../../protocol/mod.ts';
import { QUEUE, withActingPair } from '../../../test/fakes/acting-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { MASTER, SLAVE } from '../../../test/simulation/clusters/acting-pair.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { Cluster, ONE_CONTROLLER } from '../../../test/simulation/life/cluster.ts';
import { DledgerCluster } from '../../../test/simulation/life/dledger-cluster.ts';
import { GroupClient, topicOf } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { seeds } from '../../../test/simulation/seeds.ts';

const DAY_MS = 86_400_000;
/** Files can go only after a checkpoint. */
const CHECKPOINT_MS = 11_000;
const CLEANUPS = [
  'DELETE_EXPIRED_COMMITLOG',
  'CLEAN_EXPIRED_CONSUMEQUEUE',
  'CLEAN_UNUSED_TOPIC',
] as const;

async function askToClean(group: Cluster, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    for (const name of CLEANUPS) void group.ask(host, { code: brokerRequests[name].code });
  }
  await group.simulation.run(1100);
}

const startsOf = (group: Cluster) =>
  group.brokers.map((host) => group.brokerOn(host)?.store.minOffset);

function jump({ simulation: { prng } }: Cluster, host: Host): void {
  host.jumpClock((prng.below(3) === 0 ? -1 : 1) * prng.between(4, 40) * DAY_MS);
}

const mishaps: readonly ((group: Cluster, replica: Host) => unknown)[] = [
  jump,
  (group) => jump(group, group.master),
  async (group) => {
    for (const host of group.brokers) {
      host.kill();
      jump(group, host);
    }
    await group.heal();
  },
  async (group, replica) => {
    replica.kill();
    replica.replaceDisk();
    jump(group, replica);
    await group.heal();
    await group.simulation.run(CHECKPOINT_MS);
  },
  async (group, replica) => {
    await group.configure([replica], ['fileReservedTime=0']);
    await askToClean(group, [replica]);
    await group.configure([replica], ['fileReservedTime=72']);
  },
];

const SEEDS = seeds({ quick: 1, gate: 4, search: 60 });

test.each(SEEDS)(
  'no clock, setting of a replica or request costs a message (seed %i)',
  async (seed) => {
    const group = seed % 2 === 0 ? new Cluster(seed) : new DledgerCluster(seed, 3);
    const { simulation } = group;
    const client = new GroupClient(simulation.host('client').boot(), () => [
      `${group.master.name}:10911`,
    ]);
    await group.begin();
    await simulation.settle(
      client.ask('UPDATE_AND_CREATE_TOPIC', topicOf('short', '+retention.hours=1')),
    );
    for (let count = 0; count < 8; count++) {
      await simulation.settle(client.send('orders', 'x'.repeat(30_000)));
    }
    await simulation.settle(client.send('short', 'x'));
    await simulation.run(CHECKPOINT_MS);
    for (let round = 0; round < 4; round++) {
      const [replica] = group.replicas() as [Host];
      await mishaps[simulation.prng.below(mishaps.length)]?.(group, replica);
      await askToClean(group, group.brokers);
      await group.handOverTo(replica);
      await group.heal();
      await askToClean(group, group.brokers);
      expect(startsOf(group)).toEqual([0, 0, 0]);
      for (const host of group.brokers) {
        const queue = group.brokerOn(host)?.store.topic('short').queue(0);
        expect([queue?.servedFrom, queue?.maxOffset]).toEqual([0, 1]);
      }
    }
  },
);

async function groupWithFiles(waitMs = CHECKPOINT_MS): Promise<Group> {
  const group = await Group.ofThree(ONE_CONTROLLER);
  for (let count = 0; count < 8; count++) await group.send('orders', 30_000);
  await group.simulation.run(waitMs);
  return group;
}

test('all brokers remove files when the decision of the master is confirmed, and none before', async () => {
  const group = await groupWithFiles();
  const [master, ...replicas] = group.roles;
  await group.configure([master], ['fileReservedTime=0']);
  for (const host of replicas) host.pause(1500);
  await askToClean(group, [master]);
  expect(startsOf(group)).toEqual([0, 0, 0]);
  await group.simulation.run(1000);
  expect(startsOf(group)).not.toContain(0);
});

test.each([
  ['controllers', () => new Cluster(1)],
  ['DLedger', () => new DledgerCluster(1, 3)],
])('replicas that are too full for the record get rid of expired files: %s', async (_, create) => {
  const group: Cluster = create();
  const { simulation } = group;
  const client = new GroupClient(simulation.host('client').boot(), () => [
    `${group.master.name}:10911`,
  ]);
  const send = () => simulation.settle(client.send('orders', 'x'.repeat(30_000)));
  let isFilled = false;
  await group.begin();
  for (const host of group.replicas()) {
    await group.stop(host);
    host.start((runtime) => {
      const isFull = () => isFilled && group.brokerOn(host)?.store.minOffset === 0;
      runtime.disk.space = () => ({ totalBytes: 100e9, freeBytes: isFull() ? 1e9 : 50e9 });
      return group.programOf(host)(runtime);
    });
    await group.heal();
  }
  for (let count = 0; count < 8; count++) await send();
  isFilled = true;
  await simulation.run(CHECKPOINT_MS);
  expect(await send()).toBeUndefined();
  await simulation.run(20_000);
  await group.configure(group.brokers, ['fileReservedTime=0']);
  await simulation.run(120_000, () => startsOf(group).every((start) => start !== 0));
  expect(startsOf(group)).not.toContain(0);
  await simulation.run(CHECKPOINT_MS);
  await group.heal();
  expect(await send()).toBeGreaterThanOrEqual(8);
});

test('a replica that gets no record follows the start that its master reports', async () => {
  const group = await groupWithFiles();
  const [master, ...replicas] = group.roles;
  const store = group.brokerOn(master)?.store;
  const start = store?.rawLog.fileStarts[1] ?? -1;
  store?.retention.removeBefore(start);
  await group.configure(replicas, ['fileReservedTime=0']);
  await askToClean(group, replicas);
  expect(startsOf(group)).toEqual([start, start, start]);
});

test('a configured slave with a full disk keeps what a group has not read', () =>
  withActingPair({ both: [] }, async (world) => {
    const group = JSON.stringify({ groupName: QUEUE.consumerGroup });
    await world.ask(MASTER, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, group);
    for (let count = 0; count < 30; count++) await world.send('x'.repeat(15_000));
    const startAfterCommit = async (offset: number): Promise<number> => {
      await world.commit(MASTER, offset);
      await world.sleep(60_000);
      return Number((await world.ask(SLAVE, 'GET_MIN_OFFSET', QUEUE)).fields['offset']);
    };
    await startAfterCommit(2);
    world.slave.diskFaults.crowded = { totalBytes: 10e9, foreignBytes: 8.7e9 };
    expect(await startAfterCommit(2)).toBe(0);
    expect(await startAfterCommit(30)).toBeGreaterThan(2);
  }));

test('a replica that loses its first file before its first checkpoint copies the log again', async () => {
  const group = await groupWithFiles(0);
  const [, replica] = group.roles;
  replica.kill();
  await group.simulation.settle(replica.boot().disk.remove(`${STORE}/commitlog/${'0'.repeat(20)}`));
  replica.kill();
  await group.heal();
  await group.handOverTo(replica);
  expect(startsOf(group)).toEqual([0, 0, 0]);
});

test.each([
  [MASTER, SLAVE],
  [SLAVE, MASTER],
])('a configured slave removes what has expired for both brokers: first for %s', (first, second) =>
  withActingPair({ both: [] }, async (world) => {
    const startAfterExpiryOn = async (broker: string): Promise<number> => {
      await world.ask(broker, 'UPDATE_BROKER_CONFIG', {}, 'fileReservedTime=0');
      for (const asked of [MASTER, SLAVE]) {
        await world.ask(asked, 'DELETE_EXPIRED_COMMITLOG', {});
        await world.sleep(100);
      }
      return Number((await world.ask(SLAVE, 'GET_MIN_OFFSET', QUEUE)).fields['offset']);
    };
    for (let count = 0; count < 30; count++) await world.send('x'.repeat(15_000));
    await world.sleep(2 * CHECKPOINT_MS);
    expect(await startAfterExpiryOn(first)).toBe(0);
    expect(await startAfterExpiryOn(second)).toBeGreaterThan(0);
  }),
);
