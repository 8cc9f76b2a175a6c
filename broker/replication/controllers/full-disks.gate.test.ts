/** A group with controllers in which one disk fills up, on simulated hosts. */
import { expect, test } from 'vitest';
import { HALF_TOPIC, responseCodes } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { isAtLeast } from '../../../test/levels/level.ts';
import { ASYNC, ONE_CONTROLLER } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

/**
 * A group with several log files that were read, on disks whose usage `fill` sets in percent. `starts` is where the
 * logs begin. Both are in the order of `roles`.
 */
async function groupWithFiles(totalBytes = 50e9) {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const usage = new Map<Host, number>();
  const start = (host: Host, more: string[] = []) =>
    host.start((runtime) => {
      runtime.disk.space = () => ({
        totalBytes,
        freeBytes: ((100 - (usage.get(host) ?? 1)) * totalBytes) / 100,
      });
      return group.programOf(host, more)(runtime);
    });
  for (const host of group.brokers) {
    await group.stop(host);
    start(host);
    await group.heal();
  }
  const { roles } = group;
  for (let count = 0; count < 20; count++) await group.send('orders', 30_000);
  const queue = { topic: 'orders', queueId: 0, consumerGroup: 'billing' };
  const commit = (commitOffset: number) =>
    group.codeOf('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset });
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'billing' });
  await commit(20);
  const starts = () => roles.map((host) => group.brokerOn(host)?.store.minOffset);
  const fill = (...percents: number[]) => {
    for (const [index, host] of roles.entries()) usage.set(host, percents[index] ?? 1);
  };
  return { group, roles, start, starts, fill, commit };
}

test.each([
  [[87, 1, 1], 'none'],
  [[1, 87, 1], 'none'],
  [[87, 87, 79], 'none'],
  [[95, 1, 1], 'none'],
  [[87, 87, 81], 'all'],
])('with disks at %j percent, %s remove files early', async (percents, who) => {
  const { group, starts, fill } = await groupWithFiles();
  fill(...percents);
  await group.simulation.run(80_000);
  const [first] = starts();
  expect(first !== 0).toBe(who !== 'none');
  expect(starts()).toEqual([first, first, first]);
  expect(await group.send('orders')).toBe(20);
});

test.each(['reads', 'is deleted'])(
  'no broker removes what a group waits for, until it %s',
  async (way) => {
    const { group, starts, fill, commit } = await groupWithFiles();
    await commit(0);
    fill(93, 93, 93);
    await group.simulation.run(80_000);
    expect(starts()).toEqual([0, 0, 0]);
    expect(await group.send('orders')).toBeUndefined();
    // The first commit waits for a hand-over, longer than this client does.
    await commit(0);
    await group.simulation.run(2000);
    const deletion = { groupName: 'billing', cleanOffset: true };
    expect(
      await (way === 'reads' ? commit(20) : group.codeOf('DELETE_SUBSCRIPTIONGROUP', deletion)),
    ).toBe(0);
    await group.simulation.run(40_000);
    expect(starts()).not.toContain(0);
  },
);

test('full brokers do not hand over to each other, but to the first that has room', async () => {
  const { group, roles, fill } = await groupWithFiles();
  fill(95, 95, 95);
  await group.simulation.run(30_000);
  const { masterEpoch, masterId } = group.state ?? {};
  await group.simulation.run(40_000);
  expect(group.state).toMatchObject({ masterEpoch, masterId });
  const roomy = roles.findLast((host) => group.idOf(host) !== masterId) as Host;
  fill(...roles.map((host) => (host === roomy ? 1 : 95)));
  await group.simulation.run(20_000);
  expect(group.state?.masterId).toBe(group.idOf(roomy));
});

test('a full master removes files early only if a send can be copied', async () => {
  const { group, roles, starts, fill } = await groupWithFiles();
  const [, first, second] = roles;
  for (const host of [first, second]) {
    host.kill();
    await group.simulation.run(3000);
  }
  fill(87, 99);
  await group.simulation.run(80_000);
  expect(starts()[0]).toBe(0);
  first.restart();
  await group.simulation.run(90_000);
  expect(starts()[0]).toBeGreaterThan(0);
});

test.each([
  ['has room for the log', 50e9, false],
  ['will be full with the log', 2_000_000, true],
])('a broker that is not in sync and %s', async (_, totalBytes, isRemoved) => {
  const { group, roles, start, starts, fill } = await groupWithFiles(totalBytes);
  const [, , behind] = roles;
  behind.kill();
  behind.replaceDisk();
  // With this setting it copies nothing.
  start(behind, ['timerPrecisionMs=100']);
  fill(87, 87, 60);
  await group.simulation.run(80_000);
  expect(starts()[0] !== 0).toBe(isRemoved);
});

test('a former master that has made room does not keep the others from doing so', async () => {
  const { group, roles, starts, fill } = await groupWithFiles(1_000_000);
  fill(87, 83, 83);
  await group.simulation.run(30_000, () => starts()[0] !== 0);
  fill(40, 83, 83);
  await group.handOverTo(roles[1]);
  fill(40, 87, 87);
  await group.simulation.run(30_000);
  expect(starts()).not.toContain(0);
});

test('a replica that was too full to copy during two elections follows again', async () => {
  const { group, roles, fill } = await groupWithFiles();
  const [first, second, full] = roles;
  fill(1, 1, 99);
  await group.simulation.run(11_000);
  await group.send('orders');
  await group.simulation.run(20_000);
  // The second master begins an epoch that the first, when it is back, never hears of.
  first.kill();
  await group.simulation.run(3000, () => group.state?.masterId === group.idOf(second));
  await group.simulation.run(1000);
  second.kill();
  second.replaceDisk();
  first.restart();
  await group.simulation.run(5000);
  second.restart();
  fill(1, 1, 1);
  await group.simulation.run(30_000);
  expect(group.state?.syncStateSet).toContain(group.idOf(full));
});

test('a full master does not take its former id for another full broker', async () => {
  const { group, roles, starts, fill } = await groupWithFiles();
  const [first, master, other] = roles;
  master.kill();
  master.replaceDisk();
  master.restart();
  await group.heal();
  await group.handOverTo(master);
  for (const host of [first, other]) host.kill();
  await group.simulation.run(3000);
  fill(1, 87);
  await group.simulation.run(80_000);
  expect(starts()[1]).toBe(0);
});

test('a full master that can serve alone waits a minute for its replicas', async () => {
  const { group, roles, starts, fill } = await groupWithFiles();
  await group.changeDurability(ASYNC);
  for (const host of roles.slice(1)) await group.stop(host);
  fill(87);
  await group.simulation.run(55_000);
  expect(starts()[0]).toBe(0);
  await group.simulation.run(55_000);
  expect(starts()[0]).toBeGreaterThan(0);
});

test('full brokers remove files early while no controller runs', async () => {
  const { group, starts, fill } = await groupWithFiles();
  await group.simulation.run(1000);
  for (const host of group.controllers) host.kill();
  fill(87, 87, 87);
  await group.simulation.run(30_000);
  expect(starts()).not.toContain(0);
});

test('a broker that was full at its election removes files early while no controller runs', async () => {
  const { group, roles, starts, fill } = await groupWithFiles();
  const [master, ...others] = roles;
  await group.simulation.run(11_000);
  fill(1, 99, 99);
  for (const host of others) host.diskFaults.full = true;
  master.kill();
  const leads = (host: Host) => group.brokerOn(host)?.role.isMaster === true;
  await group.simulation.run(20_000, () => others.some(leads));
  for (const host of group.controllers) host.kill();
  const place = roles.findIndex(leads);
  expect(starts()[place]).toBe(0);
  await group.simulation.run(80_000);
  expect(starts()[place]).toBeGreaterThan(0);
});

test('a replica that stops on a full disk keeps the changes that it could not save', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const queue = { consumerGroup: 'readers', topic: 'orders', queueId: 0 };
  for (let count = 0; count < 3; count++) await group.send('orders');
  await group.simulation.run(11_000);
  const [master, full] = group.roles;
  full.diskFaults.full = true;
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'readers' });
  await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 2 });
  await group.simulation.run(50);
  expect(group.brokerOn(full)?.store.writtenEnd).toBe(group.brokerOn(master)?.store.writtenEnd);
  await group.stop(full);
  full.diskFaults.full = false;
  // Without a master, no snapshot can bring the changes again.
  for (const host of group.brokers) host.kill();
  group.start(full);
  await group.simulation.run(1000);
  const answer = await group.answerOf('QUERY_CONSUMER_OFFSET', queue, undefined, full);
  expect(answer?.fields['offset']).toBe('2');
});

test('a commit that a full disk has refused is not acknowledged with an earlier one', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [master, ...replicas] = group.roles;
  const commitOf = async (key: string, bytes: number) => {
    const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001p\u0002UNIQ_KEY\u0001${key}\u0002`;
    const sent = await group.simulation.settle(group.sendSoon('orders', properties, 4, bytes));
    const tranStateTableOffset = Number(sent?.fields['queueOffset']);
    const halves = group.brokerOn(master)?.store.topic(HALF_TOPIC).queue(0);
    const commitLogOffset = halves?.logOffsetOf(tranStateTableOffset) ?? -1;
    const fields = { producerGroup: 'p', commitOrRollback: 8, msgId: key };
    return { ...fields, tranStateTableOffset, commitLogOffset };
  };
  const commits = [await commitOf('small', 1), await commitOf('large', 10_000)] as const;
  for (const host of replicas) host.pause(100);
  const first = group.askSoon('END_TRANSACTION', commits[0]);
  await group.simulation.run(20);
  master.diskFaults.full = true;
  const second = group.askSoon('END_TRANSACTION', commits[1]);
  await group.simulation.run(20);
  master.diskFaults.full = false;
  await group.simulation.settle(first);
  expect((await group.simulation.settle(second))?.code).toBe(responseCodes.SYSTEM_BUSY);

  await group.simulation.run(3000);
  for (const commit of commits) expect(await group.codeOf('END_TRANSACTION', commit)).toBe(0);
  expect(await group.send('orders')).toBe(2);
});

// If the full broker began to lead meanwhile, the others could not join it.
test.each(isAtLeast('release') ? [300, 75_000] : [300])(
  'a broker with the same log replaces a full elected one after %i ms',
  async (awayMs) => {
    const group = await Group.ofThree(ONE_CONTROLLER);
    const [master, full, away] = group.roles;
    await group.stop(away);
    await group.simulation.run(3000);
    await group.send('orders');
    await group.simulation.run(6000);
    full.diskFaults.full = true;
    master.kill();
    await group.simulation.run(awayMs);
    for (const host of [master, away]) group.start(host);
    await group.simulation.run(awayMs > 300 ? 15_000 : 3000);
    expect(await group.send('orders')).toBe(1);
  },
);

test('a full broker does not lead while the others are only filling up', async () => {
  const { group, roles, fill } = await groupWithFiles();
  const [master, full, away] = roles;
  fill(82, 1, 1);
  await group.stop(away);
  await group.simulation.run(11_000);
  full.diskFaults.full = true;
  let hasLed = false;
  master.pause(5000);
  await group.simulation.run(5000);
  expect(group.state?.masterId).toBe(group.idOf(full));
  await group.simulation.run(30_000, () => (hasLed = group.brokerOn(full)?.role.isMaster === true));
  expect(hasLed).toBe(false);
});

test('a full broker that is elected removes nothing while another one can take over', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [master, ...others] = group.roles;
  const [full] = others.toSorted((one, other) => group.idOf(one) - group.idOf(other)) as [Host];
  for (let count = 0; count < 20; count++) await group.send('orders', 30_000);
  await group.simulation.run(11_000);
  full.diskFaults.full = true;
  await group.simulation.run(11_000);
  const store = group.brokerOn(full)?.store;
  master.kill();
  await group.simulation.run(2000, () => group.state?.masterId === group.idOf(full));
  await group.simulation.run(100);
  store?.clean();
  group.start(master);
  await group.simulation.run(20_000);
  expect([store?.minOffset, await group.send('orders')]).toEqual([0, 20]);
});

test('each time the disk of a master fills up, a first commit waits for the hand-over', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [master, ...replicas] = group.roles;
  await group.send('orders');
  for (const consumerGroup of ['first', 'second']) {
    await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: consumerGroup });
    for (const host of replicas) host.pause(200);
    void group.sendSoon('orders');
    await group.simulation.run(10);
    master.diskFaults.full = true;
    void group.sendSoon('orders', '', 0, 30_000);
    await group.simulation.run(10);
    const commit = { consumerGroup, topic: 'orders', queueId: 0, commitOffset: 1 };
    expect(await group.codeOf('UPDATE_CONSUMER_OFFSET', commit)).toBe(
      responseCodes.SERVICE_NOT_AVAILABLE,
    );
    master.diskFaults.full = false;
    await group.simulation.run(11_000);
    await group.handOverTo(master);
  }
});
