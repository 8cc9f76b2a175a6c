/** What a role or the size of a group implies, with no further setting. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { controllerRequests, responseCodes } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { brokerConfig, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { Group } from '../../test/fakes/group-world.ts';
import { GROUP } from '../../test/simulation/life/cluster.ts';
import type { Host } from '../../test/simulation/mod.ts';
import { startBroker } from '../main.ts';

const SLAVE = ['brokerRole=SLAVE', 'brokerId=1', 'listenPort=11011', 'storePathRootDir=/slave'];
const ELECTED = 'enableControllerMode=true controllerAddr=c:9878';
const DLEDGER = 'enableDLegerCommitLog=true dLegerGroup=g dLegerSelfId=n0';

test.each([
  ['brokerRole=SYNC_MASTER', 2],
  ['brokerRole=SYNC_MASTER inSyncReplicas=1', 1],
  ['brokerRole=ASYNC_MASTER', 1],
  ['brokerRole=SYNC_MASTER enableControllerMode=true controllerAddr=c:9878', 1],
])('%s waits for %i copies', (settings, copies) => {
  expect(brokerConfig(settings.split(' ')).inSyncReplicas).toBe(copies);
});

test.each([
  ['brokerName=alone', 'SYNC_FLUSH'],
  ['brokerRole=ASYNC_MASTER', 'SYNC_FLUSH'],
  ['flushDiskType=ASYNC_FLUSH', 'ASYNC_FLUSH'],
  ['brokerRole=SYNC_MASTER', 'ASYNC_FLUSH'],
  ['brokerRole=SYNC_MASTER inSyncReplicas=1', 'SYNC_FLUSH'],
  ['brokerRole=SLAVE brokerId=1', 'ASYNC_FLUSH'],
  [ELECTED, 'SYNC_FLUSH'],
  [`${ELECTED} totalReplicas=3`, 'ASYNC_FLUSH'],
  [`${ELECTED} minInSyncReplicas=2`, 'ASYNC_FLUSH'],
  [`${DLEDGER} dLegerPeers=n0-a:40911`, 'SYNC_FLUSH'],
  [`${DLEDGER} dLegerPeers=n0-a:40911;n1-b:40911;n2-c:40911`, 'ASYNC_FLUSH'],
])('%s has %s', (settings, flush) => {
  expect(brokerConfig(settings.split(' ')).flushDiskType).toBe(flush);
});

test.each(['ASYNC_FLUSH', 'SYNC_FLUSH'])(
  'without its slave, a SYNC_MASTER with %s stores a message and says so at once',
  async (flush) => {
    const settings = ['brokerRole=SYNC_MASTER', `flushDiskType=${flush}`];
    await withBroker(settings, async ({ ask, broker, runtime }) => {
      const send = () => ask('SEND_MESSAGE', sendHeader(), Buffer.from('paid'));
      await send();
      const startMs = runtime.clock.monotonicMs();
      expect(await send()).toMatchObject({
        code: responseCodes.SLAVE_NOT_AVAILABLE,
        fields: { queueOffset: '1' },
      });
      expect(runtime.clock.monotonicMs() - startMs).toBeLessThan(50);
      const syncedEnd = flush === 'SYNC_FLUSH' ? broker.store.writtenEnd : 0;
      expect(broker.store.flushedEnd).toBeGreaterThanOrEqual(syncedEnd);

      const config = brokerConfig([...SLAVE, 'haMasterAddress=broker:10912']);
      const slave = await startBroker(runtime, config);
      await sleep(runtime.clock, 2000);
      expect((await send()).code).toBe(responseCodes.SUCCESS);
      await slave.close();
      await sleep(runtime.clock, 100);
      expect((await send()).code).toBe(responseCodes.SLAVE_NOT_AVAILABLE);
    });
  },
);

/** A group whose files name the controllers, and say nothing about copies. */
async function groupOf(size: number): Promise<Group> {
  const group = new Group(1);
  group.durability = {} as never;
  group.grow(size);
  await group.heal();
  expect(await group.send('orders')).toBe(0);
  return group;
}

async function takesSendsWithout(group: Group, hosts: readonly Host[]): Promise<boolean> {
  for (const host of hosts) if (host.isRunning) host.kill();
  await group.simulation.run(5000);
  return (await group.send('orders')) !== undefined;
}

test('two brokers need only one', async () => {
  const group = await groupOf(2);
  expect(await takesSendsWithout(group, group.replicas())).toBe(true);
});

test.each([3, 4, 5])('%i brokers need a majority', async (size) => {
  const group = await groupOf(size);
  const replicas = group.replicas();
  const spare = (size - 1) >> 1;
  expect(await takesSendsWithout(group, replicas.slice(0, spare))).toBe(true);
  expect(await takesSendsWithout(group, replicas.slice(0, spare + 1))).toBe(false);
});

test('a group that declares three brokers needs a majority before the third has joined', async () => {
  const group = await groupOf(2);
  await group.configure(group.brokers, ['totalReplicas=3']);
  expect(await takesSendsWithout(group, [])).toBe(true);
  expect(await takesSendsWithout(group, group.replicas())).toBe(false);
});

test('a group that has chosen to wait for no replica goes on alone', async () => {
  const group = await groupOf(3);
  await group.configure(group.brokers, ['allAckInSyncStateSet=false']);
  expect(await takesSendsWithout(group, group.replicas())).toBe(true);
});

test('the majority holds after a restart', async () => {
  const group = await groupOf(3);
  const [master, one, other] = group.roles;
  for (const host of [one, other, master]) await group.stop(host);
  for (const host of [master, one]) group.start(host);
  await group.simulation.run(5000);
  expect(await group.send('orders')).toBe(1);
  expect(await takesSendsWithout(group, group.replicas())).toBe(false);
});

test('the majority holds under a master that has never seen all brokers in sync', async () => {
  const group = await groupOf(3);
  const [master, fresh, away] = group.roles;
  for (const host of [away, fresh]) await group.stop(host);
  fresh.replaceDisk();
  group.start(fresh);
  await group.simulation.run(3000);
  expect(await group.send('orders')).toBe(1);
  expect(await takesSendsWithout(group, [master])).toBe(false);
  expect(group.master).toBe(fresh);
});

test('the majority holds if the controllers lose their data while a broker is away', async () => {
  const group = await groupOf(3);
  await group.simulation.run(1100);
  await group.stop(group.roles[2]);
  for (const host of group.controllers) {
    host.kill();
    host.replaceDisk();
    host.restart();
  }
  await group.simulation.run(15_000);
  expect(await group.send('orders')).toBe(1);
  expect(await takesSendsWithout(group, group.replicas())).toBe(false);
});

test('the need falls when a person removes a broker from the controllers', async () => {
  const group = await groupOf(3);
  const [, stays, leaves] = group.roles;
  const id = group.idOf(leaves);
  expect(await takesSendsWithout(group, [stays, leaves])).toBe(false);
  const client = new RemotingClient(group.simulation.host('person').boot());
  const { code } = controllerRequests.CLEAN_BROKER_DATA;
  const fields = { brokerName: GROUP, brokerControllerIdsToClean: String(id) };
  await group.simulation.settle(client.call(`${group.leader?.name}:9878`, { code, fields }));
  expect(await takesSendsWithout(group, [])).toBe(true);
});
