/** A consumer that follows `suggestWhichBrokerId` like the Java client, on simulated hosts. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  nameServerRequests,
  PULL_FLAG,
  responseCodes,
} from '../../../protocol/mod.ts';
import { pullHeader } from '../../../test/fakes/broker-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { replace } from '../../../test/planted-defects.ts';
import { nameServerProgram } from '../../../test/simulation/clusters/servers.ts';
import { ASYNC } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { MasterLink } from '../../replication/master-link.ts';

const { PULL_NOT_FOUND, PULL_OFFSET_MOVED, SUCCESS } = responseCodes;
const { PULL_MESSAGE } = brokerRequests;
const QUEUE = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };

/** The reader is in the zone of `near`, and has read the first of three messages from the master. */
async function startReader(group = new Group(1)) {
  group.settings.push('brokerZones=1:zone1;2:zone2;3:zone3');
  group.grow(3);
  await group.heal();
  for (let count = 0; count < 3; count++) await group.send('orders');
  const { simulation } = group;
  const [master, near, other] = group.roles;
  const remoting = new RemotingClient(simulation.host('reader').boot(), { callTimeoutMs: 30_000 });
  const pull = async (from: Host, queueOffset: number, zone = `ZONE${group.idOf(near)}`) => {
    const waiting = {
      sysFlag: PULL_FLAG.suspend | PULL_FLAG.subscription,
      suspendTimeoutMillis: 15_000,
    };
    const fields = PULL_MESSAGE.request.encode(
      pullHeader({ ...waiting, queueOffset, maxMsgNums: 1, __ZONE_NAME: zone }),
    );
    const got = await simulation.settle(
      remoting.call(`${from.name}:10911`, { code: PULL_MESSAGE.code, fields }),
    );
    expect(got.body.length > 0).toBe(got.code === SUCCESS);
    const id = Number(got.fields['suggestWhichBrokerId']);
    const next = { zone0: 'master', [zone.toLowerCase()]: 'near' }[`zone${id}`];
    return [got.code, Number(got.fields['nextBeginOffset']), next];
  };
  expect(await pull(master, 0, '')).toEqual([SUCCESS, 1, 'master']);
  expect(await pull(master, 0, `zone${group.idOf(master)}`)).toEqual([SUCCESS, 1, 'master']);
  await simulation.run(500);
  expect(await pull(master, 0)).toEqual([SUCCESS, 1, 'near']);
  return { group, master, near, other, pull, remoting, simulation };
}

test('a reader returns to the master after each lease, and gets a reset only there', async () => {
  const { group, master, near, pull, simulation } = await startReader();
  expect(await pull(near, 1)).toEqual([SUCCESS, 2, 'near']);
  const reset = {
    topic: 'orders',
    group: 'consumers',
    queueId: 0,
    offset: 0,
    timestamp: 0,
    isForce: true,
  };
  expect(await group.codeOf('INVOKE_BROKER_TO_RESET_OFFSET', reset)).toBe(SUCCESS);
  await simulation.run(5000);
  expect(await pull(near, 2)).toEqual([SUCCESS, 3, 'master']);
  expect(await pull(master, 3)).toEqual([PULL_OFFSET_MOVED, 0, 'master']);
  expect(await pull(master, 0)).toEqual([SUCCESS, 1, 'near']);
  expect(await pull(near, 1)).toEqual([SUCCESS, 2, 'near']);
});

test('no reader is sent to a slave that was rolled back', async () => {
  const { group, master, near, pull, simulation } = await startReader();
  using _ = replace(
    MasterLink.prototype,
    'run',
    (run) =>
      (connection, { replicaId }) =>
        run(connection, { replicaId }),
  );
  await group.stop(near);
  await group.heal();
  await simulation.run(5000);
  expect(await pull(master, 1)).toEqual([SUCCESS, 2, 'master']);
});

test('new settings of a group do not prolong its lease', async () => {
  const { group, master, near, pull, simulation } = await startReader();
  expect(await pull(near, 1)).toEqual([SUCCESS, 2, 'near']);
  const { code } = brokerRequests.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP;
  const body = Buffer.from(JSON.stringify({ groupName: 'consumers', retryMaxTimes: 3 }));
  expect(await simulation.settle(group.ask(master, { code, body }))).toBe(true);
  await simulation.run(5000);
  expect(await pull(near, 2)).toEqual([SUCCESS, 3, 'master']);
});

test.each(['controllers', 'dledger'] as const)(
  'with %s, a slave that stops sends its readers back, and the master keeps them',
  async (mode) => {
    const group = new Group(1);
    group.modeName = mode;
    const { master, near, pull, simulation } = await startReader(group);
    await simulation.run(5000);
    expect(await pull(near, 1)).toEqual([SUCCESS, 2, 'near']);
    void group.brokerOn(near)?.close();
    await simulation.run(100);
    expect(await pull(near, 2)).toEqual([SUCCESS, 3, 'master']);
    expect(await pull(master, 2)).toEqual([SUCCESS, 3, 'master']);
  },
);

test.each(['controllers', 'dledger'] as const)(
  'with %s, a slave that is cut off moves no offset, and its readers go on at the master',
  async (mode) => {
    const group = new Group(1);
    group.modeName = mode;
    const { master, near, pull, simulation } = await startReader(group);
    simulation.network.partition(master.name, near.name);
    for (let count = 0; count < 2; count++) await group.send('orders');
    const startMs = simulation.nowMs;
    expect(await pull(near, 4)).toEqual([PULL_NOT_FOUND, 4, 'master']);
    expect(simulation.nowMs - startMs).toBeLessThan(6000);
    expect(await pull(master, 4)).toEqual([SUCCESS, 5, 'master']);
  },
);

test('a slave that does not serve the zone sends its readers back, and they stay for a while', async () => {
  const { group, master, near, other, pull } = await startReader();
  expect(await pull(other, 1)).toEqual([PULL_NOT_FOUND, 1, 'master']);
  expect(await pull(near, 1, '')).toContain(responseCodes.SYSTEM_BUSY);
  await group.configure([near], ['brokerZones=']);
  expect(await pull(near, 1)).toEqual([PULL_NOT_FOUND, 1, 'master']);
  expect(await pull(master, 1)).toEqual([SUCCESS, 2, 'master']);
});

test('a reader at a slave skips nothing when an election loses messages that it has read', async () => {
  const lossy = new Group(1);
  lossy.durability = ASYNC;
  const { group, master, near, other, pull, simulation } = await startReader(lossy);
  await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...QUEUE, commitOffset: 3 });
  await simulation.run(1500);
  master.kill();
  await simulation.run(1500);
  const slave = group.master === near ? other : near;
  const zone = `zone${group.idOf(slave)}`;
  for (let count = 0; count < 3; count++) await group.send('orders');
  // It has read offset 3 from the former master.
  expect(await pull(slave, 4, zone)).toEqual([SUCCESS, 5, 'near']);
  await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...QUEUE, commitOffset: 5 });
  await simulation.run(5000);
  expect(await pull(slave, 5, zone)).toEqual([SUCCESS, 6, 'master']);
  expect(await pull(group.master, 6, zone)).toEqual([PULL_OFFSET_MOVED, 3, 'master']);
});

test('routes soon lack a slave whose machine has died, and keep the others', async () => {
  const group = new Group(1);
  const names = group.addHost('names');
  names.start(nameServerProgram(names, []));
  group.settings.push('namesrvAddr=names:9876');
  const { near, remoting, simulation } = await startReader(group);
  near.crash();
  const request = {
    code: nameServerRequests.GET_ROUTEINFO_BY_TOPIC.code,
    fields: { topic: 'orders' },
  };
  const counts = new Set<number | undefined>();
  for (let step = 0; step < 64; step++) {
    await simulation.run(250);
    const { body } = await simulation.settle(remoting.call('names:9876', request));
    counts.add(body.toString().match(/:10911/g)?.length);
  }
  expect([...counts]).toEqual([3, 2]);
});
