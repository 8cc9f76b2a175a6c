import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import type { brokerRequests } from '../../../protocol/mod.ts';
import { PULL_FLAG, type RequestHeader, responseCodes } from '../../../protocol/mod.ts';
import { pullHeader, requestOf, sendHeader } from '../../../test/fakes/broker-world.ts';
import { SimulatedCluster } from '../../../test/simulation/clusters/simulated-cluster.ts';
import { singleBroker } from '../../../test/simulation/clusters/specs.ts';
import type { Simulation } from '../../../test/simulation/mod.ts';

type Requests = typeof brokerRequests;

const { PULL_OFFSET_MOVED, SUCCESS } = responseCodes;
const GROUP = ['brokerName=g', 'slaveReadEnable=true'];
const AS_SLAVE = ['brokerRole=SLAVE', 'brokerId=1'];
const QUEUE = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };

function clientOf(simulation: Simulation, name: string, broker: string, port = 10_911) {
  const client = new RemotingClient(simulation.host(name).boot());
  const ask = <N extends Extract<keyof Requests, string>>(
    request: N,
    header: RequestHeader<Requests, N>,
    body?: Buffer,
  ) => simulation.settle(client.call(`${broker}:${port}`, requestOf(request, header, body)));
  return {
    ask,
    send: async (count: number): Promise<void> => {
      for (let left = count; left > 0; left--) {
        await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
      }
    },
    /** The code of the answer, and the next offset. */
    pull: async (queueOffset: number): Promise<[number, number]> => {
      const { code, fields } = await ask('PULL_MESSAGE', pullHeader({ queueOffset }));
      return [code, Number(fields['nextBeginOffset'])];
    },
    commit: (commitOffset: number) => ask('UPDATE_CONSUMER_OFFSET', { ...QUEUE, commitOffset }),
    committed: async () => Number((await ask('QUERY_CONSUMER_OFFSET', QUEUE)).fields['offset']),
  };
}

/** The slave had 5 of 8 messages and the commit 3 when it was made the master. Now it has 15. */
async function failOver() {
  const groups = [singleBroker('master', GROUP), singleBroker('slave', [...GROUP, ...AS_SLAVE])];
  const cluster = new SimulatedCluster({ groups });
  const { simulation } = cluster;
  const [master, slave] = [cluster.server('master'), cluster.server('slave')];
  cluster.start();
  await simulation.run(5000);
  const before = clientOf(simulation, 'before', 'master');
  await before.send(5);
  await before.pull(0);
  await before.commit(3);
  await simulation.run(10_000);
  slave.kill();
  await before.send(3);
  master.kill();
  cluster.startBrokers(singleBroker('slave', GROUP));
  await simulation.run(2000);
  const after = clientOf(simulation, 'after', 'slave');
  await after.send(10);
  return { simulation, master, slave: slave.host, ...after };
}

/** A broker with 5 messages. */
async function startAlone() {
  const cluster = new SimulatedCluster({ groups: [singleBroker('broker')], nameServers: 0 });
  const { simulation } = cluster;
  const { host } = cluster.server('broker');
  cluster.start();
  await simulation.run(2000);
  const client = clientOf(simulation, 'client', 'broker');
  await client.send(5);
  await client.pull(0);
  return { simulation, host, ...client };
}

test('a consumer that has read what the new master lacks goes on from its commit', async () => {
  const { pull } = await failOver();
  expect(await pull(8)).toEqual([PULL_OFFSET_MOVED, 3]);
  // The first answer may be lost.
  expect(await pull(8)).toEqual([PULL_OFFSET_MOVED, 3]);
  expect(await pull(3)).toEqual([SUCCESS, 15]);
  expect(await pull(8)).toEqual([SUCCESS, 15]);
});

test('its commit counts up to the last message that the new master had', async () => {
  const { commit, committed, pull } = await failOver();
  await commit(8);
  expect(await committed()).toBe(5);
  expect(await pull(8)).toEqual([PULL_OFFSET_MOVED, 5]);
});

test('so does a commit at the former master, until the group has gone beyond that', async () => {
  const { simulation, master, commit, committed, pull } = await failOver();
  master.restart(AS_SLAVE);
  await simulation.run(40_000);
  const atSlave = clientOf(simulation, 'stale', 'master');
  const commitAtSlave = async (offset: number): Promise<number> => {
    await atSlave.commit(offset);
    await simulation.run(20_000);
    return committed();
  };
  expect(await commitAtSlave(8)).toBe(5);
  await pull(5);
  expect(await commitAtSlave(9)).toBe(5);
  await commit(10);
  await simulation.run(5000);
  expect(await commitAtSlave(12)).toBe(12);
});

test('a consumer that has read nothing that is lost notices nothing', async () => {
  const { commit, committed, pull } = await failOver();
  expect(await pull(5)).toEqual([SUCCESS, 15]);
  await commit(15);
  expect(await committed()).toBe(15);
});

test('a reader without a commit and a heartbeat is not moved: nothing tells how far it is', async () => {
  const { ask } = await failOver();
  const pull = pullHeader({ consumerGroup: 'broadcasting', queueOffset: 8 });
  expect((await ask('PULL_MESSAGE', pull)).code).toBe(SUCCESS);
});

test('after one good pull, a group may use any connection; a new group may commit anything', async () => {
  const { simulation, pull, committed } = await failOver();
  const other = clientOf(simulation, 'other', 'slave');
  expect((await other.commit(8)).remark).toContain('A lower offset was committed');
  await pull(3);
  await other.commit(8);
  expect(await committed()).toBe(8);
  expect(await other.pull(12)).toEqual([SUCCESS, 15]);
  const fresh = { ...QUEUE, consumerGroup: 'fresh' };
  await other.ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, Buffer.from('{"groupName":"fresh"}'));
  await other.ask('UPDATE_CONSUMER_OFFSET', { ...fresh, commitOffset: 12 });
  expect((await other.ask('QUERY_CONSUMER_OFFSET', fresh)).fields['offset']).toBe('12');
});

test('a clock that is set back does not make the checks last longer', async () => {
  const { simulation, slave, pull } = await failOver();
  slave.jumpClock(-8 * 3_600_000);
  await simulation.run(620_000);
  expect(await pull(8)).toEqual([SUCCESS, 15]);
});

test('a slave sends its readers to the master, which trusts only those that it has sent there', async () => {
  const { simulation, master, ask, pull, send } = await failOver();
  const group = JSON.stringify({ groupName: 'consumers', brokerId: 1 });
  await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, Buffer.from(group));
  master.restart(AS_SLAVE);
  await simulation.run(40_000);
  const atSlave = clientOf(simulation, 'stale', 'master');
  const { fields } = await atSlave.ask('PULL_MESSAGE', pullHeader({ queueOffset: 8 }));
  expect(fields).toMatchObject({ nextBeginOffset: '15', suggestWhichBrokerId: '0' });
  expect(await pull(15)).toEqual([PULL_OFFSET_MOVED, 3]);
  expect(await pull(3)).toEqual([SUCCESS, 15]);
  await send(5);
  expect(await pull(18)).toEqual([SUCCESS, 20]);
});

test('a commit at the VIP port counts as far as the group has pulled', async () => {
  const { simulation, pull, committed } = await failOver();
  const vip = clientOf(simulation, 'vip', 'slave', 10_909);
  await vip.commit(8);
  expect(await committed()).toBe(5);
  await pull(5);
  await vip.commit(12);
  expect(await committed()).toBe(12);
});

test('a lite pull consumer commits its former offset for a while after it was set back', async () => {
  const { simulation, ask, commit, committed } = await failOver();
  for (const queueOffset of [8, 3]) await ask('LITE_PULL_MESSAGE', pullHeader({ queueOffset }));
  await commit(8);
  expect(await committed()).toBe(5);
  await simulation.run(30_000);
  await commit(8);
  expect(await committed()).toBe(8);
});

test('a program may go to the end that it has looked up, and seek any offset', async () => {
  const toEnd = await failOver();
  await toEnd.ask('GET_MAX_OFFSET', QUEUE);
  expect(await toEnd.pull(15)).toEqual([responseCodes.PULL_NOT_FOUND, 15]);
  const seeking = await failOver();
  await seeking.ask('GET_MIN_OFFSET', QUEUE);
  await seeking.ask('GET_MAX_OFFSET', QUEUE);
  expect(await seeking.pull(12)).toEqual([SUCCESS, 15]);
});

test('a consumer that asks for the end to show its lag is still set back', async () => {
  const { ask, pull } = await failOver();
  await ask('GET_MAX_OFFSET', QUEUE);
  await ask('GET_MIN_OFFSET', { ...QUEUE, queueId: 1 });
  expect(await pull(8)).toEqual([PULL_OFFSET_MOVED, 3]);
});

test('a restart of the new master changes nothing, for stale groups and for checked ones', async () => {
  const [stale, checked] = [await failOver(), await failOver()];
  await checked.pull(5);
  await checked.commit(12);
  for (const { simulation, slave } of [stale, checked]) {
    await simulation.run(20_000);
    slave.kill();
    slave.restart();
    await simulation.run(2000);
  }
  const sysFlag = PULL_FLAG.subscription | PULL_FLAG.commitOffset;
  const committing = pullHeader({ queueOffset: 8, commitOffset: 8, sysFlag });
  // The second one takes the fast path.
  for (const pull of [committing, committing]) {
    expect((await stale.ask('PULL_MESSAGE', pull)).fields['nextBeginOffset']).toBe('5');
  }
  expect(await checked.pull(14)).toEqual([SUCCESS, 15]);
});

test('a killed master has lost nothing, so a group may have read on at its slave', async () => {
  const { host, simulation, commit, pull, send } = await startAlone();
  await commit(3);
  host.kill();
  host.restart();
  await simulation.run(2000);
  await send(10);
  expect(await pull(8)).toEqual([SUCCESS, 15]);
});

test('after ten minutes every offset is accepted', async () => {
  const { simulation, pull } = await failOver();
  // The broker compares the time every ten seconds.
  await simulation.run(610_000);
  expect(await pull(8)).toEqual([SUCCESS, 15]);
});

test('after a power cut, a saved offset beyond the end of its queue goes back to that end', async () => {
  const { host, simulation, commit, committed, send } = await startAlone();
  await commit(8);
  await simulation.run(20_000);
  host.crash();
  host.restart();
  await simulation.run(700_000);
  await send(10);
  expect(await committed()).toBe(5);
});
