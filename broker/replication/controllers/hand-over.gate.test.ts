/** Planned hand-overs, most of them in a group whose senders do not wait for replicas. */
import { expect, test } from 'vitest';
import { brokerRequests, responseCodes } from '../../../protocol/mod.ts';
import { sendHeader } from '../../../test/fakes/broker-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { ASYNC } from '../../../test/simulation/life/cluster.ts';
import { type Fields, GroupClient } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const { SUCCESS } = responseCodes;
const queue = { consumerGroup: 'readers', topic: 'orders', queueId: 0 };

async function asyncGroup(): Promise<Group> {
  const group = new Group(1);
  group.durability = ASYNC;
  group.grow(3);
  await group.heal();
  await group.send('orders');
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'readers' });
  return group;
}

/** Resolves with whether the master reports success. */
function askToHandOver(group: Group, successor: Host): Promise<boolean> {
  const fields = { brokerId: String(group.idOf(successor)) };
  return group.ask(group.master, { code: brokerRequests.HAND_OVER.code, fields });
}

/** Returns when the master has asked slow controllers for the election. No replica copies more. */
async function beginSlowHandOver(group: Group) {
  const [master, successor, other] = group.roles;
  for (const { diskFaults } of group.controllers) {
    diskFaults.syncUsMin = diskFaults.syncUsMax = 1_400_000;
  }
  const answer = askToHandOver(group, successor);
  await group.simulation.run(100);
  for (const { diskFaults } of group.controllers) diskFaults.syncUsMin = diskFaults.syncUsMax = 100;
  for (const { name } of [successor, other]) group.simulation.network.partition(master.name, name);
  const leads = () => group.brokerOn(successor)?.role.isMaster === true;
  return { answer, master, hasEnded: () => group.require('the successor leads', leads) };
}

test('a first commit during a hand-over is not acknowledged without a copy', async () => {
  const group = await asyncGroup();
  const { hasEnded } = await beginSlowHandOver(group);
  const code = await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1 });
  await hasEnded();
  expect(code).not.toBe(SUCCESS);
});

test('during a hand-over, consumers get no delayed message that the successor lacks', async () => {
  const group = await asyncGroup();
  await group.send('orders', 1, 'DELAY\u00011\u0002');
  await group.simulation.run(500);
  const { master } = await beginSlowHandOver(group);
  await group.simulation.run(800);
  const { confirmOffset, writtenEnd } = group.brokerOn(master)?.store ?? {};
  expect(confirmOffset).toBeLessThan(writtenEnd ?? 0);
});

test('while a late election may take effect, no message is acknowledged without a copy', async () => {
  const group = await asyncGroup();
  const { answer, master, hasEnded } = await beginSlowHandOver(group);
  expect(await group.simulation.settle(answer)).toBe(false);
  const code = await group.codeOf('SEND_MESSAGE', sendHeader() as Fields, {}, master);
  await hasEnded();
  expect(code).not.toBe(SUCCESS);
});

test('after a hand-over whose request was lost, senders soon stop waiting for the successor', async () => {
  const group = await asyncGroup();
  const [master, successor] = group.roles;
  for (const host of group.controllers) host.pause(5000);
  expect(await group.simulation.settle(askToHandOver(group, successor))).toBe(false);
  for (const host of [...group.controllers, successor]) host.kill();
  for (const host of group.controllers) host.restart();
  await group.simulation.run(12_000);
  expect([group.master, await group.send('orders')]).toEqual([master, 1]);
});

test.each([0, 1])('a hand-over passes over replica %d if it is frozen', async (place) => {
  const group = await asyncGroup();
  const { master } = group;
  const replicas = group.brokers.filter((host) => host !== master);
  replicas[place]?.pause(60_000);
  await group.send('orders');
  await group.simulation.run(500);
  const answer = group.ask(master, { code: brokerRequests.HAND_OVER.code });
  expect([await group.simulation.settle(answer), group.master]).toEqual([
    true,
    replicas[1 - place],
  ]);
});

test('a replica can take over although the controllers learn a moment later that it is complete', async () => {
  const group = await Group.ofThree();
  const [, fresh] = group.roles;
  const follower = group.brokerOn(fresh)?.replication.follower ?? {};
  Object.defineProperty(follower, 'checkLog', { value: () => 'mayLackTail', configurable: true });
  await group.simulation.run(50);
  const answer = askToHandOver(group, fresh);
  await group.simulation.run(100);
  Reflect.deleteProperty(follower, 'checkLog');
  expect(await group.simulation.settle(answer)).toBe(true);
});

test.each([
  ['the master', 0],
  ['its successor', 1],
  ['another replica', 2],
])(
  'a producer with two tries at the group port of %s gets through a hand-over',
  async (_who, place) => {
    const group = new Group(1);
    for (const host of group.machines.slice(0, 3)) group.start(host, ['groupListenPort=10913']);
    group.size = 3;
    await group.heal();
    await group.send('orders');
    const { roles, simulation } = group;
    const client = new GroupClient(simulation.host('producer').boot(), () => [
      `${roles[place]?.name}:10913`,
    ]);
    const send = async () => (await client.ask('SEND_MESSAGE', sendHeader() as Fields, 'x'))?.code;
    expect(await simulation.settle(send())).toBe(SUCCESS);
    for (const { diskFaults } of group.controllers) {
      diskFaults.syncUsMin = diskFaults.syncUsMax = 50_000;
    }
    const answer = askToHandOver(group, roles[1]);
    await simulation.run(20);
    const tries = [await simulation.settle(send()), await simulation.settle(send())];
    expect([tries[1], await simulation.settle(answer)]).toEqual([SUCCESS, true]);
  },
);

test('a master that becomes a slave again does not use the confirm offset of an earlier master', async () => {
  const group = await asyncGroup();
  const [, successor] = group.roles;
  const follower = group.brokerOn(successor)?.replication.follower;
  expect(follower?.confirmedByMaster).toBeGreaterThan(0);
  await group.handOverTo(successor);
  await group.heal();
  expect(follower?.confirmedByMaster).toBe(0);
});

test('a message that arrives during a hand-over is stored if that fails', async () => {
  const group = await Group.ofThree();
  await group.send('orders');
  const [, unfit] = group.roles;
  const follower = group.brokerOn(unfit)?.replication.follower ?? {};
  Object.defineProperty(follower, 'checkLog', { value: () => 'mayLackTail', configurable: true });
  await group.simulation.run(50);
  const answer = askToHandOver(group, unfit);
  await group.simulation.run(100);
  expect([await group.send('orders'), await group.simulation.settle(answer)]).toEqual([1, false]);
});

test('a broker that has lost power hears of its election at once', async () => {
  const group = await asyncGroup();
  const [, first, second] = group.roles;
  await group.handOverTo(first);
  await group.heal();
  second.crash();
  await group.heal();
  await group.simulation.run(200);
  expect(await group.simulation.settle(askToHandOver(group, second))).toBe(true);
  await group.simulation.run(10);
  expect(group.brokerOn(second)?.role.isMaster).toBe(true);
});
