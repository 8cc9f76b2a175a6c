/** A slave may lack messages that its master has. They are not skipped. */
import { expect, test } from 'vitest';
import { decodeRecords, responseCodes } from '../../../protocol/mod.ts';
import type { ActingWorld } from '../../../test/fakes/acting-world.ts';
import { QUEUE, withActingPair } from '../../../test/fakes/acting-world.ts';
import { ACTING, MASTER, OTHER, SLAVE } from '../../../test/simulation/clusters/acting-pair.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';

const READING = [...ACTING, 'slaveReadEnable=true'];

/** With `cleanFileForciblyEnable=true`, a configured slave makes room by itself. */
async function fillSlave(world: ActingWorld): Promise<void> {
  await world.sleep(15_000);
  world.slave.diskFaults.full = true;
  await world.sleep(11_000);
  world.slave.diskFaults.full = false;
  await world.sleep(11_000);
}

/** The group is at offset 2, and the slave has removed the file with that message. */
function withShorterLog(body: (world: ActingWorld) => Promise<void>): Promise<void> {
  return withActingPair({ both: [...READING, 'cleanFileForciblyEnable=true'] }, async (world) => {
    const group = JSON.stringify({ groupName: QUEUE.consumerGroup, brokerId: 1 });
    await world.ask(MASTER, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, group);
    for (let count = 0; count < 30; count++) await world.send(`${count}`.padEnd(15_000));
    await world.commit(MASTER, 2);
    await fillSlave(world);
    const { fields } = await world.ask(SLAVE, 'GET_MIN_OFFSET', QUEUE);
    expect(Number(fields['offset'])).toBeGreaterThan(2);
    await body(world);
  });
}

test('a pull before the log of a slave keeps its offset, and soon goes to the master', () =>
  withShorterLog(async (world) => {
    const { clock } = world.runtime;
    const terms = { maxMsgNums: 32, sysFlag: 6, subscription: '*', subVersion: 0, commitOffset: 0 };
    const pull = { ...QUEUE, ...terms, queueOffset: 2, suspendTimeoutMillis: 5000 };
    const startMs = clock.monotonicMs();
    expect(await world.ask(SLAVE, 'PULL_MESSAGE', pull)).toMatchObject({
      code: responseCodes.PULL_NOT_FOUND,
      fields: { nextBeginOffset: '2', suggestWhichBrokerId: '0' },
    });
    expect(clock.monotonicMs() - startMs).toBeGreaterThan(50);
    expect(clock.monotonicMs() - startMs).toBeLessThan(500);
  }));

test('a POP group that is before the log of the slave waits for the master', () =>
  withShorterLog(async (world) => {
    await world.killMaster();
    await world.sleep(1000);
    const pop = { ...QUEUE, maxMsgNums: 1, invisibleTime: 5000, pollTime: 0, initMode: 0 };
    expect((await world.ask(SLAVE, 'POP_MESSAGE', pop)).code).toBe(responseCodes.POLLING_TIMEOUT);
    world.master.restart();
    await world.sleep(4000);
    expect(await world.committed(MASTER)).toBe(2);
  }));

test('a POP group that begins with the first message does not take that of the slave for it', () =>
  withShorterLog(async (world) => {
    const group = { consumerGroup: 'newcomers' };
    await world.ask(MASTER, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, '{"groupName":"newcomers"}');
    await world.killMaster();
    await world.sleep(1000);
    const pop = {
      ...QUEUE,
      ...group,
      maxMsgNums: 1,
      invisibleTime: 5000,
      pollTime: 0,
      initMode: 0,
    };
    await world.ask(SLAVE, 'POP_MESSAGE', pop);
    world.master.restart();
    await world.sleep(4000);
    const [first] = decodeRecords((await world.ask(MASTER, 'POP_MESSAGE', pop)).body);
    expect(first?.queueOffset).toBe(0);
  }));

test('a new group does not start at the end of a queue that only the slave has removed', () =>
  withShorterLog(async (world) => {
    await world.putTopic(MASTER, 'filler');
    for (let count = 0; count < 30; count++) {
      await world.send('filler'.padEnd(15_000), {}, { topic: 'filler' });
    }
    await fillSlave(world);
    expect((await world.ask(SLAVE, 'GET_MIN_OFFSET', QUEUE)).fields['offset']).toBe('30');
    const asked = { consumerGroup: 'newcomers', setZeroIfNotFound: true };
    expect(await world.committed(MASTER, asked)).toBe(0);
    expect(await world.committed(SLAVE, asked)).toBeUndefined();
  }));

test('a slave keeps the messages of a topic until its master deletes it', () =>
  withActingPair({ both: ACTING }, async (world) => {
    const deleteAt = (broker: string) => world.ask(broker, 'DELETE_TOPIC_IN_BROKER', QUEUE);
    await world.send('kept');
    await world.killMaster();
    expect((await deleteAt(SLAVE)).remark).toContain('Nothing was changed');
    world.master.restart();
    await world.sleep(4000);
    expect(await world.bodies(SLAVE)).toEqual(['kept']);
    await deleteAt(MASTER);
    await world.sleep(1000);
    expect(await world.bodies(SLAVE)).toEqual([]);
  }));

test('the master delivers the timed messages from before the log of its slave', () =>
  withActingPair({ both: ACTING }, async (world) => {
    await world.send('early', { TIMER_DELAY_MS: '20000' });
    for (let count = 0; count < 20; count++) await world.send('filler'.padEnd(15_000));
    await world.send('late', { TIMER_DELAY_MS: '20000' });
    await world.sleep(6000);
    // A new slave of RocketMQ copies only the last file of the log.
    world.slave.kill();
    const { disk } = world.slave.boot();
    for (const { name } of disk.list(STORE)) {
      if (!['commitlog', 'config'].includes(name)) await disk.remove(`${STORE}/${name}`);
    }
    await disk.remove(`${STORE}/commitlog/${'0'.repeat(20)}`);
    world.slave.kill();
    world.slave.restart();
    await world.sleep(4000);
    await world.killMaster();
    await world.sleep(15_000);
    world.master.restart();
    await world.sleep(4000);
    expect(await world.bodies(OTHER)).toEqual(['late']);
    expect((await world.bodies(MASTER)).slice(20)).toEqual(['early']);
  }));
