/** Delay levels, as seen by producers and operators. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeRecords, encodeBatch, parseProperties } from '../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import type { Watermarks } from '../../../store/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { byLevel } from '../../../test/levels/level.ts';
import { delayLevelsOf, dueTimeOf } from '../../storing/delay-levels.ts';
import { DelayProgress } from './delay-progress.ts';
import { ElapsedDelay } from './delayed-queue.ts';

const body = Buffer.from('hello');
const delayed = (level: string) =>
  sendHeader({ queueId: 2, properties: `DELAY\u0001${level}\u0002` });

async function records({ ask }: BrokerWorld, topic = 'orders', queueId = 2) {
  const reply = await ask('PULL_MESSAGE', pullHeader({ topic, queueId }));
  return [...decodeRecords(reply.body)];
}

function savedProgress({ disk }: Runtime): unknown {
  const file = disk.open(`${STORE}/config/delayOffset.json`, 'existing');
  const bytes = Buffer.alloc(file.size());
  file.read(bytes, 0);
  file.close();
  return JSON.parse(bytes.toString());
}

test('delays are parsed in RocketMQ’s format', () => {
  expect(delayLevelsOf({ messageDelayLevel: '1s 5m 2h 1d' })()).toEqual([
    1000, 300_000, 7_200_000, 86_400_000,
  ]);
});

test('a delayed message appears in its queue when it is due, not earlier', async () => {
  await withBroker(['messageDelayLevel=1s 5s'], async (world) => {
    const { ask, runtime } = world;
    const { code, fields } = await ask('SEND_MESSAGE', delayed('2'), body);
    expect([code, fields['queueId']]).toEqual([0, '2']);
    await sleep(runtime.clock, 4900);
    expect(await records(world)).toEqual([]);
    await sleep(runtime.clock, 150);
    const [message] = await records(world);
    expect(message?.body.toString()).toBe('hello');
    const [waiting] = await records(world, 'SCHEDULE_TOPIC_XXXX', 1);
    expect(message?.properties).toEqual(waiting?.properties);
    expect(Object.fromEntries(parseProperties(waiting?.properties ?? ''))).toMatchObject({
      DELAY: '2',
      REAL_TOPIC: 'orders',
      REAL_QID: '2',
    });
  });
});

test('a level above the highest means the highest; zero and negative levels mean no delay', async () => {
  await withBroker(['messageDelayLevel=1s 2s'], async (world) => {
    for (const level of ['0', '-1', '2147483647']) {
      await world.ask('SEND_MESSAGE', delayed(level), body);
    }
    expect(await records(world)).toHaveLength(2);
    await sleep(world.runtime.clock, 2100);
    expect(await records(world)).toHaveLength(3);
  });
});

test('an invalid level and a delayed batch are refused', async () => {
  await withBroker([], async ({ ask }) => {
    const wrong = await ask('SEND_MESSAGE', delayed('soon'), body);
    expect([wrong.code, wrong.remark]).toEqual([13, expect.stringContaining('"soon"')]);
    const item = { flag: 0, body, properties: Buffer.from('DELAY\u00013\u0002') };
    const batch = await ask('SEND_BATCH_MESSAGE', sendHeader({ batch: true }), encodeBatch([item]));
    expect([batch.code, batch.remark]).toEqual([13, expect.stringContaining('delayed')]);
  });
});

test('after a restart delivery continues, also for levels that are no longer configured', async () => {
  await withBroker(['messageDelayLevel=1s 4s'], async (world) => {
    const { ask, restart, runtime } = world;
    for (const level of ['1', '2', '2']) await ask('SEND_MESSAGE', delayed(level), body);
    await sleep(runtime.clock, 2000);
    await restart();
    expect(savedProgress(runtime)).toMatchObject({ offsetTable: { 1: 1 } });
    const { table } = JSON.parse((await ask('GET_BROKER_RUNTIME_INFO', {})).body.toString());
    expect(table).toMatchObject({ scheduleMessageOffset_1: '1,1' });
    await sleep(runtime.clock, 2500);
    expect(await records(world)).toHaveLength(3);
    await restart();
    expect(savedProgress(runtime)).toMatchObject({ offsetTable: { 1: 1, 2: 2 } });
    await sleep(runtime.clock, 5000);
    expect(await records(world)).toHaveLength(3);
  });
});

test('a changed byte in the queue of a level makes no message early or late', async () => {
  const anyPlace = fc.tuple(fc.nat(39), fc.nat(7));
  const property = fc.property(anyPlace, ([position, bit]) =>
    withBroker(['messageDelayLevel=4s'], async (world) => {
      const { ask, host, restart, runtime } = world;
      for (const text of 'ab') await ask('SEND_MESSAGE', delayed('1'), Buffer.from(text));
      await restart();
      host.flipBit(`${STORE}/consumequeue/SCHEDULE_TOPIC_XXXX/0/${'0'.repeat(20)}`, position, bit);
      await restart();
      await sleep(runtime.clock, 3000);
      expect(await records(world)).toEqual([]);
      await sleep(runtime.clock, 1300);
      expect((await records(world)).map((record) => String(record.body))).toEqual(['a', 'b']);
    }),
  );
  const numRuns = byLevel({ quick: 2, gate: 8, search: 150 });
  await fc.assert(property, { numRuns, examples: [[[12, 7]], [[13, 0]]] });
});

test('a message keeps its time if the delay of its level changes, but not if a byte does', () => {
  const storeMs = 1_700_000_000_000;
  const dueMs = storeMs + 60_000;
  expect(dueTimeOf(dueMs, storeMs, 5000)).toBe(dueMs);
  const times = Array.from({ length: 8 * 256 }, (_, index) => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(BigInt(dueMs));
    bytes[index >> 8] = index & 255;
    return dueTimeOf(Number(bytes.readBigInt64BE()), storeMs, 60_000);
  });
  expect(new Set(times)).toEqual(new Set([dueMs]));
});

test('messages of a deleted topic do not block others', async () => {
  await withBroker(['messageDelayLevel=1s'], async (world) => {
    const { ask, runtime } = world;
    await ask('SEND_MESSAGE', delayed('1'), body);
    await ask('SEND_MESSAGE', { ...delayed('1'), topic: 'others' }, body);
    await ask('DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
    await sleep(runtime.clock, 1100);
    expect(await records(world, 'others')).toHaveLength(1);
  });
});

test('a full disk delays delivery but loses no message', async () => {
  await withBroker(['messageDelayLevel=1s'], async (world) => {
    const { ask, disk, runtime } = world;
    for (let count = 0; count < 3; count++) await ask('SEND_MESSAGE', delayed('1'), body);
    disk.full = true;
    await sleep(runtime.clock, 3000);
    expect(await records(world)).toEqual([]);
    disk.full = false;
    await sleep(runtime.clock, 3000);
    expect(await records(world)).toHaveLength(3);
  });
});

test('if the clock is set back, a message waits at most two delays and none is delivered early', async () => {
  await withBroker(['messageDelayLevel=10s'], async (world) => {
    const { clock } = world.runtime;
    await world.ask('SEND_MESSAGE', delayed('1'), body);
    world.wallClock.offsetMs = -3_600_000;
    await sleep(clock, 9900);
    expect(await records(world)).toEqual([]);
    await sleep(clock, 11_200);
    expect(await records(world)).toHaveLength(1);
  });
});

test('the saved progress is never ahead of the messages on disk', () => {
  const progress = new DelayProgress(() => 0);
  const settle = (writtenEnd: number, flushedEnd: number) => {
    progress.settle({ writtenEnd, flushedEnd } as Watermarks);
    return progress.toBody().offsetTable.get(1);
  };
  progress.move(1, 5);
  expect([settle(100, 99), progress.isUnsaved]).toEqual([undefined, false]);
  progress.move(1, 7);
  expect([settle(200, 100), progress.isUnsaved]).toEqual([5, true]);
  expect([settle(200, 150), settle(200, 200)]).toEqual([5, 7]);
});

test('a message has waited if the queue’s end was already after it one delay ago', () => {
  let nowMs = 0;
  const elapsed = new ElapsedDelay({ monotonicMs: () => nowMs }, () => 10);
  const at = (ms: number, offset: number, queueEnd: number) => {
    nowMs = ms;
    return elapsed.hasPassed(offset, queueEnd);
  };
  expect([at(9, 0, 1), at(10, 0, 1), at(19, 0, 2)]).toEqual([false, false, false]);
  expect([at(20, 0, 2), at(20, 1, 2), at(30, 1, 2)]).toEqual([true, false, true]);
});
