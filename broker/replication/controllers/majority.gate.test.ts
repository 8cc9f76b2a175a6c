/** When a master waits for a majority only. The lives have the faults that meet a replica that lags. */
import { expect, test } from 'vitest';
import { controllerRequests } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { replace } from '../../../test/planted-defects.ts';
import { GROUP, quorumOf } from '../../../test/simulation/life/cluster.ts';
import { MasterLink } from '../master-link.ts';

async function groupOf(size: number): Promise<Group> {
  const group = new Group(1);
  group.durability = quorumOf(size);
  group.grow(size);
  await group.heal();
  await group.send('orders');
  await group.simulation.run(200);
  return group;
}

async function configureControllers(group: Group, setting: string): Promise<void> {
  const { code } = controllerRequests.UPDATE_CONTROLLER_CONFIG;
  const changes = group.controllers.map((it) =>
    group.ask(it, { code, body: Buffer.from(setting) }),
  );
  expect(await group.simulation.settle(Promise.all(changes))).not.toContain(false);
}

/** In simulated time, while the largest minority is frozen, leaves the set, and joins again. */
async function findLongestSend(group: Group): Promise<number> {
  const { simulation } = group;
  for (const host of group.replicas().slice(0, group.size >> 1)) host.pause(2500);
  let longestMs = 0;
  for (const untilMs = simulation.nowMs + 3000; simulation.nowMs < untilMs;) {
    const startMs = simulation.nowMs;
    const isAcknowledged = (await group.send('orders')) !== undefined;
    longestMs = Math.max(longestMs, isAcknowledged ? simulation.nowMs - startMs : Infinity);
    await simulation.run(20);
  }
  return longestMs;
}

test.each([3, 5])('a frozen minority of %i brokers holds up no sender', async (size) => {
  const group = await groupOf(size);
  expect(await findLongestSend(group)).toBeLessThan(20);
  expect(group.state?.syncStateSet).toHaveLength(size);
});

test('a majority takes messages while all controllers are down', async () => {
  const group = await groupOf(3);
  const [master, ...replicas] = group.roles;
  Object.defineProperty(group, 'master', { value: master });
  for (const host of [...group.controllers, replicas[0]]) host.kill();
  await group.simulation.run(3000);
  expect(await group.send('orders')).toBeDefined();
});

test('senders wait for all in sync if one replica cannot be fenced', async () => {
  const group = await groupOf(3);
  using _ = replace(
    MasterLink.prototype,
    'run',
    (run) =>
      (connection, { replicaId }) =>
        run(connection, { replicaId }),
  );
  await group.stop(group.roles[1]);
  await group.heal();
  expect(await findLongestSend(group)).toBeGreaterThan(500);
});

test('senders wait for all in sync again after a controller was rolled back', async () => {
  const group = await groupOf(3);
  const { response } = controllerRequests.CONTROLLER_GET_METADATA_INFO;
  using _ = replace(
    response,
    'encode',
    (encode) => (header) => encode({ ...header, canFence: header.isLeader }),
  );
  await group.simulation.run(1200);
  expect(group.state?.safety?.laggingMax).toBe(0);
  expect(await findLongestSend(group)).toBeGreaterThan(500);
});

const links = ['reach', 'cannot reach'];
test.each(links)(
  'a person elects a replica that is behind; controllers %s brokers',
  async (link) => {
    const group = await groupOf(3);
    if (link !== 'reach') await configureControllers(group, 'notifyBrokerRoleChanged=false');
    const [, wanted] = group.roles;
    wanted.pause(300);
    const last = await group.send('orders');
    const { code, request } = controllerRequests.CONTROLLER_ELECT_MASTER;
    const header = { brokerName: GROUP, brokerId: group.idOf(wanted), designateElect: true };
    const fields = request.encode({ ...header, clusterName: '' });
    expect(await group.simulation.settle(group.ask(group.leader ?? wanted, { code, fields }))).toBe(
      true,
    );
    expect(group.state?.masterId).toBe(group.idOf(wanted));
    await group.heal();
    expect([last, await group.send('orders')]).toEqual([1, 2]);
  },
);

test('controllers that may hold an unclean election leave time for a clean one', async () => {
  const group = await groupOf(3);
  await configureControllers(group, 'enableElectUncleanMaster=true');
  const [master, behind, ahead] = group.roles;
  group.simulation.network.partition(master.name, behind.name);
  await group.send('orders');
  ahead.pause(500);
  master.kill();
  await group.simulation.run(1000);
  expect([group.state?.safety?.lossEpoch, await group.send('orders')]).toEqual([0, 2]);
});

test('a controller that is down from the start does not slow the senders', async () => {
  const group = new Group(1);
  group.controllers[0]?.kill();
  group.grow(3);
  await group.simulation.run(6000);
  expect(group.state?.safety?.laggingMax).toBe(1);
});

test('only a person gives up messages that the last store is known to lack', async () => {
  const group = await groupOf(3);
  const [master, behind, ahead] = group.roles;
  group.simulation.network.partition(master.name, behind.name);
  await group.send('orders');
  await group.simulation.run(300);
  for (const host of [master, ahead]) {
    host.kill();
    host.replaceDisk();
    group.start(host);
  }
  await group.simulation.run(5000);
  expect(group.state).toMatchObject({ masterId: undefined, nextBrokerId: 6 });
  for (const host of group.controllers) {
    host.kill();
    host.restart();
  }
  await group.simulation.run(8000);
  expect(group.state).toMatchObject({ masterId: undefined, nextBrokerId: 6 });
});
