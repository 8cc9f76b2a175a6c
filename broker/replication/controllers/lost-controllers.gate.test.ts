/** A group whose controllers have no history of it, on simulated hosts. */
import { expect, test, vi } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { controllerRequests, responseCodes } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { GROUP, quorumOf } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

test('one restored store starts a group alone, and fills two empty ones', async () => {
  const before = await Group.ofThree();
  await before.send('orders');
  const group = new Group(2);
  group.machines[0]?.replaceDisk(before.master.snapshot());
  group.grow(1);
  await group.heal();
  group.grow(3);
  await group.heal();
  expect(await group.send('orders')).toBe(1);
});

test('a backup, which has no id, serves with as many brokers as a send needs', async () => {
  const before = await groupOf(3);
  await before.send('orders');
  const group = new Group(2);
  const [restored] = group.machines as [Host];
  restored.replaceDisk(before.master.snapshot());
  await group.simulation.settle(restored.boot().disk.remove('/data/store/brokerIdentity'));
  restored.kill();
  group.grow(2);
  await group.heal();
  expect(await group.send('orders')).toBe(1);
});

test('an empty broker that was elected first follows one whose log begins later', async () => {
  const before = await Group.ofThree();
  await before.send('orders');
  await before.forget();
  const group = new Group(2);
  group.grow(1);
  await group.heal();
  group.machines[1]?.replaceDisk(before.master.snapshot());
  group.grow(2);
  await group.simulation.run(1000);
  group.grow(3);
  await group.heal();
  expect(await group.send('orders')).toBe(1);
});

test('an empty broker that was given the first epoch again cuts its snapshot, and locks nothing', async () => {
  const group = new Group(1);
  group.durability = quorumOf(1);
  group.grow(1);
  await group.heal();
  for (let count = 0; count < 20; count++) await group.send('orders', 1000);
  group.durability = quorumOf(3);
  group.grow(3);
  for (const host of group.brokers) host.kill();
  await group.heal();
  const [empty] = group.roles;
  for (const host of group.brokers) host.kill();
  empty.replaceDisk();
  loseControllers(group);
  group.start(empty);
  await group.simulation.run(5000);
  const lock = { consumerGroup: 'readers', clientId: 'one', mqSet: [{ topic: 'orders' }] };
  expect(await group.codeOf('LOCK_BATCH_MQ', {}, lock)).toBe(responseCodes.SERVICE_NOT_AVAILABLE);
  // Replicas that still follow this address ask for it.
  await group.codeOf('PREPARE_REPLICA', { needsSnapshot: 'true' });
  expect(group.brokerOn(empty)?.store.writtenEnd).toBeGreaterThan(0);
  await group.heal();
  await group.handOverTo(empty);
  expect(await group.send('orders')).toBe(20);
});

test('a stale broker that has led alone does not win when the controllers lose their data again', async () => {
  const group = await Group.ofThree();
  const [, , stale] = group.roles;
  await group.send('orders');
  await group.stop(stale);
  await group.simulation.run(3000);
  await group.send('orders');
  for (const host of group.brokers) host.kill();
  loseControllers(group);
  group.start(stale);
  await group.simulation.run(15_000);
  expect(group.master).toBe(stale);
  loseControllers(group);
  await group.simulation.run(5000);
  await group.heal();
  expect(await group.send('orders')).toBe(2);
});

test('nor do two stale brokers of five', async () => {
  const group = await groupOf(5);
  const stale = group.replicas().slice(0, 2);
  await group.send('orders');
  for (const host of stale) await group.stop(host);
  await group.simulation.run(3000);
  await group.send('orders');
  for (const host of group.brokers) host.kill();
  loseControllers(group);
  for (const host of stale) group.start(host);
  await group.simulation.run(20_000);
  expect(stale).toContain(group.master);
  loseControllers(group);
  await group.simulation.run(5000);
  await group.heal();
  expect(await group.send('orders')).toBe(2);
});

test('three brokers of five serve as soon as the third is back', async () => {
  const group = await groupOf(5);
  await group.send('orders');
  for (const host of group.brokers) host.kill();
  loseControllers(group);
  for (const host of group.brokers.slice(0, 2)) group.start(host);
  await group.simulation.run(20_000);
  for (const host of group.brokers.slice(2, 3)) group.start(host);
  await group.simulation.run(3000);
  expect(await group.send('orders')).toBe(1);
});

// With the longer pause, the next controllers give a lower epoch than the single broker has.
test.each([0, 8_980_000])(
  'a broker cuts what it wrote alone, if the controllers lose their data again %i ms later',
  async (pauseMs) => {
    const group = await Group.ofThree();
    const [single, ...others] = group.roles;
    const place = { consumerGroup: 'readers', topic: 'orders', queueId: 0 };
    await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'readers' });
    await group.send('orders');
    await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: 0 });
    await group.simulation.run(1000);
    for (const host of group.brokers) host.kill();
    loseControllers(group);
    group.start(single);
    await group.simulation.run(15_000);
    const end = group.brokerOn(single)?.store.writtenEnd ?? 0;
    await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: 1 });
    await group.simulation.run(1000);
    expect(group.brokerOn(single)?.store.writtenEnd).toBeGreaterThan(end);
    const singleEpoch = epochOf(group);
    for (const host of [single, ...group.controllers]) host.kill();
    await group.simulation.run(pauseMs);
    loseControllers(group);
    for (const host of others) group.start(host);
    await group.simulation.run(10_000);
    expect(Math.sign(epochOf(group) - singleEpoch)).toBe(pauseMs === 0 ? 1 : -1);
    for (let count = 0; count < 20; count++) await group.send('orders', 1000);
    await group.heal();
    await group.handOverTo(single);
    await group.heal();
    expect(await group.send('orders')).toBe(21);
  },
);

/** After a second, all brokers know its size. */
async function groupOf(size: number, copies = quorumOf(size).minInSyncReplicas): Promise<Group> {
  const group = new Group(1);
  group.durability = { allAckInSyncStateSet: true, minInSyncReplicas: copies };
  group.grow(size);
  await group.heal();
  await group.simulation.run(1100);
  return group;
}

async function askLeader(
  { leader, simulation }: Group,
  name: keyof typeof controllerRequests,
  more: Record<string, string>,
): Promise<void> {
  const client = new RemotingClient(simulation.host('person').boot());
  const request = { code: controllerRequests[name].code, fields: { brokerName: GROUP, ...more } };
  expect((await simulation.settle(client.call(`${leader?.name}:9878`, request))).code).toBe(0);
}

/** The processes end first, so that the client knows that its connection is gone. */
async function cutPower({ brokers, simulation }: Group): Promise<void> {
  for (const host of brokers) host.kill();
  await simulation.run(10);
  for (const host of brokers) host.crash();
}

function epochOf({ state }: Group): number {
  return state?.masterEpoch ?? 0;
}

function loseControllers(
  { controllers }: Group,
  copies: ReturnType<Host['snapshot']>[] = [],
): void {
  for (const [index, host] of controllers.entries()) {
    if (host.isRunning) host.kill();
    host.replaceDisk(copies[index]);
    host.restart();
  }
}

test.each([
  ['goes on', false],
  ['dies', true],
])('a complete broker wins although an empty one takes its id and %s', async (_, dies) => {
  const group = await Group.ofThree();
  const [complete, empty, stale] = group.brokers.toSorted(
    (one, other) => group.idOf(one) - group.idOf(other),
  ) as [Host, Host, Host];
  await group.stop(complete);
  group.start(complete, ['syncBrokerMetadataPeriod=5000', 'controllerHeartBeatTimeoutMills=5000']);
  await group.heal();
  if (group.master !== empty) await group.handOverTo(empty);
  await group.send('orders');
  await group.stop(stale);
  await group.simulation.run(3000);
  expect(await group.send('orders')).toBe(1);
  empty.kill();
  empty.replaceDisk();
  loseControllers(group);
  group.start(empty);
  await group.simulation.run(2000, () => group.state?.replicas.has(1) === true);
  if (dies) empty.kill();
  group.start(stale);
  await group.simulation.run(25_000);
  expect(await group.send('orders')).toBe(2);
});

test.each([0, 15_000])(
  'a stale broker, and an empty one %i ms later, wait for the complete one',
  async (pauseMs) => {
    const group = await groupOf(3);
    const [, empty, stale] = group.roles;
    await group.send('orders');
    await group.stop(stale);
    await group.simulation.run(3000);
    expect(await group.send('orders')).toBe(1);
    for (const host of group.brokers) host.kill();
    empty.replaceDisk();
    loseControllers(group);
    group.start(stale);
    await group.simulation.run(pauseMs);
    group.start(empty);
    await group.simulation.run(18_000 - pauseMs);
    expect(await group.send('orders')).toBeUndefined();
    await group.heal();
    expect(await group.send('orders')).toBe(2);
  },
);

test.each([
  { size: 2, copies: 2, before: 2 },
  { size: 3, copies: 3, before: 3 },
  { size: 4, copies: 3, before: 4 },
  { size: 2, copies: 2, before: 3 },
])(
  'all $size brokers, formerly $before, serve with $copies copies after a power cut and new controllers',
  async ({ before, copies, size }) => {
    const group = await groupOf(before, copies);
    await group.send('orders');
    for (const host of group.brokers.slice(size)) {
      const brokerControllerIdsToClean = String(group.idOf(host));
      await group.stop(host);
      await group.simulation.run(500);
      await askLeader(group, 'CLEAN_BROKER_DATA', { brokerControllerIdsToClean });
    }
    group.size = size;
    await group.simulation.run(1100);
    await cutPower(group);
    loseControllers(group);
    await group.heal();
    expect(await group.send('orders')).toBe(1);
  },
);

test('a forced election ends the wait for a broker that will not come', async () => {
  const group = await groupOf(3);
  await group.send('orders');
  await group.simulation.run(100);
  await cutPower(group);
  loseControllers(group);
  group.size = 2;
  group.endFaults();
  await group.simulation.run(6000);
  expect(await group.send('orders')).toBeUndefined();
  await askLeader(group, 'CONTROLLER_FORCE_ELECTION', { masterEpoch: String(epochOf(group)) });
  await group.heal();
  expect(await group.send('orders')).toBe(1);
});

test.each([2, 3])(
  'a store from elsewhere with a later epoch does not take over %i brokers that are all needed',
  async (size) => {
    const [group, elsewhere] = [await groupOf(size, size), await groupOf(size, size)];
    const [master, wrong] = group.roles;
    await group.send('orders');
    await elsewhere.handOverTo(elsewhere.roles[1]);
    await elsewhere.heal();
    await elsewhere.send('other');
    const twin = elsewhere.brokers.find((host) => elsewhere.idOf(host) === group.idOf(wrong));
    wrong.kill();
    wrong.replaceDisk(twin?.snapshot());
    group.start(wrong);
    await group.simulation.run(6000);
    expect(group.master.name).toBe(master.name);
    wrong.kill();
    wrong.replaceDisk();
    await group.heal();
    expect(await group.send('orders')).toBe(1);
  },
);

test.each<[string, (group: Group) => Promise<void>]>([
  ['a change of the set', (group) => group.stop(group.roles[1])],
  [
    'two changes of the set',
    (group) =>
      group
        .stop(group.roles[1])
        .then(() => group.simulation.run(500))
        .then(() => group.heal()),
  ],
  ['a hand-over', (group) => group.handOverTo(group.roles[1])],
  ['the end of a master', (group) => group.stop(group.master)],
  ['restarts', (group) => group.restartInTurn()],
])('controllers that are restored from before %s learn the group again', async (_, change) => {
  const group = await Group.ofThree();
  await group.send('orders');
  const copies = group.controllers.map((host) => host.snapshot());
  await change(group);
  await group.simulation.run(3000);
  expect(await group.send('orders')).toBe(1);
  loseControllers(group, copies);
  await group.simulation.run(6000);
  expect(await group.send('orders')).toBe(2);
  await group.heal();
  group.roles[1].kill();
  await group.simulation.run(1000);
  expect(await group.send('orders')).toBe(3);
});

test.each([0, 2])(
  'replicas disprove a restored set without their master, if %i restart',
  async (count) => {
    const group = await Group.ofThree();
    const [master, one, other] = group.roles;
    await group.stop(one);
    await group.send('orders');
    const copies = group.controllers.map((host) => host.snapshot());
    await group.stop(other);
    await group.heal();
    await group.simulation.run(2000);
    expect(await group.send('orders')).toBe(1);
    master.kill();
    const restarted = [other, one].slice(0, count);
    for (const host of restarted) host.kill();
    loseControllers(group, copies);
    for (const host of restarted) group.start(host);
    await group.simulation.run(6000);
    expect(await group.send('orders')).toBe(2);
  },
);

test('controllers of an earlier version, which do not count brokers, erase no group size', async () => {
  const group = await groupOf(3);
  const { response } = controllerRequests.CONTROLLER_GET_REPLICA_INFO;
  const decode = response.decode.bind(response);
  using earlier = vi.spyOn(response, 'decode');
  earlier.mockImplementation((fields) => ({ ...decode(fields), replicaCount: undefined }));
  await group.send('orders');
  await group.simulation.run(2500);
  expect(earlier).toHaveBeenCalled();
  await cutPower(group);
  loseControllers(group);
  for (const host of group.brokers.slice(0, 2)) group.start(host);
  await group.simulation.run(6000);
  expect(await group.send('orders')).toBeUndefined();
});

test('controllers with full disks start and elect', async () => {
  const group = await Group.ofThree();
  for (const host of group.controllers) {
    host.diskFaults.full = true;
    host.kill();
    host.restart();
  }
  await group.heal();
  for (let count = 0; count < 6; count++) {
    await group.handOverTo(group.roles[1]);
    await group.heal();
  }
  expect(await group.send('orders')).toBe(0);
});
