/** Topics with a retention time of their own. */
import { expect, test } from 'vitest';
import { responseCodes } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { type BrokerWorld, pullHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import { age } from '../../../test/stores/aging.ts';
import {
  ALL_HOURS,
  put,
  readKeys,
  rollLog,
  setTopic,
} from '../../../test/stores/compacted-world.ts';

const QUEUE = { topic: 'orders', queueId: 0 };
const settings = [ALL_HOURS, 'cleanResourceInterval=1000', 'mappedFileSizeCommitLog=65536'];

async function passMinutes(world: BrokerWorld, minutes: number, store = world.broker.store) {
  age(world, store, minutes * 60_000);
  await sleep(world.runtime.clock, 2000);
}

test('a shorter time hides older messages from pulls, offsets and searches, also after a restart', async () => {
  await withBroker(settings, async (world) => {
    const { ask } = world;
    const query = { topic: 'orders', maxNum: 10, beginTimestamp: 0, endTimestamp: 2 ** 50 };
    const seen = async () => ({
      keys: await readKeys(world),
      min: (await ask('GET_MIN_OFFSET', QUEUE)).fields['offset'],
      first: (await ask('SEARCH_OFFSET_BY_TIMESTAMP', { ...QUEUE, timestamp: 0 })).fields['offset'],
      byKey: (await ask('QUERY_MESSAGE', { ...query, key: 'a' })).body.length > 0,
      byId: (await ask('VIEW_MESSAGE_BY_ID', { topic: 'orders', offset: 0 })).body.length > 0,
    });
    await setTopic(world, '+retention.hours=1');
    await put(world, ['a=1']);
    await passMinutes(world, 40);
    await put(world, ['b=1']);
    const both = { keys: ['0 a=1', '1 b=1'], min: '0', first: '0', byKey: true, byId: true };
    expect(await seen()).toEqual(both);
    await passMinutes(world, 30);
    const second = { keys: ['1 b=1'], min: '1', first: '1', byKey: false, byId: false };
    expect(await seen()).toEqual(second);
    expect((await ask('PULL_MESSAGE', pullHeader())).code).toBe(responseCodes.PULL_OFFSET_MOVED);
    await world.restart();
    expect(await seen()).toEqual(second);
    await setTopic(world, '-retention.hours');
    expect(await seen()).toEqual(both);
  });
});

test('a longer time keeps the log until it has passed', async () => {
  await withBroker([...settings, 'fileReservedTime=1'], async (world) => {
    await setTopic(world, '+retention.hours=3');
    await put(world, ['a=1']);
    await rollLog(world);
    const { store } = await world.restart();
    await passMinutes(world, 170, store);
    await rollLog(world);
    expect(await readKeys(world)).toEqual(['0 a=1']);
    await passMinutes(world, 20, store);
    await rollLog(world);
    expect(store.minOffset).toBeGreaterThan(0);
  });
});

test('reserve.time removes nothing, as in RocketMQ without tiered storage', async () => {
  await withBroker(settings, async (world) => {
    await setTopic(world, '+reserve.time=1');
    await put(world, ['a=1']);
    await passMinutes(world, 120);
    expect(await readKeys(world)).toEqual(['0 a=1']);
    expect((await setTopic(world, '+retention.hours=0')).remark).toMatch(/from 1 to 999999/);
  });
});
